# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How long clients should wait at most, from the settings of the running cluster. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import asdict, dataclass, fields, replace
from typing import Any

from .catalog import CONTROL_PLANE, LOAD_BALANCER, Drill

SECONDS = {"us": 1e-6, "ms": 1e-3, "": 1e-3, "s": 1.0, "m": 60.0}
# The longest gaps of containers on one computer (docs/measurements.md), during the failure and at its end. What is
# calculated does not know how busy machines are. Not so for workers: no client needs one, so they get a round second.
MEASURED = {
    "api_server": (1.1, 2.9),
    "control_plane": (2.4, 4.8),
    "load_balancer": (1.9, 1.9),
    "worker_drained": (1.0, 1.0),
    "worker_lost": (1.0, 1.0),
}
# The drill ends when clients wait so many times longer than expected, but never sooner than after this many seconds.
LIMIT_FACTOR, MIN_LIMIT = 3.0, 10.0


@dataclass(frozen=True)
class FailoverSettings:
    """In seconds, and as numbers of failed checks. The defaults are those of this collection and of etcd."""

    haproxy_interval: float = 1.0
    haproxy_fast_interval: float = 0.5  # after the first failed check
    haproxy_fall: int = 2
    keepalived_interval: float = 0.3
    keepalived_fall: int = 2
    keepalived_advert: float = 0.3
    etcd_election: float = 1.0

    @property
    def server_down(self) -> float:
        """Until HAProxy sends nothing more to an API server that has died."""
        return self.haproxy_interval + (self.haproxy_fall - 1) * self.haproxy_fast_interval

    @property
    def address_moves(self) -> float:
        """Until the virtual address has left a machine whose HAProxy has died."""
        return self.keepalived_fall * self.keepalived_interval + self.keepalived_advert


@dataclass(frozen=True)
class ExpectedGap:
    """The longest time that a client should wait, during the failure and while it ends."""

    failure: float
    end: float
    reason: str

    @property
    def limit(self) -> float:
        """The drill ends early when a client waits longer."""
        return max(LIMIT_FACTOR * self.failure, MIN_LIMIT)

    def as_dict(self) -> dict[str, Any]:
        return {**asdict(self), "limit": self.limit}


def parse_haproxy(text: str) -> dict[str, float]:
    """From haproxy.cfg. HAProxy's times are milliseconds when they have no unit."""
    names = {"inter": "haproxy_interval", "fastinter": "haproxy_fast_interval"}
    found = {}
    for word, name in names.items():
        match = re.search(rf"^\s*(?:default-server|server)\b.*\s{word} (\d+)(us|ms|s|m)?\b", text, re.MULTILINE)
        if match:
            found[name] = int(match[1]) * SECONDS[match[2] or ""]
    fall = re.search(r"^\s*(?:default-server|server)\b.*\sfall (\d+)\b", text, re.MULTILINE)
    return {**found, **({"haproxy_fall": int(fall[1])} if fall else {})}


def parse_keepalived(text: str) -> dict[str, float]:
    """From keepalived.conf."""
    names = {"interval": "keepalived_interval", "fall": "keepalived_fall", "advert_int": "keepalived_advert"}
    pairs = {word: re.search(rf"^\s*{word} ([0-9.]+)\s*$", text, re.MULTILINE) for word in names}
    return {names[word]: float(match[1]) for word, match in pairs.items() if match}


def parse_election(text: str) -> dict[str, float]:
    """From etcd's static pod."""
    match = re.search(r"--election-timeout=(\d+)", text)
    return {"etcd_election": int(match[1]) / 1000} if match else {}


def slowest(found: Iterable[Mapping[str, float]]) -> FailoverSettings:
    """The settings that several machines have: of each the longest."""
    known = {field.name for field in fields(FailoverSettings)}
    longest: dict[str, Any] = {}
    for settings in found:
        for name, value in settings.items():
            if name in known:
                longest[name] = max(longest.get(name, 0), value)
    return replace(FailoverSettings(), **longest)


def expected_gap(drill: Drill, settings: FailoverSettings, *, leads_etcd: bool = False) -> ExpectedGap:
    """leads_etcd: the machine has the leader of etcd, and the others elect another one."""
    failure, end = MEASURED[drill.name]
    if drill.role == LOAD_BALANCER:
        seconds, reason = settings.address_moves, f"keepalived moves the address within {settings.address_moves:.1f} s"
    elif drill.role != CONTROL_PLANE:
        seconds, reason = 0.0, "API servers and load balancers go on"
    else:
        seconds, reason = settings.server_down, f"HAProxy gives the server up within {settings.server_down:.1f} s"
        if drill.stops_etcd and leads_etcd:
            # A member waits for one to two timeouts before it asks for votes.
            election = 2 * settings.etcd_election
            seconds, reason = seconds + election, f"{reason}, and etcd elects another leader within {election:.1f} s"
    if failure > seconds:
        reason += f", but busy machines have needed {failure:g} s"
    return ExpectedGap(round(max(seconds, failure), 1), round(max(seconds, end), 1), reason)
