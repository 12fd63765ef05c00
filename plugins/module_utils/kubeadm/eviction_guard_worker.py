# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The unprivileged half of the eviction guard's service, which probes the endpoint and extends the Leases."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import AbstractContextManager, closing, contextmanager
from dataclasses import dataclass, field
from datetime import timedelta
from ipaddress import ip_address
from typing import Protocol
from urllib.parse import urlsplit

from ..common.http_client import probe
from ..errors import ApiError, InputError, KubeadmError
from ..host.host import Host
from ..host.network import parse_addresses
from ..host.network_probes import resolve
from ..kube.client import REJECTED, KubeApi, api_for
from ..kube.endpoint_query import answer_query
from ..kube.eviction_guard import EndpointOutage
from ..kube.https import HttpsTransport, tls_context
from ..kube.kubeconfig import KubeConfig

PROBE_SECONDS = 3.0
RESPONDS = "The API endpoint responds."


@dataclass(frozen=True)
class GuardAccess:
    """All that the guard knows about its cluster."""

    endpoint: str
    # The API server that the controller manager uses.
    local_server: str
    ca_pem: str = ""
    tls_server_name: str = ""
    token: str = field(default="", repr=False)


@dataclass(frozen=True)
class GuardReport:
    """The outcome of one check."""

    # For the journal.
    text: str
    is_outage: bool = False
    # The number of workers whose Leases it is extending.
    extended: int = 0
    # Whether workers are unprotected in this outage.
    is_failing: bool = False
    needs_token: bool = False


class GuardHost(Protocol):
    def endpoint_problem(self) -> str:
        """Why the endpoint does not respond, or ""."""

    def holds_endpoint(self) -> bool:
        """Whether this host reaches the endpoint without using the network."""

    def endpoint_api(self) -> AbstractContextManager[KubeApi]:
        """A client that connects through the endpoint."""

    def local_api(self) -> AbstractContextManager[KubeApi]:
        """A client for the API server that the controller manager uses."""


@contextmanager
def connect(config: KubeConfig, server: str) -> Iterator[KubeApi]:
    with closing(HttpsTransport(tls_context(config), config.tls_server_name)) as transport:
        yield api_for(config, [server], transport, timeout=PROBE_SECONDS, dry_run=False)


@dataclass
class LocalGuardHost:
    host: Host
    # It is replaced before every check.
    access: GuardAccess

    def endpoint_problem(self) -> str:
        server = self.access.endpoint.rstrip("/")
        # Any status will do, because an API server that refuses anonymous requests has still been reached.
        status, _error = probe(f"{server}/livez", PROBE_SECONDS)
        return "" if status else f"The API endpoint {server} does not respond."

    def holds_endpoint(self) -> bool:
        """True if in doubt, because a wrong answer to another guard would end the protection."""
        endpoint = set(map(ip_address, resolve(urlsplit(self.access.endpoint).hostname or "")))
        own = {ip_address(entry["address"]) for entry in parse_addresses(self.host.run(["ip", "-j", "addr"]).out)[0]}
        return not own or all(address in own or address.is_loopback for address in endpoint)

    def endpoint_api(self) -> AbstractContextManager[KubeApi]:
        return self._api(self.access.endpoint)

    def local_api(self) -> AbstractContextManager[KubeApi]:
        return self._api(self.access.local_server)

    def _api(self, server: str) -> AbstractContextManager[KubeApi]:
        access = self.access
        if not access.token:
            raise InputError("The guard has no token")
        config = KubeConfig(
            "admin.conf", server, access.ca_pem, token=access.token, tls_server_name=access.tls_server_name
        )
        return connect(config, server)


def describe(error: KubeadmError) -> str:
    """Without the next step, which is meant for a playbook's user."""
    return ": ".join(filter(None, (error.what, error.found))).rstrip(".") + "."


def _is_rejection(error: KubeadmError) -> bool:
    return isinstance(error, ApiError) and error.status in REJECTED


class EvictionGuard:
    def __init__(self, host: GuardHost, limit: timedelta) -> None:
        self._host = host
        self._limit = limit
        self._outage: EndpointOutage | None = None
        self._report = GuardReport(RESPONDS)

    def check(self, now: float) -> GuardReport:
        """Probe the endpoint, and protect the workers if it is down. now: a monotonic time."""
        problem = self._host.endpoint_problem()
        if not problem:
            self._outage = None
            return self._answer_peers()
        self._outage = self._outage or EndpointOutage(self._host.local_api, self._limit)
        if self._outage.is_due(now):
            self._report = _protect(self._outage, problem, now)
        return self._report

    def _answer_peers(self) -> GuardReport:
        try:
            with self._host.endpoint_api() as api:
                answer_query(api, self._host.holds_endpoint)
        except KubeadmError as exc:
            text = f"{RESPONDS} This cannot be confirmed to the other control planes. {describe(exc)}"
            return GuardReport(text, needs_token=_is_rejection(exc))
        return GuardReport(RESPONDS)


def _protect(outage: EndpointOutage, problem: str, now: float) -> GuardReport:
    try:
        outage.protect(now)
    except KubeadmError as exc:
        text = f"{problem} Evictions cannot be prevented from this control plane. {describe(exc)}"
        return GuardReport(text, is_outage=True, is_failing=True, needs_token=_is_rejection(exc))
    text = " ".join((problem, *outage.actions))
    return GuardReport(text, is_outage=True, extended=outage.extended, is_failing=bool(outage.expired))
