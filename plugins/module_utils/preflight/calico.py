# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks of what Calico needs of a node."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from ..common.findings import Finding, warning
from ..common.next_steps import NextStep, SetVariable
from ..firewall.rules import FIREWALLD
from ..firewall.settings import IGNORE
from ..pod_network.settings import CALICO, VXLAN, parse_pod_network
from ..site.plan import NEW
from .context import PreflightContext

CHECK = "calico"
# Calico derives its MTU only from interfaces with these names.
DETECTED = re.compile(r"(en|wl|ww|sl|ib)[Pcopsvx]|eth|wlan|wwan")
ETHERNET_MTU, VXLAN_OVERHEAD = 1500, 50


def check_calico(context: PreflightContext, raw: Mapping[str, Any]) -> Iterator[Finding]:
    """raw: as for check_pod_network."""
    if context.inputs.cni != CALICO:
        return
    network = parse_pod_network(raw.get("values") or {})
    given = int(network.mtu) if network.mtu.isdecimal() else 0
    overhead = VXLAN_OVERHEAD if network.backend == VXLAN else 0
    for host, node in context.kubernetes_hosts():
        own = node.interface_with(host.node_ip) if host.node_ip else None
        seen = [entry.mtu for entry in node.addresses if entry.mtu and DETECTED.match(entry.interface)]
        # The facts lack interfaces without an address, such as those below a bond or VLAN.
        used = given or min(seen, default=ETHERNET_MTU) - overhead
        if own and own.mtu and used + overhead > own.mtu:
            found = f"Calico's MTU of {used} is too large for {own.interface}, whose MTU is {own.mtu}"
            yield warning(
                host.name,
                CHECK,
                found,
                NextStep(SetVariable("kube_cni_calico_mtu"), f" to {own.mtu - overhead} or less"),
            )
        is_new = context.plan.state == NEW or context.is_new(host.name)
        if is_new and host.firewall.mode != IGNORE and any(chain.program == FIREWALLD for chain in node.firewall):
            found = "firewalld is running, but Calico's system requirements ask to disable it"
            yield warning(host.name, CHECK, found, "Disable it, or test your NetworkPolicies and NodePorts with it")
