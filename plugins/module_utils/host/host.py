# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Access to a host's files and commands. Other code takes a Host instead of calling `open`, so it is testable."""

from __future__ import annotations

import os
import subprocess
from dataclasses import dataclass
from typing import Any, Callable, Optional

from ..common.host_timeouts import scaled

SBIN = "/usr/local/sbin:/usr/sbin:/sbin:/usr/local/bin:/usr/bin:/bin"

# Gives the file at the first path the default SELinux context of the second path.
Labeller = Optional[Callable[[str, str], None]]


def labeller(module: Any) -> Labeller:
    """Set SELinux contexts with AnsibleModule's functions; None without SELinux."""
    if not module.selinux_enabled():
        return None

    def label(written: str, path: str) -> None:
        module.set_context_if_different(written, module.selinux_default_context(path), False)

    return label


@dataclass(frozen=True)
class Result:
    """A command's result. `code` is 127 if the command was not found, and 124 after a timeout."""

    code: int
    out: str
    err: str

    @property
    def text(self) -> str:
        """The command's output for an error message, stderr first."""
        return (self.err.strip() + "\n" + self.out.strip()).strip()


class Host:
    """Reads files under `root` (a temporary directory in tests) and runs commands."""

    def __init__(self, root: str = "/") -> None:
        self.root = root.rstrip("/")

    def real(self, path: str) -> str:
        return self.root + path

    def read_bytes(self, path: str, limit: int = -1) -> bytes | None:
        """The file's content, or None if it is missing or unreadable. Files in /proc can vanish at any time."""
        try:
            with open(self.real(path), "rb") as stream:
                return stream.read(limit)
        except OSError:
            return None

    def read_text(self, path: str, limit: int = -1) -> str | None:
        content = self.read_bytes(path, limit)
        return None if content is None else content.decode("utf-8", "replace")

    def exists(self, path: str) -> bool:
        return os.path.exists(self.real(path))

    def names(self, path: str) -> list[str]:
        """The sorted names in a directory; [] when it does not exist."""
        try:
            return sorted(os.listdir(self.real(path)))
        except OSError:
            return []

    def visible_names(self, path: str) -> list[str]:
        """Without hidden files, which the kubelet ignores. Its package puts .kubelet-keep among the manifests."""
        return [name for name in self.names(path) if not name.startswith(".")]

    def resolve(self, path: str) -> str:
        """The path without symbolic links, which is how the kernel names mount points."""
        return os.path.realpath(self.real(path)).removeprefix(os.path.realpath(self.root) if self.root else "") or "/"

    def identity(self, path: str) -> list[int] | None:
        """Size, mtime and inode. While these are unchanged, so is the content."""
        try:
            info = os.stat(self.real(path))
        except OSError:
            return None
        return [info.st_size, info.st_mtime_ns, info.st_ino]

    def which(self, name: str) -> bool:
        """Whether the command is installed."""
        if "/" in name:
            return os.access(self.real(name), os.X_OK)
        return any(os.access(f"{self.root}{folder}/{name}", os.X_OK) for folder in SBIN.split(":"))

    def start(self, argv: list[str]) -> subprocess.Popen[str] | None:
        """Start a command without waiting for it. Returns None if it was not found."""
        env = dict(os.environ, LC_ALL="C", PATH=SBIN + ":" + os.environ.get("PATH", ""))
        env.pop("PYTHONPATH", None)
        try:
            return subprocess.Popen(
                argv,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                encoding="utf-8",
                errors="replace",
                env=env,
            )
        except OSError:
            return None

    def finish(self, process: subprocess.Popen[str] | None, timeout: float = 60.0) -> Result:
        if process is None:
            return Result(127, "", "command not found")
        timeout = scaled(timeout)
        try:
            out, err = process.communicate(timeout=timeout)
        except subprocess.TimeoutExpired:
            process.kill()
            out, err = process.communicate()
            return Result(124, out, f"{err}\ntimed out after {timeout:g} s")
        return Result(process.returncode, out, err)

    def run(self, argv: list[str], timeout: float = 60.0) -> Result:
        return self.finish(self.start(argv), timeout)

    def journal(self, unit: str, lines: int) -> str:
        """The last lines of a service's log, without secrets."""
        from ..common.secret_text import hide_shapes  # noqa: PLC0415 - most module calls read no journal

        answer = self.run(["journalctl", "--no-pager", "-o", "cat", "-n", str(lines), "-u", unit])
        return "(no journal)" if answer.code in (124, 127) else hide_shapes(answer.out, keep_ids=True)
