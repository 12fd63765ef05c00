"""The check of the package repositories, against a file server on loopback."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.software.http_fetch import HttpOpener
from maintenance import packages as subject
from tests.unit.file_server import FileServer, serving
from tests.unit.plugins.module_utils.software.test_repository_key import DAY, FINGERPRINT, NEW, OLD, OLD_ENDS

INDEX = "".join(
    f"Package: {name}\nVersion: 1.37.3-1.1\nArchitecture: {arch}\nDescription: A tool\n Its details.\n\n"
    for name in ("kubeadm", "kubelet", "kubectl")
    for arch in ("amd64", "arm64")
)
BASE = "/{series}/{kind}"


@pytest.fixture
def server() -> Iterator[FileServer]:
    with serving() as found:
        found.files = {
            "/1.37/deb/Release.key": OLD.encode(),
            "/1.37/deb/Packages": INDEX.encode(),
            "/1.37/rpm/repodata/repomd.xml.key": OLD.encode(),
            "/1.37/rpm/repodata/repomd.xml": b"<repomd/>",
        }
        yield found


def problems(server: FileServer, days_left: int = 100, version: str = "1.37.3") -> list[str]:
    return list(subject.problems(version, FINGERPRINT, HttpOpener(), OLD_ENDS - days_left * DAY, server.url(BASE)))


def test_a_complete_repository_with_a_valid_key_passes(server: FileServer) -> None:
    assert problems(server) == []


@pytest.mark.parametrize(("days_left", "words"), [(10, "key expires on"), (-1, "key expired on")])
def test_an_expiring_key_is_reported_until_a_newer_release_renews_it(
    server: FileServer, days_left: int, words: str
) -> None:
    assert [words in problem for problem in problems(server, days_left)] == [True, True]
    server.files |= {"/1.38/deb/Release.key": NEW.encode(), "/1.38/rpm/repodata/repomd.xml.key": NEW.encode()}
    assert problems(server, days_left) == []


def test_a_missing_patch_and_a_missing_index_are_reported(server: FileServer) -> None:
    del server.files["/1.37/rpm/repodata/repomd.xml"]
    deb, rpm = problems(server, version="1.37.30")
    assert "1.37.30 is missing for kubeadm:amd64, kubeadm:arm64" in deb
    assert rpm.endswith("repomd.xml: returned 404")


def test_the_command_expects_the_key_of_kubernetes(server: FileServer, capsys: pytest.CaptureFixture[str]) -> None:
    assert subject.main(["--base", server.url(BASE)]) == 1
    assert FINGERPRINT in capsys.readouterr().out
