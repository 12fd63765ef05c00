# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""API clients for the verification."""

from __future__ import annotations

import signal
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from ..errors import KubeadmError
from ..kube.client import KubeApi, api_for
from ..kube.cluster_reader import version_of
from ..kube.https import HttpsTransport, tls_context
from ..kube.kubeconfig import load
from .checks import ReadyzResponse

# An API server that is starting responds with an error. The next round tries again.
READ_RETRY_SECONDS = 2.0
# Probe pods must be deleted even if the API has a problem at that moment.
DELETE_RETRY_SECONDS = 30.0
TOKEN_KEYS = "/openid/v1/jwks"  # noqa: S105 - a path


def _stop(number: int, _frame: object) -> None:
    raise SystemExit(128 + number)


@contextmanager
def clean_termination() -> Iterator[None]:
    """Let SIGTERM and SIGHUP end this process like an exception, so that the probe pods are deleted."""
    signals = (signal.SIGTERM, signal.SIGHUP)
    before = [signal.signal(number, _stop) for number in signals]
    try:
        yield
    finally:
        for number, handler in zip(signals, before):
            signal.signal(number, handler)


class ApiClients:
    """All clients of one verification."""

    def __init__(self, kubeconfig: str, endpoints: Sequence[str]) -> None:
        self._config = load(kubeconfig)
        self._context = tls_context(self._config)
        self._endpoints = tuple(endpoints)
        self.api = self._open(endpoints, READ_RETRY_SECONDS)

    def client(self) -> KubeApi:
        """Return the shared client for reads. It is not thread-safe."""
        return self.api

    def new_client(self, url: str = "") -> KubeApi:
        """Return a client for a parallel request to this or the current endpoint. It does not retry."""
        return self._open([url or self.api.endpoint], 0)

    def persistent_client(self) -> KubeApi:
        """Return a client that retries on all endpoints, for requests that must succeed."""
        return self._open(self._endpoints, DELETE_RETRY_SECONDS)

    def check_readyz(self, subject: str, url: str, server_name: str = "") -> ReadyzResponse:
        """Request /readyz at exactly this address. server_name: the name that the certificate must have."""
        started = time.monotonic()
        try:
            response = self._open([url], 0, server_name).raw("GET", "/readyz", retry=False)
        except KubeadmError as exc:
            return ReadyzResponse(subject, url, 0, exc.found.replace(f"{url}: ", "") or exc.what)
        duration = f"{1000 * (time.monotonic() - started):.0f} ms"
        if response.status == 200:
            return ReadyzResponse(subject, url, 200, f"ready in {duration}")
        found = f"responded with {response.status}: {_failed_checks(response.body)}"
        return ReadyzResponse(subject, url, response.status, found)

    def read_version(self, url: str) -> str:
        """The version of the API server at exactly this address, or "" if it does not respond."""
        return str(version_of(self._open([url], 0))["version"])

    def read_token_keys(self, url: str) -> frozenset[str]:
        """The IDs of the service account keys that the API server at this address accepts. Empty if it does not say."""
        try:
            api = self._open([url], 0)
            response = api.raw("GET", TOKEN_KEYS, accept="*/*", retry=False)
            return frozenset(str(key.get("kid")) for key in api.parsed(response, "GET", TOKEN_KEYS).get("keys") or ())
        except KubeadmError:
            return frozenset()

    def now(self) -> float:
        """The API server's time, which decides whether a token has expired."""
        return self.api.now().timestamp()

    def _open(self, endpoints: Sequence[str], timeout: float, server_name: str = "") -> KubeApi:
        transport = HttpsTransport(self._context, server_name or self._config.tls_server_name)
        return api_for(self._config, endpoints, transport, timeout=timeout, dry_run=False)


def _failed_checks(body: bytes) -> str:
    """The failed checks in the body. An API server that is not ready lists all of its checks."""
    lines = body.decode("utf-8", "replace").splitlines()
    return "; ".join(line for line in lines if line.startswith("[-]")) or " ".join(lines)[:200]
