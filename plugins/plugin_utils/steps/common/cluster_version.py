# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the Kubernetes version of an existing cluster or of a backup. Changes nothing.

The playbooks use it when `kube_version` is not set, so that a new default does not change an existing cluster. Returns
the newest version in the API servers' manifests. Without manifests, it uses the control planes' kubelets, then the API,
then kubeadm on the etcd machines. Hosts without a trace of a cluster are ignored. Runs on the controller. Use it with
`run_once`.

Options:
    control_planes: The result of `node_info` for each control plane, including failed results.
    etcd_machines: The same for the external etcd machines.
    kubeconfig: A kubeconfig on the controller. Used only if a control plane has not responded.
    endpoints: URLs of the API, for `kubeconfig`.
    snapshot: An etcd snapshot on the controller. Returns its version instead of the cluster's, and fails if that is
        unknown. The version is read from the backup's manifest next to the snapshot, or from the snapshot itself.
    required_by: The name of a playbook that needs an explicit version. Fails with the command to run instead.

Results:
    version: The version without `v`. Empty if no cluster was found.
"""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import KubernetesFacts, parse_kubernetes
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.node_result import kubernetes_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import known_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.running_version import (
    ClusterVersion,
    from_control_planes,
    from_etcd_machines,
    missing_target,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.backup_version import backup_version

SPEC: dict[str, Any] = {
    "control_planes": {"type": "dict", "required": True},
    "etcd_machines": {"type": "dict", "default": {}},
    "kubeconfig": {"type": "path", "default": ""},
    "endpoints": {"type": "list", "elements": "str", "default": []},
    "snapshot": {"type": "path", "default": ""},
    "required_by": {"type": "str", "default": ""},
}


def facts_of(results: Mapping[str, Any]) -> dict[str, KubernetesFacts]:
    """The facts of the hosts that have responded."""
    nodes = {name: result["node"] for name, result in results.items() if "node" in result}
    return {name: parse_kubernetes(kubernetes_of(node)) for name, node in nodes.items()}


def from_api(kubeconfig: str, endpoints: list[str]) -> ClusterVersion | None:
    """None if the API does not respond, or its CA differs from the kubeconfig's."""
    try:
        api = open_api({"kubeconfig": kubeconfig, "endpoints": endpoints, "timeout": 3}, dry_run=True)
        version = known_version(api.get("/version").get("gitVersion"))
    except (KubeadmError, OSError):
        return None
    return ClusterVersion(version, "the API") if version else None


def find_version(options: Mapping[str, Any]) -> ClusterVersion | None:
    """None for a new cluster."""
    if options["snapshot"]:
        return backup_version(Path(options["snapshot"]), external_etcd=bool(options["etcd_machines"]))
    control_planes = facts_of(options["control_planes"])
    found = from_control_planes(control_planes)
    # A control plane may serve the API although Ansible cannot connect to it.
    if not found and options["kubeconfig"] and len(control_planes) < len(options["control_planes"]):
        found = from_api(options["kubeconfig"], options["endpoints"])
    return found or from_etcd_machines(facts_of(options["etcd_machines"]))


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], _task_vars: Mapping[str, Any]) -> dict[str, Any]:
        found = find_version(options)
        if options["required_by"]:
            hosts = facts_of(options["control_planes"]).values()
            raise missing_target(options["required_by"], found, hosts)
        if found:
            self.messages.display(found.announcement())
        return {"version": str(found.version) if found else ""}
