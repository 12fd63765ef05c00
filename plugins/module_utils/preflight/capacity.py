# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight check that the nodes of a new cluster have enough CPU to schedule CoreDNS."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from ..common import unchecked as read
from ..common.findings import FATAL, WARNING, Finding
from ..common.input_types import as_dict
from ..common.kubelet_fields import quantity
from ..common.kubelet_settings import NEW_CLUSTER_DEFAULTS, RESERVED_BY, MachineSize, defaults_layer, merge
from ..common.machine_roles import CONTROL_PLANE
from ..common.next_steps import OR, AddHost, NextStep, SetVariable
from ..common.validators import truth
from ..errors import KubeadmError
from ..kubeadm import coredns_deployment as stock
from ..site.etcd_plan import EXTERNAL
from .context import PreflightContext
from .kubelet import read_settings

CHECK = "cpu"
COREDNS = "kube_control_plane_coredns"
REPLICAS = "kube_control_plane_coredns_replicas"
RESOURCES = "kube_control_plane_coredns_resources"
KUBELET_CONFIG = "kube_control_plane_kubelet_config"
EXTERNAL_ETCD = "kube_control_plane_etcd_external"
# These can change the requests that this check assumes.
OVERRIDES = ("kube_control_plane_patches", "kube_control_plane_coredns_patch", "kube_cni_cilium_values")
# The variable behind each option of read_settings.
KUBELET_OPTIONS = {
    "config": "kubelet_config",
    "extra_args": "kubelet_extra_args",
    "reserve_resources": "kubelet_reserve_resources",
}
VARIABLES = (
    COREDNS,
    REPLICAS,
    RESOURCES,
    KUBELET_CONFIG,
    EXTERNAL_ETCD,
    "kube_node_taints",
    *OVERRIDES,
    *KUBELET_OPTIONS.values(),
)
# Requests in millicores. kubeadm asks for 250 for the API server, 200 for the controller manager, 100 for the
# scheduler and none for kube-proxy. Cilium's request is that of an init container.
CONTROL_PLANE_PODS, ETCD_POD = 550, 100
NETWORK_AGENTS = {"flannel": 100, "calico": 250, "cilium": 100}
CONTROL_PLANE_TAINT = ("node-role.kubernetes.io/control-plane", "NoSchedule")
Variables = Mapping[str, Any]


def _millicores(value: Any) -> int:
    return round((quantity(str(value)) or 0) * 1000)


def _reserved(config: Mapping[str, Any]) -> int:
    """A list of reserved CPUs, such as 0-1,4, replaces the amounts."""
    if cpus := config.get(RESERVED_BY["cpu"]):
        ranges = re.findall(r"([0-9]+)(?:-([0-9]+))?", str(cpus))
        return 1000 * sum(int(last or first) - int(first) + 1 for first, last in ranges)
    return sum(_millicores(read.mapping(config.get(name)).get("cpu")) for name in ("kubeReserved", "systemReserved"))


def _allocatable(cpus: int, own: Variables, cluster: Variables) -> int:
    options = {option: own[variable] for option, variable in KUBELET_OPTIONS.items() if variable in own}
    settings = read_settings({**options, "cluster_config": cluster.get(KUBELET_CONFIG)})
    if settings is None:
        return cpus * 1000
    defaults = defaults_layer(settings, MachineSize(cpus), NEW_CLUSTER_DEFAULTS)
    return cpus * 1000 - _reserved(merge(settings.given, defaults))


def _system_requests(context: PreflightContext, host: str, cluster: Variables) -> int:
    requests = NETWORK_AGENTS.get(context.inputs.cni, 0)
    if CONTROL_PLANE not in context.inputs.hosts[host].groups:
        return requests
    is_stacked = context.plan.etcd.topology != EXTERNAL and not cluster.get(EXTERNAL_ETCD)
    return requests + CONTROL_PLANE_PODS + (ETCD_POD if is_stacked else 0)


def _repels_coredns(own: Variables) -> bool:
    taints = {(taint.get("key"), taint.get("effect")) for taint in read.rows(own.get("kube_node_taints"))}
    return any(
        effect in ("NoSchedule", "NoExecute") and key != "CriticalAddonsOnly"
        for key, effect in taints - {CONTROL_PLANE_TAINT}
    )


def _coredns(cluster: Variables) -> tuple[int, int]:
    """Its replicas and their request. Zero if it is disabled, or has invalid settings, which another check reports."""
    try:
        requests = read.mapping(merge(stock.RESOURCES, as_dict(cluster.get(RESOURCES))).get("requests"))
        replicas = int(cluster.get(REPLICAS) or stock.REPLICAS) if truth(cluster.get(COREDNS, True)) else 0
    except (KubeadmError, TypeError, ValueError):
        return 0, 0
    return replicas, _millicores(requests.get("cpu"))


def check_coredns_fits(context: PreflightContext, variables: Mapping[str, Variables]) -> Iterator[Finding]:
    """variables: the VARIABLES that each host has. verify reports Pending pods in a cluster that already runs."""
    cpus = {host.name: node.cpu_count or 0 for host, node in context.kubernetes_hosts()}
    is_complete = all(cpus.get(host.name) for host in context.inputs.hosts.values() if host.is_kubernetes)
    cluster = variables.get(context.plan.seed, {})
    replicas, request = _coredns(cluster)
    if context.is_established or not (cpus and is_complete and request):
        return
    free = {}
    for name, count in cpus.items():
        allocatable = _allocatable(count, variables[name], cluster)
        free[name] = max(allocatable - _system_requests(context, name, cluster), 0)
    usable = {name: amount for name, amount in free.items() if not _repels_coredns(variables[name])}
    room = sum(amount // request for amount in usable.values())
    if room >= replicas:
        return
    # A taint may be meant to last only until the node is ready.
    room_without_taints = sum(amount // request for amount in free.values())
    has_overrides = any(cluster.get(name) for name in OVERRIDES)
    is_certain = room_without_taints < replicas and not has_overrides
    left = ", ".join(f"{amount}m on {name}" for name, amount in usable.items()) or "no node without a taint"
    found = (
        f"only {room} of {replicas} CoreDNS pods can be scheduled. Each requests {request}m of CPU, and reservations "
        f"and system pods leave {left}"
    )
    step = NextStep("Give a machine more CPUs", OR, ", or ", AddHost("NAME", "kube_node").saying("add a worker"))
    if room:
        step = NextStep(step, OR, ", or ", SetVariable("kube_control_plane_coredns_replicas", room))
    yield Finding("", CHECK, FATAL if is_certain else WARNING, found, step)
