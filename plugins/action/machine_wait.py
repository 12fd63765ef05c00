# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the machine_wait module again and again, across lost connections, until the machine is in the wanted state."""

from __future__ import annotations

import re
import time
from collections.abc import Callable
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import THEN_RERUN, NextStep, Shell
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import UnreachableError
from ansible_collections.quorum.kubeadm.plugins.modules.machine_wait import SPEC
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.reconnecting import ReconnectingAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.unreachable_hosts import problem_of

PAUSE_SECONDS = 2.0
# Waiting does not correct the password for become, and repeating it could lock the account.
WRONG_PASSWORD = re.compile(r"(?:Incorrect|Missing) \w+ password")
TIMED_OUT = {
    "responding": ("The machine did not respond", "Power it on or check its console"),
    "healthy": ("The machine did not come back", "Check its console"),
    "stopped": ("The machine did not shut down", NextStep("Check ", Shell("systemctl list-jobs"), " on it")),
}


def wait(
    attempt: Callable[[int], dict[str, Any]],
    state: str,
    seconds: float,
    clock: Callable[[], float] = time.monotonic,
    sleep: Callable[[float], None] = time.sleep,
) -> dict[str, Any]:
    """`attempt` runs the module once, and is told how many seconds are left."""
    began = clock()
    for _number in polling.attempts_until(began + seconds, PAUSE_SECONDS, polling.Clock(clock, sleep)):
        result = attempt(max(int(began + seconds - clock()), 1))
        # Any other failure comes from a machine that is going down or still booting.
        if "error" in result or (state == "responding" and WRONG_PASSWORD.search(str(result.get("msg")))):
            return result
        if result.get("unreachable") if state == "stopped" else not (result.get("failed") or result.get("waiting")):
            return {"changed": False, "seconds": round(clock() - began, 1)}
    what, step = TIMED_OUT[state]
    raise UnreachableError(
        f"{what} within {seconds:g} s",
        found=result.get("waiting") or problem_of(result)[1],
        next_step=NextStep(step, ", ", THEN_RERUN),
    )


class ActionModule(ReconnectingAction):
    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        options = plain(self.validate_argument_spec(SPEC)[1])
        if self._task.check_mode:
            return result | {"changed": False, "seconds": 0.0}

        def attempt(seconds: int) -> dict[str, Any]:
            return self.try_module("machine_wait", options | {"timeout": seconds}, task_vars)

        try:
            return result | wait(attempt, options["state"], options["timeout"] * self.timeout_factor)
        except UnreachableError as exc:
            return result | {"failed": True, **exc.result()}
