# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A standard-library HTTP client: TLS contexts, TCP and Unix socket connections, and a quick probe.

Proxies from the environment are not used.
"""

from __future__ import annotations

import http.client
import socket
import ssl
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from typing import Union
from urllib.parse import urlsplit

from .addresses import LOOPBACKS
from .urls import host_port

# Host and port, or the path of a Unix socket.
Address = Union["tuple[str, int]", str]
# OpenSSL's X509_V_FLAG_PARTIAL_CHAIN. Python 3.9 accepts the flag, but has no name for it.
PARTIAL_CHAIN = getattr(ssl, "VERIFY_X509_PARTIAL_CHAIN", 0x80000)


def client_context(ca_pem: str = "", ca_file: str = "", *, system: bool = False) -> ssl.SSLContext:
    """Create a context that trusts these CAs, plus the system's if `system` is set. Raises OSError or ValueError."""
    # Since Python 3.13, create_default_context rejects CA certificates that kubectl, apt and containerd accept.
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    # Trust the given certificates even if another CA has signed them, as kubectl does.
    context.verify_flags |= PARTIAL_CHAIN
    if system:
        context.load_default_certs()
    if ca_pem or ca_file:
        context.load_verify_locations(ca_file or None, cadata=ca_pem or None)
    return context


def unverified_context() -> ssl.SSLContext:
    """Create a context that skips verification. Use it only for probes whose responses are not trusted."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context


def present(context: ssl.SSLContext, cert: str, key: str | None = None) -> None:
    """Load a client certificate. `key` is needed only if the private key is in a separate file."""
    context.load_cert_chain(cert, key, password=_no_password)


def _no_password() -> str:
    # Without this callback, OpenSSL would prompt on the terminal for the password of an encrypted key.
    raise ValueError("the client key is encrypted")


def connect(
    address: Address, seconds: float, context: ssl.SSLContext | None = None, server_name: str | None = None
) -> socket.socket:
    """Connect, using TLS if a context is given. `seconds` limits the connect, the handshake and each read."""
    if isinstance(address, str):
        stream = socket.socket(socket.AF_UNIX)
        stream.settimeout(seconds)
    else:
        stream = _connect_tcp(address, seconds)
    try:
        if isinstance(address, str):
            stream.connect(address)
            return stream
        # Headers and body are sent separately. Nagle's algorithm would hold the body until the headers are ACKed.
        stream.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return context.wrap_socket(stream, server_hostname=server_name) if context else stream
    except BaseException:
        stream.close()
        raise


def _connect_tcp(address: tuple[str, int], seconds: float) -> socket.socket:
    """Connect, and fall back to the other loopback address if this one refuses.

    A local service may listen on only one of them. kubeadm's etcd uses the API server's IP family.
    """
    try:
        return socket.create_connection(address, seconds)
    except ConnectionRefusedError:
        if address[0] not in LOOPBACKS:
            raise
        other = next(one for one in LOOPBACKS if one != address[0])
        with suppress(OSError):
            return socket.create_connection((other, address[1]), seconds)
        raise


def served_url(url: str, seconds: float) -> str:
    """Rewrite a loopback URL to the IP family that is listening, for tools that try only one address."""
    parts = urlsplit(url)
    if parts.hostname not in LOOPBACKS or not parts.port:
        return url
    try:
        with _connect_tcp((parts.hostname, parts.port), seconds) as stream:
            return parts._replace(netloc=host_port(stream.getpeername()[0], parts.port)).geturl()
    except OSError:
        return url


class Connection(http.client.HTTPConnection):
    """An HTTP connection built on `connect`. `silence` is the read timeout, if it differs from the connect timeout."""

    def __init__(
        self,
        address: Address,
        seconds: float,
        context: ssl.SSLContext | None = None,
        server_name: str = "",
        silence: float | None = None,
    ) -> None:
        host, port = ("localhost", None) if isinstance(address, str) else address
        super().__init__(host, port, timeout=seconds)
        self._address, self._seconds, self._context = address, seconds, context
        self._server_name, self._silence = server_name or host, silence

    def connect(self) -> None:
        """Called by http.client when a request needs it."""
        self.sock = connect(self._address, self._seconds, self._context, self._server_name)
        if self._silence is not None:
            self.sock.settimeout(self._silence)


@contextmanager
def answered(
    connection: Connection,
    method: str,
    target: str,
    body: bytes | None = None,
    headers: Mapping[str, str] | None = None,
) -> Iterator[http.client.HTTPResponse]:
    """Send a request and yield the response for streaming. Raises OSError if there is no response."""
    try:
        connection.request(method, target, body, dict(headers or {}))
        yield connection.getresponse()
    except http.client.HTTPException as exc:
        raise OSError(f"the response is not HTTP: {exc!r}") from exc
    finally:
        connection.close()


def parse_status(answer: bytes) -> int | None:
    """The status code of an HTTP response."""
    words = answer.split(b"\r\n", 1)[0].split()
    return int(words[1]) if len(words) >= 2 and words[0].startswith(b"HTTP/") and words[1].isdigit() else None


def ready_url(url: str) -> tuple[str, int, str]:
    """Host, port and path of a URL, with its query. The default path is /readyz."""
    parts = urlsplit(url if "//" in url else f"https://{url}")
    port = parts.port or (80 if parts.scheme == "http" else 443)
    path = parts.path if parts.path not in ("", "/") else "/readyz"
    return parts.hostname or "", port, f"{path}?{parts.query}" if parts.query else path


def probe(url: str, seconds: float) -> tuple[int | None, str | None]:
    """GET without credentials and without verifying the certificate. Returns the status, or the error.

    Only the start of the response is read, so a slow server cannot prolong the probe.
    """
    try:
        host, port, path = ready_url(url)
        context = None if url.startswith("http://") else unverified_context()
        with connect((host, port), seconds, context) as stream:
            request = f"GET {path} HTTP/1.1\r\nHost: {host_port(host, port)}\r\nConnection: close\r\n\r\n"
            stream.sendall(request.encode("ascii"))
            status = parse_status(stream.recv(512))
    except (OSError, ValueError) as exc:
        return None, str(exc) or type(exc).__name__
    return status, None if status else "the response is not HTTP"
