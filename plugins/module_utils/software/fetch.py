# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Download files: verified by checksum, resumed after an interruption, and renamed only when they are complete."""

from __future__ import annotations

import hashlib
import http.client
import os
import time
from collections.abc import Callable, Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from typing import Optional
from urllib.error import HTTPError, URLError

from ..common import polling
from ..common.next_steps import THEN_RERUN, NextStep
from ..errors import RefusedError, UnreachableError
from ..host.atomic_write import flushing_stream, make_folders, move, sync_path
from ..host.file_cache import file_sha256
from .download_answers import UnusableAnswerError, check_answer, check_content
from .downloads import RESERVE_BYTES, Download, Opener, checksum_in, partial_path

BLOCK = 256 * 1024
# Attempts for each URL. Each continues where the last one stopped.
ATTEMPTS = 3
PAUSE = 1.0
PARALLEL = 4
SUMS_LIMIT = 1 << 20

Progress = Optional[Callable[[Download, int], None]]


@dataclass(frozen=True)
class FetchedFile:
    """A file that is now present. received: the number of bytes downloaded."""

    path: str
    # Empty if the file existed before.
    url: str = ""
    received: int = 0
    seconds: float = 0.0


class Fetcher:
    """Downloads files to one directory. `opener` opens a URL at an offset."""

    def __init__(
        self, opener: Opener, directory: str, *, known: Mapping[str, str] | None = None, progress: Progress = None
    ) -> None:
        self.opener = opener
        self.directory = directory
        self.known = known or {}
        self.progress = progress

    def missing(self, downloads: Iterable[Download]) -> list[Download]:
        """The files that do not exist with the right checksum. Without a known checksum a file counts as missing."""
        return [item for item in downloads if not item.sha256 or self._present(item) != item.sha256]

    def fetch(self, downloads: list[Download], parallel: int = PARALLEL) -> list[FetchedFile]:
        """Download all files. One error lists all that failed; the others are kept."""
        missing = self.missing(downloads)
        self._require_space(missing)
        with ThreadPoolExecutor(max_workers=parallel) as pool:
            outcomes = list(pool.map(self._fetch_file, missing))
        wrong = [outcome for outcome in outcomes if isinstance(outcome, str)]
        if wrong:
            raise UnreachableError(
                f"{len(wrong)} of {len(downloads)} files could not be downloaded. No service was changed",
                where=self.directory,
                found="; ".join(wrong),
                next_step=NextStep("Fix these problems, ", THEN_RERUN, ". Finished downloads are kept"),
            )
        fetched = {item.path: found for item, found in zip(missing, outcomes) if isinstance(found, FetchedFile)}
        return [fetched.get(item.path) or FetchedFile(item.path) for item in downloads]

    def _path(self, relative: str) -> str:
        return os.path.join(self.directory, relative)

    def _present(self, item: Download) -> str:
        """The checksum of the existing file; "" when there is none."""
        path = self._path(item.path)
        if path in self.known:
            return self.known[path]
        try:
            return file_sha256(path)
        except OSError:
            return ""

    def _require_space(self, missing: list[Download]) -> None:
        if not missing:
            return
        make_folders(self.directory)
        info = os.statvfs(self.directory)
        free, needed = info.f_bavail * info.f_frsize, sum(item.size for item in missing) + RESERVE_BYTES
        if free < needed:
            raise RefusedError(
                "There is not enough space for the downloads",
                where=self.directory,
                found=f"{free >> 20} MiB free, {needed >> 20} MiB needed",
                next_step="Free up disk space, or use another directory",
            )

    def _fetch_file(self, item: Download) -> FetchedFile | str:
        """Download a file from the first URL that works. Otherwise returns the problem at each URL."""
        began, problems = time.monotonic(), []
        make_folders(os.path.dirname(self._path(item.path)))
        try:
            known = item if item.sha256 else replace(item, sha256=published_sum(self.opener, item))
            for url in item.urls:
                try:
                    received = self._fetch_from(known, url)
                    return FetchedFile(item.path, url, received, round(time.monotonic() - began, 2))
                except UnusableAnswerError as exc:
                    problems.append(f"{url} {exc}")
        except UnusableAnswerError as exc:
            problems.append(str(exc))
        return f"{item.path}: {' | '.join(problems)}"

    def _fetch_from(self, item: Download, url: str) -> int:
        """Download from one URL, with retries. Returns the number of bytes."""
        received, part = [0], self._path(partial_path(item.path))
        for attempt in polling.attempts_with_pauses(PAUSE * number for number in range(1, ATTEMPTS)):
            try:
                self._attempt(item, url, part, received)
                break
            except UnusableAnswerError as exc:
                if not exc.keep_part and os.path.exists(part):
                    os.unlink(part)
                if not exc.retry or attempt == ATTEMPTS - 1:
                    raise
            except (OSError, http.client.HTTPException) as exc:
                if attempt == ATTEMPTS - 1:
                    raise UnusableAnswerError(_reason(exc)) from exc
        return received[0]

    def _attempt(self, item: Download, url: str, part: str, received: list[int]) -> None:
        offset, digest = _read_part(part)
        with self.opener.open(url, offset) as answer:
            span = check_answer(item, answer, offset)
            if not span.start:
                offset, digest = 0, hashlib.sha256()
            flags = os.O_WRONLY | os.O_CREAT | os.O_NOFOLLOW | (os.O_APPEND if offset else os.O_TRUNC)
            with flushing_stream(os.open(part, flags, 0o600)) as target:
                for block in iter(lambda: answer.read(BLOCK), b""):
                    target.write(block)
                    digest.update(block)
                    offset += len(block)
                    received[0] += len(block)
                    # Stop a server that sends more than expected before it fills the disk.
                    if span.total and offset > span.total:
                        raise UnusableAnswerError(f"sent more than {span.total} bytes", keep_part=False)
                    if self.progress:
                        self.progress(item, offset)
        check_content(item, span, offset, digest.hexdigest())
        # Does not use atomic_write.new_file, so that a killed download can be resumed.
        os.chmod(part, 0o644)
        sync_path(part)
        move(part, self._path(item.path))


def published_sum(opener: Opener, item: Download) -> str:
    """Fetch a file's checksum from upstream, for files that are not in the collection's table."""
    problems, name = [], os.path.basename(item.path)
    for url in item.sums_urls:
        try:
            with opener.open(url, 0) as answer:
                check_answer(replace(item, size=0), answer, 0)
                found = checksum_in(answer.read(SUMS_LIMIT).decode("utf-8", "replace"), name)
            if found:
                return found
            problems.append(f"{url} has no checksum for {name}")
        except UnusableAnswerError as exc:
            problems.append(f"{url} {exc}")
        except (OSError, http.client.HTTPException) as exc:
            problems.append(f"{url} {_reason(exc)}")
    raise UnusableAnswerError(" | ".join(problems))


def size_of(opener: Opener, item: Download) -> int:
    """The file's size from the first server that reports it; 0 when unknown. The file is not downloaded."""
    for url in item.urls:
        try:
            with opener.open(url, 0) as answer:
                return check_answer(item, answer, 0).total
        except (UnusableAnswerError, OSError, http.client.HTTPException):
            continue
    return 0


def _read_part(part: str) -> tuple[int, hashlib._Hash]:
    """The size and the checksum so far of an incomplete download."""
    digest, size = hashlib.sha256(), 0
    try:
        with open(part, "rb", buffering=0) as stream:
            while block := stream.read(BLOCK):
                digest.update(block)
                size += len(block)
    except OSError:
        pass
    return size, digest


def _reason(exc: Exception) -> str:
    if isinstance(exc, HTTPError):
        return f"returned {exc.code} {exc.reason}"
    reason = exc.reason if isinstance(exc, URLError) else exc
    return f"did not respond: {getattr(reason, 'strerror', None) or reason}"
