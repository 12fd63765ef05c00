# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks of software sources and conflicting software."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from ..cluster.facts import NodeInfo
from ..cluster.foreign_vip import TAKE_OVER, foreign_balancers
from ..cluster.inputs import HostInputs
from ..common.findings import FATAL, WARNING, Finding, fatal, warning
from ..common.machine_roles import LOAD_BALANCER
from ..common.next_steps import OR, NextStep, SetVariable
from ..common.reversible import rename_aside
from ..host.other_tools import RUNTIME_PACKAGES
from ..releases.download_list import files_of
from ..releases.download_sources import PACKAGES
from ..reset.owned import UNIT_FILES
from ..software.bundle import MACHINES
from ..software.cleartext import http_hosts
from .context import Check, PreflightContext

# Packages that include a container runtime. Only RUNTIME_PACKAGES own files that this collection replaces.
CONTAINER_SOFTWARE = (*RUNTIME_PACKAGES, "docker.io", "docker-ce", "cri-o")
CNI_DIR, FLANNEL_FILE = "/etc/cni/net.d", "10-flannel.conflist"
# The file that each pod network writes.
CNI_FILES = {"flannel": FLANNEL_FILE, "cilium": "05-cilium.conflist", "calico": "10-calico.conflist"}
CNI_SUFFIXES = (".conf", ".conflist", ".json")
REMOVE = {"Debian": "apt-get remove --yes", "RedHat": "dnf remove --assumeyes"}
HOLD = {
    "Debian": "apt-mark hold",
    "RedHat": "dnf install --assumeyes python3-dnf-plugin-versionlock && dnf versionlock add",
}
# The packages that the kube_host and kube_lb roles install.
HOST_PACKAGES = {
    "Debian": ("conntrack", "ethtool", "iproute2", "iptables", "kmod", "nftables", "socat"),
    "RedHat": (
        "conntrack-tools", "container-selinux", "ethtool", "iproute", "iptables-nft", "kmod", "nftables", "socat",
    ),
}  # fmt: skip
LB_PACKAGES = ("haproxy", "keepalived")


def mirrors(context: PreflightContext) -> Iterator[Finding]:
    source = context.inputs.source
    for name, value in source.required.items():
        if not value:
            yield fatal("", "source", f"kube_source is {source.kind}, but {name} is empty", NextStep(SetVariable(name)))


def mirrors_without_tls(context: PreflightContext) -> Iterator[Finding]:
    source = context.inputs.source
    if source.kind == "bundle":
        return
    for name, url, exposed in (
        ("kube_source_repository", source.repository, "the package index"),
        ("kube_source_files", source.files, "files without a known checksum"),
    ):
        if http_hosts([url or ""]):
            found = (
                f"{name} uses http://, so credentials are not encrypted and {exposed} can be tampered with in transit"
            )
            yield warning(
                "", "source", found, NextStep("Use an https:// URL. For a private CA, ", SetVariable("kube_source_ca"))
            )


def checksums(context: PreflightContext) -> Iterator[Finding]:
    source, version = context.inputs.source, context.inputs.version
    if source.kind == "bundle" or context.release is None:
        return
    # Every default run would warn about this file, which is the only default one that the table lacks.
    unwarned = {"flannel_cni"} if source.packages else set()
    machines = {(MACHINES.get(node.arch, ""), node.os_family) for _host, node in context.kubernetes_hosts()}
    for arch in sorted({arch for arch, _family in machines} - {""}):
        rows = [
            row
            for family in sorted(family for machine, family in machines if machine == arch)
            for row in files_of(
                str(version),
                arch,
                ("control_plane",),
                packaged=source.packages,
                checksums=source.checksums,
                family=family,
                chosen=source.chosen,
            )
        ]
        paths = (row["path"] for row in rows if not row["sha256"] and row["component"] not in unwarned)
        unknown = list(dict.fromkeys(path.rsplit("/", 1)[-1] for path in paths))
        if unknown:
            found = f"no checksum is known for {', '.join(unknown)}, so the one from the download server is used"
            yield warning(
                "", "source", found, NextStep(SetVariable("kube_source_checksums"), " to the upstream checksums")
            )


def packages(context: PreflightContext) -> Iterator[Finding]:
    """Find packages whose next update would overwrite the binaries that this collection installs."""
    replaced = RUNTIME_PACKAGES if context.inputs.source.uses_packages else (*RUNTIME_PACKAGES, *PACKAGES)
    for host, node in context.kubernetes_hosts():
        # A host whose join was interrupted may already be running containers.
        if context.is_joined(host.name) or node.kubernetes.marker:
            yield from _on_a_node(host.name, node, replaced)
        elif host.name == context.inputs.rules.replaced or _is_held(node):
            yield from _on_a_rebuilt_node(host.name, node, replaced)
        else:
            yield from _on_a_new_machine(host.name, node, replaced)


def _is_held(node: NodeInfo) -> bool:
    """Whether containerd's package is on hold and nothing else uses it, as on an adopted node after its reset."""
    installed = {name for name in CONTAINER_SOFTWARE if name in node.packages}
    return bool(installed) and installed <= set(node.origin.held_packages)


def _on_a_rebuilt_node(host: str, node: NodeInfo, replaced: Sequence[str]) -> Iterator[Finding]:
    """The node may still be running from these packages, so they must be held instead of removed."""
    if _is_held(node) or set(RUNTIME_PACKAGES).isdisjoint(node.packages):
        yield from _on_a_node(host, node, replaced)
        return
    others = [name for name in CONTAINER_SOFTWARE if name in node.packages and name not in RUNTIME_PACKAGES]
    if others:
        text = f"{', '.join(others)} would lose its containerd when the node is rebuilt"
        step = f"If the host has no containers of its own that you need, run {_command(REMOVE, node, others)}"
        yield fatal(host, "packages", text, step)
    yield from (replace(finding, level=FATAL) for finding in _on_a_node(host, node, RUNTIME_PACKAGES))


def _on_a_new_machine(host: str, node: NodeInfo, replaced: Sequence[str]) -> Iterator[Finding]:
    """Replacing containerd would break any running Docker containers."""
    found = [name for name in dict.fromkeys((*CONTAINER_SOFTWARE, *replaced)) if name in node.packages]
    if found:
        versions = ", ".join(f"{name} {node.packages[name]}" for name in found)
        text = f"the distribution packages {versions} are installed, but this collection installs its own binaries"
        step = (
            f"If the host has no containers that you need, run {_command(REMOVE, node, found)}. To undo that, "
            "install the same packages again. Otherwise use another machine"
        )
        yield Finding(host, "packages", FATAL if set(found) & set(RUNTIME_PACKAGES) else WARNING, text, step)


def _on_a_node(host: str, node: NodeInfo, replaced: Sequence[str]) -> Iterator[Finding]:
    """Suggest a hold, because removing the package would delete binaries that the node is using."""
    found = [name for name in replaced if name in node.packages and name not in node.origin.held_packages]
    if found:
        text = f"the next update of {', '.join(found)} would replace binaries that this node is using"
        step = f"Hold the package instead of removing it: {_command(HOLD, node, found)}"
        yield warning(host, "packages", text, step)


def _command(commands: Mapping[str, str], node: NodeInfo, names: Sequence[str]) -> str:
    return f"{commands.get(node.os_family, commands['Debian'])} {' '.join(names)}"


def cni_files(context: PreflightContext) -> Iterator[Finding]:
    """containerd uses the alphabetically first CNI file, and any CNI file makes the kubelet report Ready."""
    for host, node in context.kubernetes_hosts():
        if not context.plan.joins(host.name) or node.kubernetes.marker:
            continue
        own = CNI_FILES.get(context.inputs.cni, FLANNEL_FILE)
        found = [name for name in node.origin.cni_files if name.endswith(CNI_SUFFIXES) and name != own]
        if found:
            # Cilium renames the others.
            wins = context.inputs.cni in ("flannel", "calico") and min(found) < own
            text = f"{CNI_DIR} contains configuration for another pod network: {', '.join(found)}. "
            text += "Pods on this host would never get an address" if wins else "The host's first pods would use it"
            paths = [f"{CNI_DIR}/{name}" for name in found]
            step = NextStep("If no other software on the host needs it: ", rename_aside(paths))
            yield Finding(host.name, "cni", FATAL if wins else WARNING, text, step)


def _balancer_packages(context: PreflightContext, host: HostInputs) -> tuple[str, ...]:
    if LOAD_BALANCER in host.groups:
        return LB_PACKAGES
    return ("haproxy",) if context.inputs.has_proxy(host) else ()


def shared_balancers(context: PreflightContext) -> Iterator[Finding]:
    """`site` overwrites the entire HAProxy and keepalived configuration."""
    serving = foreign_balancers(context.nodes, context.inputs.vip_host) if context.is_established else []
    for host, node in context.hosts_with_facts():
        if host.name in serving and LOAD_BALANCER in host.groups:
            text = "its own keepalived serves the API's VIP, and site would replace it on all machines at once"
            yield fatal(host.name, "load-balancer", text, NextStep("Take the VIP over first: ", TAKE_OVER))
            continue
        # keepalived's instances may be in included files.
        included = {"keepalived": node.origin.foreign_vips} if not node.origin.served.get("keepalived") else {}
        for service, names in {**node.origin.served, **included}.items():
            # The packages ship example configurations, which only matter if the service is running.
            if names and service in node.origin.running and service in _balancer_packages(context, host):
                path = UNIT_FILES[f"{service}.service"]
                text = f"{service} is already in use on this host ({', '.join(names)}), and site would overwrite {path}"
                step = NextStep(
                    "Use another machine in kube_lb"
                    if LOAD_BALANCER in host.groups
                    else "Move that service to another machine",
                    OR,
                    ". If that configuration is no longer needed: ",
                    rename_aside([path]),
                )
                yield fatal(host.name, "load-balancer", text, step)


def offline(context: PreflightContext) -> Iterator[Finding]:
    """An air-gapped install from a bundle cannot download distribution packages, so they must be preinstalled."""
    if context.inputs.source.kind != "bundle":
        return
    for host, node in context.hosts_with_facts():
        prepared = host.is_kubernetes or host.is_etcd_machine
        required = [*(HOST_PACKAGES.get(node.os_family, ()) if prepared else ())]
        required += _balancer_packages(context, host)
        missing = [name for name in required if name not in node.packages]
        if missing and node.os_family in HOST_PACKAGES:
            step = "Install them from the distribution's media or from a local mirror"
            yield fatal(
                host.name,
                "packages",
                f"required packages are missing, and bundles do not include them: {', '.join(missing)}",
                step,
            )


CHECKS: tuple[Check, ...] = (mirrors, mirrors_without_tls, checksums, packages, cni_files, shared_balancers, offline)
