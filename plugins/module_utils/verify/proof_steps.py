# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run proofs as steps that never block. All proofs take turns, so together they last as long as the slowest."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Optional

from ..common import polling
from ..common.report_rows import Row
from ..errors import ApiError, InputError, UnreachableError
from ..kube.admission import is_denial, lacks_service_account
from .checks import PATIENCE_SECONDS, SHORT_PATIENCE_SECONDS
from .cluster import MIN_ROUNDS
from .probe_errors import CONTROLLER_LOG, NO_ACCOUNT

CHECK = "add-on proofs"
POLL_SECONDS = 0.5


@dataclass(frozen=True)
class Obstacle:
    """Why a step is not done. The step is repeated until the same obstacle has lasted for `patience` seconds."""

    found: str
    next_step: str = ""
    patience: float = PATIENCE_SECONDS
    # "warn" if the proof cannot be completed for a reason that is not the add-on's fault.
    status: str = "fail"


Step = Callable[[], Optional[Obstacle]]


@dataclass
class Trial:
    """One statement about an add-on, and the steps that prove it."""

    addon: str
    statement: str
    steps: Sequence[Step]
    obstacle: Obstacle | None = None
    _done: int = 0
    _since: float = 0.0
    _rounds: int = 0

    def advance(self, clock: Callable[[], float]) -> bool:
        """Run steps until one has to wait. Returns whether another round may help."""
        while self._done < len(self.steps):
            before, self.obstacle = self.obstacle, _attempt(self.steps[self._done])
            if self.obstacle is None:
                self._done += 1
                continue
            # Only the patience is compared, because the wording alternates, as between a failed pull and its back-off.
            if before is None or before.patience != self.obstacle.patience:
                self._since, self._rounds = clock(), 0
            self._rounds += 1
            patience = self.obstacle.patience
            return patience > 0 and (clock() - self._since < patience or self._rounds < MIN_ROUNDS)
        return False


def _attempt(step: Step) -> Obstacle | None:
    try:
        return step()
    except (ApiError, UnreachableError) as exc:
        if is_denial(exc.found):
            return Obstacle(exc.found, "Exempt the namespaces quorum-verify-* from the admission policy", 0, "warn")
        if lacks_service_account(exc.found):
            return Obstacle(NO_ACCOUNT, CONTROLLER_LOG)
        return Obstacle(f"{exc.what}: {exc.found}", exc.next_step, SHORT_PATIENCE_SECONDS)
    except InputError as exc:
        return Obstacle(": ".join(filter(None, (exc.what, exc.where, exc.found))), exc.next_step, 0)


def run_trials(
    trials: Sequence[Trial], clock: Callable[[], float], sleep: Callable[[float], None], timeout: float
) -> list[Row]:
    """Return one row for what each add-on has passed, and one for each statement that was not proven."""
    running = list(trials)
    for _attempt in polling.attempts(timeout, POLL_SECONDS, polling.Clock(clock, sleep)):
        running = [trial for trial in running if trial.advance(clock)]
        if not running:
            break
    for trial in running:
        if trial.obstacle:
            trial.obstacle = replace(trial.obstacle, found=f"{trial.obstacle.found} (after {timeout:.0f} s)")
    passed: dict[str, list[str]] = {}
    rows = []
    for trial in trials:
        if obstacle := trial.obstacle:
            verdict = "expected" if obstacle.status == "fail" else "not proven"
            found = f"{verdict}: {trial.statement}; found: {obstacle.found}"
            rows.append(Row(CHECK, trial.addon, obstacle.status, found, obstacle.next_step))
        else:
            passed.setdefault(trial.addon, []).append(trial.statement)
    return [Row(CHECK, addon, "ok", "; ".join(statements)) for addon, statements in passed.items()] + rows
