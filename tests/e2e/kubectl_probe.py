# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe the API as a user at a shell does: with a new kubectl process each time, which reads the kubeconfig again."""

from __future__ import annotations

import collections
import json
import os
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.probe_report import Gap, longest_gap
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.prober import ticks
from lab.background import in_background

RATE = 4.0
# A process is killed after this time, and counts as failed.
KILL_SECONDS = 5.0
ANNOTATION = "e2e/kubectl-probe"


@dataclass(frozen=True)
class Attempt:
    """One kubectl process. `error` is empty if it succeeded."""

    start: float
    end: float
    error: str


@dataclass
class KubectlProbe:
    """The processes that have exited so far. All times are from time.monotonic(). It can be read while probing."""

    began: float
    ended: float | None = None
    attempts: list[Attempt] = field(default_factory=list)

    @property
    def successes(self) -> list[float]:
        """When each successful process exited."""
        return sorted(attempt.end for attempt in self.attempts if not attempt.error)

    @property
    def errors(self) -> collections.Counter[str]:
        """How often each error occurred."""
        return collections.Counter(attempt.error for attempt in self.attempts if attempt.error)

    def longest_gap(self, begin: float | None = None, end: float | None = None) -> Gap:
        """The longest time without a success in this period, by default since probing began. It is at least 1/rate."""
        if end is None:
            end = time.monotonic() if self.ended is None else self.ended
        return longest_gap(self.successes, self.began if begin is None else begin, end)

    def first_success_after(self, moment: float) -> float | None:
        """The earliest exit of a successful process that started after `moment`, or None if there is none."""
        return min((one.end for one in self.attempts if not one.error and one.start >= moment), default=None)


@contextmanager
def kubectl_probing(
    kubectl: Path, kubeconfig: Path, *, rate: float = RATE, write: bool = False, kill_seconds: float = KILL_SECONDS
) -> Iterator[KubectlProbe]:
    """Start `rate` processes per second until the block exits. One that hangs does not delay the next.

    Each lists the nodes. With `write`, each changes an annotation of the namespace `default` instead.
    """
    probe = KubectlProbe(time.monotonic())
    started: list[Future[None]] = []

    def attempt(words: Sequence[str]) -> None:
        start = time.monotonic()
        error = _error_of([str(kubectl), f"--kubeconfig={kubeconfig}", *words], home, kill_seconds)
        probe.attempts.append(Attempt(start, time.monotonic(), error))

    def start_until_stopped(stop: threading.Event) -> None:
        started.extend(
            pool.submit(attempt, _write() if write else ("get", "nodes", "--output=name"))
            for _tick in ticks(stop, probe.began, rate, 0)
        )

    with (
        tempfile.TemporaryDirectory(prefix="kubectl-probe-") as home,
        ThreadPoolExecutor(max_workers=int(2 * rate * kill_seconds) + 1) as pool,
        in_background(start_until_stopped),
    ):
        try:
            yield probe
        finally:
            probe.ended = time.monotonic()
    # A kubectl that cannot be started is an error in the test, not an outage.
    for future in started:
        future.result()


def _write() -> tuple[str, ...]:
    # The API server does not store a patch that changes nothing.
    patch = {"metadata": {"annotations": {ANNOTATION: str(time.monotonic_ns())}}}
    return "patch", "namespace", "default", "--type=merge", f"--patch={json.dumps(patch)}"


def _error_of(argv: Sequence[str], home: str, seconds: float) -> str:
    # This environment has no proxy settings, and keeps kubectl away from the user's preferences and cache.
    env = {"PATH": os.environ["PATH"], "HOME": home}
    try:
        done = subprocess.run(
            argv, env=env, stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8", timeout=seconds, check=False
        )
    except subprocess.TimeoutExpired:
        return f"no answer within {seconds:g} s"
    return (done.stderr.strip().rpartition("\n")[2] or f"status {done.returncode}") if done.returncode else ""
