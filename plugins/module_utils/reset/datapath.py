# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the routes, tc filters, eBPF maps and IP sets that a pod network leaves in the kernel. Changes nothing.

Other software has such objects too, so each is attributed to a pod network that has evidently run on the host.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..firewall.rules import is_within
from ..host.host import Host
from . import owned

FLANNEL_ENV = "/run/flannel/subnet.env"
BPF_MAPS = "/sys/fs/bpf/tc/globals"
# The routing protocol number of Calico's Felix, and the routing tables of Cilium's proxy.
FELIX, PROXY_TABLES = "80", ("2004", "2005")
IP_SETS = re.compile(r"cali[46][0t]\S+|cilium_node_set_v[46]|KUBE-[\w-]+")
# kube-proxy masquerades connections to Services that do not come from this network.
_CLUSTER_CIDR = re.compile(r"(?:^-A KUBE-S\S+ ! -s|saddr !=) ([0-9a-f.:]+/\d+) ", re.MULTILINE)

Row = Mapping[str, Any]


@dataclass(frozen=True)
class NetworkTraces:
    """The traces of the host's pod networks. A reset removes them only after the routes and filters."""

    flannel: tuple[str, ...] = ()
    has_calico: bool = False
    # The pod CIDRs according to kube-proxy's rules.
    calico: tuple[str, ...] = ()
    has_cilium: bool = False


@dataclass(frozen=True)
class Datapath:
    # Each route, routing rule and filter is given as the command that deletes it.
    routes: tuple[str, ...] = ()
    filters: tuple[str, ...] = ()
    maps: tuple[str, ...] = ()
    ip_sets: tuple[str, ...] = ()
    # What only a reboot removes.
    remains: tuple[str, ...] = ()


def _rows(host: Host, *argv: str) -> list[Row]:
    try:
        return list(json.loads(host.run(list(argv)).out or "[]"))
    except ValueError:
        return []


def read_evidence(host: Host, links: Sequence[str], iptables: Sequence[str]) -> NetworkTraces:
    """iptables: the output of each iptables-save."""
    flannel = re.findall(
        r"^FLANNEL_(?:IPV6_)?NETWORK=([0-9a-f.:]+/\d+)$", host.read_text(FLANNEL_ENV) or "", re.MULTILINE
    )
    has_calico = bool(host.names("/var/lib/calico") or host.names("/run/calico"))
    rules = [*iptables, host.run(["nft", "list", "table", "ip", "kube-proxy"]).out] if has_calico else []
    calico = sorted({cidr for text in rules for cidr in _CLUSTER_CIDR.findall(text) if not cidr.startswith("127.")})
    return NetworkTraces(tuple(flannel), has_calico, tuple(calico), "cilium_host" in links or bool(_maps(host)))


def is_pod_route(route: Row, evidence: NetworkTraces) -> bool:
    """Whether a pod network added this route. Those on its own interfaces disappear with the interface."""
    to, protocol = str(route.get("dst", "default")), str(route.get("protocol", "boot"))
    if to == "default" or owned.is_link(str(route.get("dev", ""))):
        return False
    if protocol == "bird":
        return any(is_within(to, cidr) for cidr in evidence.calico)
    if protocol == FELIX:
        return evidence.has_calico
    if not route.get("gateway"):
        return False
    # Cilium labels its routes as the kernel's, but the kernel itself never adds one with a gateway.
    if protocol == "kernel":
        return evidence.has_cilium
    return protocol == "boot" and any(to != cidr and is_within(to, cidr) for cidr in evidence.flannel)


def _route_command(family: str, route: Row) -> str:
    kind = f"{route['type']} " if "type" in route else ""
    via = f" via {route['gateway']} dev {route['dev']}" if "gateway" in route else ""
    return f"ip {family} route delete {kind}{route['dst']}{via} proto {route.get('protocol', 'boot')}"


def _proxy_routing(host: Host, family: str) -> Iterator[str]:
    for rule in _rows(host, "ip", "-j", family, "rule"):
        if str(rule.get("table")) in PROXY_TABLES and "fwmark" in rule:
            yield f"ip {family} route flush table {rule['table']}"
            yield f"ip {family} rule delete priority {rule['priority']} table {rule['table']}"


def _filters(host: Host, links: Sequence[str]) -> Iterator[str]:
    """Before Linux 6.6, Cilium attaches its programs to the host's interfaces as tc filters."""
    for link in (name for name in links if not owned.is_link(name)):
        for side in ("ingress", "egress"):
            for row in _rows(host, "tc", "-j", "filter", "show", "dev", link, side):
                options = row.get("options") or {}
                if str(options.get("bpf_name", "")).startswith(("cil_", "cilium")):
                    place = f"protocol {row['protocol']} pref {row['pref']} handle {options['handle']}"
                    yield f"tc filter delete dev {link} {side} {place} bpf"


def _maps(host: Host) -> tuple[str, ...]:
    return tuple(f"{BPF_MAPS}/{name}" for name in host.names(BPF_MAPS) if name.startswith("cilium_"))


def read_datapath(host: Host, links: Sequence[str], evidence: NetworkTraces) -> Datapath:
    listed = [(family, route) for family in ("-4", "-6") for route in _rows(host, "ip", "-j", family, "route")]
    routes = [_route_command(family, route) for family, route in listed if is_pod_route(route, evidence)]
    routes += [line for family in ("-4", "-6") if evidence.has_cilium for line in _proxy_routing(host, family)]
    remains = []
    if (
        evidence.has_calico
        and not evidence.calico
        and any(route.get("protocol") == "bird" for _family, route in listed)
    ):
        remains.append("routes from BIRD, which may be Calico's: reboot this machine before you reuse it")
    # Filters without their maps drop the host's packets.
    keeps_filters = evidence.has_cilium and not host.which("tc")
    if keeps_filters:
        remains.append("Cilium's eBPF filters and maps, because tc is missing: reboot this machine before you reuse it")
    # Calico brings its own ipset, so many hosts have none.
    if evidence.has_calico and not host.which("ipset"):
        remains.append("Calico's unused IP sets, because ipset is missing: the next reboot removes them")
    sets = host.run(["ipset", "list", "-name"]).out.split() if host.which("ipset") else []
    return Datapath(
        routes=tuple(routes),
        filters=tuple(_filters(host, links)) if evidence.has_cilium and not keeps_filters else (),
        maps=() if keeps_filters else _maps(host),
        ip_sets=tuple(filter(IP_SETS.fullmatch, sets)),
        remains=tuple(remains),
    )
