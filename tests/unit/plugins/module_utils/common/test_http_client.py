# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""HTTP against local test servers: over TLS, in plain text and over a Unix socket."""

from __future__ import annotations

import http.server
import socket
import ssl
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import serialization

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import http_client as subject
from tests.company_ca import issued
from tests.integration.certificates import Authority, Pair


class Echo(http.server.BaseHTTPRequestHandler):
    """Echoes the request in its response."""

    protocol_version = "HTTP/1.1"

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def address_string(self) -> str:
        return "somebody"

    def log_message(self, *words: Any) -> None:
        pass


@contextmanager
def serving(server: http.server.HTTPServer) -> Iterator[http.server.HTTPServer]:
    with server:
        thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.02})
        thread.start()
        yield server
        server.shutdown()
        thread.join()


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[int, Authority, Pair]]:
    """Start an HTTPS server on loopback and provide its port, CA and certificate."""
    authority = Authority(tmp_path_factory.mktemp("pki"))
    pair = authority.issue("server", "server", names=["127.0.0.1"])
    listener = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Echo)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pair.cert, pair.key)
    listener.socket = context.wrap_socket(listener.socket, server_side=True)
    with serving(listener):
        yield listener.server_port, authority, pair


def posted(connection: subject.Connection, body: bytes) -> bytes:
    with subject.answered(connection, "POST", "/", body) as answer:
        assert answer.status == 200
        return answer.read()


def test_over_tls_with_a_ca_as_text_or_as_a_file(server: tuple[int, Authority, Pair]) -> None:
    port, authority, _pair = server
    for given in ({"ca_pem": authority.pair.cert_pem}, {"ca_file": str(authority.pair.cert)}):
        context = subject.client_context(**given)
        assert posted(subject.Connection(("127.0.0.1", port), 5, context), b"hello") == b"hello"


def test_what_is_given_is_trusted_whoever_has_signed_it(server: tuple[int, Authority, Pair]) -> None:
    port, _authority, pair = server
    context = subject.client_context(pair.cert_pem)
    assert posted(subject.Connection(("127.0.0.1", port), 5, context), b"hello") == b"hello"


def test_an_intermediate_ca_is_trusted_without_its_root(tmp_path: Path) -> None:
    """Only Python 3.9 needs help with this, so the lane `pythons` is where it can fail."""
    root = issued("root")
    intermediate = issued("intermediate", root)
    leaf = issued("server", intermediate, extensions=[x509.SubjectAlternativeName([x509.DNSName("server")])])
    (tmp_path / "server.pem").write_text(leaf.cert + leaf.key)
    listener = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Echo)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "server.pem")
    listener.socket = context.wrap_socket(listener.socket, server_side=True)
    with serving(listener):
        address = ("127.0.0.1", listener.server_port)
        subject.connect(address, 5, subject.client_context(intermediate.cert), "server").close()
        with pytest.raises(ssl.SSLCertVerificationError):
            subject.connect(address, 5, subject.client_context(issued("sibling", root).cert), "server")


def test_another_ca_and_another_name_are_refused(server: tuple[int, Authority, Pair], tmp_path: Path) -> None:
    port, authority, _pair = server
    other = subject.client_context(Authority(tmp_path).pair.cert_pem)
    with pytest.raises(ssl.SSLCertVerificationError):
        subject.connect(("127.0.0.1", port), 5, other, "127.0.0.1")
    context = subject.client_context(authority.pair.cert_pem)
    with pytest.raises(ssl.SSLCertVerificationError, match=r"doesn't match|not valid for"):
        subject.connect(("127.0.0.1", port), 5, context, "cp1.example")
    with pytest.raises(ssl.SSLCertVerificationError):
        posted(subject.Connection(("127.0.0.1", port), 5, context, "cp1.example"), b"")


def test_a_small_request_does_not_wait_for_the_answer_to_its_head(server: tuple[int, Authority, Pair]) -> None:
    port, authority, _pair = server
    context = subject.client_context(authority.pair.cert_pem)
    with subject.connect(("127.0.0.1", port), 5, context, "127.0.0.1") as stream:
        assert stream.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY)


def test_a_socket_in_the_file_system(tmp_path: Path) -> None:
    path = tmp_path / "client"

    class Listener(http.server.HTTPServer):
        address_family = socket.AF_UNIX

        def server_bind(self) -> None:
            self.socket.bind(self.server_address)

    with serving(Listener(str(path), Echo)):
        assert posted(subject.Connection(str(path), 5), b"hello") == b"hello"
    path.unlink()
    with pytest.raises(FileNotFoundError):
        posted(subject.Connection(str(path), 5), b"")


@contextmanager
def listener(answer: bytes | None) -> Iterator[int]:
    """Open a port that sends these bytes to its first client, or nothing if given None."""
    done = threading.Event()
    with socket.create_server(("127.0.0.1", 0)) as waiting:

        def serve() -> None:
            visitor, _peer = waiting.accept()
            with visitor:
                if answer is None:
                    done.wait(10)
                else:
                    visitor.recv(4096)
                    visitor.sendall(answer)

        thread = threading.Thread(target=serve)
        thread.start()
        yield waiting.getsockname()[1]
        done.set()
        thread.join()


@pytest.mark.parametrize(("family", "served", "asked"), [
    (socket.AF_INET6, "::1", "127.0.0.1"),
    (socket.AF_INET, "127.0.0.1", "::1"),
    (socket.AF_INET, "127.0.0.1", "127.0.0.1"),
])  # fmt: skip
def test_what_serves_one_family_of_loopback_is_found_in_both(family: int, served: str, asked: str) -> None:
    """In an IPv6 cluster, kubeadm's etcd listens on [::1] but is queried at 127.0.0.1."""
    with socket.socket(family) as listener:
        listener.bind((served, 0))
        listener.listen()
        address = (asked, listener.getsockname()[1])
        with subject.connect(address, 1) as stream:
            assert stream.getpeername()[0] == served
    with pytest.raises(ConnectionRefusedError):
        subject.connect(address, 1)


def test_what_is_not_http_is_an_oserror() -> None:
    with listener(b"SSH-2.0-x\r\n") as port, pytest.raises(OSError, match="the response is not HTTP: BadStatusLine"):
        posted(subject.Connection(("127.0.0.1", port), 5), b"")


def test_connecting_and_silence_have_times_of_their_own() -> None:
    with listener(None) as port:
        began = time.monotonic()
        with pytest.raises(socket.timeout):
            posted(subject.Connection(("127.0.0.1", port), 60, silence=0.1), b"")
        assert time.monotonic() - began < 30
    with listener(None) as port, pytest.raises(socket.timeout):
        subject.connect(("127.0.0.1", port), 0.1, subject.unverified_context())


def test_an_encrypted_key_is_an_error_and_no_question_on_the_terminal(tmp_path: Path) -> None:
    pair = Authority(tmp_path).pair
    key = serialization.load_pem_private_key(pair.key.read_bytes(), None)
    form, word = serialization.PrivateFormat.PKCS8, serialization.BestAvailableEncryption(b"word")
    pair.key.write_bytes(key.private_bytes(serialization.Encoding.PEM, form, word))
    with pytest.raises(ValueError, match="the client key is encrypted"):
        subject.present(subject.client_context(pair.cert_pem), str(pair.cert), str(pair.key))


@pytest.mark.parametrize(
    ("head", "status"), [(b"HTTP/1.1 503 x\r\n", 503), (b"HTTP/1.1 200 OK\r\nX: " + b"x" * 9999, 200)]
)
def test_a_probe_reads_no_more_than_the_status(head: bytes, status: int) -> None:
    with listener(head) as port:
        assert subject.probe(f"http://127.0.0.1:{port}/health", 5) == (status, None)


def test_a_probe_trusts_any_certificate(server: tuple[int, Authority, Pair]) -> None:
    assert subject.probe(f"https://127.0.0.1:{server[0]}/", 5) == (501, None), "the server knows no GET"
