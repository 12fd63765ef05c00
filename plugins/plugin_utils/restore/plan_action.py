# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shared code of the restore_plan and recover_plan steps."""

from __future__ import annotations

import secrets
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any, ClassVar, TypeVar

from ansible import constants

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import (
    THEN_RERUN,
    NextStep,
    Playbook,
    fix_first,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import second_manifests
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import CA_ROTATION
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import members_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.credentials import admin_problems, expiry_problems
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.keys import KeyPlan, plan_keys
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.play_groups import InventoryHosts, group_members
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.recover_plan import RecoverPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.restore_plan import RestorePlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.revisions import dated_token, parse_min_revision
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.old_names import add_old_results
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import RESTORE_ETCD, RESTORE_HOST
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.step_action import StepAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.keys import key_findings, reported_keys
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.restore.host_results import (
    control_plane_keys,
    data_result,
    is_fresh,
)

NAMES: dict[str, Any] = {"type": "list", "elements": "str"}
SHARED_OPTIONS: dict[str, Any] = {
    "hosts": {**NAMES, "required": True},
    "control_planes": {**NAMES, "required": True},
    "workers": {**NAMES, "default": []},
    "balancers": {**NAMES, "default": []},
    "addresses": {"type": "dict", "required": True},
    "lost": {"type": "raw", "default": []},
    "acknowledge": {"type": "str", "default": ""},
    "min_revision": {"type": "str", "default": ""},
    "ignore_keys": {"type": "raw", "default": []},
    "data_register": {"type": "str", "default": RESTORE_HOST},
    "etcd_register": {"type": "str", "default": RESTORE_ETCD},
}
Plan = TypeVar("Plan", RecoverPlan, RestorePlan)


def new_token(options: Mapping[str, Any], now: float) -> str:
    """A cluster token that was never used before."""
    return dated_token(now, secrets.token_hex(8), parse_min_revision(options["min_revision"]))


def extra_options(options: Mapping[str, Any]) -> dict[str, object]:
    """Options that the printed command has to repeat."""
    return {
        "restore_min_revision": options["min_revision"],
        "restore_ignore_keys": tuple(as_names(options["ignore_keys"])),
    }


def with_keys(
    plan: Plan,
    snapshot: Mapping[str, Any],
    serving: Sequence[str],
    options: Mapping[str, Any],
    hostvars: Mapping[str, Any],
) -> tuple[Plan, KeyPlan]:
    """The plan, with the steps and refusals for the encryption keys that the snapshot needs."""
    needed = snapshot.get("encryption_keys") or {}
    keys: KeyPlan = plan_keys(
        needed, control_plane_keys(options, hostvars), serving, tuple(as_names(options["ignore_keys"]))
    )
    extended = replace(
        plan,
        report=(*plan.report, *keys.report),
        refusals=(*plan.refusals, *keys.refusals),
        steps=(*keys.steps(), *plan.steps),
        confirmed=plan.confirmed and not keys.refusals,
    )
    return extended, keys


def with_credentials(
    plan: Plan,
    snapshot: Mapping[str, Any],
    starting: Sequence[str],
    options: Mapping[str, Any],
    hostvars: Mapping[str, Any],
) -> Plan:
    """The plan, refused if these hosts could not start or would be denied. An expiry may explain the other refusals."""
    results: dict[str, dict[str, Any]] = {name: data_result(options, hostvars[name]) for name in starting}
    is_rotating: bool = any(CA_ROTATION.name in result.get("unfinished", ()) for result in results.values())
    refusals: list[str] = [
        *expiry_problems(
            {name: result.get("expired", ()) for name, result in results.items()}, is_rotating=is_rotating
        ),
        *admin_problems(snapshot.get("admin_group", ""), [result.get("leak_group", "") for result in results.values()]),
    ]
    # Keys that only disagree must not keep the cluster down.
    hosts = [reported_keys(name, result) for name, result in results.items()]
    for finding in key_findings(hosts, [host.name for host in hosts if host.facts.kubernetes.damaged]):
        line = NextStep(f"{finding.host}: {finding.found}. ", finding.next_step)
        if finding.level == FATAL:
            refusals.append(line)
        else:
            plan = replace(plan, report=(*plan.report, line))
    return replace(plan, refusals=(*refusals, *plan.refusals), confirmed=plan.confirmed and not refusals)


def with_manifests(
    plan: Plan, stopping: Sequence[str], options: Mapping[str, Any], hostvars: Mapping[str, Any]
) -> Plan:
    """The plan, refused if a second manifest would keep etcd or its clients running on one of these hosts."""
    refusals: list[str] = []
    for name in stopping:
        copies = second_manifests.parse_second_manifests(data_result(options, hostvars[name]))
        refusals += [NextStep(f"{name}: ", refusal) for refusal in second_manifests.refusals(copies, name)]
    return replace(plan, refusals=(*plan.refusals, *refusals), confirmed=plan.confirmed and not refusals)


def format_plan(plan: RecoverPlan | RestorePlan, playbook: str, options: Mapping[str, Any], *, check_mode: bool) -> str:
    """Format the plan for the terminal, with the command that confirms it. Empty options are left out."""
    given = {**options, "confirm": plan.confirmation}
    command = Playbook(playbook, **{name: value for name, value in given.items() if value})
    lines = ["", "CURRENT STATE OF ETCD", *(f"  {line}" for line in plan.report)]
    if plan.refusals:
        lines += ["REFUSED", *(f"  {line}" for line in plan.refusals)]
    if plan.steps:
        title = "WILL BE DONE NOW" if plan.confirmed and not check_mode else "WOULD BE DONE"
        lines += [title, *(f"  {line}" for line in plan.steps)]
    if plan.confirmation and not plan.refusals and not plan.confirmed:
        lines += ["NOTHING WAS CHANGED. To carry out these steps, confirm what will be lost:", f"  {command}"]
    return "\n".join([*lines, ""])


class InPlacePlanAction(StepAction):
    """Prints the current state and the plan. Fails if the plan is refused."""

    OPTIONS: ClassVar[Mapping[str, Any]] = {}
    REFUSED: ClassVar[str] = ""

    def plan(self, options: Mapping[str, Any], hostvars: Mapping[str, Any], *, check_mode: bool) -> tuple[Any, str]:
        """Return the `plan` result and the text to print."""
        raise NotImplementedError

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        _validated, options = self.validate_argument_spec({**SHARED_OPTIONS, **self.OPTIONS})
        options = plain(options)
        options["lost"] = tuple(as_names(options["lost"]))
        check_mode = self._task.check_mode
        try:
            plan, text = self.plan(options, (task_vars or {})["hostvars"], check_mode=check_mode)
        except KubeadmError as exc:
            return {**result, "changed": False, "failed": True, **exc.result()}
        color = constants.COLOR_ERROR if plan["refusals"] else constants.COLOR_OK
        self.messages.display(text, color=color)
        # Without groups, the plays that change something have no hosts in check mode.
        groups = {} if check_mode else plan["groups"]
        result.update(changed=False, plan=plain({**plan, "groups": groups, "group_members": group_members(groups)}))
        result["members"] = members_of(groups)
        if plan["refusals"]:
            refusal = RefusedError(
                self.REFUSED,
                where="etcd",
                found="; ".join(plan["refusals"]),
                next_step=fix_first(
                    plan["refusals"], NextStep("Fix these problems, ", THEN_RERUN, ". See docs/disaster-recovery.md")
                ),
            )
            result.update(failed=True, **refusal.result())
        return add_old_results(self._task.action.rpartition(".")[2], result)


def inventory_hosts(options: Mapping[str, Any]) -> InventoryHosts:
    return InventoryHosts(
        *(tuple(options.get(name, ())) for name in ("hosts", "control_planes", "workers", "balancers"))
    )


def lost_to_prove(options: Mapping[str, Any], hostvars: Mapping[str, Any], fenced: Sequence[str]) -> tuple[str, ...]:
    """The names in `lost` that the plan checks. fenced: the hosts that the playbook must stop or find down.

    Other machines of the inventory have no etcd data, and neither has a replacement that is already running.
    """
    inventory = inventory_hosts(options)
    others = {*inventory.control_planes, *inventory.workers, *inventory.balancers}.difference(fenced)
    fresh = {name for name in fenced if is_fresh(data_result(options, hostvars[name]))}
    return tuple(name for name in options["lost"] if name not in others | fresh)
