# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse iptables rules in the format used by iptables-save and ufw's files. Pure."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator

from . import rules as rl
from .rules import Chain, Condition, Rule

_FIELDS = {
    "-p": rl.PROTOCOLS,
    "--dport": rl.PORTS,
    "--dports": rl.PORTS,
    "-s": rl.SOURCES,
    "-d": rl.DESTINATIONS,
    "-i": rl.INTERFACES,
    "--state": rl.STATES,
    "--ctstate": rl.STATES,
}
_IGNORED_OPTIONS = ("-A", "-m", "-j", "-g", "--comment", "--reject-with", "--log-prefix", "--log-level")
# Skip ufw's logging chains, and the chains of Kubernetes, pod networks and Docker, which only handle their traffic.
_SKIPPED = re.compile(r"(KUBE-|CNI-|FLANNEL-|cali-|CILIUM_|DOCKER)|ufw-.*logging|LOG$")
_DEPTH = 5


def parse_chains(text: str, program: str = rl.IPTABLES) -> tuple[Chain, ...]:
    """Parse the output of iptables-save or ip6tables-save.

    flannel appends its rules to FORWARD, so a DROP policy does not block pods, but a final catch-all rule does.
    """
    policies = dict(re.findall(r"^:(\S+) (ACCEPT|DROP)", text, re.MULTILINE))
    return tuple(
        Chain(program, name, hook, policies[name] == "ACCEPT" or hook == rl.FORWARD,
              tuple(parse_rules(text, name)), lasting=False, family=6 if program == rl.IP6TABLES else 4)
        for name, hook in (("INPUT", rl.INPUT), ("FORWARD", rl.FORWARD))
        if name in policies
    )  # fmt: skip


def parse_rules(text: str, chain: str, depth: int = 0) -> Iterator[Rule]:
    """Yield a chain's rules, including those of the chains it jumps to."""
    for line in text.splitlines():
        if line.startswith(f"-A {chain} "):
            yield from _rules(text, _options(line), depth)


def _options(line: str) -> list[list[str]]:
    """Each option with its values. `!` comes before the option that it negates."""
    groups: list[list[str]] = []
    for word in shlex.split(line):
        if word.startswith("-"):
            groups.append([word])
        else:
            groups[-1].append(word)
    return groups


def _rules(text: str, options: list[list[str]], depth: int) -> Iterator[Rule]:
    target = next((group[1] for group in options if group[0] in ("-j", "-g") and len(group) > 1), "")
    rule = rl.make_rule(_conditions(options), accepts=target == "ACCEPT")
    if rule is None or not target or _SKIPPED.match(target):
        return
    if target in ("ACCEPT", "DROP", "REJECT"):
        yield rule
    elif target != "RETURN" and depth < _DEPTH and f"\n:{target} " in text:
        inner = (rl.narrowed(found, rule) for found in parse_rules(text, target, depth + 1))
        yield from (found for found in inner if found)
    else:
        yield from rl.undecided(rule)


def _conditions(options: list[list[str]]) -> Iterator[Condition]:
    negated = False
    for name, *values in options:
        field = _FIELDS.get(name)
        if negated or (field is None and name not in _IGNORED_OPTIONS):
            yield rl.UNKNOWN, ()
        elif field:
            yield from _condition(field, values[0])
        negated = values[-1:] == ["!"]


def _condition(field: str, value: str) -> Iterator[Condition]:
    if field == rl.PORTS:
        yield field, tuple(port_range(part) for part in value.split(","))
    elif field == rl.PROTOCOLS and value != "all":
        yield field, (rl.protocol_name(value),)
    elif field in (rl.SOURCES, rl.DESTINATIONS):
        yield field, tuple(str(rl.network(part)) for part in value.split(","))
    elif field == rl.INTERFACES:
        yield field, (value.replace("+", "*"),)
    elif field == rl.STATES:
        yield field, tuple(value.lower().split(","))


def port_range(text: str) -> tuple[int, int]:
    low, _colon, high = text.replace("-", ":").partition(":")
    return int(low), int(high or low)
