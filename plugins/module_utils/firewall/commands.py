# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the commands that open and close firewall ports. Pure."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Iterator, Mapping, Sequence

from . import rules as rl
from .firewalld import PRIORITY, TRUSTED
from .openings import Opening

Command = tuple[str, ...]
# firewalld has separate runtime and permanent configurations.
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
    lines = []
    for place in sorted({one.place for one in openings if one.program == rl.FIREWALLD}):
        for options in _firewalld_options("add", [one for one in openings if one.place == place], owned=False):
            words = shlex.join((f"--zone={place}", *options))
            lines.append(f"for mode in '' --permanent; do firewall-cmd $mode {words}; done")
    lines += [shlex.join(_ufw(one, "allow")) for one in openings if one.program == rl.UFW]
    lines += [shlex.join(("nft", *nft_rule(one, owned=False))) for one in openings if one.program == rl.NFTABLES]
    lines += [shlex.join(_iptables(one)) for one in openings if one.program in (rl.IPTABLES, rl.IP6TABLES)]
    return "; ".join(lines)


def _bare(address: str) -> str:
    return address.removesuffix("/128" if ":" in address else "/32")


def _is_ipv6(one: Opening) -> bool:
    return ":" in (one.source or one.destination)


def _port_list(one: Opening, dash: str) -> str:
    return ",".join(str(low) if low == high else f"{low}{dash}{high}" for low, high in one.ports)


def _firewalld(verb: str, openings: Sequence[Opening]) -> Iterator[Command]:
    for place in sorted({one.place for one in openings if one.program == rl.FIREWALLD}):
        here = [one for one in openings if one.program == rl.FIREWALLD and one.place == place]
        for options in _firewalld_options(verb, here, owned=True):
            yield from (("firewall-cmd", *mode, f"--zone={place}", *options) for mode in _BOTH)


def _firewalld_options(verb: str, openings: Sequence[Opening], *, owned: bool) -> Iterator[list[str]]:
    """Yield the options for each command, since firewall-cmd takes one kind of option per call.

    A trusted source needs no rich rule, but gets one as an ownership marker.
    """
    sources = [f"--{verb}-source={_bare(one.source)}" for one in openings if _is_trusted(one)]
    rules = [
        f"--{verb}-rich-rule={text}"
        for one in openings
        if owned or not _is_trusted(one)
        for text in _rich_rules(one, owned=owned)
    ]
    yield from (options for options in (sources, rules) if options)


def _is_trusted(one: Opening) -> bool:
    return one.place == TRUSTED and not one.protocol


def _rich_rules(one: Opening, *, owned: bool) -> list[str]:
    mark = f'priority="{PRIORITY}" ' if owned else ""
    family = "ipv6" if _is_ipv6(one) else "ipv4"
    start = f'rule {mark}family="{family}" source address="{_bare(one.source)}"'
    if not one.protocol:
        return [f"{start} accept"]
    if not one.ports:
        return [f'{start} protocol value="112" accept']
    texts = [str(low) if low == high else f"{low}-{high}" for low, high in one.ports]
    return [f'{start} port port="{text}" protocol="{one.protocol}" accept' for text in texts]


def _ufw(one: Opening, *words: str) -> Command:
    """Build a ufw command. words: `allow` or `delete allow`, which precede the rule, then an optional comment."""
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
    if one.protocol:
        vrrp = ("ip6", "nexthdr", "112") if _is_ipv6(one) else ("ip", "protocol", "112")
        what = (one.protocol, "dport", f"{{ {_port_list(one, '-')} }}") if one.ports else vrrp
    mark = ("comment", f'"{rl.OWNER}"') if owned else ()
    return ("insert", "rule", *one.place.split(), "ip6" if _is_ipv6(one) else "ip", *way, *what, "accept", *mark)


def _iptables(one: Opening) -> Command:
    way = ("-s", _bare(one.source)) if one.source else ("-d", _bare(one.destination))
    what: Command = ()
    if one.protocol:
        ports = ("-m", "multiport", "--dports", _port_list(one, ":")) if one.ports else ()
        what = ("-p", "112" if one.protocol == rl.VRRP else one.protocol, *ports)
    return (one.program, "-I", one.place, *way, *what, "-j", "ACCEPT")
