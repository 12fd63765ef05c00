# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An HTTPS server on the loopback address that stores the run lock's Lease, and a kubeconfig for it."""

from __future__ import annotations

import base64
import ipaddress
import json
import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime, timedelta, timezone
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import Request
from tests.unit.doubles.api import reply
from tests.unit.lease_api import LeaseApi

TOKEN, RESTRICTED_TOKEN = "the-administrators-token", "a-token-without-a-role"
DENIED = reply(403, {"message": 'leases is forbidden: User "alice" cannot get resource "leases"'})


def server_certificate(path: Path) -> bytes:
    """Write a key and a self-signed certificate for 127.0.0.1. Returns the certificate."""
    key, name, now = (
        ec.generate_private_key(ec.SECP256R1()),
        x509.Name.from_rfc4514_string("CN=api"),
        datetime.now(timezone.utc),
    )
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, now - timedelta(days=1), now + timedelta(days=1))
    names = x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address("127.0.0.1"))])
    pem = (
        builder.add_extension(names, critical=False).sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)
    )
    plain = serialization.NoEncryption()
    path.write_bytes(key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, plain) + pem)
    return pem


class LeaseHandler(BaseHTTPRequestHandler):
    server: LeaseServer

    def answer(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        response = reply(401)
        if self.headers.get("Authorization") == f"Bearer {RESTRICTED_TOKEN}":
            response = reply(200) if self.path == "/version" else DENIED
        elif self.headers.get("Authorization") == f"Bearer {TOKEN}":
            response = self.server.store.send(
                self.server.url, Request(self.command, self.path, body, dict(self.headers))
            )
        self.send_response(response.status)
        self.send_header("Content-Length", str(len(response.body)))
        self.end_headers()
        self.wfile.write(response.body)

    do_GET = do_POST = do_PATCH = answer  # noqa: N815 - the base class dictates the names

    def log_message(self, *_words: Any, **_options: Any) -> None:
        """The test's output stays clean."""


class LeaseServer(ThreadingHTTPServer):
    def __init__(self, folder: Path) -> None:
        super().__init__(("127.0.0.1", 0), LeaseHandler)
        self.store = LeaseApi()
        self.ca_pem = server_certificate(folder / "server.pem")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(folder / "server.pem")
        self.socket = context.wrap_socket(self.socket, server_side=True)
        self.url = f"https://127.0.0.1:{self.server_port}"

    @property
    def holder(self) -> str:
        return str((self.store.lease or {}).get("spec", {}).get("holderIdentity", ""))

    def kubeconfig(self, path: Path, token: str = TOKEN, ca_pem: bytes = b"") -> Path:
        cluster = {"server": self.url, "certificate-authority-data": base64.b64encode(ca_pem or self.ca_pem).decode()}
        tree = {
            "current-context": "admin",
            "contexts": [{"name": "admin", "context": {"cluster": "test", "user": "admin"}}],
            "clusters": [{"name": "test", "cluster": cluster}],
            "users": [{"name": "admin", "user": {"token": token}}],
        }
        path.write_text(json.dumps(tree))
        return path


@contextmanager
def lease_server(folder: Path) -> Iterator[LeaseServer]:
    with LeaseServer(folder) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server
        server.shutdown()
