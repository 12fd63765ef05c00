# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a cluster already exists, from the hosts and the API, never from the inventory's order."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from ..cluster.api_responses import ApiAddresses, ApiResponses
from ..cluster.facts import KubernetesFacts, NodeInfo
from ..cluster.inputs import SiteInputs
from ..common.machine_roles import CONTROL_PLANE, ETCD
from ..common.x509 import same_ca
from . import etcd_plan

INIT, JOIN = "init", "join"


@dataclass(frozen=True)
class Evidence:
    api: ApiResponses
    # Descriptions of the traces of a cluster on each node.
    traces: Mapping[str, tuple[str, ...]]
    # The same for external etcd machines.
    etcd_traces: Mapping[str, tuple[str, ...]]
    # Control planes with nothing but an unfinished init of this collection, or with only a CA.
    unfinished_inits: tuple[str, ...]
    # Control planes and etcd hosts without facts.
    unknown: tuple[str, ...]
    ca_pem: str

    @property
    def exists(self) -> bool:
        """Whether there is or was a cluster, even an unfinished one."""
        return bool(self.api.all or self.traces or self.etcd_traces or self.unfinished_inits)


def is_control_plane(facts: KubernetesFacts) -> bool:
    """Whether the host has joined as a control plane."""
    return facts.has_kubelet_conf and facts.runs_api


def has_only_ca(facts: KubernetesFacts) -> bool:
    """A CA that nothing has used yet: created before init, or provided for the new cluster."""
    used = facts.has_kubelet_conf or facts.admin_conf or facts.bootstrap_conf or facts.manifests or facts.marker
    return bool(facts.ca_pem) and not used and facts.etcd_data != "present"


def traces(facts: KubernetesFacts) -> tuple[str, ...]:
    """Describe the traces of a cluster on a node."""
    found = {
        f"an unfinished {facts.marker}": bool(facts.marker),
        f"kubelet.conf for {facts.kubelet_server or 'an unknown server'}": facts.has_kubelet_conf,
        "bootstrap-kubelet.conf": facts.bootstrap_conf,
        "admin.conf": facts.admin_conf,
        f"static pods ({', '.join(sorted(facts.manifests))})": bool(facts.manifests),
        "a CA in /etc/kubernetes/pki": bool(facts.ca_pem),
        "etcd data in /var/lib/etcd": facts.etcd_data == "present",
        "an etcd CA in /etc/kubernetes/pki/etcd": bool(facts.etcd_ca_pem),
    }
    return tuple(words for words, there in found.items() if there)


def _is_unfinished(facts: KubernetesFacts) -> bool:
    return facts.marker == INIT or has_only_ca(facts)


def majority_ca(candidates: Iterable[str], nodes: Iterable[NodeInfo]) -> str:
    """The first of the candidates that most files on these nodes trust, or ""."""
    distinct = list(dict.fromkeys(filter(None, candidates)))
    if len(distinct) < 2:
        return "".join(distinct)
    votes = Counter(pem for node in nodes for pem in (node.kubernetes.ca_pem, node.kubernetes.kubelet_ca_pem) if pem)
    return max(distinct, key=lambda candidate: sum(count for pem, count in votes.items() if same_ca(pem, candidate)))


def _cluster_ca(nodes: Mapping[str, NodeInfo], live: frozenset[str], fallback: str) -> str:
    """The CA of the control planes that respond. Without facts of one: fallback, from the controller's kubeconfig."""
    planes = [nodes[name].kubernetes for name in sorted(live & set(nodes))]
    candidates = [*(facts.ca_pem for facts in planes), *(facts.kubelet_ca_pem for facts in planes if facts.ca_pem)]
    return majority_ca(candidates, nodes.values()) or (fallback if live else "")


def collect(inputs: SiteInputs, nodes: Mapping[str, NodeInfo]) -> Evidence:
    control_planes = inputs.members(CONTROL_PLANE)
    addresses = {host.name: host.node_ip for host in control_planes if host.node_ip}
    api = ApiAddresses(addresses, inputs.bind_port, inputs.vip_host, inputs.api_port).seen_by_hosts(nodes)
    unfinished_inits = tuple(
        host.name for host in control_planes if host.name in nodes and _is_unfinished(nodes[host.name].kubernetes)
    )
    found = {}
    for host in inputs.hosts.values():
        if host.name in nodes and host.name not in unfinished_inits and host.is_kubernetes:
            words = traces(nodes[host.name].kubernetes)
            if words:
                found[host.name] = words
    needed = {host.name for host in [*control_planes, *inputs.members(ETCD)]}
    return Evidence(
        api=api,
        traces=found,
        etcd_traces=etcd_plan.etcd_traces(inputs, nodes),
        unfinished_inits=unfinished_inits,
        unknown=tuple(sorted(name for name in needed if name not in nodes)),
        ca_pem=_cluster_ca(nodes, api.live, inputs.ca_pem),
    )


def is_unfinished_init(evidence: Evidence, nodes: Mapping[str, NodeInfo]) -> bool:
    """Whether all evidence belongs to an interrupted init, which can then be resumed.

    Hosts that have joined its cluster belong to it, too, while its API server responds. So does data in an external
    etcd if init itself was started: it would have been refused if there had been data before.
    """
    if not evidence.unfinished_inits or evidence.api.apart_from(evidence.unfinished_inits):
        return False
    if not evidence.api.live:
        started = any(nodes[name].kubernetes.marker == INIT for name in evidence.unfinished_inits)
        return not evidence.traces and (started or not evidence.etcd_traces)
    joined = [nodes[name].kubernetes for name in evidence.traces]
    ca_pem = nodes[min(evidence.api.live)].kubernetes.ca_pem
    return all(same_ca(facts.ca_pem or facts.kubelet_ca_pem, ca_pem) for facts in joined)
