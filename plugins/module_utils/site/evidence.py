# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a cluster already exists, from the hosts and the API, never from the inventory's order."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from ..common.x509 import same_ca
from . import etcd_plan
from .facts import KubernetesFacts, NodeInfo
from .inputs import CONTROL_PLANE, ETCD, SiteInputs

INIT, JOIN = "init", "join"
THE_VIP = "the VIP"


@dataclass(frozen=True)
class Evidence:
    # Control planes whose own API server responds.
    live: frozenset[str]
    vip_responds: bool
    vip_asked: bool
    # Control planes, or THE_VIP, that respond but are not ready.
    not_ready: tuple[str, ...]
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
        answers = self.live or self.vip_responds or self.not_ready
        return bool(answers or self.traces or self.etcd_traces or self.unfinished_inits)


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


def _api_responses(nodes: Mapping[str, NodeInfo]) -> dict[tuple[str, int], bool]:
    """The API addresses that responded to any host, and whether they were ready."""
    responses: dict[tuple[str, int], bool] = {}
    for node in nodes.values():
        for probe in node.kubernetes.probes:
            if probe.status is not None:
                key = (probe.host, probe.port)
                responses[key] = responses.get(key, False) or probe.ready
    return responses


def _is_unfinished(facts: KubernetesFacts) -> bool:
    return facts.marker == INIT or has_only_ca(facts)


def _cluster_ca(nodes: Mapping[str, NodeInfo], live: frozenset[str], fallback: str) -> str:
    """The CA of a control plane that responds. Without facts of one: fallback, from the controller's kubeconfig."""
    for name in sorted(live & set(nodes)):
        if nodes[name].kubernetes.ca_pem:
            return nodes[name].kubernetes.ca_pem
    return fallback if live else ""


def _not_ready(
    responses: Mapping[tuple[str, int], bool], owners: Mapping[tuple[str, int], str], nodes: Mapping[str, NodeInfo]
) -> tuple[str, ...]:
    found = {owners[key] for key, ready in responses.items() if not ready and key in owners}
    return tuple(sorted(name for name in found if name not in nodes or nodes[name].kubernetes.runs_api))


def collect(inputs: SiteInputs, nodes: Mapping[str, NodeInfo]) -> Evidence:
    responses = _api_responses(nodes)
    vip = (inputs.vip_host, inputs.api_port)
    control_planes = inputs.members(CONTROL_PLANE)
    own = {(host.node_ip, inputs.bind_port): host.name for host in control_planes if host.node_ip}
    # If something responds on a host without an API server, other software uses the port.
    live = frozenset(
        name
        for key, name in own.items()
        if responses.get(key) and (name not in nodes or nodes[name].kubernetes.runs_api)
    )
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
        live=live,
        vip_responds=responses.get(vip, False),
        vip_asked=any((probe.host, probe.port) == vip for node in nodes.values() for probe in node.kubernetes.probes),
        not_ready=_not_ready(responses, {vip: THE_VIP, **own}, nodes),
        traces=found,
        etcd_traces=etcd_plan.etcd_traces(inputs, nodes),
        unfinished_inits=unfinished_inits,
        unknown=tuple(sorted(name for name in needed if name not in nodes)),
        ca_pem=_cluster_ca(nodes, live, inputs.ca_pem),
    )


def other_responses(evidence: Evidence) -> set[str]:
    """The endpoints that respond, apart from unfinished inits. The VIP may lead to one of them."""
    responding = {*evidence.live, *evidence.not_ready, *([THE_VIP] if evidence.vip_responds else [])}
    unfinished = responding & set(evidence.unfinished_inits)
    return responding - unfinished - ({THE_VIP} if unfinished else set())


def is_unfinished_init(evidence: Evidence, nodes: Mapping[str, NodeInfo]) -> bool:
    """Whether all evidence belongs to an interrupted init, which can then be resumed.

    Hosts that have joined its cluster belong to it, too, while its API server responds. So does data in an external
    etcd if init itself was started: it would have been refused if there had been data before.
    """
    if not evidence.unfinished_inits or other_responses(evidence):
        return False
    if not evidence.live:
        started = any(nodes[name].kubernetes.marker == INIT for name in evidence.unfinished_inits)
        return not evidence.traces and (started or not evidence.etcd_traces)
    joined = [nodes[name].kubernetes for name in evidence.traces]
    ca_pem = nodes[min(evidence.live)].kubernetes.ca_pem
    return all(same_ca(facts.ca_pem or facts.kubelet_ca_pem, ca_pem) for facts in joined)
