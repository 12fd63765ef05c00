# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Send one HTTP request with a deadline, on a new or a persistent connection."""

from __future__ import annotations

import http.client
import itertools
import select
import ssl
import time
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from urllib.parse import urlsplit

from ..errors import InputError

# Longer than for the API, because an ingress controller may try a dead pod first.
WEB_TIMEOUT = 3.0


@dataclass(frozen=True)
class Credentials:
    """The trusted CA and the client's identity: a certificate in the context, or a token in the headers."""

    context: ssl.SSLContext
    headers: Mapping[str, str] = field(default_factory=dict, repr=False)


@dataclass(frozen=True)
class ApiAccess:
    """A server, and credentials for authenticated and anonymous requests."""

    server: str
    user: Credentials
    anonymous: Credentials


@dataclass(frozen=True)
class ProbeRequest:
    """An HTTP request of the prober."""

    method: str
    path: str
    body: bytes | None = None
    content_type: str = "application/json"


@dataclass(frozen=True)
class ProbeResponse:
    """The server's response, or the error. `sent`: the server may have received the request."""

    start: float
    end: float
    status: int
    body: bytes
    error: str
    sent: bool

    @property
    def ok(self) -> bool:
        """Whether the request was successful."""
        return 200 <= self.status < 300


@dataclass(frozen=True)
class WebTarget:
    """An application behind an ingress. The credentials carry its Host header."""

    url: str
    credentials: Credentials
    path: str

    def channel(self, *, kept: bool) -> Channel:
        return Channel(self.url, self.credentials, WEB_TIMEOUT, kept, allow_http=True)


class Channel:
    """Connects to the server. With `kept`, a connection is used until it fails or the server closes it.

    `server` may be several URLs, separated by commas. They get the connections in turn, as from a load balancer.
    """

    def __init__(
        self, server: str, credentials: Credentials, timeout: float, kept: bool, *, allow_http: bool = False
    ) -> None:
        urls = [urlsplit(url) for url in server.split(",")]
        self._is_plain = allow_http and urls[0].scheme == "http"
        if not all((url.scheme == "https" or self._is_plain) and url.hostname for url in urls):
            raise InputError("This is not an https:// address", found=repr(server))
        self._addresses = [(str(url.hostname), url.port or (80 if self._is_plain else 443)) for url in urls]
        self._turns = itertools.count()
        self._credentials, self._timeout, self._kept = credentials, timeout, kept
        self._connection: http.client.HTTPConnection | None = None

    def send(self, request: ProbeRequest) -> ProbeResponse:
        """Send a request. There is one deadline for connecting, sending and receiving."""
        start = time.monotonic()
        deadline = start + self._timeout
        sent = False
        connection = self._idle()
        try:
            if connection is None:
                connection = self._open(deadline)
            _set_timeout(connection, deadline)
            sent = True
            headers = {**self._credentials.headers, "Content-Type": request.content_type, "Accept": "application/json"}
            if not self._kept:
                headers["Connection"] = "close"
            connection.request(request.method, request.path, request.body, headers)
            _set_timeout(connection, deadline)
            response = connection.getresponse()
            # If the response ends with the connection, http.client has already closed the socket.
            if connection.sock is not None:
                _set_timeout(connection, deadline)
            body = response.read()
        except (OSError, http.client.HTTPException) as exc:
            self._drop(connection)
            return ProbeResponse(start, time.monotonic(), 0, b"", f"{type(exc).__name__}: {exc}", sent)
        if self._kept and not response.will_close:
            self._connection = connection
        else:
            self._drop(connection)
        return ProbeResponse(start, time.monotonic(), response.status, body, "", True)

    def certificate(self) -> bytes | None:
        """The certificate of the server at the other end of the persistent connection."""
        stream = self._connection.sock if self._connection else None
        return stream.getpeercert(binary_form=True) if isinstance(stream, ssl.SSLSocket) else None

    def close(self) -> None:
        """Close the persistent connection."""
        self._drop(self._connection)

    def _idle(self) -> http.client.HTTPConnection | None:
        """Return the persistent connection, unless the server has closed it. A real client would also reconnect."""
        if self._connection is not None and _has_ended(self._connection):
            self._drop(self._connection)
        return self._connection

    def _open(self, deadline: float) -> http.client.HTTPConnection:
        turn = next(self._turns) % len(self._addresses)
        *others, last = self._addresses[turn:] + self._addresses[:turn]
        for address in others:
            with suppress(OSError):
                return self._connect(*address, deadline)
        return self._connect(*last, deadline)

    def _connect(self, host: str, port: int, deadline: float) -> http.client.HTTPConnection:
        timeout, context = _remaining(deadline), self._credentials.context
        connection = (
            http.client.HTTPConnection(host, port, timeout=timeout)
            if self._is_plain
            else http.client.HTTPSConnection(host, port, timeout=timeout, context=context)
        )
        connection.connect()
        return connection

    def _drop(self, connection: http.client.HTTPConnection | None) -> None:
        if connection is not None:
            connection.close()
        self._connection = None


def _has_ended(connection: http.client.HTTPConnection) -> bool:
    """An idle connection only becomes readable when the server closes it."""
    poll = select.poll()
    poll.register(connection.sock, select.POLLIN)
    return bool(poll.poll(0))


def _remaining(deadline: float) -> float:
    left = deadline - time.monotonic()
    if left <= 0:
        raise TimeoutError("deadline passed")
    return left


def _set_timeout(connection: http.client.HTTPConnection, deadline: float) -> None:
    connection.sock.settimeout(_remaining(deadline))
