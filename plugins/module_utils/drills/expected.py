# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derives the longest expected client wait from the failover settings of the running cluster."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import asdict, dataclass, fields, replace
from typing import Any

from ..common.machine_roles import CONTROL_PLANE, LOAD_BALANCER
from ..host.manifest_flags import flag
from .catalog import INGRESS, Drill

SECONDS = {"us": 1e-6, "ms": 1e-3, "": 1e-3, "s": 1.0, "m": 60.0}
# The longest gaps measured in the container lab on a busy host, during the failure and during recovery. They
# are a floor, because the calculation ignores host load. No API client depends on a worker, so workers get 1 s.
MEASURED = {
    "api_server": (1.1, 2.9),
    "control_plane": (2.4, 4.8),
    "load_balancer": (1.9, 1.9),
    "worker_drained": (1.0, 1.0),
    "worker_lost": (1.0, 1.0),
}
# The objective for the ingress address. Its failover settings belong to add-ons, so it is not derived.
INGRESS_SECONDS = 10.0
# `timeout connect` of HAProxy's health checks. A shorter check interval takes its place.
CHECK_CONNECT_SECONDS = 2.0
# The drill is aborted when clients wait this many times longer than expected, and at least this many seconds.
LIMIT_FACTOR, MIN_LIMIT = 3.0, 10.0


@dataclass(frozen=True)
class FailoverSettings:
    """Intervals in seconds and counts of failed checks. The defaults match this collection and etcd."""

    haproxy_interval: float = 1.0
    haproxy_fast_interval: float = 0.5  # after the first failed check
    haproxy_fall: int = 2
    keepalived_interval: float = 0.3
    keepalived_fall: int = 2
    keepalived_advert: float = 0.3
    etcd_election: float = 1.0

    @property
    def server_down(self) -> float:
        """Seconds until HAProxy stops sending requests to a dead API server."""
        return self.haproxy_interval + (self.haproxy_fall - 1) * self.haproxy_fast_interval

    @property
    def server_silent(self) -> float:
        """The same for a server that does not refuse connections, so that each check has to time out."""
        return self.server_down + self.haproxy_fall * min(self.haproxy_interval, CHECK_CONNECT_SECONDS)

    @property
    def address_moves(self) -> float:
        """Seconds until the VIP moves away from a host whose HAProxy has died."""
        return self.keepalived_fall * self.keepalived_interval + self.keepalived_advert


@dataclass(frozen=True)
class ExpectedGap:
    """The longest time that a client should wait, during the failure and during recovery."""

    failure: float
    end: float
    reason: str

    @property
    def limit(self) -> float:
        """The client wait after which the drill is aborted."""
        return max(LIMIT_FACTOR * self.failure, MIN_LIMIT)

    def as_dict(self) -> dict[str, Any]:
        return {**asdict(self), "limit": self.limit}


def parse_haproxy(text: str) -> dict[str, float]:
    """Read the health check settings from haproxy.cfg. A time without a unit is in milliseconds."""
    names = {"inter": "haproxy_interval", "fastinter": "haproxy_fast_interval"}
    found = {}
    for word, name in names.items():
        match = re.search(rf"^\s*(?:default-server|server)\b.*\s{word} (\d+)(us|ms|s|m)?\b", text, re.MULTILINE)
        if match:
            found[name] = int(match[1]) * SECONDS[match[2] or ""]
    fall = re.search(r"^\s*(?:default-server|server)\b.*\sfall (\d+)\b", text, re.MULTILINE)
    return {**found, **({"haproxy_fall": int(fall[1])} if fall else {})}


def parse_keepalived(text: str) -> dict[str, float]:
    """Read the failover settings from keepalived.conf."""
    names = {"interval": "keepalived_interval", "fall": "keepalived_fall", "advert_int": "keepalived_advert"}
    pairs = {word: re.search(rf"^\s*{word} ([0-9.]+)\s*$", text, re.MULTILINE) for word in names}
    return {names[word]: float(match[1]) for word, match in pairs.items() if match}


def parse_election(text: str) -> dict[str, float]:
    """Read the election timeout from etcd's static pod manifest."""
    milliseconds = flag(text, "election-timeout")
    return {"etcd_election": int(milliseconds) / 1000} if milliseconds.isdecimal() else {}


def slowest(found: Iterable[Mapping[str, float]]) -> FailoverSettings:
    """Merge the settings of several hosts, taking the largest value of each."""
    known = {field.name for field in fields(FailoverSettings)}
    longest: dict[str, Any] = {}
    for settings in found:
        for name, value in settings.items():
            if name in known:
                longest[name] = max(longest.get(name, 0), value)
    return replace(FailoverSettings(), **longest)


def expected_gap(drill: Drill, settings: FailoverSettings, *, leads_etcd: bool = False) -> ExpectedGap:
    """Calculate the expected waits. If the target is the etcd leader (`leads_etcd`), an election adds to them."""
    if drill.name == INGRESS:
        return ExpectedGap(INGRESS_SECONDS, INGRESS_SECONDS, "another node takes over the ingress address")
    # A partition has no floor of its own. It takes the same components away as control_plane.
    failure, end = MEASURED["control_plane" if drill.partitioned else drill.name]
    if drill.role == LOAD_BALANCER:
        seconds, reason = settings.address_moves, f"keepalived moves the VIP within {settings.address_moves:.1f} s"
    elif drill.role != CONTROL_PLANE:
        seconds, reason = 0.0, "API servers and load balancers are not affected"
    else:
        seconds = settings.server_silent if drill.partitioned else settings.server_down
        reason = f"HAProxy marks the server down within {seconds:.1f} s"
        if drill.stops_etcd and leads_etcd:
            # A member waits for one to two timeouts before it asks for votes.
            election = 2 * settings.etcd_election
            seconds, reason = seconds + election, f"{reason}, and etcd elects a new leader within {election:.1f} s"
    if failure > seconds:
        reason += f", but busy hosts have taken up to {failure:g} s"
    return ExpectedGap(round(max(seconds, failure), 1), round(max(seconds, end), 1), reason)
