# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read from the API which pod networks a cluster runs, their versions, and which one each node uses."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Mapping
from dataclasses import asdict, dataclass, field
from typing import Any, Protocol

from ..common.version import image_version
from ..kube.drain_plan import CORDON_ANNOTATION
from ..kube.node import is_ready
from ..kube.pod_templates import containers
from ..releases.pod_networks import RELEASES
from .settings import CALICO, CILIUM, FLANNEL

Object = dict[str, Any]
# The namespace and DaemonSet of each provider's node agent.
DAEMONS = {
    FLANNEL: ("kube-flannel", "flannel"),
    CILIUM: ("kube-system", "cilium"),
    CALICO: ("kube-system", "calico-node"),
}
CILIUM_CONFIG = "/api/v1/namespaces/kube-system/configmaps/cilium-config"
POLICIES = "/apis/networking.k8s.io/v1/networkpolicies"
# The label that Cilium's migration guide uses for migrated nodes.
SERVED_LABEL = "io.cilium.migration/cilium-default"
# Cilium's operator sets this taint on nodes whose agent is not ready.
AGENT_TAINT = "node.cilium.io/agent-not-ready"


class NetworkApi(Protocol):
    """The part of the Kubernetes client that is needed here."""

    def find(self, path: str) -> Object | None: ...

    def list(self, path: str, query: Mapping[str, str] | None = None) -> list[Object]: ...

    def pages(self, path: str) -> Iterable[Object]: ...


@dataclass(frozen=True)
class NodeNetwork:
    """Which pod network a node uses."""

    # Whether the node is labeled, so that its new pods use Cilium.
    switched: bool = False
    # Whether an interrupted run left it cordoned.
    cordoned: bool = False
    # The number of pods with addresses inside and outside Cilium's pool.
    inside: int = 0
    outside: int = 0
    # Whether it has Cilium's taint, and whether its Cilium agent is not ready.
    tainted: bool = False
    agent_down: bool = False


@dataclass(frozen=True)
class RunningNetworks:
    # The version of each running provider, or "" if its image has no version tag.
    versions: Mapping[str, str] = field(default_factory=dict)
    # Cilium's dedicated pod CIDR, if it does not allocate from the nodes' podCIDRs.
    pool: str = ""
    # Whether Cilium serves only the nodes that are switched to it.
    is_second: bool = False
    # The number of NetworkPolicies.
    policies: int = 0
    nodes: Mapping[str, NodeNetwork] = field(default_factory=dict)


def parse_networks(raw: Mapping[str, Any]) -> RunningNetworks:
    """Parse the result of read_networks."""
    nodes = {str(name): NodeNetwork(**values) for name, values in (raw.get("nodes") or {}).items()}
    known = {name: raw[name] for name in ("versions", "pool", "is_second", "policies") if name in raw}
    return RunningNetworks(**known, nodes=nodes)


def daemon_version(daemon: Mapping[str, Any]) -> str:
    """Empty if the DaemonSet's images have no version tag."""
    versions = [image_version(str(one.get("image"))) for one in containers(daemon)]
    return next((str(version) for version in versions if version), "")


def is_inside(address: str, network: str) -> bool:
    try:
        return ipaddress.ip_address(address) in ipaddress.ip_network(network)
    except ValueError:
        return False


def own_address(pod: Mapping[str, Any]) -> str:
    """The pod's address on the pod network, or "" if it has none or has terminated."""
    spec, status = pod.get("spec") or {}, pod.get("status") or {}
    if spec.get("hostNetwork") or status.get("phase") in ("Succeeded", "Failed"):
        return ""
    return str(status.get("podIP") or "")


def has_agent_taint(node: Object) -> bool:
    return any(taint["key"] == AGENT_TAINT for taint in (node.get("spec") or {}).get("taints") or ())


def _is_agent(pod: Object) -> bool:
    meta = pod.get("metadata") or {}
    return (meta.get("namespace"), (meta.get("labels") or {}).get("k8s-app")) == DAEMONS[CILIUM]


def _nodes(nodes: Iterable[Object], pods: Iterable[Object], pool: str) -> dict[str, NodeNetwork]:
    counts: dict[str, list[int]] = {}
    down = set()
    for pod in pods:
        address = own_address(pod)
        if address:
            counts.setdefault(pod["spec"]["nodeName"], [0, 0])[not is_inside(address, pool)] += 1
        if _is_agent(pod) and not is_ready(pod):
            down.add(pod["spec"].get("nodeName"))
    found = {}
    for node in nodes:
        meta = node["metadata"]
        inside, outside = counts.get(meta["name"], (0, 0))
        switched = (meta.get("labels") or {}).get(SERVED_LABEL) == "true"
        cordoned = CORDON_ANNOTATION in (meta.get("annotations") or {})
        found[meta["name"]] = NodeNetwork(
            switched, cordoned, inside, outside, has_agent_taint(node), meta["name"] in down
        )
    return found


def read_networks(api: NetworkApi, pool: str = "", *, nodes: bool = False) -> Object:
    """With `nodes`, also read which network each node uses. `pool` is Cilium's CIDR if it is not running yet."""
    paths = {name: f"/apis/apps/v1/namespaces/{space}/daemonsets/{daemon}" for name, (space, daemon) in DAEMONS.items()}
    daemons = {name: api.find(path) for name, path in paths.items()}
    config = (api.find(CILIUM_CONFIG) or {}).get("data") or {} if daemons[CILIUM] else {}
    pool = str(config.get("cluster-pool-ipv4-cidr") or "") if config.get("ipam") == "cluster-pool" else pool
    using = _nodes(api.list("/api/v1/nodes"), api.pages("/api/v1/pods"), pool) if nodes else {}
    found = RunningNetworks(
        versions={name: daemon_version(daemon) for name, daemon in daemons.items() if daemon},
        pool=pool,
        is_second=config.get("custom-cni-conf") == "true",
        policies=len(api.list(POLICIES)) if nodes else 0,
        nodes=using,
    )
    others = [
        name for name, release in RELEASES.items() if found.versions.get(name, release.version) != release.version
    ]
    return {**asdict(found), "other_releases": others}
