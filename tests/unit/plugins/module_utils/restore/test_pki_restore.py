# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restoring the PKI from an archive, and what is refused before anything is written."""

from __future__ import annotations

import io
import tarfile
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.pki_archive import (
    ENCRYPTION_CONFIG,
    REQUIRED_FILES,
    check_archive,
    missing_files,
    read_archive,
    write_files,
)

FILES = {name: f"content of {name.rpartition('.')[0]}\n" for name in (*REQUIRED_FILES, ENCRYPTION_CONFIG)}


@dataclass
class InMemoryPki:
    """An in-memory host. A certificate and a key match if they have the same content."""

    files: dict[str, tuple[str, int]] = field(default_factory=dict)

    def exists(self, path: str) -> bool:
        return path in self.files

    def read(self, path: str) -> str:
        return self.files[path][0]

    def write(self, path: str, text: str, mode: int) -> None:
        self.files[path] = (text, mode)

    def is_key_pair(self, cert: str, key: str) -> bool:
        return cert == key


def archive(path: Path, files: dict[str, str], prefix: str = "etc/kubernetes/") -> str:
    with tarfile.open(path, "w:gz") as target:
        for name, text in files.items():
            entry = tarfile.TarInfo(f"{prefix}{name}")
            entry.size = len(text)
            target.addfile(entry, io.BytesIO(text.encode()))
    return str(path)


@pytest.mark.parametrize(
    "prefix", ["etc/kubernetes/", "./etc/kubernetes/", "/etc/kubernetes/", "", "./", "kubernetes/"]
)
def test_files_are_found_below_any_prefix(tmp_path: Path, prefix: str) -> None:
    assert read_archive(archive(tmp_path / "a", FILES, prefix)) == FILES


def test_files_of_one_host_are_left_out(tmp_path: Path) -> None:
    more = {"pki/apiserver.key": "x", "admin.conf": "x", "../../srv/pki/ca.key": "x", "other/pki/ca.crt": "x"}
    assert read_archive(archive(tmp_path / "a", {**more, **FILES})) == FILES
    with tarfile.open(tmp_path / "links", "w") as target:
        entry = tarfile.TarInfo("etc/kubernetes/pki/ca.key")
        entry.type, entry.linkname = tarfile.SYMTYPE, "/etc/shadow"
        target.addfile(entry)
    assert read_archive(str(tmp_path / "links")) == {}


def test_invalid_archive_is_refused(tmp_path: Path) -> None:
    whole = Path(archive(tmp_path / "a", FILES)).read_bytes()
    for content in (b"", b"CMS", whole[: len(whole) // 2]):
        (tmp_path / "b").write_bytes(content)
        with pytest.raises(InputError):
            read_archive(str(tmp_path / "b"))
    with pytest.raises(InputError):
        read_archive(str(tmp_path / "none"))


def test_keys_are_private_and_the_ca_is_last() -> None:
    host = InMemoryPki()
    check_archive(FILES, host, "archive")
    names = missing_files(FILES, host)
    assert set(names[-2:]) == {"pki/ca.crt", "pki/ca.key"}
    write_files(FILES, host, names)
    assert {path.removeprefix("/etc/kubernetes/"): text for path, (text, _mode) in host.files.items()} == FILES
    open_to_all = {path for path, (_text, mode) in host.files.items() if mode != 0o600}
    assert {path.rpartition(".")[2] for path in open_to_all} == {"crt"}
    check_archive(FILES, host, "archive")
    assert missing_files(FILES, host) == [], "a second run writes nothing"


@pytest.mark.parametrize("count", range(len(FILES)))
def test_interrupted_restore_writes_the_rest(count: int) -> None:
    host = InMemoryPki()
    write_files(FILES, host, missing_files(FILES, host)[:count])
    check_archive(FILES, host, "archive")
    write_files(FILES, host, missing_files(FILES, host))
    assert len(host.files) == len(FILES)


@pytest.mark.parametrize("name", REQUIRED_FILES)
def test_archive_with_a_missing_file_is_refused(name: str) -> None:
    with pytest.raises(InputError) as error:
        check_archive({key: text for key, text in FILES.items() if key != name}, InMemoryPki(), "archive")
    assert name in error.value.found


def test_mismatched_pair_and_foreign_pki_are_refused() -> None:
    with pytest.raises(InputError) as error:
        check_archive({**FILES, "pki/etcd/ca.key": "another"}, InMemoryPki(), "archive")
    assert error.value.found == "pki/etcd/ca.crt"
    host = InMemoryPki({"/etc/kubernetes/pki/ca.crt": ("another", 0o644)})
    with pytest.raises(RefusedError) as refused:
        check_archive(FILES, host, "archive")
    assert refused.value.found == "pki/ca.crt"
    assert len(host.files) == 1
