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
    kubeconfig: The value of `kube_kubeconfig`.
    endpoints: The VIP and the API endpoint, to recognize that file as this cluster's.
    shut_out: Plan only the first step after a leak, which comes before all other checks. The plan's `waits_for_others`
        says whether to check for unfinished operations next.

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

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.facts import RotationFacts, RotationRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.plan import (
    plan_rotation,
    plan_shut_out,
    waits_for_others,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.record import CLUSTER_CA, EXTEND, ROTATE
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import WARNING
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import CA_ROTATION_STATE
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import run_kubeconfig
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.admin_kubeconfig import check_destination

SPEC: dict[str, Any] = {
    "roles": {"type": "dict", "required": True},
    "subjects": {"type": "list", "elements": "str", "default": []},
    "mode": {"type": "str", "choices": ["rotate", "extend", "leak"]},
    "drop": {"type": "bool", "default": False},
    "rollback": {"type": "bool", "default": False},
    "force": {"type": "bool", "default": False},
    "reissue_secrets": {"type": "bool", "default": False, "no_log": False},
    "kubeconfig": {"type": "path", "default": ""},
    "endpoints": {"type": "list", "elements": "str", "default": []},
    "shut_out": {"type": "bool", "default": False},
}


def with_kubeconfig(plan: OperationPlan, facts: RotationFacts, options: Mapping[str, Any]) -> OperationPlan:
    """Add the file that gets the new admin.conf. If it is not usable, an urgent run keeps only a temporary copy."""
    path, values = options["kubeconfig"], plan.values
    findings = []
    if plan.groups and path not in ("", run_kubeconfig.path()):
        rewrites = options["shut_out"] or CLUSTER_CA in values["subjects"]
        findings = check_destination(path, facts.current(CLUSTER_CA), options["endpoints"], rewrites=rewrites)
    if values.get("mode") != ROTATE or values["amends"] or options["rollback"] or facts.leak_group:
        findings = [replace(finding, level=WARNING) for finding in findings]
    destination = run_kubeconfig.path() if findings else path
    return replace(plan, findings=[*plan.findings, *findings], values={**values, "kubeconfig": destination})


def plan_of(options: Mapping[str, Any], hostvars: Mapping[str, Any]) -> OperationPlan:
    # ansible-test imports plugins where the cryptography package is not installed.
    from ansible_collections.quorum.kubeadm.plugins.plugin_utils.ca_rotation import host_results, keyring  # noqa: PLC0415 - see above

    now = datetime.now(UTC)
    facts = host_results.read_facts(options["roles"], hostvars, now)
    request = RotationRequest(
        subjects=tuple(name.strip() for name in options["subjects"]),
        mode=options["mode"] or "",
        token_secrets=options["reissue_secrets"],
        **{name: options[name] for name in ("drop", "rollback", "force")},
    )
    if options["shut_out"]:
        first = plan_shut_out(facts, request, keyring.new_admin_group())
        first = replace(first, values={**first.values, "waits_for_others": waits_for_others(facts, request)})
        return with_kubeconfig(first, facts, options)
    plan = plan_rotation(facts, request)
    if plan.values.get("starts"):
        # A host that has missed an extension still needs the renewed CA that the others have.
        in_use = facts.oldest if plan.values["mode"] == EXTEND else facts.current
        current = {subject: in_use(subject) for subject in plan.values["subjects"]}
        own = host_results.read_own_cas(facts, current, hostvars, now)
        found = keyring.check_targets(plan.values["mode"], current, own)
        supplied = [f"The new {subject} CA comes from the inventory." for subject in own]
        plan = replace(plan, findings=[*plan.findings, *found], lines=[*plan.lines, *supplied])
    return with_kubeconfig(plan, facts, options).unless_refused()


class Step(OperationStep):
    SPEC = SPEC
    KEYS_REGISTER = CA_ROTATION_STATE
    STATIC_POD_GROUPS = (
        "kube_rotate_trust_control_plane",
        "kube_rotate_sign_control_plane",
        "kube_rotate_drop_control_plane",
    )
    # The step runs twice, and the first run usually has nothing to say.
    REPORTS_NO_FINDINGS = False

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        return plan_of(options, task_vars["hostvars"])
