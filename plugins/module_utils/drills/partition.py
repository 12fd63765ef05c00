# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans the partition drill: the addresses that are cut off, and whether a control plane can be the target."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

from ..common.addresses import parse_address
from ..common.next_steps import NextStep, Playbook, Rerun, Shell
from ..common.report_rows import Row, counted, names
from .catalog import PARTITION
from .partition_rules import Partition

OTHER_TARGET = NextStep("Choose another control plane node: ", Rerun(nodes="NAME"))


@dataclass(frozen=True)
class HostNetwork:
    addresses: tuple[str, ...] = ()
    ssh_client: str = ""
    ssh_port: int = 0  # 0 if Ansible does not connect over SSH
    nft_problem: str = ""


@dataclass(frozen=True)
class PartitionFacts:
    """`hosts` has every node, load balancer and etcd machine."""

    hosts: Mapping[str, HostNetwork] = field(default_factory=dict)
    vip: str = ""

    def addresses(self, host: str) -> set[str]:
        return _routable(self.hosts[host].addresses)

    def holds_vip(self, host: str) -> bool:
        return bool(self.addresses(host) & _routable([self.vip]))


def _routable(addresses: Iterable[str]) -> set[str]:
    parsed = [parse_address(address) for address in addresses if address]
    return {str(address) for address in parsed if not (address.is_loopback or address.is_link_local)}


def plan_partition(host: str, facts: PartitionFacts) -> Partition:
    """Cut off every address, because etcd or the pod network may use a second interface.

    Addresses that the target also has, such as those of Services with IPVS, are local to it.
    """
    everything = _routable([facts.vip]).union(*map(facts.addresses, facts.hosts))
    ports = {network.ssh_port for network in facts.hosts.values() if network.ssh_port}
    return Partition(tuple(sorted(everything - facts.addresses(host))), tuple(sorted(ports)))


def target_refusals(host: str, facts: PartitionFacts) -> list[Row]:
    network, rows = facts.hosts[host], []
    if facts.holds_vip(host):
        found = "holds the VIP, and would keep attracting clients that it cannot serve"
        rows.append(Row(PARTITION, host, "fail", found, OTHER_TARGET))
    if not network.ssh_port or network.ssh_client in network.addresses:
        found = "is not reached over SSH from another machine, so the Ansible host could be cut off too"
        rows.append(Row(PARTITION, host, "fail", found, OTHER_TARGET))
    if network.nft_problem:
        step = NextStep("Check that nftables is installed and works: ", Shell("nft list tables", host))
        rows.append(Row(PARTITION, host, "fail", f"nft cannot load the rules: {network.nft_problem}", step))
    return rows


def check_partition(host: str, facts: PartitionFacts) -> list[Row]:
    rows = target_refusals(host, facts)
    if unknown := [name for name in facts.hosts if not facts.addresses(name)]:
        found = f"the addresses of {names(unknown)} could not be read, so it would be incomplete"
        rows.append(Row(PARTITION, "cluster", "fail", found, NextStep("Run ", Playbook("verify"))))
    if rows:
        return rows
    ports = ", ".join(map(str, plan_partition(host, facts).ssh_ports))
    found = f"from {counted(len(facts.hosts) - 1, 'machine')}; SSH on port {ports} and VRRP stay open"
    rows.append(Row(PARTITION, host, "ok", found))
    if facts.vip and not any(map(facts.holds_vip, facts.hosts)):
        found = f"the external load balancer may still reach {host}"
        step = "It must check /readyz, or it keeps sending clients to an API server without etcd"
        rows.append(Row(PARTITION, "cluster", "warn", found, step))
    return rows
