# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of a support bundle, and how they are cut to a size limit and sent from a host. Pure."""

from __future__ import annotations

import base64
import json
import zlib
from collections.abc import Mapping
from dataclasses import dataclass, field

CUT = "[Earlier lines were dropped to keep the size limit]\n"
# The start of the last line of a list that has too many entries, and of the first line of a table.
PARTIAL, TABLE_HEADER = "[Only the ", "NAMESPACE"


@dataclass(frozen=True)
class TimeSpan:
    """In seconds since the epoch."""

    since: float
    until: float

    @classmethod
    def before(cls, now: float, since_seconds: float, until_seconds: float) -> TimeSpan:
        """Each host uses its own clock, because that has stamped its logs. 0 for until_seconds leaves the end open."""
        return cls(now - since_seconds, now - until_seconds if until_seconds else float("inf"))


@dataclass
class BundlePart:
    """What one host or the API contributes."""

    files: dict[str, str] = field(default_factory=dict)
    # What could not be collected, and why.
    gaps: list[str] = field(default_factory=list)

    def pack(self) -> str:
        return base64.b64encode(zlib.compress(json.dumps([self.files, self.gaps]).encode())).decode()

    @classmethod
    def unpack(cls, packed: str) -> BundlePart:
        return cls(*json.loads(zlib.decompress(base64.b64decode(packed))))


def encoded(text: str) -> bytes:
    return text.encode("utf-8", "replace")


def last_lines(text: str, limit: int) -> str:
    """At most `limit` bytes. Only whole lines are kept, because a part of a secret would not be recognized."""
    data = encoded(text)
    if len(data) <= limit:
        return text
    head = CUT + (text[: text.find("\n") + 1] if text.startswith(TABLE_HEADER) else "")
    room = limit - len(encoded(head))
    return "" if room < 0 else head + data[len(data) - room :].partition(b"\n")[2].decode()


def is_cut(text: str) -> bool:
    return not text or text.startswith(CUT) or text.startswith(PARTIAL, text.rfind("\n", 0, -1) + 1)


def total_bytes(files: Mapping[str, str]) -> int:
    return sum(len(encoded(text)) for text in files.values())


def fit(files: Mapping[str, str], limit: int) -> dict[str, str]:
    """Small files stay whole. The large ones share the remaining bytes equally, and keep their newest lines."""
    fitted = {}
    for position, name in enumerate(sorted(files, key=lambda name: len(files[name]))):
        fitted[name] = last_lines(files[name], limit // (len(files) - position))
        limit -= len(encoded(fitted[name]))
    return fitted
