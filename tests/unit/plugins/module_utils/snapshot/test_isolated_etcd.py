# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finding the etcd binary and turning a closed database into a snapshot. See tests/integration for real etcd."""

from __future__ import annotations

import http.server
import json
import os
import socketserver
import subprocess
import threading
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, urlsplit

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.snapshot import isolated_etcd as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.snapshot.directory import SnapshotStore
from ansible_collections.quorum.kubeadm.plugins.module_utils.snapshot.file import SnapshotContents, find_defect
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok
from tests.unit.plugins.module_utils.snapshot.test_snapshot_file import database

CTR = "/usr/bin/ctr"
MANIFEST = "spec:\n  containers:\n  - command:\n    - etcd\n    image: registry.example/etcd:3.6.16-0\n"


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> FakeHost:
    monkeypatch.setattr(subject, "RUN_DIRECTORY", str(tmp_path / "run"))
    return FakeHost(tmp_path / "root")


def mount(argv: list[str]) -> Result:
    assert argv[-2] == "registry.example/etcd:3.6.16-0"
    program = Path(argv[-1], subject.IN_IMAGE)
    program.parent.mkdir(parents=True)
    program.write_text("etcd of the image")
    return ok()


@pytest.mark.parametrize("folder", [subject.MANIFESTS, subject.KEPT])
def test_the_program_comes_from_the_image_of_the_static_pod_even_if_it_is_stopped(
    host: FakeHost, tmp_path: Path, folder: str
) -> None:
    host.write(f"{folder}/etcd.yaml", MANIFEST)
    unmounted = []
    host.programs[f"{CTR} -n k8s.io images mount"] = mount
    host.programs[f"{CTR} -n k8s.io images unmount"] = lambda argv: unmounted.append(argv[-1]) or ok()
    killed, other = (tmp_path / "run" / f"image-{pid}" for pid in (2**22 + 1, 1))
    killed.mkdir(parents=True)
    other.mkdir()
    with subject.etcd_program(host, "/usr/bin/etcd", CTR, str(tmp_path)) as path:
        assert Path(path).read_text() == "etcd of the image"
        assert Path(path).stat().st_mode & 0o777 == 0o700
    own = str(tmp_path / "run" / f"image-{os.getpid()}")
    assert unmounted == [str(killed), own], "what a killed process has left, and its own, not that of a running one"
    assert (killed.exists(), other.exists()) == (False, True)


def test_an_installed_program_is_preferred(host: FakeHost, tmp_path: Path) -> None:
    host.programs["/usr/bin/etcd"] = ok()
    with subject.etcd_program(host, "/usr/bin/etcd", CTR, str(tmp_path)) as path:
        assert path == "/usr/bin/etcd"


def test_without_a_program_and_an_image_it_fails(host: FakeHost, tmp_path: Path) -> None:
    with pytest.raises(InputError, match="no etcd on this host"), subject.etcd_program(host, "/usr/bin/etcd", CTR, "/"):
        pass
    host.write(f"{subject.MANIFESTS}/etcd.yaml", MANIFEST)
    host.programs[f"{CTR} -n k8s.io images"] = Result(1, "", "connection refused")
    with (
        pytest.raises(CommandError, match="etcd image cannot be mounted"),
        subject.etcd_program(host, "/usr/bin/etcd", CTR, str(tmp_path)),
    ):
        pass


def test_a_closed_database_becomes_a_snapshot_without_trailing_bytes(tmp_path: Path) -> None:
    pages = database()
    (tmp_path / "db").write_bytes(pages + bytes(512 * 40))
    store = SnapshotStore(str(tmp_path))
    store.write(str(tmp_path / "s.db"), subject.snapshot_of(str(tmp_path / "db")))
    contents: SnapshotContents = store.read(str(tmp_path / "s.db"))
    assert find_defect(contents) == ""
    assert contents.size == len(pages) + 32


class Gateway(http.server.BaseHTTPRequestHandler):
    """Handles alarms like etcd: /health returns 503 unless they are excluded, and CORRUPT blocks compaction."""

    server: Etcd

    def answer(self, status: int, **body: Any) -> None:
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def do_GET(self) -> None:
        excluded = parse_qs(urlsplit(self.path).query).get("exclude", [])
        self.answer(503 if {alarm for _member, alarm in self.server.alarms} - set(excluded) else 200)

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        call, alarms = self.path.removeprefix("/v3/"), self.server.alarms
        if call == "maintenance/alarm":
            if body["action"] == "DEACTIVATE":
                alarms.remove((body["memberID"], body["alarm"]))
            self.answer(200, alarms=[{"memberID": member, "alarm": alarm} for member, alarm in alarms])
        elif call == "kv/range":
            self.answer(200, header={"revision": "9"})
        elif alarms or call in self.server.refuses:
            self.answer(400, message="etcdserver: corrupt cluster")
        else:
            self.server.done.append(call)
            self.answer(200)

    def log_message(self, *words: Any) -> None:
        pass


class Etcd(socketserver.ThreadingUnixStreamServer):
    """The server behind the socket of an isolated etcd."""

    def __init__(self, path: str, alarms: list[tuple[str, str]], refuses: str) -> None:
        super().__init__(path, Gateway)
        self.alarms, self.refuses, self.done = list(alarms), refuses, list[str]()


class EtcdHost(FakeHost):
    """A host whose etcd has these alarms in its data."""

    def __init__(self, root: Path, alarms: list[tuple[str, str]], refuses: str = "") -> None:
        super().__init__(root)
        self.stored, self.refuses = alarms, refuses
        self.etcd: Etcd | None = None

    def start(self, argv: list[str]) -> subprocess.Popen[str]:
        (url,) = [word.partition("=")[2] for word in argv if word.startswith("--listen-client-urls=")]
        self.etcd = Etcd(url.removeprefix("unix://"), self.stored, self.refuses)
        threading.Thread(target=self.etcd.serve_forever, kwargs={"poll_interval": 0.02}, daemon=True).start()
        return subprocess.Popen(["sleep", "600"], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def result(self) -> tuple[list[tuple[str, str]], list[str]]:
        """Return the remaining alarms and the actions taken."""
        assert self.etcd is not None
        self.etcd.shutdown()
        self.etcd.server_close()
        return self.etcd.alarms, self.etcd.done


@pytest.fixture
def data(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    monkeypatch.setattr(subject, "RUN_DIRECTORY", str(tmp_path / "run"))
    return str(tmp_path)


@pytest.mark.parametrize("alarm", ["NOSPACE", "CORRUPT"])
def test_stored_alarms_do_not_keep_a_drill_from_its_data(tmp_path: Path, data: str, alarm: str) -> None:
    host = EtcdHost(tmp_path, [("7", alarm)])
    with subject.running_etcd(host, "etcd", data, 5) as api:
        assert api.read() == 9
    assert host.result() == ([("7", alarm)], []), "a drill only reads"


@pytest.mark.parametrize(
    ("alarms", "refuses", "done"),
    [
        ([], "", []),
        ([("7", "CORRUPT"), ("0", "CORRUPT")], "", []),
        ([("7", "NOSPACE"), ("8", "NOSPACE"), ("8", "CORRUPT")], "", ["kv/compaction", "maintenance/defragment"]),
        # A full disk does not stop a recovery.
        ([("7", "NOSPACE")], "maintenance/defragment", ["kv/compaction"]),
    ],
)
def test_survivors_data_are_recovered_without_alarms_and_with_free_space(
    tmp_path: Path, data: str, alarms: list[tuple[str, str]], refuses: str, done: list[str]
) -> None:
    host = EtcdHost(tmp_path, alarms, refuses)
    subject.apply_log(host, "etcd", data, 5)
    assert host.result() == ([], done)
