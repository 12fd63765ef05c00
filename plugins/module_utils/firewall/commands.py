# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the commands that open and close firewall ports. Pure."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Iterator, Mapping, Sequence

from . import rules as rl
from .firewalld import POLICY, PRIORITY, TRUSTED
from .openings import NEW_POLICY, Opening

Command = tuple[str, ...]
# firewalld has separate runtime and permanent configurations.
_LOWEST_PRIORITY = -32768
_BOTH: tuple[Command, ...] = ((), ("--permanent",))


def change_commands(current: Mapping[Opening, int], desired: Iterable[Opening]) -> list[Command]:
    """The commands that turn the collection's current rules (mapped to their nftables handles) into the desired ones.

    Additions come first, so a port that stays open is never closed in between.
    """
    wanted = set(desired)
    add, remove = sorted(wanted - set(current)), sorted(set(current) - wanted)
    return [
        *_firewalld("add", add),
        *(_ufw(one, "allow", "comment", rl.OWNER) for one in add if one.program == rl.UFW),
        *(_ufw(one, "delete", "allow") for one in remove if one.program == rl.UFW),
        *(("nft", *nft_rule(one)) for one in add if one.program == rl.NFTABLES),
        *(("nft", "delete", "rule", *one.place.split(), "handle", str(current[one]))
          for one in remove if one.program == rl.NFTABLES),
        *_firewalld("remove", remove),
    ]  # fmt: skip


def by_hand(openings: Sequence[Opening]) -> str:
    """A shell command line that the user can run. The resulting rules belong to the user, so they carry no marker."""
    lines = _zone_lines(openings, 0)
    lines += [shlex.join(_ufw(one, "allow")) for one in openings if one.program == rl.UFW]
    lines += [shlex.join(("nft", *nft_rule(one, owned=False))) for one in openings if one.program == rl.NFTABLES]
    lines += [shlex.join(_iptables(one)) for one in openings if one.program in (rl.IPTABLES, rl.IP6TABLES)]
    return "; ".join(lines)


def ahead_of(blockers: Sequence[rl.Rule], openings: Sequence[Opening]) -> str:
    """Like by_hand, for rules that must precede these rules of the user. "" if no command can do that."""
    lines = [
        shlex.join(_ufw(one, *words))
        for one in openings
        if one.program == rl.UFW
        # ufw does not move a rule that it already has.
        for words in (("delete", "allow"), ("prepend", "allow"))
    ]
    in_zones = [one for one in openings if one.place != NEW_POLICY]
    lowest = min([0, *(rule.priority for rule in blockers)])
    if lowest > _LOWEST_PRIORITY and not any(rule.text.startswith(POLICY) for rule in blockers):
        lines += _zone_lines(in_zones, lowest - 1)
    return "; ".join([*lines, *_policy_lines([one for one in openings if one.place == NEW_POLICY])])


def _zone_lines(openings: Sequence[Opening], priority: int) -> list[str]:
    return [
        f"for mode in '' --permanent; do firewall-cmd $mode {shlex.join((f'--zone={place}', *options))}; done"
        for place in sorted({one.place for one in openings if one.program == rl.FIREWALLD})
        for options in _firewalld_options("add", [one for one in openings if one.place == place], priority)
    ]


def _policy_lines(openings: Sequence[Opening]) -> list[str]:
    """Create a firewalld policy that forwards this traffic between any two zones."""
    if not openings:
        return []
    options = ["--set-priority=-30000", "--add-ingress-zone=ANY", "--add-egress-zone=ANY"]
    options += [f"--add-rich-rule={text}" for one in openings for text in _rich_rules(one, 0)]
    return [
        "firewall-cmd --permanent --new-policy=pods",
        f'for option in {shlex.join(options)}; do firewall-cmd --permanent --policy=pods "$option"; done',
        "firewall-cmd --reload",
    ]


def _bare(address: str) -> str:
    return address.removesuffix("/128" if ":" in address else "/32")


def _is_ipv6(one: Opening) -> bool:
    return ":" in (one.source or one.destination)


def _port_list(one: Opening, dash: str) -> str:
    return ",".join(str(low) if low == high else f"{low}{dash}{high}" for low, high in one.ports)


def _firewalld(verb: str, openings: Sequence[Opening]) -> Iterator[Command]:
    for place in sorted({one.place for one in openings if one.program == rl.FIREWALLD}):
        here = [one for one in openings if one.program == rl.FIREWALLD and one.place == place]
        for options in _firewalld_options(verb, here, PRIORITY):
            yield from (("firewall-cmd", *mode, f"--zone={place}", *options) for mode in _BOTH)


def _firewalld_options(verb: str, openings: Sequence[Opening], priority: int) -> Iterator[list[str]]:
    """Yield the options for each command, since firewall-cmd takes one kind of option per call.

    A trusted source needs no rich rule, but gets one as an ownership marker.
    """
    sources = [f"--{verb}-source={_bare(one.source)}" for one in openings if _is_trusted(one)]
    rules = [
        f"--{verb}-rich-rule={text}"
        for one in openings
        if priority == PRIORITY or not _is_trusted(one)
        for text in _rich_rules(one, priority)
    ]
    yield from (options for options in (sources, rules) if options)


def _is_trusted(one: Opening) -> bool:
    return one.place == TRUSTED and not one.protocol


def _rich_rules(one: Opening, priority: int) -> list[str]:
    mark = f'priority="{priority}" ' if priority else ""
    family = "ipv6" if _is_ipv6(one) else "ipv4"
    side = "source" if one.source else "destination"
    start = f'rule {mark}family="{family}" {side} address="{_bare(one.source or one.destination)}"'
    if not one.protocol:
        return [f"{start} accept"]
    if not one.ports:
        return [f'{start} protocol value="{rl.IP_PROTOCOLS[one.protocol]}" accept']
    texts = [str(low) if low == high else f"{low}-{high}" for low, high in one.ports]
    return [f'{start} port port="{text}" protocol="{one.protocol}" accept' for text in texts]


def _ufw(one: Opening, *words: str) -> Command:
    """Build a ufw command. words: `allow` and an optional comment, `delete allow` or `prepend allow`."""
    verb, after = (words[:1], words[1:]) if words[0] == "allow" else (words, ())
    if one.place == rl.FORWARD:
        way = ("from", _bare(one.source)) if one.source else ("to", _bare(one.destination))
        return ("ufw", "route", *verb, *way, *after)
    protocol = ("proto", one.protocol) if one.protocol else ()
    ports = ("to", "any", "port", _port_list(one, ":")) if one.ports else ()
    return ("ufw", *verb, *protocol, "from", _bare(one.source), *ports, *after)


def nft_rule(one: Opening, *, owned: bool = True) -> Command:
    """Insert at the top of the user's chain, which would still drop a packet that a separate chain accepted."""
    way = ("saddr", _bare(one.source)) if one.source else ("daddr", _bare(one.destination))
    what: Command = ()
    if one.ports:
        what = (one.protocol, "dport", f"{{ {_port_list(one, '-')} }}")
    elif one.protocol == rl.PROXY:
        what = ("meta", "mark", "and", hex(rl.PROXY_MASK), "==", hex(rl.PROXY_MARK))
    elif one.protocol:
        what = (*(("ip6", "nexthdr") if _is_ipv6(one) else ("ip", "protocol")), str(rl.IP_PROTOCOLS[one.protocol]))
    mark = ("comment", f'"{rl.OWNER}"') if owned else ()
    return ("insert", "rule", *one.place.split(), "ip6" if _is_ipv6(one) else "ip", *way, *what, "accept", *mark)


def _iptables(one: Opening) -> Command:
    way = ("-s", _bare(one.source)) if one.source else ("-d", _bare(one.destination))
    what: Command = ()
    if one.protocol:
        ports = ("-m", "multiport", "--dports", _port_list(one, ":")) if one.ports else ()
        what = ("-p", str(rl.IP_PROTOCOLS.get(one.protocol, one.protocol)), *ports)
    return (one.program, "-I", one.place, *way, *what, "-j", "ACCEPT")
