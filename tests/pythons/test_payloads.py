# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the collection sends to a host runs on the hosts' Pythons, with nothing but the standard library.

The modules and programs use only a temporary directory and a server that the tests start.
"""

from __future__ import annotations

import base64
import hashlib
import http.server
import io
import ipaddress
import json
import ssl
import subprocess
import tarfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import ansible
import pytest
from cryptography import x509

from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.addon_status import FILE
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software.host_program import DOTTED, build_program
from tests.ansible_run import COLLECTIONS, run_tasks
from tests.company_ca import issued
from tests.lanes import HOST_PYTHONS, ROOT, host_programs
from tests.pythons.interpreters import bare
from tests.unit.plugins.module_utils.bundle_fixture import MACHINE
from tests.unit.plugins.module_utils.common.test_http_client import serving

IMPORT = """
import importlib, sys, warnings
warnings.filterwarnings("error", module=r"ansible_collections\\.")
sys.path[:0] = sys.argv[1].split(":")
for name in sys.argv[2:]:
    importlib.import_module(name)
"""
EMPTY_LIST = b'{"items": []}'


@dataclass(frozen=True)
class Server:
    """An HTTPS server. Clients get only `ca`, which is an intermediate CA."""

    port: int
    ca: str
    archive: bytes
    kubeconfig: Path

    @property
    def url(self) -> str:
        return f"https://127.0.0.1:{self.port}"


def archive_of(name: str, content: bytes) -> bytes:
    made = io.BytesIO()
    with tarfile.open(fileobj=made, mode="w:gz") as tar:
        entry = tarfile.TarInfo(name)
        entry.size = len(content)
        tar.addfile(entry, io.BytesIO(content))
    return made.getvalue()


def kubeconfig(url: str, ca: str) -> str:
    client = issued("admin", extensions=[])
    ca_data, cert, key = (base64.b64encode(text.encode()).decode() for text in (ca, client.cert, client.key))
    return (
        f"clusters:\n- cluster:\n    certificate-authority-data: {ca_data}\n    server: {url}\n  name: test\n"
        "contexts:\n- context:\n    cluster: test\n    user: admin\n  name: test\ncurrent-context: test\n"
        f"users:\n- name: admin\n  user:\n    client-certificate-data: {cert}\n    client-key-data: {key}\n"
    )


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    folder, archive = tmp_path_factory.mktemp("server"), archive_of("bin/ctr", b"the binary")

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            body = archive if self.path.endswith(".tar.gz") else EMPTY_LIST
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    authority = issued("intermediate", issued("root"))
    names = x509.SubjectAlternativeName([x509.DNSName("test"), x509.IPAddress(ipaddress.ip_address("127.0.0.1"))])
    leaf = issued("server", authority, extensions=[names])
    (folder / "server.pem").write_text(leaf.cert + leaf.key)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "server.pem")
    listener = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    listener.socket = context.wrap_socket(listener.socket, server_side=True)
    made = Server(listener.server_port, authority.cert, archive, folder / "admin.conf")
    made.kubeconfig.write_text(kubeconfig(made.url, made.ca))
    with serving(listener):
        yield made


@pytest.fixture(params=HOST_PYTHONS)
def python(request: pytest.FixtureRequest) -> Path:
    found = bare(request.param)
    assert run(found, "--version").startswith(f"Python {request.param}.")
    return found


def run(python: Path, *arguments: object) -> str:
    argv = [str(python), "-I", *map(str, arguments)]
    done = subprocess.run(argv, capture_output=True, text=True, timeout=300, check=False)
    assert (done.returncode, done.stderr) == (0, "")
    return done.stdout


def test_every_module_and_utility_imports_without_a_warning(python: Path, tmp_path: Path) -> None:
    (tmp_path / "ansible").symlink_to(Path(ansible.__file__).parent)
    paths = [path for folder in ("modules", "module_utils") for path in (ROOT / "plugins" / folder).rglob("*.py")]
    dotted = [".".join(path.relative_to(ROOT).with_suffix("").parts) for path in paths]
    run(python, "-c", IMPORT, f"{COLLECTIONS}:{tmp_path}", *(f"ansible_collections.quorum.kubeadm.{n}" for n in dotted))


def test_ansible_runs_the_modules(python: Path, server: Server, tmp_path: Path) -> None:
    download = {
        "path": "downloads/containerd.tar.gz",
        "urls": [f"{server.url}/containerd.tar.gz"],
        "sha256": hashlib.sha256(server.archive).hexdigest(),
        "component": "containerd",
        "version": "2.4.2",
        "members": {"bin/ctr": "/usr/bin/ctr"},
        "roles": ["worker"],
    }
    bundle = {"dest": str(tmp_path / "bundle"), "kube_version": "1.37.3", "arch": MACHINE}
    calls: dict[str, dict[str, Any]] = {
        "host_config": {"files": [{"path": str(tmp_path / "file"), "content": "text\n"}]},
        "release_files": {**bundle, "files": [download], "ca_pem": server.ca},
        "kube_request": {"kubeconfig": str(server.kubeconfig), "method": "GET", "target": "/api/v1/nodes"},
        "web_request": {"address": "127.0.0.1", "port": server.port, "host": "test", "ca": server.ca},
        # This one would inspect the machine, so it only loads its payload, through fast_imports.
        "node_info": {"no_such_option": True},
    }
    tasks = [{f"quorum.kubeadm.{name}": options} for name, options in calls.items()]
    played = run_tasks(tmp_path / "play", "far", tasks, python=str(python))
    assert played.output.count(str(python)) >= len(calls)
    results = dict(zip(calls, played.results))
    assert "Unsupported parameters" in results.pop("node_info")["msg"]
    assert not {name: result for name, result in results.items() if result["failed"]}
    assert (tmp_path / "file").read_text() == "text\n"
    assert [path.read_bytes() for path in (tmp_path / "bundle").rglob("ctr")] == [b"the binary"]
    assert results["kube_request"].get("status") == 200, json.dumps(results["kube_request"])
    assert results["web_request"]["response"]["status"] == 200


def test_every_program_loads(python: Path, tmp_path: Path) -> None:
    """Most of them would act on this machine if they were started. Their unit tests run in this lane, too."""
    entries = host_programs()
    assert "kubeadm.eviction_guard_main" in entries
    for entry in entries:
        (tmp_path / f"{entry}.pyz").write_bytes(build_program(entry))
        run(python, "-c", IMPORT, tmp_path / f"{entry}.pyz", f"{DOTTED}.{entry}")


def test_a_program_reads_the_api_and_writes_its_metrics(python: Path, server: Server, tmp_path: Path) -> None:
    program = tmp_path / "addon-metrics.pyz"
    program.write_bytes(build_program("monitoring.addon_main"))
    run(python, program, f"--kubeconfig={server.kubeconfig}", f"--server={server.url}", f"--directory={tmp_path}")
    assert "quorum_kubeadm" in (tmp_path / FILE).read_text()
