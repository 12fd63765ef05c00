"""The state of a cluster as the collection's modules report it, so that the model can be compared with a real one."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import image_version
from tests.model import modules
from tests.model.world import World

Result = Mapping[str, Any]


@dataclass(frozen=True)
class HostState:
    name: str
    responds: bool = False
    has_joined: bool = False
    # The version of each static pod that has a manifest, and the stage of each unfinished operation.
    static_pods: tuple[tuple[str, str], ...] = ()
    unfinished: tuple[tuple[str, str], ...] = ()


@dataclass(frozen=True)
class NodeState:
    name: str
    is_ready: bool
    version: str
    is_cordoned: bool


@dataclass(frozen=True)
class Observation:
    hosts: tuple[HostState, ...]
    # The name of each etcd member, whether it votes, and whether it is healthy. Empty without quorum.
    members: tuple[tuple[str, bool, bool], ...]
    # These are empty while the API is down.
    nodes: tuple[NodeState, ...]
    stored_version: str
    stored_endpoint: str


def _host_state(name: str, result: Result) -> HostState:
    if "node" not in result:
        return HostState(name)
    facts = result["node"]["kubernetes"]
    pods = tuple(sorted((pod, str(image_version(image))) for pod, image in facts["manifests"].items()))
    return HostState(name, True, bool(facts["kubelet_conf"]), pods, tuple(sorted(facts["unfinished"].items())))


def from_results(node_info: Mapping[str, Result], etcd_info: Result, cluster_info: Result) -> Observation:
    """The arguments are the results of these modules, failed or not. node_info: by host."""
    etcd, cluster = etcd_info.get("etcd") or {}, cluster_info.get("cluster") or {}
    members = etcd["members"] if etcd.get("linearizable") else ()
    nodes = sorted(cluster.get("nodes", ()), key=lambda node: node["name"])
    stored = cluster.get("cluster_configuration") or {}
    return Observation(
        tuple(_host_state(name, result) for name, result in sorted(node_info.items())),
        tuple(sorted((member["name"], not member["learner"], member["healthy"]) for member in members)),
        tuple(NodeState(node["name"], node["ready"], node["kubelet_version"], node["unschedulable"]) for node in nodes),
        stored.get("kubernetesVersion", ""),
        stored.get("controlPlaneEndpoint", ""),
    )


def observe(world: World) -> Observation:
    hosts = {name: modules.node_info(world.machines[name]) for name in world.inventory.hosts}
    return from_results(hosts, modules.etcd_info(world, world.machines), modules.cluster_info(world, ()))
