# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks of the kernel: cgroups, modules, and what kubeadm's check SystemVerification requires."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from ..cluster.facts import NodeInfo
from ..cluster.inputs import HostInputs
from ..cluster.systems import UBUNTU
from ..common.findings import FATAL, WARNING, Finding, fatal, warning
from ..common.next_steps import OR, THEN_RERUN, Manual, NextStep, Shell
from ..firewall import ports
from ..host.kernel import EXTRA_MODULES, XTABLES
from .context import Check, PreflightContext

CHECK, SYSTEM_CHECK = "kernel", "SystemVerification"
# The kube_host role loads these.
TUNNEL_MODULES = {
    **dict.fromkeys((ports.VXLAN, ports.CILIUM_POOL, ports.CALICO_VXLAN), "vxlan"),
    **dict.fromkeys((ports.WIREGUARD, ports.CILIUM_WIREGUARD), "wireguard"),
}
HOST_MODULES = ("overlay", "br_netfilter", "nf_conntrack")
POD_NETWORKS = ("flannel", "cilium", "calico")
# The first version that rejects cgroup v1 by default.
CGROUP_V1_ERROR = (1, 35)
CONTROLLERS = ("cpu", "cpuset", "devices", "freezer", "memory", "pids")
# The kubelet cannot enforce requests and limits without these.
KUBELET_CONTROLLERS = frozenset({"cpu", "memory"})
OLDEST_KERNEL = (5, 4)
# Later releases have all modules in one package.
LAST_UBUNTU_WITH_EXTRA_MODULES = (25, 4)
UBUNTU_LTS_KERNELS: dict[tuple[int, ...], str] = {(22, 4): "5.15.", (24, 4): "6.8."}


def _severity(context: PreflightContext, host: str) -> str:
    """A node proves that Kubernetes runs on it."""
    return WARNING if context.is_joined(host) else FATAL


def _cgroup_v1_settings(context: PreflightContext, host: str) -> list[str]:
    """The settings that a cgroup v1 host still needs. Since 1.35, the kubelet and kubeadm each reject cgroup v1."""
    rules, version = context.inputs.rules, context.inputs.version
    settings = [] if rules.allow_cgroup_v1 else ["kube_preflight_allow_cgroup_v1: true"]
    if context.plan.joins(host) and version and (version.major, version.minor) >= CGROUP_V1_ERROR:
        if context.kubelet_config(host)["failCgroupV1"]:
            settings.append("kube_control_plane_kubelet_config: {failCgroupV1: false}")
        if not context.ignores(host, SYSTEM_CHECK):
            settings.append(f"kube_ignore_preflight_errors: [{SYSTEM_CHECK}]")
    return settings


def cgroup_version(context: PreflightContext) -> Iterator[Finding]:
    for host, node in context.kubernetes_hosts():
        missing_settings = _cgroup_v1_settings(context, host.name) if node.cgroup == "v1" else []
        if missing_settings:
            step = f"Boot with systemd.unified_cgroup_hierarchy=1, or set {', '.join(missing_settings)}"
            found = "the host uses cgroup v1, on which kubelet 1.35 and newer do not start by default"
            yield Finding(host.name, "cgroup", _severity(context, host.name), found, step)


def _enable_controllers(host: str, missing: Sequence[str]) -> NextStep:
    """The firmware of a Raspberry Pi disables the memory controller, and only its kernels know cgroup_enable."""
    parameters = " ".join(f"cgroup_enable={name}" for name in missing)
    edit = (
        "Remove cgroup_disable from the kernel command line, or on a Raspberry Pi append "
        f"{parameters} to the line in /boot/firmware/cmdline.txt"
    )
    return NextStep(
        Manual(f"{edit}, and restart the host", host), ". In a container, its host must delegate the controllers"
    )


def cgroup_controllers(context: PreflightContext) -> Iterator[Finding]:
    for host, node in context.kubernetes_hosts():
        is_ignored = context.ignores(host.name, SYSTEM_CHECK)
        required = {*CONTROLLERS, *(["cpuacct"] if node.cgroup == "v1" else [])}
        missing = sorted((KUBELET_CONTROLLERS if is_ignored else required) - set(node.cgroup_controllers))
        if node.cgroup_controllers and missing:
            level = WARNING if is_ignored else _severity(context, host.name)
            found = f"Kubernetes needs cgroup controllers that are not enabled: {', '.join(missing)}"
            yield Finding(host.name, "cgroup", level, found, _enable_controllers(host.name, missing))


def configuration(context: PreflightContext) -> Iterator[Finding]:
    """kubeadm checks this only when a node joins."""
    for host, node in context.kubernetes_hosts():
        if context.ignores(host.name, SYSTEM_CHECK) or not context.plan.joins(host.name):
            continue
        ignore = context.ignoring(host.name, SYSTEM_CHECK)
        kernel, boot = node.kernel, "Boot the distribution's standard kernel"
        if kernel.has_config is False:
            found = f"kubeadm cannot read the configuration of kernel {kernel.release}"
            step = NextStep(f"Copy it to /boot/config-{kernel.release}", OR, ", or ", ignore)
            yield fatal(host.name, CHECK, found, step)
        if kernel.missing_options:
            found = f"kernel {kernel.release} was built without {', '.join(kernel.missing_options)}"
            yield fatal(host.name, CHECK, found, NextStep(boot, OR, ", or ", ignore))
        if kernel.version and kernel.version < OLDEST_KERNEL:
            yield warning(host.name, CHECK, f"kernel {kernel.release} is older than any that Kubernetes supports", boot)


def _generic_kernel(node: NodeInfo) -> str:
    """An LTS release with a newer kernel than its original one gets its updates through the HWE metapackage."""
    original = UBUNTU_LTS_KERNELS.get(node.os_base.version)
    if original and not node.kernel.release.startswith(original):
        return "linux-image-generic-hwe-{}.{:02}".format(*node.os_base.version)
    return "linux-image-generic"


def modules_step(host: str, node: NodeInfo) -> str:
    """How to get modules that the kernel lacks."""
    other = "boot a kernel that has them"
    if node.kernel.missing_packages:
        command = f"dnf install --assumeyes {' '.join(node.kernel.missing_packages)}"
    elif node.os_family == "RedHat":
        command = "dnf install --assumeyes kernel-modules-$(uname -r) kernel-modules-extra-$(uname -r)"
    elif node.os_base.line == UBUNTU and node.os_base.version <= LAST_UBUNTU_WITH_EXTRA_MODULES:
        command = "apt-get install --yes linux-modules-extra-$(uname -r)"
        if flavor := re.fullmatch(r"[\d.]+-\d+-(generic|raspi|aws|azure|gcp)", node.kernel.release):
            # The metapackage brings the modules of later kernels. The generic kernel's image package depends on them.
            command += f" {_generic_kernel(node)}" if flavor[1] == "generic" else f" linux-modules-extra-{flavor[1]}"
    else:
        return f"Install the kernel's extra modules package, or {other}"
    return NextStep("Run on the host: ", Shell(command, host), "; ", THEN_RERUN, OR, f". Or {other}")


def _required_features(context: PreflightContext, host: HostInputs) -> tuple[str, ...]:
    if not host.is_kubernetes:
        return HOST_MODULES
    features = host.firewall.features if context.inputs.cni in POD_NETWORKS else ()
    return (
        *HOST_MODULES,
        "ip_tables_or_nft",
        *sorted({TUNNEL_MODULES[name] for name in features if name in TUNNEL_MODULES}),
    )


def _missing_xtables(node: NodeInfo) -> list[str]:
    """Legacy iptables does not need nft_compat."""
    unused = "nft_compat" if node.features.get("ip_tables") else ""
    return [name for name in XTABLES if node.features.get(name) is False and name != unused]


def modules(context: PreflightContext) -> Iterator[Finding]:
    for host, node in context.hosts_with_facts():
        # A host that installs from a bundle may not reach any repository.
        installs = node.kernel.missing_packages and context.inputs.source.kind != "bundle"
        provided = EXTRA_MODULES if installs else ()
        missing = [
            name
            for name in _required_features(context, host)
            if node.features.get(name) is False and name not in provided
        ]
        xtables = _missing_xtables(node) if host.is_kubernetes and not installs else []
        if missing or xtables:
            # Another pod network, and kube-proxy in nftables mode, may not use iptables at all.
            uses_iptables = context.inputs.cni in POD_NETWORKS
            level = FATAL if missing or (uses_iptables and not context.is_joined(host.name)) else WARNING
            found = f"the kernel lacks {', '.join([*missing, *xtables])}"
            yield Finding(host.name, CHECK, level, found, modules_step(host.name, node))


CHECKS: tuple[Check, ...] = (cgroup_version, cgroup_controllers, configuration, modules)
