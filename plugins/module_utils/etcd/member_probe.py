# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ask each member of an etcd cluster for its state. Any endpoint that answers can list the members."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from ..errors import ApiError, KubeadmError, UnreachableError
from .client import EtcdApi, JsonResponse, member_id, to_int

Connect = Callable[[str], EtcdApi]
# Kubernetes keeps all of its objects below this key.
REGISTRY = "/registry/"


@dataclass(frozen=True)
class MemberProbe:
    """What one member answered."""

    endpoint: str = ""
    status: JsonResponse | None = None  # None when the member did not answer
    serves_reads: bool = False
    error: str = ""
    unreachable: tuple[str, ...] = ()

    def number(self, key: str) -> int | None:
        """A number from the member's status. None when it is not known."""
        return None if self.status is None else to_int(self.status.get(key))

    def lag(self, newest: int) -> int | None:
        """How many raft log entries the member has still to apply, if `newest` is the newest one."""
        applied = self.number("raftAppliedIndex")
        return None if applied is None else max(newest - applied, 0)


@dataclass(frozen=True)
class MemberList:
    """The members as one endpoint listed them."""

    response: JsonResponse
    linearizable: bool = True  # whether a majority confirmed the list
    unreachable: tuple[str, ...] = ()  # endpoints
    endpoint: str = ""  # the one that listed them


def list_members(endpoints: Sequence[str], connect: Connect) -> MemberList:
    """Prefer an endpoint that reaches a majority. Without a majority, take what any endpoint knows."""
    errors: dict[str, KubeadmError] = {}
    for endpoint in endpoints:
        try:
            return MemberList(connect(endpoint).members(), unreachable=_unreachable(errors), endpoint=endpoint)
        except (ApiError, UnreachableError) as exc:
            errors[endpoint] = exc
    unconfirmed: tuple[JsonResponse, str] | None = None
    for endpoint in endpoints:
        try:
            response = connect(endpoint).members(linearizable=False)
        except (ApiError, UnreachableError) as exc:
            errors[endpoint] = exc
        else:
            errors.pop(endpoint, None)
            unconfirmed = unconfirmed or (response, endpoint)
    if unconfirmed is not None:
        return MemberList(unconfirmed[0], False, _unreachable(errors), unconfirmed[1])
    raise UnreachableError(
        "No etcd endpoint answers",
        where=", ".join(endpoints),
        found="; ".join(f"{where}: {exc.found}" for where, exc in errors.items()),
        next_step="Check the logs of the etcd members. If most members are lost for good, restore a snapshot",
    )


def _unreachable(errors: dict[str, KubeadmError]) -> tuple[str, ...]:
    return tuple(endpoint for endpoint, exc in errors.items() if isinstance(exc, UnreachableError))


def probe_all(response: JsonResponse, connect: Connect) -> dict[str, MemberProbe]:
    """Ask all members at the same time. The result is by member ID."""
    listed = list(response.get("members") or [])
    with ThreadPoolExecutor(max_workers=max(len(listed), 1)) as pool:
        responses = pool.map(lambda raw: _probe(raw, connect), listed)
        return {member_id(raw.get("ID")): probe for raw, probe in zip(listed, responses)}


def _probe(raw: JsonResponse, connect: Connect) -> MemberProbe:
    error = "never started: it has no client URL"
    unreachable: tuple[str, ...] = ()
    for url in raw.get("clientURLs") or []:
        api = connect(url)
        try:
            status = api.status()
        except (ApiError, UnreachableError) as exc:
            error = exc.found or exc.what
            unreachable = (*unreachable, url) if isinstance(exc, UnreachableError) else unreachable
            continue
        try:
            # A learner does not serve linearizable reads.
            api.read(linearizable=not raw.get("isLearner"))
        except (ApiError, UnreachableError) as exc:
            return MemberProbe(url, status, error=exc.found or exc.what, unreachable=unreachable)
        return MemberProbe(url, status, serves_reads=True, unreachable=unreachable)
    return MemberProbe(error=error, unreachable=unreachable)


def readable_members(probes: Mapping[str, MemberProbe], connect: Connect) -> dict[str, EtcdApi]:
    """The members that serve reads, by ID. The others would let a request time out."""
    return {identity: connect(probe.endpoint) for identity, probe in probes.items() if probe.serves_reads}


def read_alarms(apis: Iterable[EtcdApi]) -> list[tuple[str, str]] | None:
    """(member ID, alarm) for every alarm that is raised. None when no member answered."""
    for api in apis:
        try:
            return api.alarms()
        except (ApiError, UnreachableError):
            continue
    return None


def is_registry_empty(apis: Iterable[EtcdApi]) -> bool | None:
    """Whether no Kubernetes has ever used this etcd. None when no majority could answer."""
    for api in apis:
        try:
            return api.empty(REGISTRY)
        except (ApiError, UnreachableError):
            continue
    return None
