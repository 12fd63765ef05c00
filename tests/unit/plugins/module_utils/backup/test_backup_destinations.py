# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Backup destinations, with a simulated SFTP server. See tests/integration for S3 and directories."""

from __future__ import annotations

import hashlib
import os
import shlex
import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.backup import destinations as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.config import BackupConfig, DestinationConfig
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Result
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok

CONTENT = b"a snapshot"
SHA256 = hashlib.sha256(CONTENT).hexdigest()
KEY = "-----BEGIN OPENSSH " + "PRIVATE KEY-----\nhush\n-----END"
CONFIG = BackupConfig("prod", "cp1", "/b", ("https://x:1",), "/a", "/c", "/k")
SSH = DestinationConfig("vault", "ssh", "sets", host="2001:db8::9", port=2222, user="backup", key=KEY,
                  host_keys=("ssh-ed25519 AAAA",))  # fmt: skip


class Sftp:
    """The remote machine. `spoil` corrupts the remote copy."""

    def __init__(self, root: Path) -> None:
        self.root, self.spoil, self.code = root, False, 0
        self.argv: list[str] = []
        self.verbs: list[str] = []

    def __call__(self, argv: list[str]) -> Result:
        self.argv = argv
        if self.code:
            return Result(self.code, "", "Permission denied (publickey).")
        out = []
        for line in Path(argv[argv.index("-b") + 1]).read_text().splitlines():
            out.append(f"sftp> {line}")
            try:
                out += self.do(*shlex.split(line))
            except OSError as exc:
                if not line.startswith("-"):
                    return Result(1, "\n".join(out), str(exc))
        return ok("\n".join(out))

    def do(self, verb: str, *words: str) -> list[str]:
        here = [self.root / word for word in words]
        self.verbs.append(verb)
        if verb == "-mkdir":
            here[0].mkdir()
        elif verb == "put":
            assert words[0] == "-fp", "the server must sync the file"
            shutil.copy(words[1], here[2])
            if self.spoil:
                here[2].write_bytes(b"A snapshot")
        elif verb == "get":
            shutil.copy(here[0], words[1])
        elif verb == "rename":
            here[0].rename(here[1])
        elif verb in ("rm", "-rm"):
            here[0].unlink()
        else:
            assert (verb, words[0]) == ("ls", "-1a")
            return [f"{words[1]}/{name}" for name in (".", "..", *os.listdir(here[1]))]
        return []


@pytest.fixture
def sftp(tmp_path: Path) -> Sftp:
    (tmp_path / "there").mkdir()
    return Sftp(tmp_path / "there")


@pytest.fixture
def work(tmp_path: Path) -> Path:
    (tmp_path / "work").mkdir()
    (tmp_path / "file").write_bytes(CONTENT)
    return tmp_path / "work"


def place(sftp: Sftp, work: Path, config: DestinationConfig = SSH) -> subject.Destination:
    host = FakeHost(work.parent / "root", {subject.SFTP: sftp})
    (work.parent / "memory").mkdir(exist_ok=True)
    return subject.open_destination(config, host, str(work), CONFIG, str(work.parent / "memory"))


def test_copy_over_sftp(sftp: Sftp, work: Path) -> None:
    there = place(sftp, work)
    for name in ("one.db", "two.db", "one.db"):
        there.store(str(work.parent / "file"), name, SHA256)
    assert there.names() == ["one.db", "two.db"]
    assert (sftp.root / "sets" / "one.db").read_bytes() == CONTENT
    there.remove(["one.db"])
    there.remove([])
    assert os.listdir(sftp.root / "sets") == ["two.db"]
    assert sftp.argv[-1] == "backup@[2001:db8::9]"
    assert "hush" not in str(sftp.argv)
    assert {"StrictHostKeyChecking=yes", "BatchMode=yes", "GlobalKnownHostsFile=/dev/null"} <= set(sftp.argv)
    files = [path for path in work.rglob("*") if path.is_file()]
    assert {path.stat().st_mode & 0o777 for path in files} == {0o600}
    (known,) = [path for path in files if path.name == "known_hosts"]
    assert known.read_text() == "destination ssh-ed25519 AAAA\n"


@pytest.mark.parametrize(
    "config", [SSH, DestinationConfig("store", "s3", bucket="backups", secret_key="hush")], ids=["ssh", "s3"]
)
def test_credentials_are_not_written_next_to_the_backups(
    sftp: Sftp, work: Path, config: DestinationConfig, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(FakeHost, "which", lambda _host, _name: True)
    place(sftp, work, config)
    (secret,) = [path for path in work.parent.rglob("*") if path.is_file() and b"hush" in path.read_bytes()]
    assert secret.is_relative_to(work.parent / "memory")
    assert secret.stat().st_mode & 0o777 == 0o600


def test_sftp_server_syncs_again_after_the_rename(sftp: Sftp, work: Path) -> None:
    place(sftp, work).store(str(work.parent / "file"), "one.db", SHA256)
    assert sftp.verbs[-3:] == ["rename", "put", "rm"]


def test_sftp_copy_to_the_home_directory(sftp: Sftp, work: Path) -> None:
    there = place(sftp, work, replace(SSH, path=""))
    there.store(str(work.parent / "file"), "one.db", SHA256)
    assert there.names() == ["one.db"]


def test_different_copy_is_not_renamed(sftp: Sftp, work: Path) -> None:
    there = place(sftp, work)
    there.store(str(work.parent / "file"), "one.db", SHA256)
    sftp.spoil = True
    with pytest.raises(CommandError) as caught:
        there.store(str(work.parent / "file"), "one.db", SHA256)
    assert SHA256 in caught.value.found
    assert (sftp.root / "sets" / "one.db").read_bytes() == CONTENT, "the one before stays"


def test_sftp_error_names_the_machine(sftp: Sftp, work: Path) -> None:
    there = place(sftp, work)
    sftp.code = 255
    with pytest.raises(CommandError) as caught:
        there.store(str(work.parent / "file"), "one.db", SHA256)
    assert "Permission denied" in caught.value.found
    assert caught.value.where == "backup@2001:db8::9:2222"


def test_copy_to_a_directory(work: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    target = work.parent / "nas" / "prod"
    config = DestinationConfig("nas", "directory", str(target))
    with pytest.raises(RefusedError, match="Nothing is mounted there"):
        place(Sftp(work), work, config).store(str(work.parent / "file"), "one.db", SHA256)
    assert not target.exists()
    there = place(Sftp(work), work, replace(config, mounted=False))
    there.store(str(work.parent / "file"), "one.db", SHA256)
    assert (there.names(), (target / "one.db").stat().st_mode & 0o777) == (["one.db"], 0o600)
    monkeypatch.setattr(subject, "sha256_of", lambda _path: "0" * 64)
    with pytest.raises(CommandError, match="differs from the original"):
        there.store(str(work.parent / "file"), "two.db", SHA256)
    assert "two.db" not in there.names()


def test_s3_without_rclone_is_refused(work: Path) -> None:
    with pytest.raises(InputError, match="rclone is not installed"):
        place(Sftp(work), work, DestinationConfig("store", "s3", bucket="backups"))


def test_quoted_name_stays_one_word() -> None:
    assert shlex.split(subject.quoted('a "b" \\ c')) == ['a "b" \\ c']
