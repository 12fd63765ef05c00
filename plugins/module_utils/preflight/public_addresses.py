# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks for rented and cloud machines, which have public addresses or are behind NAT."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import asdict

from ..cluster.address_candidates import candidates, choose_one
from ..common.addresses import parse_address
from ..common.findings import Finding, fatal, warning
from ..common.machine_roles import CONTROL_PLANE, ETCD
from ..common.next_steps import SetVariable
from ..site import exposure
from ..site.etcd_plan import EXTERNAL
from .context import Check, PreflightContext


def exposed_machines(context: PreflightContext) -> Iterator[Finding]:
    members = ETCD if context.plan.etcd.topology == EXTERNAL else CONTROL_PLANE
    for host, node in context.hosts_with_facts():
        has_etcd = members in host.groups and not host.firewall.foreign_etcd
        if found := exposure.find_exposure(
            node, host.node_ip, host.firewall, is_node=host.is_kubernetes, has_etcd=has_etcd
        ):
            yield warning(host.name, exposure.CHECK, found.found, found.step)


def implicit_addresses(context: PreflightContext) -> Iterator[Finding]:
    """Without kube_node_ip, a new node joins at its SSH address, although the cluster may use a private network."""
    joined = [
        host.node_ip for host, _node in context.kubernetes_hosts() if host.node_ip and context.is_joined(host.name)
    ]
    for host, node in context.kubernetes_hosts() if joined else ():
        if not host.node_ip or host.address_source == "kube_node_ip" or not context.is_new(host.name):
            continue
        own = [one for one in candidates(map(asdict, node.addresses)) if (":" in one.address) == (":" in host.node_ip)]
        inside = [one for one in own if any(parse_address(address) in one.network for address in joined)]
        if not inside and not any(map(exposure.is_public, joined)):
            # Some clouds assign private addresses without a subnet.
            inside = [one for one in own if not exposure.is_public(one.address)]
        if inside and host.node_ip in {one.address for one in own if one not in inside}:
            found = f"it would join at {host.node_ip}, outside the network of the other nodes"
            yield fatal(host.name, "node-ip", found, choose_one(host.name, inside))


def client_addresses(context: PreflightContext) -> Iterator[Finding]:
    for host in context.inputs.members(CONTROL_PLANE):
        if host.in_play and host.client_address not in ("", host.node_ip, host.name, *host.cert_sans):
            found = f"kubectl would reject the certificate at its kube_node_client_address, {host.client_address}"
            step = SetVariable("kube_control_plane_cert_sans").saying("Add it to kube_control_plane_cert_sans")
            yield Finding(host.name, "client-address", context.severity(host.name), found, step)


CHECKS: tuple[Check, ...] = (exposed_machines, implicit_addresses, client_addresses)
