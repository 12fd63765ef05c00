# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generate the keys of a new CA rotation, or collect those of the one in progress. They stay in memory.

Generates the keys of a new rotation in memory, or takes those of the rotation in progress from the hosts. Reads the
results of `ca_rotation_info`. The task needs `no_log`.

Options:
    roles: The roles of each host, as in the cluster's layout.
    plan: The result of `ca_rotation_plan`.
    admin_group: The temporary group, if this run has shut out a leaked admin.conf.

Results:
    record: The public record that every host gets.
    private: The old and the new private key of each subject.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.record import (
    CLUSTER_CA,
    LEAK,
    NEW,
    OLD,
    HostRecord,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import CA_CHAIN
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Rerun
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.lifetimes import CA, LEAF
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import CA_ROTATION_HOST_KEYS

SPEC: dict[str, Any] = {
    "roles": {"type": "dict", "required": True},
    "plan": {"type": "dict", "required": True},
    "admin_group": {"type": "str", "default": ""},
}


def keys_of(options: dict[str, Any], hostvars: Mapping[str, Any]) -> dict[str, Any]:
    # ansible-test imports plugins where the cryptography package is not installed.
    from ansible_collections.quorum.kubeadm.plugins.plugin_utils.ca_rotation import host_results, keyring  # noqa: PLC0415 - see above
    from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates import issue  # noqa: PLC0415 - see above

    now, plan = datetime.now(UTC), options["plan"]
    facts = host_results.read_facts(options["roles"], hostvars, now)
    results = {name: plain(result_of(untemplated(hostvars, name), [CA_ROTATION_HOST_KEYS])) for name in plan["holders"]}
    if failed := [name for name, result in results.items() if "rotation" not in result]:
        raise KubeadmError("The keys could not be read", where=", ".join(failed), next_step=NextStep(Rerun()))
    facts = facts.without(plan["skipped"])
    current = {
        subject: issue.KeyPair(
            facts.current(subject), results[facts.holders(subject)[0].name]["rotation"]["current"][subject]
        )
        for subject in plan["subjects"]
    }
    chain = facts.holders(CLUSTER_CA)[0].files.get(CA_CHAIN, {}).get("trust", "")
    variables = hostvars[facts.holders(CLUSTER_CA)[0].name]
    lifetime = CA.of(variables)
    # An invalid value must stop the run now, before a host needs it.
    LEAF.of(variables)
    rotation = facts.rotation
    if rotation and not plan["starts"]:
        # A CA that is only extended keeps its key, so no host needs to have stored it.
        unchanged = {subject: dict.fromkeys((OLD, NEW), pair.key) for subject, pair in current.items()}
        stored = [result["rotation"]["stored"] for result in results.values()]
        keys = keyring.stored_keys(rotation, [*stored, unchanged])
        if plan["amends"]:
            others = {subject: pair for subject, pair in current.items() if subject not in rotation.subjects}
            rotation, keys = keyring.extended_rotation(rotation, keys, others, chain, now, lifetime=lifetime)
    else:
        own = host_results.read_own_cas(facts, current, hostvars, now)
        rotation, keys = keyring.new_rotation(plan["mode"], current, chain, own, now, lifetime=lifetime)
        if plan["mode"] == LEAK:
            rotation = replace(
                rotation, admin_group=options.get("admin_group") or facts.leak_group or rotation.admin_group
            )
    return {"record": HostRecord(rotation).as_text(), "private": keys}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        try:
            return keys_of(options, task_vars["hostvars"])
        except KubeadmError as exc:
            # The task has no_log, which would hide the reason.
            self.messages.error(str(exc))
            raise
