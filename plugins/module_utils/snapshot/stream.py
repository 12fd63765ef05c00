# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stream a snapshot from etcd's JSON gateway, which sends one JSON object per line, each with a database chunk."""

from __future__ import annotations

import base64
import json
import time
from collections.abc import Callable, Iterator
from typing import Any, Protocol

from ..common.next_steps import RUN_THIS_AGAIN, NextStep, Shell
from ..errors import ApiError, UnreachableError
from ..etcd.client import open_post, tls_context, to_int

PATH = "/v3/maintenance/snapshot"
BLOCK = 1 << 18
# etcd sends 32 KiB per line. A much longer line is not snapshot data and must not exhaust memory.
LONGEST_LINE = 1 << 24


class Readable(Protocol):
    """The body of a response."""

    def read1(self, size: int) -> bytes:
        """The data that has arrived, up to this size. Empty at the end."""


def lines(body: Readable, expired: Callable[[], bool]) -> Iterator[bytes]:
    """Yield the lines as they arrive. Raises OSError when it takes too long."""
    rest = b""
    while block := body.read1(BLOCK):
        if expired():
            raise OSError("it took longer than wait_seconds")
        *whole, rest = (rest + block).split(b"\n")
        yield from whole
        if len(rest) > LONGEST_LINE:
            raise OSError(f"a line of more than {LONGEST_LINE} bytes")
    if rest:
        yield rest


def pieces(body: Iterator[bytes], where: str) -> Iterator[bytes]:
    """Decode the database chunks. Raises if etcd reports an error or the stream is truncated."""
    left = -1
    for line in body:
        response = _object(line)
        result = response.get("result")
        if not isinstance(result, dict):
            error = response.get("error")
            found = error.get("message") if isinstance(error, dict) else error or line[:200].decode("utf-8", "replace")
            raise ApiError("etcd aborted the snapshot", where=where, found=str(found))
        left = to_int(result.get("remaining_bytes"))
        yield base64.b64decode(result.get("blob") or "")
    if left:
        found = "nothing" if left < 0 else f"{left} bytes are missing"
        raise UnreachableError(
            "The snapshot is incomplete",
            where=where,
            found=found,
            next_step=NextStep("Check etcd on that host, then ", RUN_THIS_AGAIN),
        )


def _object(line: bytes) -> dict[str, Any]:
    try:
        value = json.loads(line)
    except ValueError:
        return {}
    return value if isinstance(value, dict) else {}


def snapshot(url: str, files: tuple[str, str, str], stall: float, seconds: float) -> Iterator[bytes]:
    """Stream a snapshot. `files` is (CA, cert, key), `stall` the idle timeout, and `seconds` the overall timeout."""
    context, deadline = tls_context(*files), time.monotonic() + seconds
    try:
        with open_post(context, url.rstrip("/") + PATH, b"{}", stall) as response:
            if response.status != 200:
                text = response.read(2000).decode("utf-8", "replace")
                raise ApiError("etcd refused to send a snapshot", status=response.status, where=url, found=text)
            yield from pieces(lines(response, lambda: time.monotonic() > deadline), url)
    except OSError as exc:
        raise UnreachableError(
            "etcd stopped sending the snapshot",
            where=url,
            found=str(exc) or type(exc).__name__,
            next_step=NextStep(
                "Check etcd on that host: ", Shell("journalctl -u etcd"), " or, for a static pod, /var/log/pods"
            ),
        ) from exc
