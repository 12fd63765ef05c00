# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks of settings left by OS images and installers: name servers, package manager, CA certificates."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Iterator

from ..cluster.delivered import DeliveredFacts, parse_delivered
from ..cluster.facts import NodeInfo
from ..cluster.inputs import HostInputs
from ..common.findings import Finding, fatal, warning
from ..common.machine_roles import LOAD_BALANCER
from ..common.next_steps import NextStep, SetVariable, Shell
from .context import Check, PreflightContext
from .software import HOST_PACKAGES, LB_PACKAGES

CA_STEPS = {
    "Debian": "apt-get update && apt-get install --yes ca-certificates",
    "RedHat": "dnf --assumeyes install ca-certificates",
}


def _delivered(
    hosts: Iterable[tuple[HostInputs, NodeInfo]],
) -> Iterator[tuple[HostInputs, NodeInfo, DeliveredFacts]]:
    return ((host, node, parse_delivered(node.delivered)) for host, node in hosts)


def _is_loopback(server: str) -> bool:
    try:
        return ipaddress.ip_address(server.partition("%")[0]).is_loopback
    except ValueError:
        return False


def name_servers(context: PreflightContext) -> Iterator[Finding]:
    """CoreDNS forwards to its node's name servers. A loopback address points back at CoreDNS, which crash-loops."""
    hosts = (one for one in context.kubernetes_hosts() if not context.kubelet_config(one[0].name)["resolvConf"])
    for host, _node, delivered in _delivered(hosts):
        path, known = delivered.resolv_conf, delivered.nameservers
        servers = known.get(path)
        if servers is None or (servers and not any(map(_is_loopback, servers))):
            continue
        found = (
            f"{path} lists the name server {', '.join(servers)}, but inside a pod a loopback address is the pod itself"
        )
        if not servers:
            found = f"{path} lists no name server, and CoreDNS does not start without one"
        usable = [other for other, names in known.items() if names and not any(map(_is_loopback, names))]
        step = f"Add a name server that pods can reach to {path}: nameserver ADDRESS"
        if usable:
            step = SetVariable("kubelet_config", host=host.name).saying(
                f"Point the kubelet at {usable[0]}, for this host only: kubelet_config: {{resolvConf: {usable[0]}}}"
            )
        yield Finding(host.name, "resolver", context.severity(host.name), found, step)


def resolver_file(context: PreflightContext) -> Iterator[Finding]:
    """This is also fatal for a running node, whose kubelet would get the setting at its next restart."""
    for host, _node, delivered in _delivered(context.kubernetes_hosts()):
        path = context.kubelet_config(host.name)["resolvConf"]
        if path and delivered.resolv_conf and path not in (*delivered.nameservers, *host.user_files):
            step = SetVariable("kubelet_config", host=host.name).saying(
                "Set resolvConf in kubelet_config, only for hosts that have the file, or add it to kube_host_files"
            )
            yield fatal(host.name, "resolver", f"its resolvConf, {path}, does not exist, so no pod could start", step)


def package_manager(context: PreflightContext) -> Iterator[Finding]:
    """Explain why the run will appear to hang. Installing from a bundle does not use the package manager."""
    if context.inputs.source.kind == "bundle":
        return
    for host, node, delivered in _delivered(context.hosts_with_facts()):
        required = (*HOST_PACKAGES.get(node.os_family, ()), *(LB_PACKAGES if LOAD_BALANCER in host.groups else ()))
        installs = context.is_new(host.name) or any(name not in node.packages for name in required)
        if delivered.package_user and installs:
            found = f"{delivered.package_user} holds the package manager lock, possibly for the first automatic upgrade"
            yield warning(host.name, "packages", found, "No action needed: this run waits up to 15 minutes for it")


def ca_certificates(context: PreflightContext) -> Iterator[Finding]:
    if context.inputs.source.kind != "public":
        return
    for host, node, delivered in _delivered(context.hosts_with_facts()):
        if delivered.ca_certificates is False and context.is_new(host.name):
            found = "the host has no CA certificates, so it cannot verify downloads"
            yield fatal(
                host.name,
                "ca",
                found,
                NextStep("Run on the host: ", Shell(CA_STEPS.get(node.os_family, CA_STEPS["Debian"]))),
            )


def kubelet_flags(context: PreflightContext) -> Iterator[Finding]:
    """Warn about existing kubelet flags. The service reads only one of the files, which the collection overwrites."""
    for host, node, delivered in _delivered(context.kubernetes_hosts()):
        for path, flags in delivered.kubelet_args.items():
            is_own = path == ("/etc/sysconfig/kubelet" if node.os_family == "RedHat" else "/etc/default/kubelet")
            if is_own and (not context.plan.joins(host.name) or node.kubernetes.marker):
                continue
            found = f"the kubelet flags in {path} will have no effect: {flags}"
            yield warning(
                host.name,
                "kubelet",
                found,
                SetVariable("kubelet_extra_args").saying("Set them as a list in kubelet_extra_args"),
            )


CHECKS: tuple[Check, ...] = (name_servers, resolver_file, package_manager, ca_certificates, kubelet_flags)
