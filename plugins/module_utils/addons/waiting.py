# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait for the cluster, and say what for."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from ..common import polling
from ..common.next_steps import THEN_RERUN, NextStep
from ..errors import KubeadmError

FIRST_PAUSE, LONGEST_PAUSE = 0.25, 3.0
REPORT_SECONDS = 30.0
SHOWN = 5


@dataclass(frozen=True)
class NotReady:
    """Something that is not ready yet."""

    found: str
    next_step: str = ""
    # The number of pods that still have to be updated or become ready.
    remaining: int = 0
    # Waiting does not help.
    final: bool = False


def first_few(texts: Sequence[str], separator: str = "; ") -> str:
    return separator.join(texts[:SHOWN]) + (f" and {len(texts) - SHOWN} more" if len(texts) > SHOWN else "")


@dataclass(frozen=True)
class Waiter:
    """seconds: the limit without progress. checkpoint: raises if the run must stop."""

    seconds: float
    report: Callable[[str], None] = lambda _text: None
    checkpoint: Callable[[], None] = lambda: None
    clock: Callable[[], float] = time.monotonic
    sleep: Callable[[float], None] = time.sleep
    # The variable that raises the limit.
    setting: str = "addon_wait_seconds"

    def until(self, subject: str, failure: str, probe: Callable[[], Sequence[NotReady]]) -> None:
        """Call `probe` until it finds nothing. Progress restarts the limit, because a rollout can take hours."""
        since = reported = self.clock()
        least, said = float("inf"), ""
        for _attempt in polling.attempts_with_pauses(polling.backoff(FIRST_PAUSE, LONGEST_PAUSE), self.sleep):
            self.checkpoint()
            obstacles = sorted(probe(), key=lambda one: not one.final)
            if not obstacles:
                return
            now, left = self.clock(), sum(1 + one.remaining for one in obstacles)
            since, least = (now, left) if left < least else (since, least)
            found = first_few([one.found for one in obstacles])
            if obstacles[0].final or now - since >= self.seconds:
                waited = "" if obstacles[0].final else f" after {self.seconds:.0f} s ({self.setting})"
                step = obstacles[0].next_step or NextStep("Fix the cause, ", THEN_RERUN)
                raise KubeadmError(f"{failure}{waited}", where=subject, found=found, next_step=step)
            if found != said and now - reported >= REPORT_SECONDS:
                self.report(f"{subject}: waiting: {found}")
                reported, said = now, found
