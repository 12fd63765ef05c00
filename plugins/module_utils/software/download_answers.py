# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check whether a server's response is the expected file. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Protocol

from .downloads import Download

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
