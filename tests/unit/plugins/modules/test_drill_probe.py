# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""drill_probe and drill_failure as Ansible runs them: the real prober against an API server with an outage."""

from __future__ import annotations

import base64
import ipaddress
import json
import ssl
import tempfile
import threading
import time
from collections.abc import Iterator
from datetime import datetime, timedelta, timezone
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills import workload
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.catalog import DRILLS
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.probe_process import PREFIX, waiting_clients
from ansible_collections.quorum.kubeadm.plugins.modules import drill_probe
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software.host_program import build_program
from tests.unit.plugins.modules.support import run_module

LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases"
OUTAGE = 1.5


class ApiServer(ThreadingHTTPServer):
    """Serves only Leases, with compare-and-swap, and one node."""

    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.leases: dict[str, dict[str, Any]] = {}
        self.version = 0
        self.lock = threading.Lock()
        self.down = False
        # Whether the workload's pods can reach each other, and the operations performed on its objects.
        self.pods_connected = True
        self.made: list[str] = []

    def store(self, name: str, body: dict[str, Any]) -> tuple[int, Any]:
        """Return 409 if the object has changed since the client read it."""
        with self.lock:
            current = (self.leases.get(name) or {}).get("metadata", {}).get("resourceVersion")
            if body["metadata"].get("resourceVersion") != current:
                return 409, {}
            self.version += 1
            body["metadata"]["resourceVersion"] = str(self.version)
            self.leases[name] = body
            return 200, body

    def handle_error(self, *_request: object) -> None:
        """Ignore clients that disconnect before the response."""

    def respond(self, method: str, path: str, body: dict[str, Any]) -> tuple[int, Any]:
        name = path.rpartition("/")[2]
        if self.down:
            return 503, {}
        if path.startswith("/api/v1/nodes"):
            ready = {"conditions": [{"type": "Ready", "status": "True"}]}
            return 200, {"items": [{"metadata": {"name": "cp1"}, "status": ready}]}
        if path == "/readyz":
            return 200, "ok"
        if workload.NAMESPACE in path or body.get("kind") == "Namespace":
            return self.respond_for_workload(method, path, body)
        if not path.startswith(LEASES):
            return (409 if method == "POST" else 404), {}
        return self.respond_for_lease(method, name, body)

    def respond_for_workload(self, method: str, path: str, body: dict[str, Any]) -> tuple[int, Any]:
        if path == workload.PATH:
            return 200, {"responses": ["web-1"]} if self.pods_connected else {"errors": ["i/o timeout"]}
        self.made.append(f"{method} {body.get('kind', 'Namespace')}")
        return 201, body

    def respond_for_lease(self, method: str, name: str, body: dict[str, Any]) -> tuple[int, Any]:
        if method in ("POST", "PUT"):
            return self.store(body["metadata"]["name"], body)
        found = self.leases.pop(name, None) if method == "DELETE" else self.leases.get(name)
        return (200, found) if found else (404, {})


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def answer(self) -> None:
        content = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        assert isinstance(self.server, ApiServer)
        status, body = self.server.respond(self.command, self.path, json.loads(content or b"{}"))
        text = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST = do_PUT = do_DELETE = answer  # noqa: N815 - the base class calls them so

    def log_message(self, *_words: object) -> None:
        """Suppress request logging."""


def certificate(path: Path) -> str:
    """Write a key and certificate for 127.0.0.1 to one file, and return the certificate in base64."""
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "test")])
    now = datetime.now(timezone.utc)
    address = x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address("127.0.0.1"))])
    made = (
        x509.CertificateBuilder(name, name, key.public_key(), 1, now - timedelta(days=1), now + timedelta(days=1))
        .add_extension(address, critical=False)
        .add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
        .sign(key, hashes.SHA256())
        .public_bytes(serialization.Encoding.PEM)
    )
    form = serialization.PrivateFormat.PKCS8
    path.write_bytes(key.private_bytes(serialization.Encoding.PEM, form, serialization.NoEncryption()) + made)
    return base64.b64encode(made).decode()


@pytest.fixture
def api(tmp_path: Path) -> Iterator[ApiServer]:
    """Start the API server. Its kubeconfig is the file `config` in tmp_path."""
    server = ApiServer()
    authority = certificate(tmp_path / "server.pem")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "server.pem")
    server.socket = context.wrap_socket(server.socket, server_side=True)
    cluster = {"server": f"https://127.0.0.1:{server.server_port}", "certificate-authority-data": authority}
    config = {
        "clusters": [{"name": "c", "cluster": cluster}],
        "users": [{"name": "u", "user": {"token": "not-a-secret"}}],
        "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
        "current-context": "x",
    }
    (tmp_path / "config").write_text(json.dumps(config))
    thread = threading.Thread(target=server.serve_forever)
    thread.start()
    yield server
    server.shutdown()
    thread.join()
    server.server_close()


def call(**params: Any) -> dict[str, Any]:
    defaults = {name: option.get("default") for name, option in drill_probe.SPEC.items()}
    return drill_probe.call({**defaults, **params}, check_mode=False)


@pytest.mark.slow
def test_an_outage_is_measured_and_nothing_stays(api: ApiServer, tmp_path: Path) -> None:
    url = f"https://127.0.0.1:{api.server_port}"
    program = base64.b64encode(build_program("drills.probe_main")).decode()
    started = call(
        state="started", kubeconfig=str(tmp_path / "config"), server=url, servers={"cp1": url}, program=program
    )
    directory = started["directory"]
    assert started["earlier"] == []
    watched = call(state="watched", phase="baseline", directory=directory, seconds=2.0, slice=60.0)
    assert watched["finished"]
    call(state="marked", phase="failure", directory=directory)
    api.down = True
    time.sleep(OUTAGE)
    api.down = False
    watched = call(state="watched", phase="failure", directory=directory, seconds=3.0, limit=60.0, slice=60.0)
    assert (watched["finished"], watched["problem"]) == (True, "")
    call(state="marked", phase="end", directory=directory)
    found = call(state="stopped", directory=directory, problem="because")["measurement"]
    # There is no upper bound, because the prober also stalls on a busy machine.
    assert found["phases"]["failure"]["gap"] >= OUTAGE - 0.3
    assert found["writes"]["acknowledged"] > 0
    assert found["writes"]["problems"] == []
    assert len(found["requests"]) == 6, "three kinds, each on new and on kept connections"
    assert found["problem"] == "because"
    assert api.leases == {}
    assert not Path(directory).exists()


@pytest.mark.slow
def test_a_workload_is_asked_as_well_and_deleted(api: ApiServer, tmp_path: Path) -> None:
    url = f"https://127.0.0.1:{api.server_port}"
    program = base64.b64encode(build_program("drills.probe_main")).decode()
    given = {"kubeconfig": str(tmp_path / "config"), "server": url, "program": program}
    directory = call(state="started", workload="agnhost:1", rate=5.0, **given)["directory"]
    # On a busy machine, there may have been more than one attempt.
    kinds = ("Namespace", "NetworkPolicy", "Service", "PodDisruptionBudget", "Deployment")
    assert api.made[: len(kinds)] == [f"POST {kind}" for kind in kinds]
    assert waiting_clients(Path(directory), 60.0) == ""
    api.pods_connected = False
    time.sleep(OUTAGE)
    assert "a client waited" in waiting_clients(Path(directory), OUTAGE - 0.3)
    found = call(state="stopped", directory=directory)["measurement"]
    assert found["phases"]["baseline"]["gap_of"].startswith("workload/")
    assert api.made[-1] == "DELETE Namespace"
    assert api.leases == {}


@pytest.mark.slow
def test_a_prober_that_cannot_start_says_why_and_leaves_nothing(api: ApiServer, tmp_path: Path) -> None:
    given = {"kubeconfig": str(tmp_path / "config"), "server": f"https://127.0.0.1:{api.server_port}"}
    before = set(Path(tempfile.gettempdir()).glob(f"{PREFIX}*"))
    result = run_module("drill_probe", {"state": "started", "program": "bm90IGEgcHJvZ3JhbQ==", **given})
    assert "The prober did not start; nothing was stopped. Found: " in result["msg"]
    assert set(Path(tempfile.gettempdir()).glob(f"{PREFIX}*")) == before


def test_only_the_directory_of_a_prober_is_ever_removed(tmp_path: Path) -> None:
    result = run_module("drill_probe", {"state": "stopped", "directory": str(tmp_path)})
    assert "This is not a prober directory" in result["msg"]
    assert tmp_path.exists()


@pytest.mark.slow
@pytest.mark.parametrize("name", DRILLS)
def test_check_mode_tells_the_steps_of_a_failure(name: str) -> None:
    params = {"state": "started", "drill": name, "node": "cp2", "program": ""}
    result = run_module("drill_failure", params, check=True)
    assert result["steps"] == ["end the drill on cp2 after 70 s and at boot", DRILLS[name].failure]


def test_a_drill_that_has_ended_is_not_ended_again() -> None:
    result = run_module("drill_failure", {"state": "ended"})
    assert (result["changed"], result["steps"]) == (False, [])


def test_a_machine_without_anything_has_nothing_unfinished() -> None:
    machine = run_module("drill_failure", {"state": "queried"})["machine"]
    assert (machine["running"], machine["stopped_pods"]) == ("", [])
