"""The inventory: its groups, and the variables that the model varies."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cache
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer import local_proxy
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import component
from tests.lanes import KUBE_VERSION, UPGRADE_FROM
from tests.unit import preflight_world, running_cluster

# The machines of the lab. w2 starts as a spare.
LAB_ADDRESSES = preflight_world.ADDRESSES
# These exist only once the inventory has listed them.
ADDRESSES = {**LAB_ADDRESSES, "cp4": "10.0.0.24", "cp5": "10.0.0.25", "cp6": "10.0.0.26"}
VIP, OTHER_VIP = preflight_world.VIP, "10.0.0.101"
OLD_VERSION, NEW_VERSION = UPGRADE_FROM, KUBE_VERSION
CILIUM_POOL = "10.245.0.0/16"
# An API server with this flag exits.
UNKNOWN_FLAG = "no-such-flag"

VERSION, VIP_VARIABLE, CNI = "kube_version", "kube_vip", "kube_cni"
API_FLAGS, ENCRYPTION = "kube_control_plane_api_server_args", "kube_control_plane_encryption_at_rest"
PROXIES = "kube_local_proxy"
DEFAULTS: Mapping[str, Any] = {VIP_VARIABLE: VIP, CNI: "flannel", API_FLAGS: {}, ENCRYPTION: True, PROXIES: False}
GROUP_OF = {"cp": "kube_control_plane", "w": "kube_node", "lb": "kube_lb"}


def group_of(host: str) -> str:
    return GROUP_OF[host.rstrip("0123456789")]


@dataclass(frozen=True)
class Inventory:
    hosts: tuple[str, ...] = ("lb1", "lb2", "cp1", "cp2", "cp3", "w1")
    variables: Mapping[str, Any] = field(default_factory=lambda: DEFAULTS)

    @property
    def groups(self) -> dict[str, list[str]]:
        return {group: [host for host in self.hosts if group_of(host) == group] for group in GROUP_OF.values()}

    def __hash__(self) -> int:
        return hash((self.hosts, json.dumps(self.variables, sort_keys=True)))


def node_endpoint(variables: Mapping[str, Any]) -> str:
    return f"{local_proxy.ADDRESS}:{local_proxy.PORT}" if variables[PROXIES] else f"{variables[VIP_VARIABLE]}:6443"


def desired_settings(host: str, variables: Mapping[str, Any]) -> dict[str, Any]:
    """What the kube_control_plane role derives from the variables, in the form of node_info's `desired`."""
    return _desired_settings(host, json.dumps({name: variables[name] for name in (*DEFAULTS, VERSION)}))


@cache
def _desired_settings(host: str, text: str) -> dict[str, Any]:
    variables = json.loads(text)
    vip, endpoint = variables[VIP_VARIABLE], node_endpoint(variables)
    desired = running_cluster.desired(
        ADDRESSES[host],
        version=variables[VERSION],
        vip=vip,
        endpoint=endpoint,
        cert_sans=[*filter(None, [vip]), "localhost", "127.0.0.1"],
        etcd_image_tag=f"{component(variables[VERSION], 'etcd')}-0",
        api_server_args=variables[API_FLAGS],
        encryption_at_rest=variables[ENCRYPTION],
        join_endpoint=f"{vip}:6443" if vip else "",
        pod_network=[variables[CNI], "vxlan"],
        pod_pool=CILIUM_POOL,
    )
    desired["documents"][0]["nodeRegistration"]["name"] = host
    return {**desired, "vip": vip, "local_endpoint": endpoint if variables[PROXIES] else ""}
