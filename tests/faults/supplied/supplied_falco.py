# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Untested: Falco reports a shell in a container. Its driver starts only if the lab's host has CAP_SYS_RESOURCE."""

from __future__ import annotations

import time
from functools import partial

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog
from tests.faults.supplied.supplied_cluster import SuppliedCluster
from tests.faults.support.numbered_steps import Steps

ADDON, NAMESPACE, RULE = "falco", "falco-shell", "Terminal shell in container"


def shell_is_reported(cluster: SuppliedCluster) -> str:
    # Falco's own image has a shell, and every node has that image.
    image, marker = catalog.load(ADDON).images[0].by_tag, f"shell-{int(time.time())}"
    cluster.run_pod(NAMESPACE, marker, {"image": image, "tty": True, "command": ["sh", "-c", f"echo {marker}"]})
    log = partial(cluster.site.kubectl, "-n", ADDON, "logs", "-l", f"app.kubernetes.io/name={ADDON}", "--tail=-1")
    cluster.wait("The event", lambda: any(RULE in line and marker in line for line in log().splitlines()))
    cluster.delete_namespace(NAMESPACE)
    return ""


def steps(cluster: SuppliedCluster) -> Steps:
    return [
        ("`site` installs Falco", partial(cluster.install, [ADDON])),
        ("a shell in a container raises an event", partial(shell_is_reported, cluster)),
        ("`remove_addon` removes Falco", partial(cluster.uninstall, ADDON)),
    ]
