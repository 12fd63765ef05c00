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
    interrupted_restarts: The hosts on which a restart of the static pods was interrupted, including those that leave.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.scope import BALANCERS, ETCD, PLANES, WORKERS
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.node_result import kubernetes_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.stopped_pods import RESTART, StoppedPods
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.unfinished import find_unfinished, require_permitted
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import PLAYBOOK_OPTIONS, PREFLIGHT_FACTS

SPEC: dict[str, Any] = {
    "targets": {"type": "list", "elements": "str", "default": []},
    "leaving": {"type": "list", "elements": "str", "default": []},
}


def _adds_only_balancers(facts: Mapping[str, Mapping[str, Any]], groups: Mapping[str, Any]) -> bool:
    """Whether the play has load balancers, and no machine that would join. facts: empty for an unreachable host."""
    others = {name for group in (PLANES, WORKERS, ETCD) for name in groups.get(group, ())}
    has_joined = (
        facts[name].get("kubelet_conf") and not facts[name].get("marker") for name in others if facts.get(name)
    )
    return not facts.keys().isdisjoint(groups.get(BALANCERS, ())) and all(has_joined)


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        nodes = {
            str(name): result_of(untemplated(task_vars["hostvars"], name), [PREFLIGHT_FACTS]).get("node")
            for name in task_vars["ansible_play_batch"]
        }
        unfinished = find_unfinished({name: node for name, node in nodes.items() if name not in options["leaving"]})
        playbook = str(result_of(task_vars, [PLAYBOOK_OPTIONS]).get("playbook", ""))
        facts = {name: kubernetes_of(node) for name, node in nodes.items()}
        # The operation's own playbook knows what to do about a load balancer.
        balancers = task_vars.get("groups", {}).get(BALANCERS, ())
        lost = [
            name for name in options["leaving"] if name not in balancers and not facts.get(name, {}).get("kubelet_conf")
        ]
        is_repair = playbook == "add_nodes" and _adds_only_balancers(facts, task_vars.get("groups", {}))
        refusing = [entry for entry in unfinished if not (is_repair and entry.operation.permits_balancers)]
        require_permitted(playbook, refusing, options["targets"], next(iter(lost), ""))
        return {
            "unfinished": [entry.operation.name for entry in unfinished],
            "interrupted_restarts": [name for name in facts if StoppedPods.of(facts[name]).cause == RESTART],
        }
