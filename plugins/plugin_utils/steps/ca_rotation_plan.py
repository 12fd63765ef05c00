# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a CA rotation from the results that the hosts have registered.

Reads the results of `ca_rotation_info`, and prints the plan or fails with the refusals.

Options:
    roles: The roles of each host, as in the cluster's layout.
    subjects: What to rotate. Empty means everything, or what the rotation in progress has.
    mode: The value of `rotate_mode`, if it is set.
    drop: Drop the old keys.
    rollback: Return to the old keys.
    force: Drop the old keys even if something depends on them.
    reissue_secrets: Reissue the token Secrets that the old key has signed.

Results:
    plan: The inputs of the later plays.
    members: Each host with a group that it belongs in. Empty in check mode.
    findings: Refusals and warnings.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.facts import RotationRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.plan import plan_rotation
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import inventory_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep

SPEC: dict[str, Any] = {
    "roles": {"type": "dict", "required": True},
    "subjects": {"type": "list", "elements": "str", "default": []},
    "mode": {"type": "str", "choices": ["rotate", "extend", "leak"]},
    "drop": {"type": "bool", "default": False},
    "rollback": {"type": "bool", "default": False},
    "force": {"type": "bool", "default": False},
    "reissue_secrets": {"type": "bool", "default": False, "no_log": False},
}


class Step(OperationStep):
    SPEC = SPEC

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        # ansible-test imports plugins where the cryptography package is not installed.
        from ansible_collections.quorum.kubeadm.plugins.plugin_utils.ca_rotation import host_results, keyring  # noqa: PLC0415 - see above

        now, hostvars = datetime.now(UTC), task_vars["hostvars"]
        facts = host_results.read_facts(options["roles"], hostvars, now)
        request = RotationRequest(
            subjects=tuple(name.strip() for name in options["subjects"]),
            mode=options["mode"] or "",
            token_secrets=options["reissue_secrets"],
            inventory=inventory_of(task_vars),
            **{name: options[name] for name in ("drop", "rollback", "force")},
        )
        plan = plan_rotation(facts, request)
        if plan.values.get("starts") and not plan.is_refused:
            current = {subject: facts.current(subject) for subject in plan.values["subjects"]}
            own = host_results.read_own_cas(facts, current, hostvars, now)
            found = keyring.check_targets(plan.values["mode"], current, own)
            supplied = [f"The new {subject} CA comes from the inventory." for subject in own]
            plan = replace(plan, findings=[*plan.findings, *found], lines=[*plan.lines, *supplied])
        return plan.unless_refused()
