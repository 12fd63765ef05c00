# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Base class for the step that plans an operation."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any, ClassVar

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.order import RollOptions
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.snapshot import ClusterSnapshot, Machine
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.findings_display import show_plan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.old_names import add_old_results
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import PREFLIGHT_FACTS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.keys import check_keys
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.second_manifests import check_second_manifests
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import specs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.drain_options import drain_warnings
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.extra_variables import read_extra_variables
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.option_values import (
    OptionVariables,
    running_playbook,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.roll_options import read_pools


class PlaybookStep(PlanAction):
    """A step that reads the shared options of the running playbook, so that its task need not pass them."""

    SPEC: ClassVar[dict[str, Any]] = {}

    def option(self, name: str, task_vars: Mapping[str, Any]) -> Any:
        """Return the option's value or its default. None if it has neither, or if the playbook does not declare it."""
        playbook = running_playbook(task_vars)
        declared = specs.accepted_options(playbook).get(name)
        if declared is None:
            return None
        given = OptionVariables(task_vars, read_extra_variables(self._loader))
        return given.value(name, playbook, playbook, self._templar.template, declared.get("default"))

    def selection(self, task_vars: Mapping[str, Any]) -> tuple[str, ...] | None:
        """The option `nodes`. An empty value stays an empty name, so that the plan refuses it."""
        nodes = self.option("nodes", task_vars)
        return None if nodes is None else tuple(as_names(nodes)) or ("",)

    def roll_options(self, snapshot: ClusterSnapshot[Machine], task_vars: Mapping[str, Any]) -> RollOptions:
        hostvars = task_vars["hostvars"]
        return RollOptions(
            nodes=self.selection(task_vars),
            until=str(self.option("roll_until", task_vars) or ""),
            allow_downtime=bool(self.option("allow_downtime", task_vars)),
            pools=read_pools(snapshot.by_name, task_vars),
            drain_policy=self.option("drain_policy", task_vars) or "fail",
            drain_warnings=[finding for node in snapshot.nodes for finding in drain_warnings([node.name], hostvars)],
        )


class OperationStep(PlaybookStep):
    """Prints the plan that `plan_operation` returns, and fails if one of its findings is fatal.

    The step of a rolling operation needs no more than this, after tasks/inspect.yml:

        class Step(OperationStep):
            def plan_operation(self, _options, task_vars):
                snapshot = read_snapshot(task_vars)
                options = self.roll_options(snapshot, task_vars)
                return plan_roll(snapshot, options, snapshot.nodes, title="Trim the disks", step="run fstrim")

    The playbook registers the result as __plan, and imports tasks/schedule.yml.

    Results:
        findings: The warnings and the fatal problems.
        plan: The plan's values.
        members: The loop of tasks/schedule.yml. In check mode, the plays that change something get no hosts.
    """

    # Whether to say that the hosts were checked even if nothing was found.
    REPORTS_NO_FINDINGS: ClassVar[bool] = True
    # The groups whose plays replace, restart or stop static pods. A second manifest on their hosts refuses the run.
    STATIC_POD_GROUPS: ClassVar[tuple[str, ...]] = ()
    # The result that describes each host's keys, or "". Damaged ones refuse the run on the same hosts.
    KEYS_REGISTER: ClassVar[str] = PREFLIGHT_FACTS
    # Further groups whose hosts must read their keys again, such as those that are powered off.
    RESTARTED_GROUPS: ClassVar[tuple[str, ...]] = ()

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        raise NotImplementedError

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        return self.present(self.plan_operation(options, task_vars), task_vars)

    def present(self, plan: OperationPlan, task_vars: Mapping[str, Any]) -> dict[str, Any]:
        touched = [name for group in self.STATIC_POD_GROUPS for name in plan.groups.get(group, ())]
        if copies := check_second_manifests(touched, task_vars.get("hostvars", {})):
            plan = replace(plan, findings=[*plan.findings, *copies])
        restarted = [*touched, *(name for group in self.RESTARTED_GROUPS for name in plan.groups.get(group, ()))]
        if self.KEYS_REGISTER and (keys := check_keys(task_vars, restarted, self.KEYS_REGISTER)):
            plan = replace(plan, findings=[*plan.findings, *keys])
        hosts = len(task_vars.get("ansible_play_hosts_all") or ())
        show_plan(self.messages, plan, hosts, reports_no_findings=self.REPORTS_NO_FINDINGS)
        members = plan.members(check_mode=self._task.check_mode)
        result = {**plan.verdict(), "plan": plain(plan.values), "members": plain(members)}
        return add_old_results(self._task.action.rpartition(".")[2], result)
