# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A file is replaced completely or not at all, no matter what fails."""

from __future__ import annotations

import errno
import io
import os
import shutil
import signal
import stat
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.host import atomic_write as subject
from tests.unit.doubles.syncs import record_syncs
from tests.unit.plugins.module_utils.fake_host import tree

# No process can have this ID.
NO_PROCESS = 999_999_999
NOBODY = 65534


@pytest.fixture
def target(tmp_path: Path) -> Path:
    """A file that contains a secret, in a dedicated directory."""
    path = tmp_path / "etc" / "key"
    path.parent.mkdir()
    path.write_text("old")
    path.chmod(0o600)
    return path


def killed(work: Callable[[], None]) -> None:
    """Write in a separate process that is killed right before the rename."""
    pid = os.fork()
    if not pid:
        os.rename = lambda *_paths: os.kill(os.getpid(), signal.SIGKILL)
        try:
            work()
        finally:
            os._exit(1)
    assert os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]) == -signal.SIGKILL


def test_a_file_is_made_and_replaced_with_its_mode(tmp_path: Path) -> None:
    path = tmp_path / "a"
    previous = os.umask(0o077)
    try:
        subject.write_file(str(path), "one", 0o644)
        assert (path.read_text(), stat.S_IMODE(path.stat().st_mode)) == ("one", 0o644)
        subject.write_file(str(path), b"two\xff")
        assert (path.read_bytes(), stat.S_IMODE(path.stat().st_mode)) == (b"two\xff", 0o600)
        subject.write_file(str(path), "", None)
        assert stat.S_IMODE(path.stat().st_mode) == 0o600, "what the umask leaves"
        os.umask(0o027)
        subject.write_file(str(path), "", None)
        assert stat.S_IMODE(path.stat().st_mode) == 0o640
    finally:
        os.umask(previous)
    assert os.listdir(tmp_path) == ["a"]


def test_a_name_without_a_directory_is_one_of_this_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / f".a.quorum-new-{NO_PROCESS}").touch()
    subject.write_file("a", "one")
    assert tree(tmp_path) == {"a": ((tmp_path / "a").lstat().st_mode, b"one")}


def test_a_link_is_replaced_and_what_it_names_stays(target: Path) -> None:
    link = target.parent / "link"
    link.symlink_to(target)
    subject.write_file(str(link), "new")
    assert (link.is_symlink(), link.read_text(), target.read_text()) == (False, "new", "old")


class FullDisk(io.FileIO):
    """A file system with room for three bytes."""

    def write(self, data: Any, /) -> int:
        super().write(bytes(data)[:3])
        raise OSError(errno.ENOSPC, "No space left on device")


def no_room(*_given: object) -> None:
    """A file system that reports a full disk only when data is flushed."""
    raise OSError(errno.ENOSPC, "No space left on device")


@pytest.mark.parametrize(
    ("name", "broken"),
    [("flushing_stream", lambda descriptor: FullDisk(descriptor, "wb")), ("fsync", no_room), ("rename", no_room)],
)
def test_on_a_full_disk_the_old_file_stays_and_nothing_beside_it(
    target: Path, monkeypatch: pytest.MonkeyPatch, name: str, broken: Callable[..., object]
) -> None:
    before = tree(target.parent)
    with monkeypatch.context() as patched:
        patched.setattr(os if hasattr(os, name) else subject, name, broken)
        with pytest.raises(OSError, match="No space left"):
            subject.write_file(str(target), "a new secret")
    assert tree(target.parent) == before


def test_an_interrupted_writer_leaves_nothing(target: Path) -> None:
    before = tree(target.parent)
    with pytest.raises(KeyboardInterrupt), subject.new_file(str(target)) as stream:
        stream.write(b"half")
        raise KeyboardInterrupt
    assert tree(target.parent) == before


def test_killed_before_the_rename_the_old_file_stays_and_the_next_writer_tidies_up(target: Path) -> None:
    killed(lambda: subject.write_file(str(target), "a new secret", 0o640))
    assert target.read_text() == "old"
    left = subject.leftovers(str(target))
    assert [Path(path).read_text() for path in left] == ["a new secret"]
    assert sorted(path.name for path in target.parent.iterdir()) == sorted(["key", Path(left[0]).name])
    subject.write_file(str(target), "newer")
    assert (target.read_text(), os.listdir(target.parent)) == ("newer", ["key"])


def test_what_another_process_writes_or_somebody_else_has_named_so_is_left_alone(target: Path) -> None:
    others = [
        f".key.quorum-new-{os.getppid()}",
        ".key.quorum-new-",
        ".key.quorum-new-1x",
        f".keys.quorum-new-{NO_PROCESS}",
        f"key.quorum-new-{NO_PROCESS}",
    ]
    for name in [*others, f".key.quorum-new-{NO_PROCESS}", f".key.quorum-new-{os.getpid()}"]:
        (target.parent / name).touch()
    subject.write_file(str(target), "new")
    assert sorted(os.listdir(target.parent)) == sorted([*others, "key"])


@pytest.fixture
def read_only() -> Iterator[Path]:
    """A directory that this process cannot write to. When run as root, the test switches to another user."""
    folder = Path(tempfile.mkdtemp(dir="/tmp"))
    (folder / "key").write_text("old")
    (folder / "key").chmod(0o644)
    folder.chmod(0o555)
    root = os.geteuid() == 0
    if root:
        os.seteuid(NOBODY)
    yield folder
    if root:
        os.seteuid(0)
    folder.chmod(0o755)
    shutil.rmtree(folder)


def test_an_unwritable_directory_is_an_error_and_stays_as_it_is(read_only: Path) -> None:
    with pytest.raises(PermissionError):
        subject.write_file(str(read_only / "key"), "new")
    assert {path.name: path.read_text() for path in read_only.iterdir()} == {"key": "old"}


def test_a_missing_directory_is_an_error(tmp_path: Path) -> None:
    with pytest.raises(FileNotFoundError):
        subject.write_file(str(tmp_path / "none" / "key"), "new")
    assert os.listdir(tmp_path) == []


@pytest.mark.parametrize("mode", [0o640, 0o644])
def test_a_secret_is_private_until_its_owner_is_right(target: Path, monkeypatch: pytest.MonkeyPatch, mode: int) -> None:
    seen = []

    def look(*_given: object) -> None:
        found = [path for path in target.parent.iterdir() if path != target]
        seen.append([stat.S_IMODE(path.stat().st_mode) for path in found])

    monkeypatch.setattr(subject.os, "fchown", look)
    monkeypatch.setattr(subject.os, "fchmod", look)
    with subject.new_file(str(target), mode, owner=(0, 0), finish=look) as stream:
        stream.write(b"a new secret")
        stream.flush()
        look()
    assert seen == [[0o600]] * 4


@pytest.mark.system
def test_a_file_gets_its_owner_and_a_copy_that_of_the_original_with_its_times(target: Path) -> None:
    with subject.new_file(str(target), 0o640, owner=(subject.KEEP, NOBODY)) as stream:
        stream.write(b"new")
    os.utime(target, ns=(1_000_000_001, 2_000_000_002))
    copy = target.parent / "copy"
    subject.copy_file(str(target), str(copy))
    for path in (target, copy):
        info = path.stat()
        assert (info.st_uid, info.st_gid, stat.S_IMODE(info.st_mode), info.st_mtime_ns) == (
            0,
            NOBODY,
            0o640,
            2_000_000_002,
        )
    assert copy.read_text() == "new"


def test_the_file_is_on_the_disk_before_its_name_and_its_name_before_the_end(
    target: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    done = []
    rename, fsync = os.rename, os.fsync

    def synced(descriptor: int) -> None:
        done.append("folder" if stat.S_ISDIR(os.fstat(descriptor).st_mode) else "file")
        fsync(descriptor)

    def renamed(old: str, new: str) -> None:
        done.append("rename")
        rename(old, new)

    monkeypatch.setattr(subject.os, "fsync", synced)
    monkeypatch.setattr(subject.os, "rename", renamed)
    subject.write_file(str(target), "new")
    subject.move(str(target), str(target.parent / "other"))
    assert done == ["file", "rename", "folder", "rename", "folder"]
    with subject.new_file(str(target), sync=False):
        pass
    assert done[5:] == ["rename"]


def test_a_file_may_be_written_elsewhere(target: Path) -> None:
    work = target.parent.parent
    left = work / f".key.quorum-new-{NO_PROCESS}"
    left.touch()
    with subject.new_file(str(target), folder=str(work)) as stream:
        stream.write(b"new")
        assert os.listdir(target.parent) == ["key"]
    assert (target.read_text(), os.listdir(work)) == ("new", ["etc"])


@pytest.mark.parametrize(("code", "fails"), [(errno.EINVAL, False), (errno.EIO, True)])
def test_a_directory_that_cannot_be_synced_is_no_error_and_one_that_is_broken_is(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, code: int, fails: bool
) -> None:
    def fsync(_descriptor: int) -> None:
        raise OSError(code, os.strerror(code))

    monkeypatch.setattr(subject.os, "fsync", fsync)
    if fails:
        with pytest.raises(OSError, match="Input/output"):
            subject.sync_path(str(tmp_path))
    else:
        subject.sync_path(str(tmp_path))
    (tmp_path / "file").touch()
    with pytest.raises(OSError, match=os.strerror(code)):
        subject.sync_path(str(tmp_path / "file"))


def test_a_large_file_is_flushed_in_steps(target: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    sizes: list[int] = []
    monkeypatch.setattr(subject, "FLUSH_BYTES", 10_000)
    monkeypatch.setattr(os, "fsync", lambda descriptor: sizes.append(os.fstat(descriptor).st_size))
    content = os.urandom(35_000)
    subject.write_file(str(target), content)
    assert target.read_bytes() == content
    assert sizes[:4] == [10_000, 20_000, 30_000, 35_000]


def test_a_tree_is_synced_with_its_name_but_not_through_links(target: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    root = target.parent.parent
    (root / "tree/below").mkdir(parents=True)
    (root / "tree/below/file").write_text("content")
    (root / "tree/link").symlink_to(target)
    (root / "tree/folder-link").symlink_to(target.parent)
    os.mkfifo(root / "tree/pipe")
    synced = record_syncs(monkeypatch)
    subject.sync_trees(str(root / "tree"), str(root / "missing/file"))
    assert synced == [root / "tree/below/file", root / "tree/below", root / "tree", root]
    synced.clear()
    subject.sync_trees(str(root / "tree/link"))
    assert synced == [target, root / "tree"]


def test_a_list_of_files_is_synced_without_descending(target: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    other, unlisted = target.with_name("other"), target.with_name("unlisted")
    other.touch()
    unlisted.touch()
    synced = record_syncs(monkeypatch)
    subject.sync_files(map(str, [target.parent, target, other, target / "below-a-file"]))
    assert synced == [target, other, target.parent, target.parent.parent]


def test_new_folders_and_removals_are_synced(target: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    synced = record_syncs(monkeypatch)
    for _again in range(2):
        subject.make_folders(str(target.parent / "a/b"))
        subject.remove(str(target))
    assert synced == [target.parent / "a", target.parent, target.parent]
    assert not target.exists()


def test_a_move_syncs_the_new_directory_and_then_the_old_one(target: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    synced = record_syncs(monkeypatch)
    subject.move(str(target), str(target.parent.parent / "key"))
    assert synced == [target.parent.parent, target.parent]
