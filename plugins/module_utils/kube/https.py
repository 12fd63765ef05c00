# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Standard-library HTTPS with keep-alive: one connection per endpoint, verified against one CA."""

from __future__ import annotations

import http.client
import socket
import ssl
from collections.abc import Mapping
from dataclasses import dataclass, field
from urllib.parse import urlsplit

from ..common.http_client import Connection, client_context, present
from ..common.memory_file import private_path
from ..errors import InputError
from .kubeconfig import KubeConfig

# A lost SYN is retransmitted after 1 s, so 3 s tolerates one loss. The limit includes the TLS handshake, because the
# kernel still accepts connections for a frozen API server.
CONNECT_SECONDS = 3.0
READ_SECONDS = 15.0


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

    def __init__(self, context: ssl.SSLContext, server_name: str = "") -> None:
        self._context = context
        self._server_name = server_name
        self._open: dict[str, Connection] = {}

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
        fresh = self._connect(endpoint)
        try:
            return self._exchange(endpoint, fresh, request)
        except (OSError, http.client.HTTPException) as exc:
            fresh.close()
            raise SendError(_reason(exc)) from exc

    def close(self) -> None:
        for connection in self._open.values():
            connection.close()
        self._open.clear()

    def _connect(self, endpoint: str) -> Connection:
        parts = urlsplit(endpoint)
        address = parts.hostname or "", parts.port or 443
        connection = Connection(address, CONNECT_SECONDS, self._context, self._server_name, READ_SECONDS)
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


def _reason(exc: Exception) -> str:
    if isinstance(exc, ssl.SSLCertVerificationError):
        return f"its certificate is not trusted: {exc.verify_message}"
    if isinstance(exc, socket.timeout):
        return "no answer in time"
    if isinstance(exc, (ConnectionError, http.client.RemoteDisconnected)):
        return (getattr(exc, "strerror", None) or str(exc) or type(exc).__name__).lower()
    return str(exc) or type(exc).__name__
