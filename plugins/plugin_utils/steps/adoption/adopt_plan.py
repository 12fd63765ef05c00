# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan an adoption or its rollback, print the plan, and write the cluster's inventory on the controller.

Reads the results of `adopt_info` that the hosts have registered, and prints the plan. Writes `adopted.yml` next to the
inventory if variables are missing. Changes no host.

Options:
    hosts: The hosts that were read.
    rollback: Plan the rollback of an adoption.
    allow_downtime: Accept that the API is down while one of one or two etcd members is converted.
    reloaded: Ansible has read the inventory again. Prints only warnings, and fails if variables are still missing.

Results:
    action: `adopt`, `rollback` or `nothing`.
    members: The nodes in order, each with `name` and the `groups` of the later plays.
    previews: In check mode, a temporary file by host with the variables that `adopted.yml` would add.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from ansible.errors import AnsibleError

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import report
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.plan import (
    ADOPT,
    NOTHING,
    AdoptionPlan,
    AdoptionRequest,
    expected_variables,
    inventory_of,
    missing_variables,
    operation_plan,
    plan_adoption,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.survey import parse_survey
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Playbook
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import ADOPTION_SURVEY
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.adoption import inventory_file
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.unreachable_hosts import problem_of

SPEC: dict[str, Any] = {
    "hosts": {"type": "list", "elements": "str", "required": True},
    "rollback": {"type": "bool", "default": False},
    "allow_downtime": {"type": "bool", "default": False},
    "reloaded": {"type": "bool", "default": False},
}


def given_values(variables: Mapping[str, Any], names: Iterable[str]) -> dict[str, Any]:
    """A template that cannot be rendered here counts as a value that does not match."""
    given = {}
    for name in (name for name in names if name in variables):
        try:
            given[name] = plain(variables[name])
        except AnsibleError:
            given[name] = None
    return given


def read_request(task_vars: Mapping[str, Any], hosts: Sequence[str], *, rollback: bool) -> AdoptionRequest:
    hostvars = task_vars["hostvars"]
    results = {name: result_of(untemplated(hostvars, name), [ADOPTION_SURVEY]) for name in hosts}
    request = AdoptionRequest(
        surveys={name: parse_survey(plain(one["survey"])) for name, one in results.items() if "survey" in one},
        unread={name: problem_of(one)[1] for name, one in results.items() if "survey" not in one},
        groups=plain(task_vars["groups"]),
        rollback=rollback,
    )
    given = {name: given_values(hostvars[name], expected_variables(request, name)) for name in request.host_groups}
    return replace(request, given=given)


def report_lines(request: AdoptionRequest, plan: AdoptionPlan, text: str, sources: Sequence[str]) -> list[str]:
    """text: the inventory."""
    if plan.action == NOTHING:
        done = "No node has an adoption to roll back." if request.rollback else "The cluster is already adopted."
        return [] if plan.refusals else [done, *report.vip_lines(request)]
    if not request.seed.cluster:
        return []
    parts: list[Iterable[str]] = [report.found_lines(request)]
    if plan.action == ADOPT and request.seed.cluster_variables:
        path = inventory_file.location(sources)
        later = inventory_file.with_file(sources, path) if plan.missing else sources
        parts += [[f"Inventory ({path}):", *(f"  {line}" for line in text.splitlines()[2:])]] if plan.missing else []
        parts += [report.difference_lines(request), report.path_lines(request, later)]
    parts.append(report.kubeadm_lines(request) if plan.refusals else report.step_lines(request, plan))
    return [line for part in parts for line in (*part, "")][:-1]


class Step(OperationStep):
    SPEC = SPEC
    # The playbook runs this step twice, and then the preflight of site.
    REPORTS_NO_FINDINGS = False

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        request = read_request(task_vars, options["hosts"], rollback=options["rollback"])
        request = replace(request, allow_downtime=options["allow_downtime"])
        plan = plan_adoption(request)
        sources = [str(source) for source in task_vars.get("ansible_inventory_sources") or []]
        known = {name: given_values(task_vars["hostvars"][name], ["ansible_host"]) for name in request.host_groups}
        addresses = {name: one["ansible_host"] for name, one in known.items() if one.get("ansible_host")}
        text = inventory_file.render(inventory_of(request, addresses)) + report.inventory_comment(request)
        path = inventory_file.location(sources)
        lines = [] if options["reloaded"] else report_lines(request, plan, text, sources)
        warnings = report.warnings(request) if options["reloaded"] else []
        result = {**self.present(operation_plan(request, plan, lines, warnings), task_vars), "action": plan.action}
        if plan.refusals or not plan.missing:
            return result
        if self._task.check_mode:
            missing = {name: missing_variables(request, name) for name in request.host_groups if options["reloaded"]}
            return {**result, "previews": {name: inventory_file.write_preview(own) for name, own in missing.items()}}
        if not options["reloaded"]:
            return {**result, "changed": inventory_file.write(path, text, plan.missing)}
        raise RefusedError(
            "The cluster's inventory is written, but this run does not read it. No host was changed",
            where=str(path),
            found="the file is not in an inventory directory of this run",
            next_step=NextStep(Playbook("adopt", inventory=inventory_file.with_file(sources, path))),
        )
