# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Destinations for backup copies. Each copy is written, read back and compared before it gets its final name."""

from __future__ import annotations

import hashlib
import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from ..common.urls import bracketed
from ..errors import CommandError, InputError, RefusedError
from ..host.atomic_write import flushing_stream, make_folders, move, remove
from ..host.host import Host, Result
from .config import BackupConfig, DestinationConfig

BLOCK = 1 << 20
PART = ".part-"
SFTP = "/usr/bin/sftp"
SSH_OPTIONS = {
    "BatchMode": "yes",
    "StrictHostKeyChecking": "yes",
    "GlobalKnownHostsFile": "/dev/null",
    "IdentitiesOnly": "yes",
    "HostKeyAlias": "destination",
    "ConnectTimeout": "15",
    "ServerAliveInterval": "15",
    "ServerAliveCountMax": "4",
    "UpdateHostKeys": "no",
}
NO_DIRECTORY = 3
# The marker makes a failed download produce a different checksum.
READ_BACK = '{ "$@" || echo failed; } | sha256sum'


def mismatch_error(where: str, name: str, found: str, expected: str) -> CommandError:
    return CommandError(
        "A copy differs from the original",
        where=f"{where}: {name}",
        found=f"SHA-256 {found}, not {expected}",
        next_step="Check the disk of that destination. The next run copies the file again",
    )


def private_file(path: str, content: bytes) -> str:
    """Write a file with mode 0600 from the start, so that other users can never read it."""
    descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_CLOEXEC, 0o600)
    with os.fdopen(descriptor, "wb") as stream:
        stream.write(content)
    return path


def sha256_of(path: str) -> str:
    """Hash the file as stored on disk, bypassing the page cache."""
    digest = hashlib.sha256()
    descriptor = os.open(path, os.O_RDONLY | os.O_CLOEXEC)
    with os.fdopen(descriptor, "rb", buffering=0) as stream:
        os.posix_fadvise(descriptor, 0, 0, os.POSIX_FADV_DONTNEED)
        while block := stream.read(BLOCK):
            digest.update(block)
    return digest.hexdigest()


class Destination:
    """Base class for destinations. On failure, every method raises a KubeadmError that names the destination."""

    def __init__(self, settings: DestinationConfig) -> None:
        self.settings = settings

    def store(self, path: str, name: str, sha256: str) -> None:
        """Write a file, read it back, compare it, and rename it to its final name."""
        raise NotImplementedError

    def names(self) -> list[str]:
        raise NotImplementedError

    def remove(self, names: Sequence[str]) -> None:
        raise NotImplementedError


class DirectoryDestination(Destination):
    """A directory, usually on a mounted file system."""

    @contextmanager
    def _disk(self) -> Iterator[None]:
        try:
            yield
        except OSError as exc:
            next_step = "Mount it, and check its free space and its file system"
            raise CommandError(
                "The backup directory cannot be written to",
                where=self.settings.path,
                found=str(exc),
                next_step=next_step,
            ) from exc

    def _require_mount(self) -> None:
        path = self.settings.path
        while self.settings.mounted and not os.path.ismount(path):
            path = os.path.dirname(path)
            if path == "/":
                raise RefusedError(
                    "Nothing is mounted there, so the copy would be on the host's own disk",
                    where=self.settings.path,
                    found="neither it nor a directory above it is a mount point",
                    next_step="Mount it, or set `mounted: false` for this destination",
                )

    def store(self, path: str, name: str, sha256: str) -> None:
        self._require_mount()
        temporary = os.path.join(self.settings.path, PART + name)
        with self._disk():
            make_folders(self.settings.path, 0o700)
            descriptor = os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_NOFOLLOW | os.O_CLOEXEC, 0o600)
            with flushing_stream(descriptor) as target, open(path, "rb") as source:
                while block := source.read(BLOCK):
                    target.write(block)
                target.flush()
                os.fsync(target.fileno())
            found = sha256_of(temporary)
            if found != sha256:
                raise mismatch_error(self.settings.path, name, found, sha256)
            move(temporary, os.path.join(self.settings.path, name))

    def names(self) -> list[str]:
        with self._disk():
            return sorted(os.listdir(self.settings.path))

    def remove(self, names: Sequence[str]) -> None:
        with self._disk():
            for name in names:
                remove(os.path.join(self.settings.path, name))


def quoted(path: str) -> str:
    return '"' + path.replace("\\", "\\\\").replace('"', '\\"') + '"'


class SftpDestination(Destination):
    """A host with SFTP. The account may be restricted to SFTP."""

    def __init__(self, settings: DestinationConfig, host: Host, work: str, seconds: float, memory: str) -> None:
        super().__init__(settings)
        self._host, self._work, self._seconds = host, work, seconds
        key = private_file(os.path.join(memory, "key"), (settings.key.strip() + "\n").encode())
        known = "".join(f"{SSH_OPTIONS['HostKeyAlias']} {line}\n" for line in settings.host_keys)
        options = {**SSH_OPTIONS, "UserKnownHostsFile": private_file(os.path.join(work, "known_hosts"), known.encode())}
        self._argv = [SFTP, "-F", "none", "-P", str(settings.port), "-i", key]
        self._argv += [word for name, value in options.items() for word in ("-o", f"{name}={value}")]

    def _run(self, lines: Sequence[str]) -> str:
        batch = private_file(os.path.join(self._work, "batch"), "".join(f"{line}\n" for line in lines).encode())
        machine = f"{self.settings.user}@{bracketed(self.settings.host)}"
        result = self._host.run([*self._argv, "-b", batch, machine], self._seconds)
        if result.code:
            raise CommandError(
                "Copying the backup to the host failed",
                where=f"{self.settings.user}@{self.settings.host}:{self.settings.port}",
                found=f"exit status {result.code}: {result.text[-500:]}",
                next_step="Check its sshd log and its free disk space",
            )
        return result.out

    def _remote_path(self, name: str = "") -> str:
        return quoted(f"{self.settings.path}/{name}".rstrip("/") if self.settings.path else name or ".")

    def store(self, path: str, name: str, sha256: str) -> None:
        temporary, downloaded = self._remote_path(PART + name), os.path.join(self._work, "back")
        folder = [f"-mkdir {self._remote_path()}"] if self.settings.path else []
        self._run([*folder, f"put -fp {quoted(path)} {temporary}", f"get {temporary} {quoted(downloaded)}"])
        found = sha256_of(downloaded)
        os.unlink(downloaded)
        if found != sha256:
            raise mismatch_error(self.settings.host, name, found, sha256)
        rename = [f"-rm {self._remote_path(name)}", f"rename {temporary} {self._remote_path(name)}"]
        # SFTP cannot sync a directory. On ext4 and XFS, syncing a new file also commits the earlier rename.
        empty = private_file(os.path.join(self._work, "empty"), b"")
        self._run([*rename, f"put -fp {quoted(empty)} {temporary}", f"rm {temporary}"])

    def names(self) -> list[str]:
        lines = self._run([f"ls -1a {self._remote_path()}"]).splitlines()
        return sorted(
            {os.path.basename(line.strip()) for line in lines if not line.startswith("sftp>")} - {".", "..", ""}
        )

    def remove(self, names: Sequence[str]) -> None:
        if names:
            self._run([f"rm {self._remote_path(name)}" for name in names])


class S3Destination(Destination):
    """An S3-compatible object store, accessed through rclone."""

    def __init__(self, settings: DestinationConfig, host: Host, work: str, config: BackupConfig) -> None:
        super().__init__(settings)
        if not host.which(config.rclone):
            raise InputError("rclone is not installed", where=config.rclone, next_step="Install the rclone package")
        self._host, self._seconds = host, float(config.wait_seconds)
        rclone_options = {
            "type": "s3",
            "provider": settings.provider,
            "access_key_id": settings.access_key,
            "secret_access_key": settings.secret_key,
            "endpoint": settings.endpoint,
            "region": settings.region,
            # The account may only be allowed to write objects, not to create a bucket.
            "no_check_bucket": "true",
            **settings.options,
        }
        lines = ["[store]", *(f"{name} = {value}" for name, value in rclone_options.items() if value)]
        path = private_file(os.path.join(work, "rclone.conf"), ("\n".join(lines) + "\n").encode())
        # Clear the environment, because rclone reads options from it.
        clean = ["/usr/bin/env", "-i", f"HOME={work}"]
        self._argv = [
            *clean,
            config.rclone,
            "--config",
            path,
            "--retries",
            "3",
            "--contimeout",
            "15s",
            "--timeout",
            "60s",
        ]

    def _remote_path(self, name: str = "") -> str:
        return "store:" + "/".join(part for part in (self.settings.bucket, self.settings.path.strip("/"), name) if part)

    def _run(self, *words: str, accepted: Sequence[int] = (0,)) -> Result:
        result = self._host.run([*self._argv, *words], self._seconds)
        if result.code not in accepted:
            raise CommandError(
                "Copying the backup to the object store failed",
                where=f"{self.settings.endpoint or self.settings.provider}: {self._remote_path()}",
                found=f"exit status {result.code}: {result.text[-500:]}",
                next_step="Check the store, its bucket and the account's permissions",
            )
        return result

    def store(self, path: str, name: str, sha256: str) -> None:
        self._run("copyto", path, self._remote_path(name))
        # Download the copy, because the store's own checksum does not prove what a download returns.
        command = ["/bin/sh", "-c", READ_BACK, "sh", *self._argv, "cat", self._remote_path(name)]
        answer = self._host.run(command, self._seconds)
        found = answer.out.split(" ")[0].strip()
        if found != sha256:
            self._run("deletefile", self._remote_path(name))
            raise mismatch_error(self._remote_path(), name, f"{found or 'missing'} {answer.err[-500:]}".strip(), sha256)

    def names(self) -> list[str]:
        return sorted(
            self._run("lsf", "--files-only", self._remote_path(), accepted=(0, NO_DIRECTORY)).out.splitlines()
        )

    def remove(self, names: Sequence[str]) -> None:
        for name in names:
            self._run("deletefile", self._remote_path(name))


def _private_directory(parent: str) -> str:
    folder = os.path.join(parent, f"copy-{os.urandom(4).hex()}")
    os.mkdir(folder, 0o700)
    return folder


def open_destination(
    settings: DestinationConfig, host: Host, work: str, config: BackupConfig, memory: str
) -> Destination:
    """Open a destination. `work` has room for a snapshot and `memory` holds credentials; both are root-only."""
    if settings.type == "directory":
        return DirectoryDestination(settings)
    secrets = _private_directory(memory)
    if settings.type == "ssh":
        return SftpDestination(settings, host, _private_directory(work), float(config.wait_seconds), secrets)
    return S3Destination(settings, host, secrets, config)
