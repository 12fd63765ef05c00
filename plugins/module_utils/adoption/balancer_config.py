# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether kube_lb can replace a hand-built keepalived and HAProxy, and build the bridge to their VRRP. Pure.

kube_lb's VRRP instance cannot hear the original one: the version, the router ID and the transport differ. In the
bridge, a machine runs both in a sync group. It takes the VIP only if it hears a holder on neither, and advertises on
both. So bridged machines can run next to original ones, and next to finished ones.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from ..host.keepalived_config import Entry, addresses_in, parse

BRIDGE_INSTANCE = "kube_api_original"
# These blocks and keywords make keepalived do more than move one address.
OTHER_WORK = ("static_ipaddress", "static_routes", "static_rules", "virtual_server", "virtual_server_group")
OTHER_INSTANCE_WORK = ("use_ipvlan", "use_vmac", "virtual_ipaddress_excluded", "virtual_routes", "virtual_rules")
# The settings of an instance that its peers depend on, apart from those that are derived.
WIRE = ("mcast_src_ip", "unicast_src_ip", "mcast_dst_ip", "old_unicast_checksum", "v3_checksum_as_v2")
PASSWORD_LENGTH = 8
_DYNAMIC = re.compile(r"\s*[@$~]|[^#!]*\$\{")
_SECTION = re.compile(r"global|defaults|frontend|backend|listen|peers|resolvers|userlist|mailers|program|ring|cache")
_STATUS_PAGE = re.compile(r"stats (?:enable|uri)|monitor-uri|http-request use-service prometheus-exporter")
_ROUTES = re.compile(r"(?:server|server-template|default_backend|use_backend) ")
_ANY_ADDRESS = ("", "*", "0.0.0.0", "::", "[::]")  # noqa: S104 - only compared
_FILTERS = re.compile(r"use_backend |tcp-request .*(?:reject|silent-drop)|bind .* (?:ssl|accept-proxy)\b")


@dataclass
class OriginalBalancer:
    """What a host's original files do. It has no secrets."""

    # Why kube_lb cannot replace them, and what it would not carry over.
    refusals: list[str] = field(default_factory=list)
    losses: list[str] = field(default_factory=list)
    # The losses that can cut off or expose the API.
    hazards: list[str] = field(default_factory=list)
    vrid: int = 0
    version: int = 2
    advert_seconds: float = 1.0
    # The interface that gets the VIP.
    interface: str = ""
    unicast_peers: list[str] = field(default_factory=list)


def _instance(config: Entry, vip: str) -> Entry | None:
    return next((one for one in config.named("vrrp_instance") if vip in _vips(one)), None)


def _vips(instance: Entry) -> list[str]:
    return addresses_in(instance.block("virtual_ipaddress"))


def _version(config: Entry, instance: Entry, vip: str) -> int:
    return 3 if ":" in vip else int(instance.value("version", config.block("global_defs").value("vrrp_version", "2")))


def _is_strict(config: Entry, instance: Entry) -> bool:
    """In strict mode, keepalived ignores the password and the unicast peers."""
    if instance.named("strict_mode"):
        return instance.value("strict_mode", "on") in ("on", "true", "yes")
    return bool(config.block("global_defs").named("vrrp_strict"))


def _other_work(config: Entry, instance: Entry, vip: str) -> Iterator[str]:
    others = [one for one in config.named("vrrp_instance") if one is not instance]
    yield from (f"keepalived also runs {' '.join(one.words)}" for one in others)
    yield from (f"keepalived also holds {address}" for address in _vips(instance) if address != vip)
    yield from (f"keepalived has {name}" for name in OTHER_WORK if config.named(name))
    yield from (f"keepalived has {name}" for name in OTHER_INSTANCE_WORK if instance.named(name))


def survey_keepalived(original: OriginalBalancer, lines: Sequence[str], vip: str) -> None:
    config = parse(lines)
    instance = _instance(config, vip)
    if any(map(_DYNAMIC.match, lines)):
        original.refusals.append("keepalived's configuration has conditions or parameters, which are not evaluated")
    elif instance is None:
        original.refusals.append(f"keepalived has no VRRP instance for {vip}")
    else:
        original.refusals += _other_work(config, instance, vip)
        blocks = (instance, config.block("global_defs"), *config.named("vrrp_sync_group"))
        words = sorted({entry.words[0] for block in blocks for entry in block.entries})
        original.losses += [f"keepalived's {word}" for word in words if word in ("smtp_alert", "track_interface")]
        original.hazards += [
            f"keepalived's {word}, which may be what moves the VIP at your provider,"
            for word in words
            if word.startswith(("notify", "vrrp_notify_fifo"))
        ]
        try:
            original.vrid, original.version = int(instance.value("virtual_router_id")), _version(config, instance, vip)
            original.advert_seconds = float(instance.value("advert_int", "1"))
        except ValueError:
            original.refusals.append("keepalived's virtual_router_id, version or advert_int is not a number")
        options = instance.block("virtual_ipaddress").entries[0].words
        original.interface = dict(zip(options, options[1:])).get("dev") or instance.value("interface")
        original.unicast_peers = [] if _is_strict(config, instance) else addresses_in(instance.block("unicast_peer"))


def _sections(text: str, *kinds: str) -> Iterator[tuple[str, list[str]]]:
    sections: list[tuple[str, list[str]]] = [("", [])]
    for words in filter(None, (line.partition("#")[0].split() for line in text.splitlines())):
        if _SECTION.fullmatch(words[0]):
            sections.append((" ".join(words[:2]), []))
        else:
            sections[-1][1].append(" ".join(words))
    return (section for section in sections if section[0].startswith(kinds))


def _restrictions(text: str, frontend: Sequence[str]) -> Iterator[str]:
    """kube_lb accepts every client, on every address."""
    for _bind, addresses, *options in (line.split() for line in frontend if line.startswith("bind ")):
        hosts = {address.rpartition(":")[0].rpartition("@")[2] for address in addresses.split(",")}
        if hosts.isdisjoint(_ANY_ADDRESS) or {"interface", "namespace"}.intersection(options):
            yield f"HAProxy's restricted bind ({addresses}), which keeps the API off other interfaces,"
    for name, lines in _sections(text, "backend", "defaults"):
        if any(map(_FILTERS.match, lines)):
            yield f"HAProxy's access rule in {name}"


def survey_haproxy(original: OriginalBalancer, text: str, port: int) -> None:
    serves_api = False
    for name, lines in _sections(text, "frontend", "listen"):
        binds = [bind for line in lines if line.startswith("bind ") for bind in line.split()[1].split(",")]
        others = [bind for bind in binds if bind.rpartition(":")[2] != str(port)]
        if len(others) < len(binds):
            serves_api = True
            original.hazards += _restrictions(text, lines)
            original.refusals += [f"HAProxy's {name} also listens on {bind}" for bind in others]
            filters = sorted({line.split()[0] for line in lines if _FILTERS.match(line)})
            original.refusals += [f"HAProxy's {name} filters or decrypts connections ({word})" for word in filters]
        elif any(map(_STATUS_PAGE.match, lines)) and not any(map(_ROUTES.match, lines)):
            original.losses.append(f"HAProxy's status page ({name})")
        else:
            original.refusals.append(f"HAProxy also serves {name}")
    if not serves_api:
        original.refusals.append(f"HAProxy does not listen on port {port}")


def _authentication(instance: Entry) -> Iterator[str]:
    """`keepalived -t` rejects a long password, of which a running keepalived uses the beginning."""
    block = instance.block("authentication")
    password = block.value("auth_pass")
    if password:
        quote = '"' * password.startswith('"')
        yield "authentication {"
        yield f"    auth_type {block.value('auth_type', 'PASS')}"
        yield f"    auth_pass {quote}{password.strip(quote)[:PASSWORD_LENGTH]}{quote}"
        yield "}"


def wire_settings(lines: Sequence[str], vip: str) -> list[str]:
    """The lines with which another instance exchanges advertisements with the original one. They have its password."""
    config = parse(lines)
    instance = _instance(config, vip) or Entry()
    version, is_strict = _version(config, instance, vip), _is_strict(config, instance)
    settings = [
        f"interface {instance.value('interface')}",
        f"virtual_router_id {instance.value('virtual_router_id')}",
        f"version {version}",
        f"advert_int {instance.value('advert_int', '1')}",
        *(" ".join(entry.words) for entry in instance.entries if entry.words[0] in WIRE),
        *(_authentication(instance) if version == 2 and not is_strict else ()),
    ]
    if group := config.block("global_defs").value("vrrp_mcast_group6" if ":" in vip else "vrrp_mcast_group4"):
        settings += [] if instance.named("mcast_dst_ip") else [f"mcast_dst_ip {group}"]
    peers = [] if is_strict else addresses_in(instance.block("unicast_peer"))
    return settings + (["unicast_peer {", *(f"    {peer}" for peer in peers), "}"] if peers else [])


def bridge_config(managed: str, wire: Sequence[str]) -> str:
    """managed: the file of the kube_lb role. With equal priorities, both instances elect the same machine."""
    own = parse(managed.splitlines()).named("vrrp_instance")[0]
    lines = ["state BACKUP", "nopreempt", f"priority {own.value('priority')}", *wire, "virtual_ipaddress {"]
    lines += [f"    {own.block('virtual_ipaddress').entries[0].words[0]} dev {own.value('interface')}", "}"]
    instance = "".join(f"    {line}\n" for line in lines)
    group = f"    group {{\n        {own.words[1]}\n        {BRIDGE_INSTANCE}\n    }}\n"
    return f"{managed}\nvrrp_instance {BRIDGE_INSTANCE} {{\n{instance}}}\n\nvrrp_sync_group bridge {{\n{group}}}\n"
