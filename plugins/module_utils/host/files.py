# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare files and directories with their desired state, validate them all, then write them atomically."""

from __future__ import annotations

import errno
import grp
import os
import pwd
import re
import shutil
import stat
import tempfile

from ..errors import CommandError, InputError, RefusedError
from .atomic_write import KEEP, leftovers, new_file, sync_files, sync_path, write_file
from .file_specs import FileChange, FilePlan, FileSpec, describe
from .host import Host, Labeller


def account_id(kind: str, name: str, path: str, *, may_be_missing: bool) -> int | None:
    """The ID of a user or group. None if it is missing but allowed to be, because it will be created later."""
    if name.isdigit():
        return int(name)
    try:
        return pwd.getpwnam(name).pw_uid if kind == "user" else grp.getgrnam(name).gr_gid
    except KeyError:
        if may_be_missing:
            return None
    next_step = f"Install the package that creates this {kind}, or use a different {kind}"
    raise InputError(f"This {kind} does not exist", where=path, found=repr(name[:80]), next_step=next_step)


class Files:
    """Plans and writes files on one host. `label` sets the SELinux context of a new file.

    new_accounts: users that will be created before anything is written, each with a group of the same name.
    """

    def __init__(self, host: Host, *, check_mode: bool = False, label: Labeller = None) -> None:
        self.host = host
        self.check_mode = check_mode
        self.label = label
        self.new_accounts: tuple[str, ...] = ()

    def plan(self, directories: list[FileSpec], files: list[FileSpec], absent: list[str]) -> FilePlan:
        plan = FilePlan()
        new_directories = {spec.path for spec in directories}
        for spec in directories + files:
            self._require_parent(spec.path, new_directories)
            change = self._plan_change(spec)
            if change:
                (plan.directories if spec.content is None else plan.files).append(change)
            if spec.content is not None:
                plan.leftovers += leftovers(os.path.realpath(self.host.real(spec.path)))
        for path in absent:
            if os.path.lexists(self.host.real(path)):
                self._require_removable(path)
                plan.absent.append(path)
        for path in plan.changed:
            self._require_writable(path)
        return plan

    def _require_parent(self, path: str, new_directories: set[str]) -> None:
        parent = os.path.dirname(path)
        if os.path.isdir(self.host.real(parent)) or parent in new_directories or parent == "/":
            return
        found = "it is not a directory" if self.host.exists(parent) else "it does not exist"
        next_step = f"Add {parent} to `directories`"
        raise InputError(
            "The parent directory does not exist", where=path, found=f"{parent}: {found}", next_step=next_step
        )

    def _require_removable(self, path: str) -> None:
        real = self.host.real(path)
        if os.path.isdir(real) and not os.path.islink(real) and os.listdir(real):
            found = f"it contains {len(os.listdir(real))} entries"
            next_step = "Review its contents and remove the directory manually, or add the files to `absent`"
            raise RefusedError(
                "Refusing to remove a directory that is not empty", where=path, found=found, next_step=next_step
            )

    def _require_writable(self, path: str) -> None:
        parent = os.path.dirname(os.path.realpath(self.host.real(path)))
        while not os.path.isdir(parent):
            parent = os.path.dirname(parent)
        if not os.access(parent, os.W_OK):
            read_only = os.statvfs(parent).f_flag & os.ST_RDONLY
            found = f"{parent} is on a read-only file system" if read_only else f"no permission to write in {parent}"
            next_step = "Mount it read-write" if read_only else "Run the task as root (become)"
            raise RefusedError(
                "A file cannot be written. Nothing was changed", where=path, found=found, next_step=next_step
            )

    def _plan_change(self, spec: FileSpec) -> FileChange | None:
        target = os.path.realpath(self.host.real(spec.path))
        uid, gid = self._ids(spec)
        try:
            info = os.stat(target)
        except FileNotFoundError:
            return FileChange(spec, target, "create", None, f"create {describe(spec)}")
        except OSError as exc:
            raise RefusedError("A path cannot be accessed", where=spec.path, found=str(exc)) from exc
        if not (stat.S_ISDIR if spec.content is None else stat.S_ISREG)(info.st_mode):
            found = "a directory" if stat.S_ISDIR(info.st_mode) else "neither a directory nor a regular file"
            found = "a file" if stat.S_ISREG(info.st_mode) else found
            raise RefusedError(
                "This path exists but has the wrong file type",
                where=spec.path,
                found=found,
                next_step="Move it out of the way",
            )
        old = None
        if spec.content is not None:
            with open(target, "rb") as stream:
                old = stream.read()
        before = f"{stat.S_IMODE(info.st_mode):04o} {info.st_uid}:{info.st_gid}"
        if old != spec.content:
            return FileChange(spec, target, "content", old, f"write {describe(spec)}", before)
        if (stat.S_IMODE(info.st_mode), info.st_uid, info.st_gid) == (spec.mode, uid, gid):
            return None
        return FileChange(spec, target, "attributes", old, f"set {describe(spec)}, was {before}", before)

    def _ids(self, spec: FileSpec) -> tuple[int | None, int | None]:
        return self._account_id("user", spec.owner, spec.path), self._account_id("group", spec.group, spec.path)

    def _account_id(self, kind: str, name: str, path: str) -> int | None:
        return account_id(kind, name, path, may_be_missing=self.check_mode or name in self.new_accounts)

    def validate(self, plan: FilePlan) -> list[str]:
        """Run the validators on copies in a private directory. Returns warnings for what check mode cannot validate."""
        warnings = []
        changed = [change.spec for change in plan.files if change.kind != "attributes"]
        for spec in changed:
            if not spec.validate:
                continue
            if self.check_mode and not self.host.which(spec.validate[0]):
                warnings.append(f"{spec.path} was not validated because {spec.validate[0]} is not installed yet")
                continue
            self._validate(spec, changed)
        return warnings

    def _validate(self, spec: FileSpec, changed: list[FileSpec]) -> None:
        memory = self.host.real("/run")
        folder = tempfile.mkdtemp(prefix="quorum-", dir=memory if os.access(memory, os.W_OK) else None)
        try:
            copies = _stage_copies(folder, spec, changed)
            answer = self.host.run([word.replace("{}", copies[spec.path]) for word in spec.validate])
        finally:
            shutil.rmtree(folder, ignore_errors=True)
        if answer.code:
            output = answer.text
            for path, copy in copies.items():
                output = output.replace(copy, path)
            output = "(not shown: the file is secret)" if spec.secret else output[-2000:]
            what = f"{spec.validate[0]} rejected the new file. Nothing was changed"
            if answer.code == 127:
                what = (
                    f"{spec.validate[0]} is needed to validate the new file, but is not installed. Nothing was changed"
                )
            found = f"exit status {answer.code}: {output}"
            source = "the variables that the file is generated from"
            if spec.origin:
                source = f"{spec.origin} on the Ansible host"
            raise CommandError(what, where=spec.path, found=found, next_step=f"Correct {source}")

    def apply(self, plan: FilePlan) -> None:
        for path in plan.leftovers:
            os.unlink(path)
        for change in plan.directories:
            if change.kind == "create":
                os.mkdir(change.target, 0o700)
            self._set_attributes(change.target, change.spec)
            self._relabel(change.target, change.spec.path)
        for change in plan.files:
            if change.kind == "attributes":
                self._set_attributes(change.target, change.spec)
            else:
                self._write(change)
        for path in plan.absent:
            real = self.host.real(path)
            (os.rmdir if os.path.isdir(real) and not os.path.islink(real) else os.unlink)(real)
        self._sync(plan)

    def _sync(self, plan: FilePlan) -> None:
        """New content is already on disk. Directories, attributes and removals are not."""
        others = [change.target for change in plan.files if change.kind == "attributes"]
        others += [change.target for change in plan.directories]
        sync_files([*others, *map(self.host.real, plan.absent)])
        for change in plan.directories:
            if os.path.isdir(change.target):
                sync_path(change.target)

    def _write(self, change: FileChange) -> None:
        spec = change.spec
        content = spec.content or b""
        uid, gid = self._ids(spec)
        owner = KEEP if uid is None else uid, KEEP if gid is None else gid
        try:
            with new_file(
                change.target, spec.mode, owner=owner, finish=lambda path: self._relabel(path, spec.path)
            ) as stream:
                stream.write(content)
        except OSError as exc:
            if exc.errno != errno.EBUSY:
                raise RefusedError("A file could not be written", where=spec.path, found=str(exc)) from exc
            # A mount point (such as a container's /etc/hosts) cannot be replaced by a rename, so write into it.
            with open(change.target, "wb") as stream:
                stream.write(content)
            self._set_attributes(change.target, spec)
            sync_path(change.target)

    def _relabel(self, written: str, path: str) -> None:
        if self.label:
            self.label(written, path)

    def _set_attributes(self, path: str, spec: FileSpec) -> None:
        uid, gid = self._ids(spec)
        info = os.stat(path)
        if (info.st_uid, info.st_gid) != (uid, gid):
            os.chown(path, -1 if uid is None else uid, -1 if gid is None else gid)
        os.chmod(path, spec.mode)


def _stage_copies(folder: str, spec: FileSpec, changed: list[FileSpec]) -> dict[str, str]:
    """Copy the new file, and other new files that it refers to, for the validator."""
    content = spec.content or b""
    copies = {}
    for number, other in enumerate(changed):
        mention = re.compile(re.escape(other.path.encode()) + rb"(?![\w./-])")
        if other is not spec and not mention.search(content):
            continue
        copies[other.path] = os.path.join(folder, str(number), os.path.basename(other.path))
        os.mkdir(os.path.dirname(copies[other.path]), 0o700)
        if other is not spec:
            write_file(copies[other.path], other.content or b"")
            content = mention.sub(copies[other.path].encode().replace(b"\\", rb"\\"), content)
    write_file(copies[spec.path], content)
    return copies
