# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe downloads, and read checksum files. Pure."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Protocol
from urllib.parse import urlsplit

from ..errors import InputError

SHA256 = re.compile(r"[0-9a-f]{64}")
RELATIVE = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.+-]*(/[A-Za-z0-9_][A-Za-z0-9_.+-]*)*")


@dataclass(frozen=True)
class Download:
    """A file to download."""

    # Relative to the target directory.
    path: str
    urls: tuple[str, ...]
    # If it is empty, the checksum is read from one of sums_urls.
    sha256: str
    # 0: unknown.
    size: int = 0
    sums_urls: tuple[str, ...] = ()
    # Target paths by archive member. If this is empty, the file itself is the binary.
    unpack: Mapping[str, str] = field(default_factory=dict)


def parse_downloads(rows: Sequence[Mapping[str, Any]]) -> list[Download]:
    """Parse a task's arguments strictly, because they control which files are written as root."""
    parsed = [_parse(row) for row in rows]
    paths = [path for item in parsed for path in (item.path, *item.unpack.values())]
    twice = sorted({path for path in paths if paths.count(path) > 1})
    if twice:
        raise InputError("Two downloads have the same path", found=", ".join(twice), next_step="Correct `files`")
    return parsed


def _parse(row: Mapping[str, Any]) -> Download:
    path, sha256 = str(row.get("path") or ""), str(row.get("sha256") or "")
    urls, sums = ([str(url) for url in row.get(name) or []] for name in ("urls", "sums_urls"))
    unpack = {str(member): str(target) for member, target in (row.get("unpack") or {}).items()}
    for value in (path, *unpack.values()):
        if not RELATIVE.fullmatch(value):
            raise InputError("Invalid relative path", found=repr(value[:120]), next_step="Correct `path`")
    if not SHA256.fullmatch(sha256) and (sha256 or not sums):
        raise InputError(
            "A download needs a checksum",
            where=path,
            found=f"sha256 {sha256[:80]!r}",
            next_step="Set the upstream SHA-256 checksum, as 64 hexadecimal digits",
        )
    for url in (*urls, *sums):
        if urlsplit(url).scheme not in ("http", "https") or not urlsplit(url).hostname:
            raise InputError("Invalid download URL", where=path, found=repr(url[:200]), next_step="Use https")
    if not urls:
        raise InputError("A download needs a URL", where=path, next_step="List at least one in `urls`")
    return Download(path, tuple(urls), sha256, int(row.get("size") or 0), tuple(sums), unpack)


def checksum_in(text: str, name: str) -> str:
    """Find a file's SHA-256 in an upstream checksum file, which holds a list of sums and names or a single sum."""
    listed = re.findall(r"^([0-9a-f]{64})[ \t]+[*]?(?:\./)?(\S+)[ \t]*$", text, re.MULTILINE)
    for sha256, path in listed:
        if path.rsplit("/", 1)[-1] == name:
            return str(sha256)
    alone = re.fullmatch(r"\s*([0-9a-f]{64})\s*", text)
    return alone.group(1) if alone else ""


def partial_path(path: str) -> str:
    """The path of an incomplete download: in the same directory, so that the rename is atomic."""
    folder, name = os.path.split(path)
    return os.path.join(folder, f".{name}.part")


class Opener(Protocol):
    def open(self, url: str, offset: int) -> Any:
        """A context manager that yields an HttpAnswer."""


# Free space that is needed in addition to the downloads.
RESERVE_BYTES = 64 * 1024 * 1024
