"""The part of a cluster's state that can be read from both the model and a real cluster."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.slots import KUBELET_CONF
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import image_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubernetes import read_manifests
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import read_unfinished
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.cluster_info import KUBEADM_CONFIG
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import read_node
from tests.model import kubeadm
from tests.model.world import World


@dataclass(frozen=True)
class HostState:
    name: str
    responds: bool = False
    has_joined: bool = False
    # The version of each static pod that has a manifest, and the stage of each unfinished operation.
    static_pods: tuple[tuple[str, str], ...] = ()
    unfinished: tuple[tuple[str, str], ...] = ()
    # The API servers that the host's HAProxy has taken out of service.
    drained: tuple[str, ...] = ()


@dataclass(frozen=True)
class NodeState:
    name: str
    is_ready: bool
    version: str
    is_cordoned: bool


@dataclass(frozen=True)
class Observation:
    hosts: tuple[HostState, ...]
    # The host of each etcd member, whether it votes, and whether it serves clients. Empty without quorum.
    members: tuple[tuple[str, bool, bool], ...]
    # These are empty while the API is down.
    nodes: tuple[NodeState, ...] = ()
    stored_version: str = ""


def host_state(name: str, files: Host, drained: Iterable[str]) -> HostState:
    """The state of a host that responds."""
    pods = tuple(sorted((pod, str(image_version(image or ""))) for pod, image in read_manifests(files).items()))
    unfinished = tuple(sorted(read_unfinished(files).items()))
    return HostState(name, True, files.exists(KUBELET_CONF), pods, unfinished, tuple(sorted(drained)))


def node_states(objects: Iterable[dict[str, Any]]) -> tuple[NodeState, ...]:
    nodes = sorted(map(read_node, objects), key=lambda node: node.name)
    return tuple(NodeState(node.name, node.ready, node.version.lstrip("v"), node.cordoned) for node in nodes)


def observe(world: World) -> Observation:
    hosts = tuple(
        host_state(machine.name, machine, machine.balancer.drained if machine.balancer else ())
        if machine.is_on
        else HostState(machine.name)
        for machine in (world.machines[name] for name in world.inventory.hosts)
    )
    members = world.log.members if world.log else ()
    states = tuple(sorted((one.host, not one.is_learner, one.host in world.serving_members) for one in members))
    if not world.ready_apis:
        return Observation(hosts, states)
    stored = kubeadm.stored_configuration(world) if KUBEADM_CONFIG in world.store.objects else {}
    return Observation(hosts, states, node_states(world.node_objects()), stored.get("kubernetesVersion", ""))
