# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Clusters and nodes that another tool has set up. Playbooks that would change their configuration refuse them. Pure.

When in doubt, a host counts as managed by this collection, and the other checks decide.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass

from ..common.findings import Finding, fatal
from ..common.machine_roles import CONTROL_PLANE, ETCD, WORKER
from ..common.next_steps import CONTROLLER, OR, Manual, NextStep, Playbook, RemoveHost, Rerun, Shell
from ..host.operations import ADOPTION
from ..host.other_tools import OtherTool
from ..host.software_origin import ETCD_UNIT, KUBEADM, KUBELET_UNIT, SoftwareOrigin, foreign_reason
from .facts import KubernetesFacts, NodeInfo

CHECK = "other-tool"
# Every release of this collection sets this API server flag.
OWN_FLAG = "shutdown-watch-termination-grace-period"
PAGE = "docs/install.md#migrate"
UNFINISHED = "its adoption or the rollback was interrupted"
# The damage that each operation would do.
HARM = {
    "site": "site would replace the settings of kubelet and containerd, and install a second pod network",
    "roll": "this playbook would replace the settings of its kubelet and the flags of its API server",
    "power": "this playbook relies on services and files that only this collection sets up",
    "removal": "the node would be drained and lose its etcd member, and then could not be reset",
    "pod_network": "this playbook would install a second pod network",
    "etcd": "this playbook would start a second etcd next to the existing one",
}


@dataclass(frozen=True)
class ForeignHost:
    name: str
    tool: OtherTool
    # The service or file that reveals the tool.
    evidence: str


@dataclass(frozen=True)
class ForeignHosts:
    """The hosts of a run that another tool has set up."""

    hosts: Mapping[str, ForeignHost]
    # Whether a control plane is among them, and none is from this collection.
    is_only_cluster: bool
    # Whether the inventory describes that cluster, as opposed to new machines of which one has leftovers.
    is_cluster: bool

    def findings(self, operation: str, joining: Collection[str] = ()) -> list[Finding]:
        """joining: machines that would become nodes, whatever the operation does with the others."""
        return [
            _finding(host, "site" if name in joining else operation, is_cluster=self.is_cluster)
            for name, host in self.hosts.items()
        ]


def _finding(host: ForeignHost, operation: str, *, is_cluster: bool) -> Finding:
    if host.evidence == UNFINISHED:
        return fatal(host.name, CHECK, UNFINISHED, ADOPTION.resume_step())
    # Hosts with the same text share a row of the report.
    found = f"Kubernetes there was set up with {host.tool.name}, not with quorum.kubeadm ({host.evidence}); "
    step = _cluster_step(host.tool) if is_cluster else _host_step(host)
    return fatal(host.name, CHECK, found + HARM[operation], step)


def _cluster_step(tool: OtherTool) -> str:
    stay = f"Keep managing this cluster with {tool.name}"
    if tool.has_kubeadm_layout:
        stay += ". verify, certificates, renew_certificates and backup_etcd also work on it"
        return NextStep(f"{stay}: see {PAGE}", OR, ". To take it over, start with ", Playbook("adopt", check=True))
    if tool.is_convertible:
        return NextStep(f"{stay}: see {PAGE}", OR, ". To take it over, start with ", Playbook("adopt", check=True))
    return NextStep(
        Manual(f"{stay}. To move to quorum.kubeadm, build a new cluster with a different kube_vip: see {PAGE}")
    )


def _host_step(host: ForeignHost) -> str:
    leave = f"kubectl drain {host.name} --ignore-daemonsets --delete-emptydir-data"
    return NextStep(
        "If nothing on it is needed, remove it from its cluster, which cannot be undone: ",
        Shell(f"{leave}", CONTROLLER),
        "; on the machine: ",
        Shell(f"{host.tool.reset}", host.name),
        "; then ",
        Shell(f"kubectl delete node {host.name}", CONTROLLER),
        ", and ",
        Rerun(),
        OR,
        ". Otherwise ",
        RemoveHost(host.name).saying("remove it from the inventory"),
    )


def find_foreign(nodes: Mapping[str, NodeInfo], groups: Mapping[str, Collection[str]]) -> ForeignHosts:
    """groups: the inventory's hosts by role. Hosts that are only load balancers have no cluster."""
    found = {}
    for name, node in nodes.items():
        if name in groups.get(CONTROL_PLANE, ()) or name in groups.get(WORKER, ()):
            host = _foreign_node(node)
        else:
            host = _foreign_etcd(node) if name in groups.get(ETCD, ()) else None
        if host:
            found[name] = host
    planes = [name for name in groups.get(CONTROL_PLANE, ()) if name in nodes]
    theirs = sum(name in found for name in planes)
    own = any(nodes[name].kubernetes.has_kubelet_conf for name in planes if name not in found)
    is_only = theirs > 0 and not own
    return ForeignHosts(found, is_only_cluster=is_only, is_cluster=is_only and 2 * theirs >= len(planes))


def _foreign_node(node: NodeInfo) -> ForeignHost | None:
    origin, facts = node.origin, node.kubernetes
    if origin.is_being_adopted:
        return ForeignHost(node.name, origin.tool, UNFINISHED)
    # Only this collection writes the marker, for example during a join that was then interrupted.
    if not origin.is_known or facts.marker or KUBELET_UNIT in origin.marked_files:
        return None
    if origin.tool.has_own_kubelet:
        return ForeignHost(node.name, origin.tool, _trace(origin))
    # A machine that only has packages is not a node yet. Without a kubelet, only files have been restored.
    if not _is_used(facts) or "kubelet" not in origin.installed:
        return None
    reason = foreign_reason(origin.marked_files, kubelet_runs="kubelet" in origin.running, has_cluster_files=True)
    return ForeignHost(node.name, origin.tool, _trace(origin) or reason) if reason else None


def _trace(origin: SoftwareOrigin) -> str:
    return next((f"it has {paths[0]}" for name, paths in origin.tools.items() if name == origin.tool.name), "")


def _is_used(facts: KubernetesFacts) -> bool:
    """Whether the host has been a node. A CA may be there for a new or a restored cluster, admin.conf for kubectl."""
    return facts.has_kubelet_conf or facts.bootstrap_conf


def _foreign_etcd(node: NodeInfo) -> ForeignHost | None:
    """A machine with nothing but etcd: a service, or a static pod as in kubeadm's guide."""
    origin = node.origin
    if not origin.is_known or ETCD_UNIT in origin.marked_files:
        return None
    if "etcd" in origin.running:
        reason = "etcd.service is running, and its unit file is not from quorum.kubeadm"
        return ForeignHost(node.name, origin.tool, reason)
    if "etcd" in node.kubernetes.manifests and "kubelet" in origin.running and KUBELET_UNIT not in origin.marked_files:
        return ForeignHost(node.name, origin.tool, "etcd runs as a static pod")
    return None


def check_reset(nodes: Mapping[str, NodeInfo], names: Iterable[str]) -> list[Finding]:
    """Check that this collection manages these machines. The reset checks this too, but only after the drain."""
    return [finding for name in names if name in nodes for finding in _check_reset(nodes[name])]


def _check_reset(node: NodeInfo) -> Iterator[Finding]:
    origin, facts = node.origin, node.kubernetes
    if not origin.is_known:
        return
    has_files = _is_used(facts) or facts.admin_conf or bool(facts.ca_pem or facts.etcd_ca_pem or facts.marker)
    reason = foreign_reason(origin.marked_files, kubelet_runs="kubelet" in origin.running, has_cluster_files=has_files)
    if reason:
        yield _finding(ForeignHost(node.name, origin.tool, _trace(origin) or reason), "removal", is_cluster=False)


def foreign_api(configuration: Mapping[str, object] | None) -> list[Finding]:
    """For a run without control planes. configuration: kubeadm's stored configuration, None if it was not read."""
    if not configuration or OWN_FLAG in str(configuration.get("apiServer")):
        return []
    evidence = f"the API servers' flags in the ConfigMap kubeadm-config do not have {OWN_FLAG}"
    return [_finding(ForeignHost("", KUBEADM, evidence), "site", is_cluster=True)]
