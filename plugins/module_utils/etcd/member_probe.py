# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe each member of an etcd cluster. Any responding endpoint can supply the member list."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from ..errors import ApiError, KubeadmError, UnreachableError
from .client import EtcdApi, JsonResponse, member_id, to_int

Connect = Callable[[str], EtcdApi]
# Kubernetes stores all its objects under this prefix.
REGISTRY = "/registry/"


@dataclass(frozen=True)
class MemberProbe:
    """The result of probing one member."""

    endpoint: str = ""
    status: JsonResponse | None = None  # None if the member did not respond
    serves_reads: bool = False
    error: str = ""
    unreachable: tuple[str, ...] = ()

    def number(self, key: str) -> int | None:
        """A number from the member's status, or None if unknown."""
        return None if self.status is None else to_int(self.status.get(key))

    def lag(self, newest: int) -> int | None:
        """How many raft log entries the member must still apply to reach index `newest`."""
        applied = self.number("raftAppliedIndex")
        return None if applied is None else max(newest - applied, 0)


@dataclass(frozen=True)
class MemberList:
    """The members as one endpoint listed them."""

    response: JsonResponse
    linearizable: bool = True  # whether a majority confirmed the list
    unreachable: tuple[str, ...] = ()  # endpoints
    endpoint: str = ""  # the endpoint that returned the list


def list_members(endpoints: Sequence[str], connect: Connect) -> MemberList:
    """List the members through an endpoint that has quorum, falling back to any endpoint's local view."""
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
        next_step="Check the logs of the etcd members, and that this host can reach them",
    )


def _unreachable(errors: dict[str, KubeadmError]) -> tuple[str, ...]:
    return tuple(endpoint for endpoint, exc in errors.items() if isinstance(exc, UnreachableError))


def probe_all(response: JsonResponse, connect: Connect) -> dict[str, MemberProbe]:
    """Probe all members in parallel and return the results by member ID."""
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
    """Clients for the members that serve reads, by ID. Requests to the others would time out."""
    return {identity: connect(probe.endpoint) for identity, probe in probes.items() if probe.serves_reads}


def read_alarms(apis: Iterable[EtcdApi]) -> list[tuple[str, str]] | None:
    """Return (member ID, alarm) for every active alarm, or None if no member responded."""
    for api in apis:
        try:
            return api.alarms()
        except (ApiError, UnreachableError):
            continue
    return None


def is_registry_empty(apis: Iterable[EtcdApi]) -> bool | None:
    """Whether this etcd holds no Kubernetes data. None if there is no quorum."""
    for api in apis:
        try:
            return api.empty(REGISTRY)
        except (ApiError, UnreachableError):
            continue
    return None
