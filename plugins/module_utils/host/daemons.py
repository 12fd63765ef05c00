# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The processes of the cluster's own software on this host, by the name under which `verify` reports them."""

from __future__ import annotations

from collections.abc import Mapping

from .component_health import HEALTH_ENDPOINTS
from .host import Host
from .processes import (
    SYSTEM_NAMESPACE,
    Container,
    Process,
    read_containers,
    read_process,
    static_pod_containers,
    unit_processes,
)

UNITS = ("containerd", "kubelet", "haproxy", "keepalived", "etcd")
# The daemons in pods that the API manages, by namespace and container name.
AGENTS = {
    (SYSTEM_NAMESPACE, "kube-proxy"): "kube-proxy",
    (SYSTEM_NAMESPACE, "coredns"): "coredns",
    (SYSTEM_NAMESPACE, "cilium-agent"): "cilium-agent",
    (SYSTEM_NAMESPACE, "calico-node"): "calico-node",
    ("calico-system", "calico-node"): "calico-node",
    ("kube-flannel", "flannel"): "flanneld",
    ("kube-flannel", "kube-flannel"): "flanneld",
    (SYSTEM_NAMESPACE, "kube-flannel"): "flanneld",
}


def read_daemons(host: Host, main_pids: Mapping[str, int]) -> dict[str, list[Process]]:
    """The daemons that are running. main_pids: the main process of each unit, according to systemd."""
    daemons = {name: _service_processes(host, name, main_pids.get(name, 0)) for name in UNITS}
    containers = read_containers(host)
    for component in ("etcd", *HEALTH_ENDPOINTS):
        for container in static_pod_containers(host, component, containers):
            daemons.setdefault(component, []).extend(_without_sessions(container))
    for container in containers:
        if name := AGENTS.get((container.namespace, container.name)):
            daemons.setdefault(name, []).extend(_without_sessions(container))
    return {name: processes for name, processes in daemons.items() if processes}


def _service_processes(host: Host, name: str, main_pid: int) -> list[Process]:
    main = read_process(host, main_pid) if main_pid else None
    if main is None:
        return []
    # containerd's cgroup also has the shims of all containers.
    others = [] if name == "containerd" else unit_processes(host, f"{name}.service")
    return [main, *(process for process in others if process.pid != main_pid)]


def _without_sessions(container: Container) -> list[Process]:
    """The main process and its descendants, which excludes probes and `kubectl exec`."""
    family = {container.main.pid: container.main}
    for process in container.processes:
        if process.parent in family:
            family[process.pid] = process
    return list(family.values())
