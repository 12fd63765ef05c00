# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse ufw's rule files, which ufw loads at boot and updates on every change. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace

from . import iptables
from . import rules as rl
from .rules import Chain, Rule

_RULE = "### tuple ###"
_COMMENT = f"comment={rl.OWNER.encode().hex()}"


@dataclass(frozen=True)
class UfwFiles:
    # /etc/default/ufw.
    defaults: str
    # /etc/ufw/before.rules and user.rules.
    before: str
    rules: str
    # The same for IPv6: before6.rules and user6.rules.
    before6: str = ""
    rules6: str = ""


def _value(text: str, name: str) -> str:
    found = re.findall(rf"^{name}=[\"']?([^\"'\s]*)", text, re.MULTILINE)
    return found[-1] if found else ""


def parse_chains(files: UfwFiles) -> tuple[Chain, ...]:
    """flannel appends its rules after ufw's, so a DROP forward policy does not block pods, but REJECT does."""
    policies = {
        rl.INPUT: _value(files.defaults, "DEFAULT_INPUT_POLICY") == "ACCEPT",
        rl.FORWARD: _value(files.defaults, "DEFAULT_FORWARD_POLICY") != "REJECT",
    }
    # Without IPV6=yes, ufw drops all IPv6 traffic regardless of the policies.
    has_ipv6 = _value(files.defaults, "IPV6").lower() == "yes"
    texts = {4: (files.before, files.rules), 6: (files.before6, files.rules6) if has_ipv6 else ("", "")}
    return tuple(
        Chain(rl.UFW, hook, hook, accepts and (family == 4 or has_ipv6), tuple(_rules(*texts[family], family, hook)),
              family=family)
        for family in texts
        for hook, accepts in policies.items()
    )  # fmt: skip


def _rules(before: str, rules: str, family: int, hook: str) -> Iterator[Rule]:
    prefix = "ufw" if family == 4 else "ufw6"
    # Ignore ufw's built-in drop rules: they only match invalid packets and packets for other hosts.
    own = iptables.parse_rules(before, f"{prefix}-before-{hook}")
    yield from (rule for rule in own if rule.accepts and not rule.unsure)
    for section in rules.split(_RULE):
        first, _newline, lines = section.partition("\n")
        for rule in iptables.parse_rules(lines, f"{prefix}-user-{hook}"):
            yield replace(rule, owned=_COMMENT in first.split(), text="" if rule.accepts else _text(first))


def _text(header: str) -> str:
    """Describe a rule in the words of the ufw command, given the line that precedes it in user.rules."""
    words = ["any" if word in rl.EVERYWHERE.values() else word for word in header.split()] + ["any"] * 6
    action, protocol, port, destination, _source_port, source = words[:6]
    details = "".join(f" {name} {value}" for name, value in (("port", port), ("proto", protocol)) if value != "any")
    return f"ufw {action.replace(':', ' ')} from {source} to {destination}{details}"
