# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse nftables rules from the output of `nft --json`. Pure."""

from __future__ import annotations

import ipaddress
import json
from collections.abc import Iterator, Mapping
from typing import Any

from . import rules as rl
from .rules import Chain, Condition, Rule

_VERDICTS = ("accept", "drop", "reject")
_IGNORED_STATEMENTS = ("counter", "log")
_PAYLOAD = {
    "saddr": rl.SOURCES, "daddr": rl.DESTINATIONS, "dport": rl.PORTS, "protocol": rl.PROTOCOLS, "nexthdr": rl.PROTOCOLS
}  # fmt: skip
_META = {"iif": rl.INTERFACES, "iifname": rl.INTERFACES, "l4proto": rl.PROTOCOLS}
_TRANSPORT = {"tcp": ("tcp",), "udp": ("udp",), "th": ("tcp", "udp")}
_FAMILIES = {"ip": 4, "ip6": 6, "ipv4": 4, "ipv6": 6}
_PROXY_MATCH = {"op": "==", "left": {"&": [{"meta": {"key": "mark"}}, rl.PROXY_MASK]}, "right": rl.PROXY_MARK}
_DEPTH = 5
_LONG = 100


def _rows(text: str, kind: str) -> list[Mapping[str, Any]]:
    try:
        return [entry[kind] for entry in json.loads(text or "{}").get("nftables", []) if kind in entry]
    except ValueError:
        return []


class Table:
    """One table, from `nft --json list table`."""

    def __init__(self, text: str) -> None:
        self._chains = {str(row["name"]): row for row in _rows(text, "chain")}
        self._sets = {str(row["name"]): row.get("elem") or [] for row in _rows(text, "set")}
        self._rules = _rows(text, "rule")

    def chains(self, *, lasting: bool) -> tuple[Chain, ...]:
        """The input and forward filter chains."""
        return tuple(
            Chain(
                rl.NFTABLES,
                f"{row['family']} {row['table']} {name}",
                str(row["hook"]),
                row.get("policy") != "drop",
                tuple(self._rules_of(name)),
                lasting,
                _FAMILIES.get(str(row["family"]), 0),
            )
            for name, row in self._chains.items()
            if row.get("type") == "filter" and row.get("hook") in (rl.INPUT, rl.FORWARD)
        )

    def _rules_of(self, chain: str, depth: int = 0) -> Iterator[Rule]:
        for row in self._rules:
            if row["chain"] == chain:
                yield from self._rule(row, depth)

    def _rule(self, row: Mapping[str, Any], depth: int) -> Iterator[Rule]:
        statements = [statement for entry in row["expr"] for statement in entry.items()]
        end = next((name for name, _given in statements if name in (*_VERDICTS, "jump", "goto", "return", "vmap")), "")
        owned = row.get("comment") == rl.OWNER
        given = {"owned": owned, "handle": row["handle"] if owned else 0}
        conditions = [found for name, value in statements for found in self._conditions(name, value)]
        rule = rl.make_rule(conditions, accepts=end == "accept", **given) if end else None
        if rule is None:
            return
        if end in _VERDICTS:
            yield rule
        elif end in ("jump", "goto") and depth < _DEPTH:
            target = dict(statements)[end]["target"]
            inner = (rl.narrowed(found, rule) for found in self._rules_of(target, depth + 1))
            yield from (found for found in inner if found)
        else:
            yield from rl.undecided(rule)

    def _conditions(self, name: str, value: Any) -> Iterator[Condition]:
        if name == "match" and value == _PROXY_MATCH:
            yield rl.PROTOCOLS, (rl.PROXY,)
        elif name == "match":
            yield from self._match(value["left"], self._values(value["right"]), negated=value["op"] == "!=")
        elif name == "vmap" and "ct" in value["key"]:
            yield rl.STATES, tuple(entry[0] for entry in self._values(value["data"]))
        elif name not in (*_VERDICTS, *_IGNORED_STATEMENTS, "jump", "goto", "return"):
            yield rl.UNKNOWN, ()

    def _match(self, left: Any, values: list[Any], *, negated: bool) -> Iterator[Condition]:
        [(kind, given), *_others] = left.items() if isinstance(left, dict) else [("", {})]
        layer, key = (
            (given.get("protocol"), given.get("field", given.get("key"))) if isinstance(given, dict) else ("", "")
        )
        field = {"payload": _PAYLOAD, "meta": _META}.get(kind, {}).get(str(key))
        families = _families(layer, values if kind == "meta" and key in ("nfproto", "protocol") else [])
        yield from [(rl.FAMILIES, families)] if families and not (negated and kind == "meta") else []
        if negated:
            if field != rl.INTERFACES or values != ["lo"]:
                yield rl.UNKNOWN, ()
        elif kind == "ct" and key == "state":
            yield rl.STATES, tuple(values)
        elif field == rl.SOURCES and len(values) > _LONG:
            yield rl.LONG_LIST, ()
        elif field and (layer is None or layer in _FAMILIES or layer in _TRANSPORT):
            yield from [(rl.PROTOCOLS, _TRANSPORT[layer])] if layer in _TRANSPORT else []
            yield field, tuple(found for value in values for found in _field_values(field, value))
        elif key not in ("nfproto", "protocol"):
            yield rl.UNKNOWN, ()

    def _values(self, right: Any) -> list[Any]:
        """The elements of a set, or the single value."""
        if isinstance(right, str) and right.startswith("@"):
            return self._values(self._sets.get(right[1:], []))
        if isinstance(right, dict) and "set" in right:
            return self._values(right["set"])
        if isinstance(right, list):
            return [value["elem"]["val"] if isinstance(value, dict) and "elem" in value else value for value in right]
        return [right]


def _families(layer: Any, values: list[Any]) -> tuple[int, ...]:
    """The IP families that a match implies, through its header or its values."""
    return tuple(_FAMILIES[name] for name in map(str, [layer, *values]) if name in _FAMILIES)


def _field_values(field: str, value: Any) -> list[Any]:
    low, high = value["range"] if isinstance(value, dict) and "range" in value else (value, value)
    if field == rl.PORTS:
        return [(int(low), int(high))]
    if field in (rl.SOURCES, rl.DESTINATIONS):
        if isinstance(value, dict) and "prefix" in value:
            return [f"{value['prefix']['addr']}/{value['prefix']['len']}"]
        ends: tuple[Any, Any] = ipaddress.ip_address(low), ipaddress.ip_address(high)
        return [str(found) for found in ipaddress.summarize_address_range(*ends)]
    return [rl.protocol_name(value)]
