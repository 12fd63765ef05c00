# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The systemd service that runs the eviction guard on a control plane. Ansible is not needed on the host."""

from __future__ import annotations

import sys
import time
from collections.abc import Iterator
from contextlib import AbstractContextManager, closing, contextmanager
from typing import Protocol

from ..common.http_client import probe
from ..common.text_tables import host_list
from ..errors import KubeadmError
from ..kube import kubeconfig
from ..kube.client import KubeApi, api_for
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

    def local_api(self) -> AbstractContextManager[KubeApi]:
        """A client for the API server that the controller manager uses."""


class LocalGuardHost:
    """The kubeconfigs are read on every call, so that new certificates and addresses need no restart."""

    def endpoint_problem(self) -> str:
        server = kubeconfig.load(ADMIN_CONF).server.rstrip("/")
        # Any status will do, because an API server that refuses anonymous requests has still been reached.
        status, _error = probe(f"{server}/livez", PROBE_SECONDS)
        return "" if status else f"The API endpoint {server} does not respond."

    @contextmanager
    def local_api(self) -> Iterator[KubeApi]:
        admin, server = kubeconfig.load(ADMIN_CONF), kubeconfig.load(CONTROLLER_MANAGER_CONF).server
        with closing(HttpsTransport(tls_context(admin), admin.tls_server_name)) as transport:
            yield api_for(admin, [server], transport, timeout=PROBE_SECONDS, dry_run=False)


class EvictionGuard:
    def __init__(self, host: GuardHost) -> None:
        self._host = host
        self._outage = EndpointOutage()

    def check(self, now: float) -> str:
        """Probe the endpoint, and protect the nodes if it is down. Returns the state for the journal."""
        try:
            problem = self._host.endpoint_problem()
            if not problem:
                self._outage = EndpointOutage()
                return RESPONDS
            with self._host.local_api() as api:
                self._outage.protect(api, now)
        except KubeadmError as exc:
            return f"Evictions cannot be prevented from this control plane. {exc}"
        protected = self._outage.protected
        return f"{problem} Preventing evictions on {host_list(protected)}." if protected else problem


def main() -> int:
    guard, logged = EvictionGuard(LocalGuardHost()), ""
    while True:
        state = guard.check(time.monotonic())
        if state != logged:
            sys.stdout.write(f"{state}\n")
            sys.stdout.flush()
            logged = state
        time.sleep(PAUSE_SECONDS)


if __name__ == "__main__":
    raise SystemExit(main())
