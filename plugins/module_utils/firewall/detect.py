# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detect a host's firewalls. This runs on every host in every run, so it must be cheap."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Any

from ..common.paths import PACKET_FILTER, PACKET_FILTER_TABLE
from ..common.units import PACKET_FILTER_UNIT
from ..host.host import Host
from ..host.kernel import READY, Kernel
from ..host.ssh_session import read_ssh_session
from ..host.systemd import Unit, read_units
from .firewalls import Firewalls

UNITS = ("firewalld", "nftables", f"{PACKET_FILTER_UNIT}.timer")
# Tables owned by firewalld, Kubernetes, flannel and the collection, and the iptables tables that do not filter.
_IGNORED = re.compile(
    r"(inet|ip6?) (firewalld|kube-proxy|flannel-ipv[46]|quorum-kubeadm-(alertmanager|thanos|filter)"
    r"|kube-network-policies|nat|mangle|raw|security)"
)
# Matches iptables filtering that does not come from Kubernetes or the pod network.
_FILTERS = re.compile(r"^(:INPUT DROP|-A (INPUT|FORWARD) (?!.*-j (KUBE|FLANNEL|CNI)-))", re.MULTILINE)


def find_firewalls(host: Host, units: Mapping[str, Unit] | None = None) -> Firewalls:
    units = units or read_units(host, list(UNITS))
    has_ufw = bool(re.search(r"^ENABLED=yes", host.read_text("/etc/ufw/ufw.conf") or "", re.MULTILINE))
    has_ufw = has_ufw and host.which("ufw")
    tables = _tables(host) if Kernel(host).state("nf_tables") == READY else []
    saved = {family: _saved(host, family, tables) for family in ("ip", "ip6")}
    ipv4, ipv6 = ("" if has_ufw or not _FILTERS.search(text) else text for text in saved.values())
    lasting = units["nftables.service"].enabled == "enabled"
    return Firewalls(units["firewalld.service"].is_running, has_ufw, ipv4, ipv6, tuple(tables), lasting)


def _saved(host: Host, family: str, tables: list[tuple[str, str]]) -> str:
    """Dump the iptables filter table and remove it from `tables`, unless it is the user's table of the same name."""
    # nft may be missing, and it does not list the tables of legacy iptables.
    is_legacy = "filter" in (host.read_text(f"/proc/net/{family}_tables_names") or "")
    is_unlisted = host.which(f"{family}tables-save") and (is_legacy or not host.which("nft"))
    if (family, "filter") not in tables and not is_unlisted:
        return ""
    saved = host.run([f"{family}tables-save", "-t", "filter"])
    if saved.code or ":INPUT " not in saved.out:
        return ""
    if (family, "filter") in tables:
        tables.remove((family, "filter"))
    return saved.out


def _tables(host: Host) -> list[tuple[str, str]]:
    """The tables that may filter."""
    try:
        rows = json.loads(host.run(["nft", "--json", "list", "tables"]).out or "{}").get("nftables", [])
    except ValueError:
        return []
    named = [(str(row["table"]["family"]), str(row["table"]["name"])) for row in rows if "table" in row]
    return [table for table in named if table[0] in ("ip", "ip6", "inet") and not _IGNORED.fullmatch(" ".join(table))]


def read_firewall(host: Host, units: Mapping[str, Unit]) -> dict[str, Any] | None:
    """The firewall facts for node_info, or None if no firewall can block traffic."""
    firewalls = find_firewalls(host, units)
    if not firewalls.found:
        return None
    from .read import read_chains  # noqa: PLC0415 - slow to import and rarely needed

    chains = read_chains(host, firewalls)
    return (
        {"chains": [chain.as_dict() for chain in chains], "client": read_ssh_session(host).client} if chains else None
    )


def stored_filter(rules: str) -> str:
    """The configuration in the packet filter's file."""
    return "".join(re.findall(r"^# (\{.*)", rules, re.MULTILINE))


def is_filter_loaded(host: Host, rules: str) -> bool:
    listing = host.run(["nft", "list", "chain", *PACKET_FILTER_TABLE.split(), "strangers"]).out
    return any(digest in rules for digest in re.findall(r'"digest \w+"', listing))


def read_packet_filter(host: Host, units: Mapping[str, Unit]) -> dict[str, Any] | None:
    if (rules := host.read_text(PACKET_FILTER)) is None:
        return None
    timer = units[f"{PACKET_FILTER_UNIT}.timer"]
    is_enabled = timer.is_running and timer.enabled == "enabled"
    return {"config": stored_filter(rules), "loaded": is_filter_loaded(host, rules), "enabled": is_enabled}
