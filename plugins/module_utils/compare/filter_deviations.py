# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the firewall rules of a host that block the cluster's traffic, or that its peers do not have. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from ..common.report_rows import names
from ..firewall import ports
from ..firewall.openings import Verdict
from ..firewall.rules import Chain
from ..host.config_catalog import NETWORK
from ..preflight.firewall import allow_step, traffic_text
from ..verify.probe_manifests import PORT as PROBE_PORT
from .deviation import Deviation
from .host_filters import Filter
from .host_settings import PORTS
from .peers import ComparedHost, peers_of
from .setting_deviations import Networks, overlaps

_ADDRESS = re.compile(r"(?<![\w:.])(?:\d+(?:\.\d+){3}|[\da-f]*:[\da-f]*:[\da-f:]*)(?:/\d+)?")
_PORTS = re.compile(r"[ds]ports? ((?:\{[^}]*\}|[\d,:-]+))")
# Besides the table: DNS, the Services of the API and of the probe pods, and HAProxy on a control plane.
CLUSTER_PORTS = {53, 80, 443, 8443, PROBE_PORT, *PORTS, *(row.ports[0] for row in ports.TABLE if not row.by_hand)} - {
    22
}


def _port_ranges(rule: str) -> list[tuple[int, int]]:
    ranges = (pair for listed in _PORTS.findall(rule) for pair in re.findall(r"(\d+)(?:[:-](\d+))?", listed))
    return [(int(low), int(high or low)) for low, high in ranges]


def may_match_cluster(rule: Filter, networks: Networks) -> bool:
    """A blocklist, or a rule for another service, differs between hosts without harm."""
    text = re.split(r" (?:--to-\w+|[ds]nat|redirect) ", rule["text"])[0]
    addresses, ranges = _ADDRESS.findall(text), _port_ranges(text)
    own = (*networks.internal, *networks.machines, "127.0.0.1", "::1")
    has_address = not addresses or "!" in text or any(overlaps(address, own) for address in addresses)
    has_port = not ranges or any(low <= port <= high for low, high in ranges for port in CLUSTER_PORTS)
    return rule["packets"] != 0 and has_address and has_port and not re.search("addr @|--match-set", text)


def compare_filters(host: ComparedHost, hosts: Sequence[ComparedHost], networks: Networks) -> Iterator[Deviation]:
    """Nothing shows whose packets such a rule has dropped, so it gets no command."""
    peers = peers_of(host, hosts, NETWORK)
    theirs = {host.translated(rule["text"], peer) for peer in peers for rule in peer.profile["filters"]}
    theirs.update(rule["text"] for peer in peers for rule in peer.profile["filters"])
    for rule in host.profile["filters"] if peers else ():
        if rule["text"] not in theirs and may_match_cluster(rule, networks):
            found = f"has `{rule['text']}`, unlike {names(peer.name for peer in peers)}"
            yield Deviation(host.name, NETWORK, "the packet filter", found, is_harmful=True)


def _is_for_pod_network(need: ports.Need) -> bool:
    """The inventory can move the UDP port of a tunnel."""
    own = {(row.protocol, row.ports) for row in ports.TABLE if row.target == ports.NODES and row.feature}
    return need.protocol == "udp" or (need.protocol, need.ports) in own


def blocked_traffic(host: str, chain: Chain, verdict: Verdict) -> Deviation:
    """verdict: preflight's, for this chain alone. The step allows the traffic, and keeps the user's rules."""
    effect = "drops forwarded packets, and so blocks" if verdict.pods_closed else "blocks"
    found = f"{effect} {traffic_text(verdict.closed, verdict.pods_closed)}"
    terms = tuple(str(need.ports[0]) for need in verdict.closed if need.ports[0])
    place = f"the {chain.program} chain `{chain.place}`"
    deviation = Deviation(host, NETWORK, place, found, allow_step(verdict, host), terms, is_drift=True, is_harmful=True)
    return replace(deviation, affects_only_pods=all(map(_is_for_pod_network, verdict.closed)))
