# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuse a playbook that an unfinished operation does not permit.

Applies the table in module_utils/host/operations.py to the facts that the hosts of the play have registered. An
imported playbook is treated as the one that imports it.

Options:
    targets: The hosts that the playbook acts on, if an operation permits it on other hosts.
    leaving: Hosts that will be reset, so that their records do not count.

Results:
    unfinished: The names of the unfinished operations, all of which permit the playbook.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.unfinished import find_unfinished, require_permitted
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import PLAYBOOK_OPTIONS, PREFLIGHT_FACTS

SPEC: dict[str, Any] = {
    "targets": {"type": "list", "elements": "str", "default": []},
    "leaving": {"type": "list", "elements": "str", "default": []},
}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        nodes = {
            str(name): result_of(untemplated(task_vars["hostvars"], name), [PREFLIGHT_FACTS]).get("node")
            for name in task_vars["ansible_play_batch"]
            if name not in options["leaving"]
        }
        unfinished = find_unfinished(nodes)
        playbook = str(result_of(task_vars, [PLAYBOOK_OPTIONS]).get("playbook", ""))
        require_permitted(playbook, unfinished, options["targets"])
        return {"unfinished": [entry.operation.name for entry in unfinished]}
