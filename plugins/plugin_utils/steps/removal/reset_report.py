# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Print the results of a reset as one table, and fail if a host is not clean.

Prints one table with the results of `node_reset` on all hosts. Runs on the controller and connects to nothing. Use it
with `run_once`.

Options:
    hosts: The hosts to report on.
    registers: Variables with the registered results. The last one is used, unless an earlier one shows that the host
        was unreachable.
    before: Set to true before the reset. Then the module fails only if a host was refused, and prints only such hosts.
        In check mode it also prints the steps.

Results:
    states: The result by host, which is `blank`, `reset`, `planned`, `leftovers`, `failed` or `unreachable`.
    msg: A summary.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible import constants

from ansible_collections.quorum.kubeadm.plugins.module_utils.reset.request import (
    HostResult,
    host_result,
    report,
    summary,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.findings_display import table_width
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction

SPEC: dict[str, Any] = {
    "hosts": {"type": "list", "elements": "str", "required": True},
    "registers": {"type": "list", "elements": "str", "required": True},
    "before": {"type": "bool", "default": False},
}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        hostvars, planned = task_vars["hostvars"], options["before"]
        registered = {name: self._result(hostvars[name], options["registers"]) for name in options["hosts"]}
        results = [host_result(name, of_host, planned=planned) for name, of_host in registered.items()]
        # An unreachable host does not block the others. In check mode it fails here, because no later report follows.
        stops = [item for item in results if not item.is_success and not (planned and item.state == "unreachable")]
        failed = bool(stops) or (self._task.check_mode and not all(item.is_success for item in results))
        if failed or self._task.check_mode or not planned:
            steps = {name: of_host.get("steps") or [] for name, of_host in registered.items() if planned}
            self._show(results, steps, failed)
        states = {item.host: item.state for item in results}
        return {"failed": failed, "states": states, "msg": summary(results)}

    def _show(self, results: list[HostResult], steps: dict[str, list[str]], failed: bool) -> None:
        width = table_width(self._display)
        color = constants.COLOR_ERROR if failed else constants.COLOR_OK
        self.messages.display(report(results, steps, width), color=color)

    def _result(self, variables: Any, registers: list[str]) -> dict[str, Any]:
        """An earlier success must not stand in for a task that did not run."""
        results = [plain(variables.get(register) or {}) for register in registers]
        return next((result for result in results if result.get("unreachable")), results[-1])
