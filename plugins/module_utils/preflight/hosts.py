# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Per-host preflight checks: operating system, memory, disks, swap, ports and clock."""

from __future__ import annotations

from collections.abc import Iterator

from ..cluster import host_rules, systems
from ..cluster.facts import ListeningPort, NodeInfo
from ..cluster.inputs import HostInputs
from ..common.findings import FATAL, WARNING, Finding, fatal, warning
from ..common.machine_roles import CONTROL_PLANE, LOAD_BALANCER
from ..common.next_steps import OR, THEN_RERUN, NextStep, SetVariable, Shell, Wait
from ..host.facts import FAMILIES
from ..site.etcd_plan import EXTERNAL
from .context import Check, PreflightContext

ARCHITECTURES = ("x86_64", "aarch64")
# Each port, with the process that may already be using it on a node or after an interrupted join.
NODE_PORTS = {10248: "kubelet", 10250: "kubelet", 10249: "kube-proxy", 10256: "kube-proxy"}
CONTROL_PLANE_PORTS = {10257: "kube-controller-manager", 10259: "kube-scheduler"}
ETCD_PORTS = {2379: "etcd", 2380: "etcd", 2381: "etcd"}
ETCD_DATA = "/var/lib/etcd"
CONTROLLER_SKEW = 60.0
# kubeadm's own minimums for a control plane, which apply regardless of our thresholds.
KUBEADM_CPUS, KUBEADM_MEMORY_MIB = 2, 1700
MIB = 1 << 20


def _distribution(context: PreflightContext, host: str, node: NodeInfo) -> Iterator[Finding]:
    name, allow = f"{node.os_id} {node.os_version}".strip(), SetVariable("kube_preflight_allow_unsupported_os", True)
    if node.os_family not in FAMILIES.values():
        found = f"{name} is not a Debian-based or Red Hat-based distribution"
        yield fatal(host, "os", found, f"Use {systems.SUPPORTED_TEXT}")
    elif context.inputs.rules.allow_unsupported_os or (node.os_id in systems.LINES and node.os_base.is_listed):
        return
    elif node.os_base.is_recent:
        relation = "a newer release" if node.os_id in systems.LINES else "a derivative"
        found = f"{name} is {relation} of a supported distribution, and is untested"
        yield warning(host, "os", found, NextStep("Try it on a test cluster first. To hide this warning, ", allow))
    else:
        step = NextStep(f"Use {systems.SUPPORTED_TEXT}", OR, ", or ", allow)
        # A node proves that Kubernetes runs on it.
        yield Finding(host, "os", WARNING if context.is_joined(host) else FATAL, f"{name} is not supported", step)


def system(context: PreflightContext) -> Iterator[Finding]:
    for host, node in context.hosts_with_facts():
        if node.os_id:
            yield from _distribution(context, host.name, node)
        if node.arch and node.arch not in ARCHITECTURES:
            yield fatal(
                host.name, "arch", f"the {node.arch} architecture is not supported", f"Use {' or '.join(ARCHITECTURES)}"
            )
        elif node.is_32_bit:
            yield fatal(host.name, "arch", "it runs a 32-bit system on a 64-bit kernel", "Install the 64-bit edition")
        if node.init and node.init != "systemd":
            yield fatal(host.name, "init", f"the init system is {node.init}", "Use a distribution with systemd")


def no_running_operation(context: PreflightContext) -> Iterator[Finding]:
    """Facts are unreliable while an earlier run is still changing the host."""
    for host, node in context.hosts_with_facts():
        if node.kubernetes.busy:
            operation = f"kubeadm {node.kubernetes.marker}" if node.kubernetes.marker else "an operation"
            found = f"{operation} from an earlier run is still running on the host"
            yield fatal(
                host.name,
                "busy",
                found,
                NextStep(Wait("it finishes (ps -ef | grep kubeadm)"), ", ", THEN_RERUN),
            )


def commands(context: PreflightContext) -> Iterator[Finding]:
    for host, node in context.kubernetes_hosts():
        missing = [name for name in node.missing_commands if not context.ignores(host.name, f"FileExisting-{name}")]
        if missing and context.plan.joins(host.name):
            packages = "mount" if node.os_family == "Debian" else "util-linux"
            found = f"kubeadm needs {', '.join(missing)}, which the host lacks"
            yield fatal(host.name, "commands", found, f"Install the packages coreutils and {packages}")


def _control_plane_size(context: PreflightContext, host: str, node: NodeInfo) -> Iterator[Finding]:
    """kubeadm has its own minimums. Ignoring its check does not waive a threshold that was raised above them."""
    rules = context.inputs.rules
    for check, unit, size, least, kubeadm_check, kubeadm_least in (
        ("memory", "MiB of memory", node.memory_mib, rules.min_memory_control_plane, "Mem", KUBEADM_MEMORY_MIB),
        ("cpu", "CPU", node.cpu_count, rules.min_cpus_control_plane, "NumCPU", KUBEADM_CPUS),
    ):
        is_ignored, step = context.ignores(host, kubeadm_check), f"Give the machine more {unit.split()[-1]}"
        if size is None:
            continue
        if size < least:
            level = WARNING if is_ignored and least <= kubeadm_least else context.severity(host)
            yield Finding(
                host, check, level, f"the host has {size} {unit}, but a control plane node needs {least}", step
            )
        elif size < kubeadm_least and not is_ignored and context.plan.joins(host):
            found = f"the host has {size} {unit}, but kubeadm requires {kubeadm_least}"
            yield fatal(host, check, found, NextStep(step, OR, ", or ", context.ignoring(host, kubeadm_check)))


def memory(context: PreflightContext) -> Iterator[Finding]:
    rules = context.inputs.rules
    for host, node in context.kubernetes_hosts():
        if CONTROL_PLANE in host.groups:
            yield from _control_plane_size(context, host.name, node)
        elif node.memory_mib is not None and node.memory_mib < rules.min_memory_worker:
            found = f"the host has {node.memory_mib} MiB of memory, but needs {rules.min_memory_worker} MiB"
            yield Finding(host.name, "memory", context.severity(host.name), found, "Give the machine more memory")
    for host, node in context.etcd_machines():
        if node.memory_mib is not None and node.memory_mib < rules.min_memory_etcd:
            found = f"the host has {node.memory_mib} MiB of memory, but needs {rules.min_memory_etcd} MiB"
            yield Finding(host.name, "memory", context.severity(host.name), found, "Give the machine more memory")


def _needs(context: PreflightContext, host: HostInputs, path: str) -> bool:
    """Whether a host needs free space in this directory."""
    if path == ETCD_DATA and context.plan.etcd.topology == EXTERNAL:
        return host.is_etcd_machine
    return host.is_kubernetes


def disk_space(context: PreflightContext) -> Iterator[Finding]:
    for host, node in context.hosts_with_facts():
        for path, disk in sorted(node.disks.items()):
            if not disk.writable:
                yield fatal(host.name, "read-only", *host_rules.read_only(path, disk))
            least = context.inputs.rules.min_free.get(path, 0) * MIB
            if _needs(context, host, path) and disk.free_bytes < least:
                found = f"{path} has {disk.free_bytes // MIB} MiB free, but needs {least // MIB} MiB"
                yield Finding(host.name, "disk", context.severity(host.name), found, f"Free up space on {disk.mount}")


def disk_pressure(context: PreflightContext) -> Iterator[Finding]:
    """Check the thresholds at which the kubelet evicts pods or garbage-collects images."""
    for host, node in context.kubernetes_hosts():
        config = context.kubelet_config(host.name)
        most = config["imageGCHighThresholdPercent"]
        for shortage in host_rules.eviction_shortages(node.disks, config["evictionHard"]):
            step = f"Free up space on {shortage.mount}, or lower evictionHard"
            yield Finding(host.name, "disk-eviction", context.severity(host.name), shortage.found, step)
        images = node.disks.get("/var/lib/containerd")
        if images and images.used_percent > most:
            found = f"{images.mount} is {images.used_percent:.0f} % full, but the kubelet deletes images above {most} %"
            yield warning(
                host.name,
                "disk-images",
                found,
                "Free up space, or raise imageGCHighThresholdPercent; the cluster's system images are pinned",
            )


def swap(context: PreflightContext) -> Iterator[Finding]:
    """The kube_host role disables swap by default, because the kubelet does not start with swap enabled."""
    rules = context.inputs.rules
    for host, node in context.kubernetes_hosts():
        devices = ", ".join(node.swap)
        if node.swap and (host.swap or rules.swap) == "off":
            yield warning(
                host.name, "swap", f"swap is on ({devices})", "No action needed: this run turns it off permanently"
            )
        elif node.swap and context.kubelet_config(host.name)["failSwapOn"]:
            found = f"swap is on ({devices}) and will stay on, but the kubelet does not start with swap enabled"
            step = NextStep(SetVariable("kube_host_swap", "off"), OR, ", or the kubelet's failSwapOn to false")
            yield Finding(host.name, "swap", context.severity(host.name), found, step)


def _needed_ports(context: PreflightContext, host: HostInputs) -> dict[int, str]:
    ports = dict(NODE_PORTS) if host.is_kubernetes else {}
    if CONTROL_PLANE in host.groups:
        ports |= {**CONTROL_PLANE_PORTS, context.inputs.bind_port: "kube-apiserver"}
    if host.is_etcd_machine or (CONTROL_PLANE in host.groups and context.plan.etcd.topology != EXTERNAL):
        ports |= ETCD_PORTS
    if LOAD_BALANCER in host.groups:
        ports |= {context.inputs.api_port: "haproxy", host.lb_health_port: "haproxy"}
    if context.inputs.has_proxy(host):
        ports[host.lb_health_port] = "haproxy"
        # adopt replaces the other tool's proxy on this port.
        ports |= {} if context.inputs.adopting else {context.inputs.local_proxy_port: "haproxy"}
    return ports


def _is_allowed(
    context: PreflightContext, host: HostInputs, node: NodeInfo, listener: ListeningPort, owner: str
) -> bool:
    """On a fresh machine, even a process named kubelet is a conflict: it belongs to another cluster."""
    started = bool(node.kubernetes.marker or node.kubernetes.etcd_initial) or node.kubernetes.bootstrap_conf
    serves = host.is_etcd_machine and node.etcd is not None
    allowed = owner == "haproxy" or started or serves or not context.is_new(host.name)
    return allowed and listener.process in (owner, owner[:15])


def ports(context: PreflightContext) -> Iterator[Finding]:
    for host, node in context.hosts_with_facts():
        needed = _needed_ports(context, host)
        for listener in node.listening:
            owner = needed.get(listener.port)
            if owner is None or (context.is_joined(host.name) and owner != "haproxy"):
                continue
            if not _is_allowed(context, host, node, listener, owner):
                user = f"{listener.process or 'an unknown process'} on {listener.address}"
                found = f"port {listener.port}, which {owner} needs, is used by {user}"
                yield fatal(
                    host.name,
                    "port",
                    found,
                    NextStep("Find the process and stop it: ", Shell(f"ss -ltnp 'sport = :{listener.port}'")),
                )


def _clocks(context: PreflightContext) -> dict[str, tuple[float, float]]:
    """Each host's clock offset from the controller in seconds, as lower and upper bounds."""
    clocks = {}
    for host, node in context.hosts_with_facts():
        if node.epoch is not None and host.sent is not None and host.received is not None:
            clocks[host.name] = (node.epoch - host.received, node.epoch - host.sent)
    return clocks


def clock(context: PreflightContext) -> Iterator[Finding]:
    clocks = _clocks(context)
    if not clocks:
        return
    for skew in host_rules.clock_skews(clocks, context.inputs.rules.max_clock_skew):
        yield fatal(skew.host, "clock", skew.found, host_rules.SYNCHRONIZE)
    offset = host_rules.least_difference(clocks[host_rules.reference_clock(clocks)], (0.0, 0.0))
    if abs(offset) > CONTROLLER_SKEW:
        found = f"the hosts' clocks are {abs(offset):.0f} s {'ahead of' if offset > 0 else 'behind'} the Ansible host's"
        yield warning(
            "", "clock", found, "Correct the Ansible host's clock, because join tokens are only valid for a few minutes"
        )


def unsynchronized(context: PreflightContext) -> Iterator[Finding]:
    for host, node in context.kubernetes_hosts():
        if node.synchronized is False:
            yield Finding(
                host.name,
                "clock-sync",
                WARNING,
                "its clock is not synchronized by any time service",
                "Install chrony or systemd-timesyncd",
            )


CHECKS: tuple[Check, ...] = (
    no_running_operation,
    system,
    commands,
    memory,
    disk_space,
    disk_pressure,
    swap,
    ports,
    clock,
    unsynchronized,
)
