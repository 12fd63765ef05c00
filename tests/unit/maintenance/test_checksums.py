"""The checksum table is filled from upstream. A checksum that changes upstream is reported as an error."""

from __future__ import annotations

import hashlib
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, ClassVar

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.checksums import CHECKSUMS
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.downloads import Download
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.http_fetch import HttpOpener
from maintenance import checksums as subject
from tests.unit.file_server import serving


class Publishers:
    """Fakes all upstream servers, returning a checksum or a 404 for each name."""

    def __init__(self, sha256: str = "", silent: str = "nobody") -> None:
        self.sha256 = sha256
        self.silent = silent

    @contextmanager
    def open(self, url: str, _offset: int) -> Iterator[Any]:
        files = [one for one in subject.wanted().values() if url in one.sums_urls]
        sums = {item.path.rsplit("/", 1)[1]: self.sha256 or CHECKSUMS.get(item.urls[0], "b" * 64) for item in files}
        body = "".join(f"{sha256}  {name}\n" for name, sha256 in sums.items()).encode()

        class Answer:
            status = 404 if self.silent in url else 200
            headers: ClassVar[dict[str, str]] = {}

            def read(self, _amount: int) -> bytes:
                return body

        yield Answer()


@pytest.fixture
def target(tmp_path: Path) -> Path:
    copy = tmp_path / "checksums.py"
    copy.write_text(subject.TARGET.read_text())
    return copy


def read(path: Path) -> dict[str, str]:
    namespace: dict[str, Any] = {}
    exec(compile(path.read_text(), str(path), "exec"), namespace)
    found: dict[str, str] = namespace["CHECKSUMS"]
    return found


def test_every_file_gets_its_sum(target: Path) -> None:
    assert subject.main(Publishers(), target) == 0
    found = read(target)
    assert set(found) == set(subject.wanted())
    assert {url: found[url] for url in CHECKSUMS} == CHECKSUMS


def test_a_silent_publisher_is_told_and_the_rest_is_kept(target: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert subject.main(Publishers(silent="dl.k8s.io"), target) == 0
    assert "unavailable: https://dl.k8s.io" in capsys.readouterr().out
    found = read(target)
    assert set(CHECKSUMS) <= set(found)
    assert any("containerd" in url for url in found)


def test_a_publisher_that_says_something_else_is_an_alarm(target: Path, capsys: pytest.CaptureFixture[str]) -> None:
    before = target.read_text()
    assert subject.main(Publishers("c" * 64), target) == 1
    assert target.read_text() == before
    assert "NOTHING WAS WRITTEN" in capsys.readouterr().out


def test_the_table_is_as_the_command_writes_it() -> None:
    text = subject.TARGET.read_text()
    assert subject.render(CHECKSUMS, text) == text


@pytest.mark.parametrize(
    ("publishers", "status", "words"),
    [
        (Publishers(), 0, ": 0 problems"),
        (Publishers("c" * 64), 1, "upstream has ccc"),
        (Publishers(silent="dl.k8s.io"), 1, "returned 404"),
    ],
)
def test_check_fails_on_any_problem_and_writes_nothing(
    publishers: Publishers, status: int, words: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(subject, "manifests", dict)
    assert subject.main(publishers, Path("/nonexistent/checksums.py"), ["--check"]) == status
    assert words in capsys.readouterr().out


def test_check_finds_a_missing_binary_and_a_changed_or_missing_manifest() -> None:
    with serving() as server:
        server.files = {"/runc.sha256": b"a" * 64, "/same": b"kind: A", "/changed": b"kind: B"}
        server.pages = {"/page"}
        binary = Download("runc", (server.url("/runc"),), "", 0, (server.url("/runc.sha256"),))
        urls = map(server.url, ("/same", "/changed", "/missing", "/page"))
        hashed = dict.fromkeys(urls, hashlib.sha256(b"kind: A").hexdigest())
        found = list(subject.problems(HttpOpener(), {binary.urls[0]: binary}, hashed))
    assert [line.split(": ")[0] for line in found] == list(map(server.url, ("/runc", "/missing", "/page", "/changed")))


def test_the_files_of_add_ons_and_pod_networks_are_checked() -> None:
    found = subject.manifests()
    assert all(len(sha256) == 64 for sha256 in found.values())
    for name in ("cert-manager", "metrics-server", "cilium", "calico"):
        assert any(name in url for url in found)
