# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The systemd service that runs the eviction guard on a control plane. Ansible is not needed on the host.

Its only argument is the time limit in seconds.
"""

from __future__ import annotations

import sys
import time
from collections.abc import Iterator
from contextlib import AbstractContextManager, closing, contextmanager
from datetime import timedelta
from ipaddress import ip_address
from typing import Protocol
from urllib.parse import urlsplit

from ..common.http_client import probe
from ..errors import KubeadmError
from ..host.host import Host
from ..host.network import parse_addresses
from ..host.network_probes import resolve
from ..kube import kubeconfig
from ..kube.client import KubeApi, api_for
from ..kube.endpoint_query import answer_query
from ..kube.eviction_guard import EndpointOutage
from ..kube.https import HttpsTransport, tls_context

ADMIN_CONF = "/etc/kubernetes/admin.conf"
CONTROLLER_MANAGER_CONF = "/etc/kubernetes/controller-manager.conf"
# The first extension comes at most 24 s into an outage. The node controller gives up on a node after 40 s or more.
PAUSE_SECONDS, PROBE_SECONDS = 5.0, 3.0
RESPONDS = "The API endpoint responds."


class GuardHost(Protocol):
    def endpoint_problem(self) -> str:
        """Why the endpoint does not respond, or ""."""

    def holds_endpoint(self) -> bool:
        """Whether this host reaches the endpoint without using the network."""

    def endpoint_api(self) -> AbstractContextManager[KubeApi]:
        """A client that connects through the endpoint."""

    def local_api(self) -> AbstractContextManager[KubeApi]:
        """A client for the API server that the controller manager uses."""


class LocalGuardHost:
    """The kubeconfigs are read on every call, so that new certificates and addresses need no restart."""

    def __init__(self, host: Host) -> None:
        self._host = host

    def endpoint_problem(self) -> str:
        server = kubeconfig.load(ADMIN_CONF).server.rstrip("/")
        # Any status will do, because an API server that refuses anonymous requests has still been reached.
        status, _error = probe(f"{server}/livez", PROBE_SECONDS)
        return "" if status else f"The API endpoint {server} does not respond."

    def holds_endpoint(self) -> bool:
        """True if in doubt, because a wrong answer to another guard would end the protection."""
        endpoint = set(map(ip_address, resolve(urlsplit(kubeconfig.load(ADMIN_CONF).server).hostname or "")))
        own = {ip_address(entry["address"]) for entry in parse_addresses(self._host.run(["ip", "-j", "addr"]).out)[0]}
        return not own or all(address in own or address.is_loopback for address in endpoint)

    def endpoint_api(self) -> AbstractContextManager[KubeApi]:
        return _admin_api(ADMIN_CONF)

    def local_api(self) -> AbstractContextManager[KubeApi]:
        return _admin_api(CONTROLLER_MANAGER_CONF)


@contextmanager
def _admin_api(server_from: str) -> Iterator[KubeApi]:
    """A client with the administrator's credentials, for the server that another kubeconfig names."""
    admin, server = kubeconfig.load(ADMIN_CONF), kubeconfig.load(server_from).server
    with closing(HttpsTransport(tls_context(admin), admin.tls_server_name)) as transport:
        yield api_for(admin, [server], transport, timeout=PROBE_SECONDS, dry_run=False)


class EvictionGuard:
    def __init__(self, host: GuardHost, limit: timedelta) -> None:
        self._host = host
        self._limit = limit
        self._outage: EndpointOutage | None = None

    def check(self, now: float) -> str:
        """Probe the endpoint, and protect the workers if it is down. Returns the state for the journal."""
        try:
            problem = self._host.endpoint_problem()
            if not problem:
                self._outage = None
                return self._answer_peers()
            self._outage = self._outage or EndpointOutage(self._host.local_api, self._limit)
            self._outage.protect(now)
        except KubeadmError as exc:
            return f"Evictions cannot be prevented from this control plane. {exc}"
        return " ".join((problem, *self._outage.actions))

    def _answer_peers(self) -> str:
        try:
            with self._host.endpoint_api() as api:
                answer_query(api, self._host.holds_endpoint)
        except KubeadmError as exc:
            return f"{RESPONDS} This cannot be confirmed to the other control planes. {exc}"
        return RESPONDS


def main() -> int:
    guard, logged = EvictionGuard(LocalGuardHost(Host()), timedelta(seconds=int(sys.argv[1]))), ""
    while True:
        state = guard.check(time.monotonic())
        if state != logged:
            sys.stdout.write(f"{state}\n")
            sys.stdout.flush()
            logged = state
        time.sleep(PAUSE_SECONDS)


if __name__ == "__main__":
    raise SystemExit(main())
