# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that each packet filter is loaded, and admits all machines of the cluster. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping

from ..cluster.facts import PacketFilterFacts, parse_packet_filter
from ..common.addresses import split
from ..common.next_steps import NextStep, Playbook
from ..common.node_result import kubernetes_of
from ..common.report_rows import Row, names
from ..common.unchecked import mapping
from ..firewall.packet_filter import parse_filter
from .checks import HostResults

CHECK = "packet filter"


def _verdict(found: PacketFilterFacts, machines: Mapping[str, Collection[str]]) -> tuple[str, str]:
    config = parse_filter(found.config)
    if config is None:
        return "warn", "its file is damaged"
    if not found.is_loaded:
        return "warn", "nftables does not have the rules in its file"
    admitted = config.machines
    if dropped := [name for name, own in machines.items() if name not in admitted or {*own} - {*admitted[name]}]:
        return "fail", f"it has missed a change of the machines, and drops the traffic of {names(dropped)}"
    if not found.is_enabled:
        return "warn", "its timer is off, so nothing restores it after a flush"
    return "ok", "loaded, and admits every machine"


def check_packet_filters(hosts: HostResults, joined: Collection[str], read: Collection[str] | None) -> Iterator[Row]:
    """joined: the names of the Nodes. read: the hosts whose facts are current, or None for all."""
    facts = {name: mapping(node) for name, node in hosts.results.items()}
    alike: dict[PacketFilterFacts, list[str]] = {}
    for name, node in facts.items():
        if node.get("packet_filter") and (read is None or name in read):
            alike.setdefault(parse_packet_filter(node["packet_filter"]), []).append(name)
    if not alike:
        return
    current = {name: node for name, node in facts.items() if read is None or name in read}
    machines = {
        name: split(kubernetes_of(current.get(name, {})).get("node_ip") or "")
        for name in (*(node for node in hosts.nodes if node in joined), *hosts.etcd)
    }
    verdicts: dict[tuple[str, str], list[str]] = {}
    for found, same in alike.items():
        verdicts.setdefault(_verdict(found, machines), []).extend(same)
    for (status, text), subjects in verdicts.items():
        yield Row(CHECK, names(subjects), status, text, "" if status == "ok" else NextStep("Run ", Playbook("site")))
