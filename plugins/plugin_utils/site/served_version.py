# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ask the API servers for the cluster's version, which is much faster than reading their files over SSH."""

from __future__ import annotations

from collections.abc import Mapping

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import Version, known_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import open_api
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.reachability import LISTENING, reaches_any

# Behind a jump host, every run without kube_version waits this long.
CONNECT_SECONDS = 0.3


def version_at(kubeconfig: str, url: str) -> Version | None:
    """None if this API server does not respond, belongs to another cluster, or is not a plain release."""
    try:
        api = open_api({"kubeconfig": kubeconfig, "endpoints": [url], "timeout": 0}, dry_run=True)
        if not reaches_any([url], CONNECT_SECONDS, LISTENING):
            return None
        reported = str(api.get("/version").get("gitVersion"))
    except (KubeadmError, OSError):
        return None
    # The image of a custom build may have another tag than its binary reports.
    return known_version(reported) if reported.removeprefix("v").replace(".", "").isdigit() else None


def served_version(kubeconfig: str, urls: Mapping[str, str]) -> Version | None:
    """The version that every control plane serves. None if they differ or one is down: then only their files tell."""
    versions = set()
    for url in urls.values():
        version = version_at(kubeconfig, url)
        if version is None:
            return None
        versions.add(version)
    return versions.pop() if len(versions) == 1 else None
