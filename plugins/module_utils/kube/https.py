# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Standard-library HTTPS with keep-alive: one connection per endpoint, verified against one CA."""

from __future__ import annotations

import http.client
import socket
import ssl
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import FIRST_COMPLETED, Future, wait
from dataclasses import dataclass, field
from functools import partial
from urllib.parse import urlsplit

from ..common.background import in_background
from ..common.http_client import Connection, client_context, present
from ..common.memory_file import private_path
from ..errors import InputError
from .kubeconfig import KubeConfig

# A lost SYN is retransmitted after 1 s, so 3 s tolerates one loss. The limit includes the TLS handshake, because the
# kernel still accepts connections for a frozen API server.
CONNECT_SECONDS = 3.0
READ_SECONDS = 15.0
# An endpoint has this long to accept a connection before the following ones are tried at the same time.
HEAD_START_SECONDS = 0.5


@dataclass(frozen=True)
class Request:
    """An HTTP request. `target` is the path with its query."""

    method: str
    target: str
    body: bytes | None = field(default=None, repr=False)
    headers: Mapping[str, str] = field(default_factory=dict, repr=False)


@dataclass(frozen=True)
class Response:
    status: int
    reason: str
    body: bytes = field(repr=False)
    headers: Mapping[str, str] = field(default_factory=dict)


class SendError(Exception):
    """No response was received. `certificate` means that the server is untrusted, so a retry cannot help."""

    def __init__(self, reason: str, certificate: bool = False) -> None:
        super().__init__(reason)
        self.reason = reason
        self.certificate = certificate


def tls_context(config: KubeConfig) -> ssl.SSLContext:
    """Trust only the kubeconfig's CA (without one, the system's CAs) and use its client certificate."""
    try:
        context = client_context(config.ca_pem, system=not config.ca_pem)
        if config.client_cert_pem:
            with private_path(config.client_cert_pem + "\n" + config.client_key_pem) as path:
                present(context, path)
    except (ssl.SSLError, ValueError) as exc:
        raise InputError(
            "The certificates in the kubeconfig cannot be used",
            where=config.source,
            found=getattr(exc, "reason", None) or str(exc),
            next_step="Copy /etc/kubernetes/admin.conf from a control plane",
        ) from exc
    return context


class HttpsTransport:
    """Sends requests and keeps one connection open per endpoint. Proxies from the environment are not used."""

    def __init__(self, context: ssl.SSLContext, server_name: str = "", read_seconds: float = 0) -> None:
        self._context = context
        self._server_name = server_name
        self._read_seconds = read_seconds or READ_SECONDS
        self._open: dict[str, Connection] = {}
        self._connecting: dict[str, Future[Connection]] = {}

    def in_order(self, endpoints: Sequence[str]) -> Iterator[str]:
        """Yield the endpoints in this order, except that one which is slow to connect lets the others go first.

        Dead machines thus cost one timeout together, and none if another endpoint responds. Only connections are opened
        in parallel, so a request is never sent to two endpoints at once.
        """
        waiting = list(endpoints)
        attempts: dict[str, Future[Connection]] = {}
        try:
            while waiting:
                chosen = self._first_ready(waiting, attempts) if len(waiting) > 1 else waiting[0]
                waiting.remove(chosen)
                if chosen in attempts:
                    self._connecting[chosen] = attempts.pop(chosen)
                yield chosen
        finally:
            for attempt in attempts.values():
                attempt.add_done_callback(_close_unused)

    def send(self, endpoint: str, request: Request) -> Response:
        """Send to one endpoint (https://host:port). Raises SendError if there is no response."""
        kept = self._open.pop(endpoint, None)
        if kept is not None:
            try:
                return self._exchange(endpoint, kept, request)
            except (OSError, http.client.HTTPException) as exc:
                kept.close()
                if isinstance(exc, socket.timeout):
                    raise SendError(_reason(exc)) from exc
                # The server may have closed the idle connection, so try a new one. Callers only send requests that are
                # safe to repeat.
        begun = self._connecting.pop(endpoint, None)
        fresh = begun.result() if begun else self._connect(endpoint)
        try:
            return self._exchange(endpoint, fresh, request)
        except (OSError, http.client.HTTPException) as exc:
            fresh.close()
            raise SendError(_reason(exc)) from exc

    def close(self) -> None:
        for connection in self._open.values():
            connection.close()
        self._open.clear()

    def _first_ready(self, endpoints: Sequence[str], attempts: dict[str, Future[Connection]]) -> str:
        """The first endpoint, or if that is slow, the first whose connection succeeds or fails. Extends `attempts`."""
        for group, seconds in ((endpoints[:1], HEAD_START_SECONDS), (endpoints, None)):
            if kept := [url for url in group if url in self._open]:
                return kept[0]
            attempts.update({url: in_background(partial(self._connect, url)) for url in group if url not in attempts})
            if wait([attempts[url] for url in group], seconds, FIRST_COMPLETED).done:
                break
        return next(url for url in group if attempts[url].done())

    def _connect(self, endpoint: str) -> Connection:
        parts = urlsplit(endpoint)
        address = parts.hostname or "", parts.port or 443
        connection = Connection(address, CONNECT_SECONDS, self._context, self._server_name, self._read_seconds)
        try:
            connection.connect()
        except OSError as exc:
            raise SendError(_reason(exc), certificate=isinstance(exc, ssl.SSLCertVerificationError)) from exc
        return connection

    def _exchange(self, endpoint: str, connection: Connection, request: Request) -> Response:
        connection.request(request.method, request.target, request.body, dict(request.headers))
        answer = connection.getresponse()
        payload = answer.read()
        if answer.will_close:
            connection.close()
        else:
            self._open[endpoint] = connection
        return Response(
            answer.status, answer.reason, payload, {key.lower(): value for key, value in answer.getheaders()}
        )


def _close_unused(attempt: Future[Connection]) -> None:
    if attempt.exception() is None:
        attempt.result().close()


def _reason(exc: Exception) -> str:
    if isinstance(exc, ssl.SSLCertVerificationError):
        return f"its certificate is not trusted: {exc.verify_message}"
    if isinstance(exc, socket.timeout):
        return "no answer in time"
    if isinstance(exc, (ConnectionError, http.client.RemoteDisconnected)):
        return (getattr(exc, "strerror", None) or str(exc) or type(exc).__name__).lower()
    return str(exc) or type(exc).__name__
