# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the debian_upgrade module until the upgrade has ended, across lost connections and the change of Python."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import THEN_RERUN, NextStep, Shell
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.os_release.debian_checks import SYSTEM_PYTHON
from ansible_collections.quorum.kubeadm.plugins.module_utils.os_release.debian_upgrade import LOG
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.reconnecting import ReconnectingAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.run_lock_guard import FencedAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.unreachable_hosts import problem_of

# How long the upgrade may take, and how long the machine may fail to run a module meanwhile.
UPGRADE_SECONDS, SILENT_SECONDS, PAUSE_SECONDS = 7200.0, 1200.0, 3.0
# Ansible would otherwise keep using the /usr/bin/python3.11 that it has discovered. The inventory's choice still wins.
INTERPRETER = {"discovered_interpreter_python": SYSTEM_PYTHON}


def follow(
    attempt: Callable[[bool], dict[str, Any]], factor: float, clock: polling.Clock = polling.SYSTEM_CLOCK
) -> dict[str, Any]:
    """`attempt` runs the module once, and is told whether it may start the upgrade."""
    has_started, began = False, clock.now()
    answered = began
    for number in polling.attempts(UPGRADE_SECONDS * factor, PAUSE_SECONDS, clock):
        result = attempt(not has_started)
        # Once apt may be running, any other failure can come from a half-replaced Python.
        if "error" in result or (number == 0 and result.get("failed") and not result.get("unreachable")):
            return result
        if result.get("waiting"):
            has_started, answered = True, clock.now()
        elif not (result.get("failed") or result.get("unreachable")):
            return result | {"changed": has_started or result["changed"]}
        elif clock.now() - answered > SILENT_SECONDS * factor:
            break
    raise UnreachableError(
        f"The upgrade to Debian 13 has not ended after {clock.now() - began:.0f} s, and may still be running",
        found=result.get("waiting") or problem_of(result)[1],
        next_step=NextStep("Do not reboot the machine. Check ", Shell(f"tail {LOG}"), " on it, ", THEN_RERUN),
    )


class ActionModule(ReconnectingAction, FencedAction):
    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        self.validate_argument_spec({})
        variables = dict(task_vars or {})
        variables["ansible_facts"] = {**variables.get("ansible_facts", {}), **INTERPRETER}
        try:
            ended = follow(
                lambda starts: self.try_module("debian_upgrade", {"start": starts}, variables), self.timeout_factor
            )
        except UnreachableError as exc:
            return result | {"failed": True, **exc.result()}
        return result | ended | ({"ansible_facts": INTERPRETER} if ended.get("changed") else {})
