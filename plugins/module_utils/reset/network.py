# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the network state that the kernel and its tools report, and find what a reset has to remove. Pure."""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Iterable
from dataclasses import dataclass, field

from . import owned

NETWORK_NAME = re.compile(r'name: "([^"]*)"')
CALICO_COMMENT = re.compile(r'--comment "?cali:[\w-]{16}')
OCTAL = re.compile(r"\\([0-7]{3})")


@dataclass
class IptablesTable:
    """One table in the output of iptables-save."""

    name: str
    chains: list[str] = field(default_factory=list)
    # (chain, line, target, pod network named in the comment).
    rules: list[tuple[str, str, str, str]] = field(default_factory=list)


def parse_iptables_save(text: str) -> list[IptablesTable]:
    tables: list[IptablesTable] = []
    for line in text.splitlines():
        if line.startswith("*"):
            tables.append(IptablesTable(line[1:].strip()))
        elif line.startswith(":") and tables:
            tables[-1].chains.append(line[1:].split()[0])
        elif line.startswith("-A ") and tables:
            words = _words(line)
            after = dict(zip(words, words[1:]))
            network = NETWORK_NAME.search(after.get("--comment", ""))
            tables[-1].rules.append(
                (words[1], line, after.get("-j") or after.get("-g") or "", network.group(1) if network else "")
            )
    return tables


def _words(line: str) -> list[str]:
    try:
        return shlex.split(line)
    except ValueError:
        return line.split()


def owned_chains(table: IptablesTable, networks: Iterable[str]) -> list[str]:
    """The chains of kube-proxy, the kubelet and the pod network.

    Other container runtimes use the CNI plugins as well. If they have chains, those are kept, together with the
    chains that all networks share.
    """
    own = set(networks)
    foreign = {target for _chain, _line, target, network in table.rules if network and network not in own}
    shared = any(owned.CNI_POD_CHAIN.fullmatch(chain) for chain in foreign)
    return [
        chain
        for chain in table.chains
        if owned.CHAINS.fullmatch(chain)
        or (owned.CNI_POD_CHAIN.fullmatch(chain) and chain not in foreign)
        or (owned.CNI_SHARED_CHAIN.fullmatch(chain) and not shared)
    ]


def calico_rules(table: IptablesTable) -> list[tuple[str, str]]:
    """The chain and line of each rule that Calico has added to another chain, and that jumps to none of its own."""
    return [
        (chain, line)
        for chain, line, target, _network in table.rules
        if CALICO_COMMENT.search(line) and not any(map(owned.CHAINS.fullmatch, (chain, target)))
    ]


def removal_rules(text: str, networks: Iterable[str]) -> tuple[str, list[str]]:
    """The input for `iptables-restore --noflush` that removes the chains in one transaction, and the chains' names."""
    lines: list[str] = []
    removed: list[str] = []
    for table in parse_iptables_save(text):
        chains = owned_chains(table, networks)
        inline = calico_rules(table)
        if not chains and not inline:
            continue
        own = set(chains)
        jumps = [line for chain, line, target, _network in table.rules if target in own and chain not in own]
        jumps += [line for _chain, line in inline]
        removed += dict.fromkeys(f"{table.name} {chain} (only Calico's rules)" for chain, _line in inline)
        lines += [f"*{table.name}", *(f"-D {line[3:]}" for line in jumps)]
        lines += [*(f"-F {chain}" for chain in chains), *(f"-X {chain}" for chain in chains), "COMMIT"]
        removed += [f"{table.name} {chain}" for chain in chains]
    return "".join(f"{line}\n" for line in lines), removed


def owned_tables(text: str) -> list[str]:
    """Family and name of the tables to delete, from `nft list tables`."""
    listed = {" ".join(line.split()[1:3]) for line in text.splitlines() if line.startswith("table ")}
    return [table for table in owned.NFT_TABLES if table in listed]


def links(text: str) -> dict[str, str]:
    """Interfaces and the bridge that each belongs to, "" without one, from `ip -j addr`."""
    try:
        listed = json.loads(text or "[]")
    except ValueError:
        return {}
    return {str(link.get("ifname", "")): str(link.get("master", "")) for link in listed if link.get("ifname")}


def owned_links(listed: dict[str, str]) -> list[str]:
    """Interfaces to delete: pod interfaces come before their bridge."""
    pods = [name for name, master in listed.items() if master == owned.BRIDGE]
    return [*sorted(pods), *sorted(name for name in listed if owned.is_link(name) and name not in pods)]


def device_names(text: str) -> list[str]:
    """Interfaces, from /proc/net/dev."""
    return [line.partition(":")[0].strip() for line in text.splitlines()[2:] if ":" in line]


def interfaces_with(text: str, address: str) -> list[tuple[str, int]]:
    """(interface, prefix length) of every interface with this address, from `ip -j addr`."""
    try:
        listed = json.loads(text or "[]")
    except ValueError:
        return []
    return [
        (str(link.get("ifname")), int(entry.get("prefixlen", 0)))
        for link in listed
        for entry in link.get("addr_info", [])
        if address and entry.get("local") == address
    ]


def vip_of(keepalived: str) -> str:
    """The VIP in a keepalived.conf that the kube_lb role has written."""
    found = re.search(r"virtual_ipaddress\s*\{\s*([0-9a-fA-F.:]+)(?:/\d+)?\s*\}", keepalived)
    return found.group(1) if found else ""


def ipvs_services(text: str) -> list[str]:
    """Virtual services, from /proc/net/ip_vs."""
    rows = (line.split() for line in text.splitlines())
    return [" ".join(row[:2]) for row in rows if len(row) >= 2 and row[0] in ("TCP", "UDP", "SCTP", "FWM")]


def mounted(text: str) -> list[str]:
    """Mount points, from /proc/self/mountinfo, newest first, because nested mounts must be unmounted first."""
    rows = (line.split() for line in text.splitlines())
    return [unescaped(row[4]) for row in rows if len(row) > 4][::-1]


def unescaped(path: str) -> str:
    """A path from /proc/self/mountinfo, which escapes white space."""
    return OCTAL.sub(lambda found: chr(int(found.group(1), 8)), path)


def pod_mounts(text: str, roots: tuple[str, ...] = owned.POD_MOUNTS) -> list[str]:
    """The mount points of pod volumes and containers."""
    return [path for path in mounted(text) if owned.is_mount(path, roots)]
