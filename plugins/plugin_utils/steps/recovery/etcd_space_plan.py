# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the etcd member from which free_etcd_space works.

Reads the results of `etcd_info` that the hosts have registered. Fails if no member has quorum.

Options:
    hosts: The hosts that run an etcd member.

Results:
    members: The loop of tasks/schedule.yml.
    host: The first host whose member has quorum.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.login_errors import ENABLE_BECOME, NOT_ROOT
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import OR, NextStep, Playbook
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import members_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import ETCD_SPACE_STATUS

SPEC: dict[str, Any] = {
    "hosts": {"type": "list", "elements": "str", "required": True},
}


def member_with_quorum(hosts: Sequence[str], hostvars: Mapping[str, Any]) -> str:
    for name in hosts:
        if (result_of(hostvars[name], [ETCD_SPACE_STATUS]).get("etcd") or {}).get("linearizable"):
            return name
    if unread := [name for name in hosts if NOT_ROOT in str(result_of(hostvars[name], [ETCD_SPACE_STATUS]).get("msg"))]:
        raise RefusedError(NOT_ROOT, where=", ".join(unread), next_step=ENABLE_BECOME)
    raise RefusedError(
        "No etcd member has quorum. Nothing was changed",
        where=", ".join(hosts),
        found="no member completed a linearizable read",
        next_step=NextStep(
            "Start the missing members", OR, ". If they are permanently lost, run ", Playbook("recover_quorum")
        ),
    )


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        host = member_with_quorum(options["hosts"], task_vars["hostvars"])
        return {"host": host, "members": members_of({"kube_etcd_space": [host]})}
