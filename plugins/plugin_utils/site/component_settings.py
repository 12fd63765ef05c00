# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check a control plane's desired settings on the controller, which alone sees the content of their files."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import asdict
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.component_findings import CHECK
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import fatal
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.flag_values import SettingError
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.unchecked import mapping
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.component_files import decode, digests
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.patches import files_in
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.run import find_document
from ansible_collections.quorum.kubeadm.plugins.module_utils.site import component_checks

ETCD_VARIABLES = ("kube_control_plane_etcd_args", "etcd_extra_env")
# The key of the options for node_info. They contain hashes of secrets, and must not reach a result.
HOST_QUERY = "host_query"


def rejected(error: BaseException) -> dict[str, Any]:
    """The problem behind a failed template, if a control plane variable caused it."""
    cause: BaseException | None = error
    while cause is not None and not isinstance(cause, SettingError):
        cause = cause.__cause__ or cause.__context__
    if cause is None:
        return {}
    return {"problems": [asdict(fatal("", CHECK, f"{cause.where}: {cause.found}", cause.next_step))]}


def checked(desired: Mapping[str, Any], value_of: Callable[[str], Any]) -> dict[str, Any]:
    """The desired settings with their problems, and without their files. value_of: reads an inventory variable."""
    if "files" not in desired:
        return dict(desired)
    files = decode({entry["path"]: entry["secret_b64"] for entry in desired["files"]})
    cluster = find_document(desired["documents"], "ClusterConfiguration") or {}
    external = desired["external_etcd"] or "external" in mapping(cluster.get("etcd"))
    problems = [
        *component_checks.check_configuration(cluster, files, files_in(desired["documents"])),
        *component_checks.unused_etcd_variables({name: value_of(name) for name in ETCD_VARIABLES}, external=external),
    ]
    # The run writes these before it needs them.
    written = [f"{path}/" for path in desired.get("host_files", ())]
    needed = component_checks.host_paths(cluster)
    paths = [path for path in needed if not any(file.startswith(f"{path.rstrip('/')}/") for file in written)]
    return {
        **{name: value for name, value in desired.items() if name not in ("files", "host_files")},
        "problems": [asdict(problem) for problem in problems],
        HOST_QUERY: {"file_digests": digests(files), "host_paths": paths},
    }
