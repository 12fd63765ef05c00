# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a CA rotation from the results that the hosts have registered."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.facts import RotationRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.plan import plan_rotation
from ansible_collections.quorum.kubeadm.plugins.modules.ca_rotation_plan import SPEC
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction


class ActionModule(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        # ansible-test imports plugins where the cryptography package is not installed.
        from ansible_collections.quorum.kubeadm.plugins.plugin_utils.ca_rotation import host_results, keyring  # noqa: PLC0415 - see above

        now, hostvars = datetime.now(UTC), task_vars["hostvars"]
        facts = host_results.read_facts(options["roles"], hostvars, now)
        request = RotationRequest(
            subjects=tuple(name.strip() for name in options["subjects"]),
            mode=options["mode"] or "",
            token_secrets=options["reissue_secrets"],
            inventory=tuple(str(source) for source in task_vars.get("ansible_inventory_sources") or []),
            **{name: options[name] for name in ("drop", "rollback", "force")},
        )
        plan = plan_rotation(facts, request)
        if plan.values.get("starts") and not plan.is_refused:
            current = {subject: facts.current(subject) for subject in plan.values["subjects"]}
            own = host_results.read_own_cas(facts, current, hostvars, now)
            found = keyring.check_targets(plan.values["mode"], current, own)
            supplied = [f"The new {subject} CA comes from the inventory." for subject in own]
            plan = replace(plan, findings=[*plan.findings, *found], lines=[*plan.lines, *supplied])
        result = self.report_findings(plan.findings, len(facts.machines))
        if plan.is_refused:
            return result
        self._display.display("\n".join(plan.lines))
        return result | {"plan": dict(plan.values), "members": [] if self._task.check_mode else list(plan.members)}
