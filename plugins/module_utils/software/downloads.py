# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe downloads, and check whether a server's response is the expected file. Pure."""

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
# Content types of web pages, such as a proxy's login or error page. A binary or archive never has these.
PAGES = ("text/html", "application/xhtml+xml")
PARTIAL = 206
RANGE_NOT_SATISFIABLE = 416
TOO_MANY_REQUESTS = 429


class HttpAnswer(Protocol):
    """An HTTP response with a readable body."""

    status: int
    headers: Mapping[str, str]

    def read(self, amount: int) -> bytes:
        """Read at most this many bytes; b"" at the end."""


class UnusableAnswerError(Exception):
    """The response is not the file. retry: another attempt may help. keep_part: the partial download is valid."""

    def __init__(self, reason: str, *, retry: bool = False, keep_part: bool = True) -> None:
        super().__init__(reason)
        self.retry = retry
        self.keep_part = keep_part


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


@dataclass(frozen=True)
class ContentRange:
    """The offset of a response's first byte, and the size of the whole file (0 if unknown)."""

    start: int
    total: int


def check_answer(item: Download, answer: HttpAnswer, offset: int) -> ContentRange:
    """Determine which part of the file a response contains. Raises UnusableAnswerError if it is not the file."""
    headers = {name.lower(): value for name, value in answer.headers.items()}
    kind = headers.get("content-type", "").split(";")[0].strip().lower()
    if kind in PAGES:
        raise UnusableAnswerError(f"returned {answer.status} with a web page ({kind}) instead of the file")
    if answer.status == RANGE_NOT_SATISFIABLE:
        raise UnusableAnswerError(f"has fewer than {offset + 1} bytes", retry=True, keep_part=False)
    if answer.status not in (200, PARTIAL):
        raise UnusableAnswerError(
            f"returned {answer.status}", retry=answer.status >= 500 or answer.status == TOO_MANY_REQUESTS
        )
    begins = 0
    if answer.status == PARTIAL:
        found = re.match(r"bytes (\d+)-", headers.get("content-range", ""))
        begins = int(found.group(1)) if found else -1
        if begins != offset:
            raise UnusableAnswerError(f"did not resume at byte {offset}", retry=True, keep_part=False)
    length = headers.get("content-length", "")
    total = begins + int(length) if length.isdigit() else 0
    if item.size and total and total != item.size:
        raise UnusableAnswerError(f"has {total} bytes instead of {item.size}")
    return ContentRange(begins, item.size or total)


def check_content(item: Download, span: ContentRange, size: int, sha256: str) -> None:
    """Verify the received content. Raises UnusableAnswerError when it is incomplete or wrong."""
    if span.total and size < span.total:
        raise UnusableAnswerError(f"stopped after {size} of {span.total} bytes", retry=True)
    if sha256 != item.sha256:
        # The part from an earlier run may belong to another version of the file, so download it again from the start.
        found = f"expected SHA-256 {item.sha256}, found {sha256} ({size} bytes)"
        raise UnusableAnswerError(found, retry=span.start > 0, keep_part=False)


class Opener(Protocol):
    def open(self, url: str, offset: int) -> Any:
        """A context manager that yields an HttpAnswer."""


# Free space that is needed in addition to the downloads.
RESERVE_BYTES = 64 * 1024 * 1024
