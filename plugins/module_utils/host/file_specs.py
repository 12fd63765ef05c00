# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The desired state of files, the planned changes, and their diffs. No I/O."""

from __future__ import annotations

import hashlib
import re
from dataclasses import dataclass, field
from typing import Any

from ..errors import InputError

MODE = re.compile(r"[0-7]{3,4}")
LARGEST_MODE = 0o7777
DIFF_LIMIT = 256 * 1024


@dataclass(frozen=True)
class FileSpec:
    """The desired state of a file or directory. `content` is None for a directory."""

    path: str
    content: bytes | None
    mode: int
    owner: str = "root"
    group: str = "root"
    secret: bool = False
    validate: tuple[str, ...] = ()
    # The user's file on the controller, if this is a copy of one.
    origin: str = ""


@dataclass(frozen=True)
class FileChange:
    """One difference between the desired state and the host."""

    spec: FileSpec
    target: str
    kind: str  # create, content, attributes
    old: bytes | None
    text: str
    before_mode: str = ""


@dataclass
class FilePlan:
    """The changes to files and directories, in order."""

    directories: list[FileChange] = field(default_factory=list)
    files: list[FileChange] = field(default_factory=list)
    absent: list[str] = field(default_factory=list)
    leftovers: list[str] = field(default_factory=list)

    @property
    def changed(self) -> list[str]:
        return [c.spec.path for c in self.directories + self.files] + self.absent

    def steps(self) -> list[str]:
        return [c.text for c in self.directories + self.files] + [f"remove {path}" for path in self.absent]

    def diffs(self) -> list[dict[str, str]]:
        rows = [
            {"before_header": p, "after_header": p, "before": "present\n", "after": "absent\n"} for p in self.absent
        ]
        return [diff_of(change) for change in self.directories + self.files] + rows


def check_path(path: str) -> str:
    """Refuse relative paths, `..` and control characters."""
    parts = path.split("/")
    bad = not path.startswith("/") or ".." in parts or len(path) > 4096 or any(ord(c) < 32 for c in path)
    if bad or (path != "/" and path.endswith("/")):
        next_step = "Use an absolute path without '..', line breaks or a trailing slash"
        raise InputError("This path is not valid", found=repr(path[:120]), next_step=next_step)
    return path


def _is_usual(mode: int) -> bool:
    """Whether the owner may do everything that the group may, and the group everything that others may."""
    owner, group, others = mode >> 6 & 7, mode >> 3 & 7, mode & 7
    return not (group & ~owner or others & ~group)


def _corrected_mode(mode: Any) -> str:
    """YAML reads 0400 as 256, so a number has two readings. Usually only one of them is a sensible mode."""
    digits = str(mode).removeprefix("0o")
    readings = [int(digits, 8)] if MODE.fullmatch(digits) else []
    if isinstance(mode, int) and not isinstance(mode, bool) and 0 <= mode <= LARGEST_MODE:
        readings.append(mode)
    likely = [reading for reading in readings if _is_usual(reading)] or readings
    if not likely:
        return 'Use a mode such as "0644"'
    choices = " or ".join(f'mode: "{reading:04o}"' for reading in likely)
    return f"Write {choices}" + (", whichever has the digits that you wrote" if len(likely) > 1 else "")


def parse_mode(mode: Any, path: str) -> int:
    if not isinstance(mode, str) or not MODE.fullmatch(mode):
        found = f"the number {mode}" if isinstance(mode, int) and not isinstance(mode, bool) else repr(str(mode)[:40])
        raise InputError(
            "A file mode must be octal digits in quotes", where=path, found=found, next_step=_corrected_mode(mode)
        )
    return int(mode, 8)


def describe(spec: FileSpec) -> str:
    kind = "directory " if spec.content is None else ""
    return f"{kind}{spec.path} ({spec.mode:04o} {spec.owner}:{spec.group})"


def diff_of(change: FileChange) -> dict[str, str]:
    """The before and after text for --diff. For a secret file, shows only that it changes."""
    path = change.spec.path
    after = f"{change.spec.mode:04o} {change.spec.owner}:{change.spec.group}\n"
    pair = {"before_header": path, "after_header": path}
    if change.kind == "attributes" or change.spec.content is None:
        before = "" if change.kind == "create" else f"{change.before_mode}\n"
        return dict(pair, before=before, after=after)
    if change.spec.secret:
        before = "" if change.old is None else "(secret)\n"
        return dict(pair, before=before, after="(secret, sha256 changed)\n")
    return dict(pair, before=_printable(change.old), after=_printable(change.spec.content))


def _printable(content: bytes | None) -> str:
    if content is None:
        return ""
    if b"\0" in content or len(content) > DIFF_LIMIT:
        return f"({len(content)} bytes, sha256 {hashlib.sha256(content).hexdigest()})\n"
    return content.decode("utf-8", "replace")


def parse_spec(options: dict[str, Any], content: bytes | None) -> FileSpec:
    """Parse the options of one file or directory."""
    path = check_path(options["path"])
    return FileSpec(
        path=path,
        content=content,
        mode=parse_mode(options["mode"], path),
        owner=options["owner"],
        group=options["group"],
        secret=options.get("secret_b64") is not None,
        validate=tuple(options.get("validate") or ()),
        origin=options.get("origin") or "",
    )
