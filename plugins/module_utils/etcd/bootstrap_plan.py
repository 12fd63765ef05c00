# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the first start of a member of a new etcd cluster: start, continue, or refuse. Pure.

The file listing the initial members is written just before the first start and removed once the member is healthy, so
its presence means the bootstrap is incomplete. A host with data but no such file is a former member.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from ..common.next_steps import OR, NextStep, SetVariable, Shell
from ..common.urls import is_base_url
from ..errors import InputError, RefusedError
from .client import JsonResponse

NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]{0,62}", re.ASCII)
TOKEN = re.compile(r"[A-Za-z0-9._:-]{1,120}", re.ASCII)
LINE = re.compile(r"""^(ETCD_INITIAL_CLUSTER(?:_STATE|_TOKEN)?)=["']?([^"'\n]*)["']?\s*$""", re.MULTILINE)
OTHER_CA = "CERTIFICATE_VERIFY_FAILED"
LOST_DATA_ADVICE = "Start it with its old data, or remove the member and rejoin this host as a new member"


@dataclass(frozen=True)
class BootstrapRequest:
    """The cluster to create, and this host's member of it."""

    name: str
    members: Mapping[str, str]  # name to peer URL
    token: str

    def __post_init__(self) -> None:
        bad = [name for name, url in self.members.items() if not NAME.fullmatch(name) or not is_base_url(url)]
        if bad or not TOKEN.fullmatch(self.token):
            raise InputError(
                "Invalid etcd initial members or cluster token",
                found=", ".join(repr(name[:80]) for name in bad) or "the token",
                next_step="Specify member names and peer URLs such as https://192.0.2.31:2380",
            )
        if self.name not in self.members or len(set(self.members.values())) != len(self.members):
            raise InputError(
                "The initial etcd members are inconsistent",
                where=self.name,
                found=", ".join(f"{name}={url}" for name, url in sorted(self.members.items())),
                next_step="List every member once, including this one, each with a unique peer URL",
            )

    @property
    def peer_url(self) -> str:
        """The peer URL of this host's member."""
        return self.members[self.name]

    def text(self) -> str:
        """The environment file for the first start."""
        cluster = ",".join(f"{name}={url}" for name, url in sorted(self.members.items()))
        return (
            f'ETCD_INITIAL_CLUSTER="{cluster}"\nETCD_INITIAL_CLUSTER_STATE="new"\n'
            f'ETCD_INITIAL_CLUSTER_TOKEN="{self.token}"\n'
        )


@dataclass(frozen=True)
class ListedMember:
    """A member as another member lists it."""

    name: str
    peer_urls: tuple[str, ...]
    started: bool  # has started at least once: a member publishes its client URLs on startup


@dataclass(frozen=True)
class BootstrapFacts:
    """The state of this host and of the other members."""

    has_data: bool
    initial_file: str | None
    own: tuple[ListedMember, ...] | None = None  # member list from the local etcd, None if it is not responding
    has_majority: bool = False  # the local etcd has quorum
    others: Mapping[str, tuple[ListedMember, ...] | str] = field(default_factory=dict)  # by URL: members, or the error


@dataclass(frozen=True)
class BootstrapPlan:
    """The remaining actions, in order."""

    writes: bool = False
    starts: bool = False
    waits: bool = False  # until the member is healthy
    finishes: bool = False

    def steps(self, unit: str, initial_file: str) -> list[str]:
        """Describe the steps that make changes."""
        steps = (
            (self.writes, f"write {initial_file}"),
            (self.starts, f"start {unit}"),
            (self.finishes, f"remove {initial_file}, since the member is healthy"),
        )
        return [text for planned, text in steps if planned]


def parse_members(response: JsonResponse) -> tuple[ListedMember, ...]:
    """Parse a member list response."""
    return tuple(
        ListedMember(str(raw.get("name", "")), tuple(raw.get("peerURLs") or ()), bool(raw.get("clientURLs")))
        for raw in response.get("members") or []
    )


def plan_bootstrap(request: BootstrapRequest, facts: BootstrapFacts) -> BootstrapPlan:
    """Raises RefusedError when this host cannot become a member of this new cluster."""
    if facts.own is not None:
        return _plan_running_member(request, facts, facts.own)
    if facts.has_data:
        _require_own_bootstrap(request, facts.initial_file)
        return BootstrapPlan(starts=True, waits=True, finishes=True)
    _require_no_join(facts.initial_file)
    for url, listed in facts.others.items():
        _require_same_cluster(request, url, listed)
    return BootstrapPlan(writes=facts.initial_file != request.text(), starts=True, waits=True, finishes=True)


def _plan_running_member(
    request: BootstrapRequest, facts: BootstrapFacts, listed: Sequence[ListedMember]
) -> BootstrapPlan:
    if not any(member.name == request.name and request.peer_url in member.peer_urls for member in listed):
        raise RefusedError(
            "The etcd on this host belongs to another cluster",
            where=request.name,
            found=f"its members are {_members_text(listed)}, without {request.name} at {request.peer_url}",
            next_step="If that cluster is no longer needed, stop etcd here and move /var/lib/etcd aside",
        )
    return BootstrapPlan(waits=not facts.has_majority, finishes=_state(facts.initial_file) == "new")


def _require_own_bootstrap(request: BootstrapRequest, file_text: str | None) -> None:
    if file_text == request.text():
        return
    if file_text is None:
        raise RefusedError(
            "This host has etcd data that does not come from an interrupted bootstrap",
            where="/var/lib/etcd",
            found="data, but no file with the initial members",
            next_step=NextStep(
                "If the host belongs to this cluster, run ",
                Shell("systemctl start etcd"),
                OR,
                ". Otherwise move the data aside",
            ),
        )
    _require_no_join(file_text)
    raise RefusedError(
        "A bootstrap with different members was started on this host",
        where="/var/lib/etcd",
        found=", ".join(f"{name}={value}" for name, value in LINE.findall(file_text)) or "an unreadable file",
        next_step="Continue with the original members, or move the data aside on every host of the new cluster",
    )


def _require_no_join(file_text: str | None) -> None:
    if _state(file_text) == "existing":
        raise RefusedError(
            "This host has started to join an existing etcd cluster",
            where="/etc/etcd/initial.env",
            found="an incomplete join",
            next_step="Finish the join (role etcd, entry point join). If that cluster is gone, delete the file",
        )


def _state(file_text: str | None) -> str:
    values = {str(name): str(value) for name, value in LINE.findall(file_text or "")}
    return values.get("ETCD_INITIAL_CLUSTER_STATE", "")


def _require_same_cluster(request: BootstrapRequest, url: str, listed: tuple[ListedMember, ...] | str) -> None:
    """Other members of the new cluster may already be running. Refuse any other cluster found at their URLs."""
    if isinstance(listed, str):
        if OTHER_CA in listed:
            raise RefusedError(
                "An etcd with a different CA is running at a new member's address",
                where=url,
                found=listed,
                next_step=NextStep(
                    "Stop it if it is no longer needed",
                    OR,
                    ", or ",
                    SetVariable("etcd_ca_cert").saying("supply its CA in etcd_ca_cert"),
                    " and ",
                    SetVariable("etcd_ca_key").saying("etcd_ca_key"),
                ),
            )
        return
    own = [member for member in listed if request.peer_url in member.peer_urls]
    same = {member.name: list(member.peer_urls) for member in listed} == {n: [u] for n, u in request.members.items()}
    if own and own[0].started:
        raise RefusedError(
            "This host was a member before, but its data directory is empty",
            where=request.name,
            found=f"{url} lists {_members_text(listed)}",
            next_step=LOST_DATA_ADVICE,
        )
    if not same:
        raise RefusedError(
            "An etcd cluster already exists",
            where=url,
            found=f"it lists {_members_text(listed)}",
            next_step=NextStep(
                "Join this host to it (role etcd, entry point join)",
                OR,
                ", or ",
                SetVariable("etcd_initial_members").saying("correct etcd_initial_members"),
            ),
        )


def _members_text(listed: Sequence[ListedMember]) -> str:
    return ", ".join(f"{member.name or '(not started)'}={','.join(member.peer_urls)}" for member in listed) or "none"
