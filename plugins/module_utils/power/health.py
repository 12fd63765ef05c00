# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The services of each kind of machine, and whether they work after a boot."""

from __future__ import annotations

from collections.abc import Callable, Collection

from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER, MONITOR, WORKER
from ..host.host import Host
from ..host.systemd import Unit, read_units
from ..kubeadm.node_settled import NodeHealth
from ..load_balancer.in_service import servers_in_service
from ..reset.origin import read_haproxy

SERVICES = {
    CONTROL_PLANE: ("containerd", "kubelet"),
    WORKER: ("containerd", "kubelet"),
    ETCD: ("etcd",),
    LOAD_BALANCER: ("haproxy", "keepalived"),
    MONITOR: ("quorum-kubeadm-prometheus", "quorum-kubeadm-alertmanager"),
}


def runs_haproxy(host: Host, roles: Collection[str]) -> bool:
    """Whether it is a load balancer, or a node with a local proxy."""
    if LOAD_BALANCER in roles:
        return True
    return (CONTROL_PLANE in roles or WORKER in roles) and bool((read_haproxy(host) or {}).get("local_port"))


def read_services(host: Host, roles: Collection[str]) -> dict[str, Unit]:
    """The systemd units that these roles need."""
    # Stacked etcd is a static pod.
    kinds = [role for role in roles if not (role == ETCD and CONTROL_PLANE in roles)]
    names = [name for role in kinds for name in SERVICES[role]]
    units = read_units(host, names if "haproxy" in names or not runs_haproxy(host, roles) else [*names, "haproxy"])
    # A monitor has its services only once the monitoring playbook has run.
    optional = {f"{name}.service" for name in SERVICES[MONITOR]}
    return {name: unit for name, unit in units.items() if name not in optional or unit.load != "not-found"}


def check_machine(
    host: Host, roles: Collection[str], node: Callable[[], NodeHealth], backends: Callable[[], int] = servers_in_service
) -> NodeHealth:
    """Check the machine once. `node` is called only on a Kubernetes node whose services are running."""
    units = read_services(host, roles)
    problems = [f"{name} is {unit.active}" for name, unit in units.items() if not unit.is_running]
    if not problems and runs_haproxy(host, roles) and not backends():
        problems.append("HAProxy has no API server in service")
    health = node() if not problems and (CONTROL_PLANE in roles or WORKER in roles) else NodeHealth()
    pids = {name: (unit.main_pid,) for name, unit in units.items()}
    return NodeHealth((*problems, *health.problems), {**pids, **health.processes}, health.pending)


def failed_logs(host: Host, roles: Collection[str]) -> str:
    """The end of the log of each service that is down, or else of the kubelet's."""
    units = read_services(host, roles)
    down = [name for name, unit in units.items() if not unit.is_running]
    return "".join(host.journal(name, 10) for name in down or {"kubelet.service"} & set(units))
