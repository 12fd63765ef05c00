# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Per-host preflight checks: operating system, kernel, memory, disks, swap, ports and clock."""

from __future__ import annotations

from collections.abc import Iterator

from ..common.findings import FATAL, WARNING, Finding, fatal, warning
from ..common.next_steps import OR, THEN_RERUN, NextStep, SetVariable, Shell, Wait
from ..host.facts import FAMILIES
from ..site import host_rules
from ..site.etcd_plan import EXTERNAL
from ..site.facts import ListeningPort, NodeInfo
from ..site.inputs import CONTROL_PLANE, LB, HostInputs
from .context import Check, PreflightContext

# Supported versions by distribution. For RHEL and its rebuilds, only the major version is compared.
SYSTEMS = {
    "debian": ("12", "13"),
    "ubuntu": ("22.04", "24.04"),
    "rhel": ("9",),
    "rocky": ("9",),
    "almalinux": ("9",),
}
SUPPORTED_SYSTEMS_TEXT = "Debian 12 or 13, Ubuntu 22.04 or 24.04, RHEL, Rocky or Alma 9"
ARCHITECTURES = ("x86_64", "aarch64")
FEATURES = ("overlay", "br_netfilter", "nf_conntrack", "ip_tables_or_nft")
# Each port, with the process that may already be using it on a node or after an interrupted join.
NODE_PORTS = {10248: "kubelet", 10250: "kubelet", 10249: "kube-proxy", 10256: "kube-proxy"}
CONTROL_PLANE_PORTS = {10257: "kube-controller-manager", 10259: "kube-scheduler"}
ETCD_PORTS = {2379: "etcd", 2380: "etcd", 2381: "etcd"}
ETCD_DATA = "/var/lib/etcd"
CONTROLLER_SKEW = 60.0
# The first version that rejects cgroup v1 by default, and the kubeadm preflight check that does so.
CGROUP_V1_ERROR = (1, 35)
SYSTEM_CHECK = "SystemVerification"
MIB = 1 << 20


def _is_supported(node: NodeInfo) -> bool:
    versions = SYSTEMS.get(node.os_id, ())
    return not node.os_id or node.os_version in versions or node.os_version.split(".")[0] in versions


def _node_severity(context: PreflightContext, host: HostInputs) -> str:
    """A node proves that Kubernetes runs on it."""
    return WARNING if context.is_joined(host.name) else FATAL


def system(context: PreflightContext) -> Iterator[Finding]:
    for host, node in context.hosts_with_facts():
        if node.os_id and node.os_family not in FAMILIES.values():
            found = f"{node.os_id} {node.os_version} is not a Debian-based or Red Hat-based distribution"
            yield fatal(host.name, "os", found, f"Use {SUPPORTED_SYSTEMS_TEXT}")
        elif not context.inputs.rules.allow_unsupported_os and not _is_supported(node):
            step = NextStep(
                f"Use {SUPPORTED_SYSTEMS_TEXT}", OR, ", or ", SetVariable("kube_preflight_allow_unsupported_os", True)
            )
            found = f"{node.os_id} {node.os_version} is not supported"
            yield Finding(host.name, "os", _node_severity(context, host), found, step)
        if node.arch and node.arch not in ARCHITECTURES:
            yield fatal(
                host.name, "arch", f"the {node.arch} architecture is not supported", f"Use {' or '.join(ARCHITECTURES)}"
            )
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


def _cgroup_v1_settings(context: PreflightContext, host: str) -> list[str]:
    """The settings that a cgroup v1 host still needs. Since 1.35, the kubelet and kubeadm each reject cgroup v1."""
    rules, version = context.inputs.rules, context.inputs.version
    settings = [] if rules.allow_cgroup_v1 else ["kube_preflight_allow_cgroup_v1: true"]
    if context.plan.joins(host) and version and (version.major, version.minor) >= CGROUP_V1_ERROR:
        if context.kubelet_config(host)["failCgroupV1"]:
            settings.append("kube_control_plane_kubelet_config: {failCgroupV1: false}")
        if not {SYSTEM_CHECK.lower(), "all"} & {name.lower() for name in context.inputs.ignored_checks}:
            settings.append(f"kube_ignore_preflight_errors: [{SYSTEM_CHECK}]")
    return settings


def kernel(context: PreflightContext) -> Iterator[Finding]:
    required = (*FEATURES, "vxlan") if context.inputs.cni in ("flannel", "cilium", "calico") else FEATURES
    for host, node in context.kubernetes_hosts():
        missing_settings = _cgroup_v1_settings(context, host.name) if node.cgroup == "v1" else []
        if missing_settings:
            step = f"Boot with systemd.unified_cgroup_hierarchy=1, or set {', '.join(missing_settings)}"
            yield Finding(
                host.name,
                "cgroup",
                _node_severity(context, host),
                "the host uses cgroup v1, on which kubelet 1.35 and newer do not start by default",
                step,
            )
        missing = [name for name in required if node.features.get(name) is False]
        if missing:
            step = "Install a kernel with these features, or the kernel's extra modules package"
            yield fatal(host.name, "kernel", f"the kernel lacks {', '.join(missing)}", step)


def memory(context: PreflightContext) -> Iterator[Finding]:
    rules = context.inputs.rules
    for host, node in context.kubernetes_hosts():
        is_control_plane = CONTROL_PLANE in host.groups
        least = rules.min_memory_control_plane if is_control_plane else rules.min_memory_worker
        severity = context.severity(host.name)
        if node.memory_mib is not None and node.memory_mib < least:
            found = f"the host has {node.memory_mib} MiB of memory, but needs {least} MiB"
            yield Finding(host.name, "memory", severity, found, "Give the machine more memory")
        if is_control_plane and node.cpu_count is not None and node.cpu_count < rules.min_cpus_control_plane:
            found = f"the host has {node.cpu_count} CPU, but a control plane needs {rules.min_cpus_control_plane}"
            yield Finding(host.name, "cpu", severity, found, "Give the machine more CPUs")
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
    if LB in host.groups:
        ports |= {context.inputs.api_port: "haproxy", host.lb_health_port: "haproxy"}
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
        if context.is_joined(host.name) and LB not in host.groups:
            continue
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
        found = f"the hosts' clocks are {abs(offset):.0f} s {'ahead of' if offset > 0 else 'behind'} this controller's"
        yield warning(
            "", "clock", found, "Correct the controller's clock, because join tokens are only valid for a few minutes"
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
    kernel,
    memory,
    disk_space,
    disk_pressure,
    swap,
    ports,
    clock,
    unsynchronized,
)
