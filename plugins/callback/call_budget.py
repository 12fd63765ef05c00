# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Deprecated callback that reports tasks, estimated remote calls and wall time per role and host."""

from __future__ import annotations

DOCUMENTATION = r"""
name: call_budget
type: aggregate
short_description: Report tasks, estimated remote calls and wall time per role and host
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
deprecated:
  removed_in: 99.0.0
  why: Ansible's callback API does not expose connection activity, so remote calls can only be estimated.
  alternative: Use the C(ansible.posix.profile_tasks) and C(ansible.posix.profile_roles) callbacks for timings.
description:
  - For every role and host, counts the tasks that ran, were skipped, changed something or failed, and the handlers that
    reported a change.
  - Estimates one call for each module run, including each loop item and each retry. Calls that use the C(local)
    connection are counted separately, as calls on the Ansible host.
  - Records no command lines, arguments or results.
  - Prints a table at the end of the run, and also writes the report as JSON if O(output_path) is set.
options:
  output_path:
    description:
      - Path of the JSON report. Its directory is created if necessary.
      - If empty, no file is written.
    type: str
    default: ""
    env:
      - name: ANSIBLE_CALL_BUDGET_OUTPUT
    ini:
      - section: callback_call_budget
        key: output_path
  hosts_shown:
    description: Number of hosts to show in the table, starting with those that have the most remote calls.
    type: int
    default: 10
    env:
      - name: ANSIBLE_CALL_BUDGET_HOSTS
    ini:
      - section: callback_call_budget
        key: hosts_shown
requirements:
  - enabled in the configuration (C(callbacks_enabled = quorum.kubeadm.call_budget))
notes:
  - A role's wall time is the time during which at least one of its tasks was running on any host.
  - The estimate is too low for actions that need several round trips, such as M(ansible.builtin.copy), and when
    pipelining is disabled.
  - Bytes and the duration of calls are not measured. The table shows C(-) for them, and the JSON keys C(bytes_sent),
    C(bytes_received) and C(call_seconds) are always 0.
"""

EXAMPLES = r"""
# ansible.cfg:
# [defaults]
# callbacks_enabled = quorum.kubeadm.call_budget
# [callback_call_budget]
# output_path = call_budget.json
#
# For one run:
# ANSIBLE_CALLBACKS_ENABLED=quorum.kubeadm.call_budget ANSIBLE_CALL_BUDGET_OUTPUT=call_budget.json \
#   ansible-playbook quorum.kubeadm.site -i INVENTORY
"""

import json
import os
import time
from typing import Any

from ansible import context
from ansible.playbook.handler import Handler
from ansible.plugins.callback import CallbackBase

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.atomic_write import write_file
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.call_budget import totals
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.call_budget.estimate import runs_module

LOCALHOST = ("localhost", "127.0.0.1", "::1")


def role_of(task: Any) -> str:
    """Ansible names a role's task "role : name", or "role : action" if the task has no name."""
    try:
        prefix: str = task.get_name(include_role_fqcn=False).removesuffix(task.name or task.action)
    except TypeError:  # The name of an include_role task never has the prefix, and takes no such argument.
        return totals.NO_ROLE
    return prefix.removesuffix(" : ") or totals.NO_ROLE


class CallbackModule(CallbackBase):
    """Collects task results and reports their totals at the end of each playbook."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "quorum.kubeadm.call_budget"
    CALLBACK_NEEDS_ENABLED = True

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self._playbooks = iter(context.CLIARGS.get("args") or ())
        self._variable_manager: Any = None
        self._reset()

    def _reset(self) -> None:
        self._began = time.monotonic()
        # A host runs one task at a time. This holds each busy host's task ID and start time.
        self._running: dict[str, tuple[str, float]] = {}
        self._names: dict[str, str] = {}
        self._runs: list[totals.TaskRun] = []
        # Each module run as (target host, role, task ID, the task's `connection` keyword).
        self._module_runs: list[tuple[str, str, str, str]] = []

    def v2_playbook_on_start(self, playbook: Any) -> None:  # noqa: ARG002 - Ansible's signature
        self._reset()

    def v2_playbook_on_play_start(self, play: Any) -> None:
        self._variable_manager = play.get_variable_manager()

    def v2_runner_on_start(self, host: Any, task: Any) -> None:
        task_id = f"{task.get_path()} {task.get_name()}"
        self._running[host.get_name()] = task_id, time.monotonic()
        self._names[task_id] = task.get_name()

    def v2_runner_on_ok(self, result: Any) -> None:
        self.task_finished(result, "changed" if result.is_changed() else "ok")

    def v2_runner_on_skipped(self, result: Any) -> None:
        self.task_finished(result, "skipped")

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        self.task_finished(result, "ignored" if ignore_errors else "failed")

    def v2_runner_on_unreachable(self, result: Any) -> None:
        self.task_finished(result, "unreachable")

    def v2_runner_item_on_ok(self, result: Any) -> None:
        self._count_call(result)

    def v2_runner_item_on_failed(self, result: Any) -> None:
        self._count_call(result)

    def v2_runner_retry(self, result: Any) -> None:
        self._count_call(result)

    def _count_call(self, result: Any) -> None:
        task, host = result.task, result.host.get_name()
        if runs_module(task.action, result.result):
            task_id, _start = self._running.get(host, ("", 0.0))
            self._module_runs.append((str(task.delegate_to or host), role_of(task), task_id, str(task.connection)))

    def task_finished(self, result: Any, outcome: str) -> totals.TaskRun:
        """Record a task's final result on one host."""
        task, host, now = result.task, result.host.get_name(), time.monotonic()
        # A loop's items have been counted already.
        if outcome != "skipped" and not (task.loop or task.loop_with):
            self._count_call(result)
        task_id, start = self._running.pop(host, ("", now))
        self._runs.append(totals.TaskRun(host, role_of(task), task_id, outcome, start, now, isinstance(task, Handler)))
        return self._runs[-1]

    def host_variable(self, variable: str) -> dict[str, str]:
        """The untemplated value of an inventory variable, for each host that has it set.

        This covers the whole inventory, because a task can be delegated to a host outside --limit.
        """
        hostvars = self._variable_manager.get_vars()["hostvars"] if self._variable_manager else {}
        found = {str(name): untemplated(hostvars, name).get(variable) for name in hostvars}
        return {name: str(value) for name, value in found.items() if value}

    def calls(self) -> list[totals.ConnectionCall]:
        """Estimate one call per module run."""
        connections = dict.fromkeys(LOCALHOST, "local") | self.host_variable("ansible_connection")
        return [
            totals.ConnectionCall(host, role, task, connections.get(host, keyword).rpartition(".")[2] != "local")
            for host, role, task, keyword in self._module_runs
        ]

    def v2_playbook_on_stats(self, stats: Any) -> None:  # noqa: ARG002 - Ansible's signature
        wall = time.monotonic() - self._began
        report = totals.aggregate(self._runs, self.calls(), self._names, wall)
        report["playbook"] = os.path.basename(next(self._playbooks, ""))
        self._display.banner("CALL BUDGET")
        for line in totals.table(report, self.get_option("hosts_shown")):
            self._display.display(line)
        if path := self.get_option("output_path"):
            self._write(os.path.expanduser(path), report)

    def _write(self, path: str, report: dict[str, Any]) -> None:
        try:
            os.makedirs(os.path.dirname(os.path.abspath(path)), exist_ok=True)
            write_file(path, json.dumps(report, indent=1), None)
        except OSError as exc:
            self._display.warning(f"call_budget could not write its report to {path}: {exc.strerror}.")
