# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the rules of a host that drop or redirect packets, in any table and hook.

Preflight's model covers only the chains that filter incoming and forwarded connections, and explains what they block.
This list covers the rest, but can only be compared with that of a peer.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from typing import Any

from ..host.host import Host
from .host_settings import COMMAND_SECONDS

# A rule has its `text` and its `packets`, or None if it has no counter.
Filter = dict[str, Any]
MAX_RULES = 200
# These belong to kube-proxy, to the pod network, or to a firewall that preflight's model covers.
_MANAGED = re.compile(r"KUBE-|CNI-|FLANNEL-|cali[-:]|CILIUM_|cilium:|ufw6?-")
_MANAGED_TABLE = re.compile(
    r"firewalld|kube-proxy|kube-network-policies|flannel-ipv[46]|calico.*|cni_.*"
    r"|quorum-kubeadm-(?:alertmanager|thanos|filter)"
)
_IPTABLES_RULE = re.compile(
    r"\[(\d+):\d+\] -A (.* -j (?:DROP|REJECT|DNAT|SNAT|REDIRECT|NOTRACK|CT|MASQUERADE|NFQUEUE)\b.*)"
)
_IPTABLES_POLICY = re.compile(r":(\S+) DROP \[(\d+):")
_IPTABLES_TABLES = ("filter", "nat", "mangle", "raw", "security")
_NFT_RULE = re.compile(r"(.*\b(?:drop|reject|dnat|snat|redirect|notrack|masquerade|queue)\b.*) # handle \d+")
_NFT_COUNTER = re.compile(r"counter packets (\d+) bytes \d+ ?")


def parse_iptables(program: str, saved: str) -> Iterator[Filter]:
    """saved: the output of `iptables-save --counters`."""
    command = program
    for line in saved.splitlines():
        if line.startswith("*"):
            command = f"{program} -t {shlex.quote(line[1:])}"
        elif policy := _IPTABLES_POLICY.match(line):
            chain = f"{command} -P {shlex.quote(policy[1])}"
            yield {"text": f"{chain} DROP", "packets": int(policy[2])}
        elif (rule := _IPTABLES_RULE.match(line)) and not _MANAGED.search(line):
            # A comment can contain anything that a shell would expand.
            words = shlex.join(shlex.split(rule[2]))
            yield {"text": f"{command} -A {words}", "packets": int(rule[1])}


def parse_nftables(table: list[str], listing: str) -> Iterator[Filter]:
    """listing: the output of `nft --handle list table`."""
    chain = ""
    for line in map(str.strip, listing.splitlines()):
        if line.startswith("chain "):
            chain = shlex.join([*table, line.split()[1]])
        elif line.endswith("policy drop;"):
            yield {"text": f"nft chain {chain} policy drop", "packets": None}
        elif chain and (rule := _NFT_RULE.fullmatch(line)):
            counter = _NFT_COUNTER.search(line)
            yield {
                "text": f"nft rule {chain} {_NFT_COUNTER.sub('', rule[1])}",
                "packets": int(counter[1]) if counter else None,
            }


def read_filters(host: Host) -> list[Filter]:
    def output(*command: str) -> str:
        return host.run(list(command), timeout=COMMAND_SECONDS).out

    filters: list[Filter] = []
    for family in ("ip", "ip6"):
        # Asking for the legacy tables would load their kernel module.
        backends = ["nft", *(["legacy"] if host.read_text(f"/proc/net/{family}_tables_names") else [])]
        for program in (f"{family}tables-{backend}" for backend in backends):
            filters += parse_iptables(program, output(f"{program}-save", "--counters"))
    for family, name in re.findall(r"^table (\S+) (\S+)$", output("nft", "list", "tables"), re.MULTILINE):
        if not _MANAGED_TABLE.fullmatch(name) and not (family.startswith("ip") and name in _IPTABLES_TABLES):
            filters += parse_nftables(
                [family, name], output("nft", "--handle", "--terse", "list", "table", family, name)
            )
    return filters[:MAX_RULES]
