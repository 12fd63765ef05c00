# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A registry with one tiny image and token logins, like Harbor or Docker Hub. It runs on a lab node.

Usage: registry_stand_in.py ADDRESS PORT,PATH,LOGIN...    PATH is the root of the API, and LOGIN is USER:PASSWORD.
"""

from __future__ import annotations

import base64
import hashlib
import io
import json
import secrets
import sys
import tarfile
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

MEDIA = "application/vnd.oci.image"


def digest(data: bytes) -> str:
    return f"sha256:{hashlib.sha256(data).hexdigest()}"


def image() -> dict[str, bytes]:
    """The manifest and the blobs of a new image, so that a node cannot have any part of it already."""
    stream = io.BytesIO()
    with tarfile.open(fileobj=stream, mode="w") as archive:
        archive.addfile(tarfile.TarInfo(secrets.token_hex(8)))
    layer = stream.getvalue()
    rootfs = {"type": "layers", "diff_ids": [digest(layer)]}
    config = json.dumps({"architecture": "amd64", "os": "linux", "config": {}, "rootfs": rootfs}).encode()
    manifest = {
        "schemaVersion": 2,
        "mediaType": f"{MEDIA}.manifest.v1+json",
        "config": {"mediaType": f"{MEDIA}.config.v1+json", "digest": digest(config), "size": len(config)},
        "layers": [{"mediaType": f"{MEDIA}.layer.v1.tar", "digest": digest(layer), "size": len(layer)}],
    }
    text = json.dumps(manifest).encode()
    blobs = {f"blobs/{digest(blob)}": blob for blob in (layer, config)}
    return {"manifests/1": text, f"manifests/{digest(text)}": text, **blobs}


def handler(root: str, login: str) -> type[BaseHTTPRequestHandler]:
    files = {f"{root}/app/{name}": data for name, data in image().items()}
    token = secrets.token_hex(8)

    class Registry(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            path, given = self.path.partition("?")[0], self.headers.get("Authorization")
            if path == "/token" and given == f"Basic {base64.b64encode(login.encode()).decode()}":
                self.answer(200, json.dumps({"token": token}).encode())
            elif given != f"Bearer {token}":
                self.answer(401, b"")
            else:
                self.answer(200 if path in files else 404, files.get(path, b""))

        def do_HEAD(self) -> None:
            self.do_GET()

        def answer(self, status: int, body: bytes) -> None:
            self.send_response(status)
            self.send_header("Content-Type", f"{MEDIA}.manifest.v1+json")
            self.send_header("Content-Length", str(len(body)))
            self.send_header("Docker-Content-Digest", digest(body))
            if status == 401:
                self.send_header(
                    "WWW-Authenticate", f'Bearer realm="http://{self.headers["Host"]}/token",service="lab"'
                )
            self.end_headers()
            if self.command == "GET":
                self.wfile.write(body)

    return Registry


if __name__ == "__main__":
    for port, path, user in (word.split(",") for word in sys.argv[2:]):
        server = ThreadingHTTPServer((sys.argv[1], int(port)), handler(path, user))
        threading.Thread(target=server.serve_forever).start()
