# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the registered facts of the hosts that are nodes."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.node_result import kubernetes_of

from ..actions.host_results import result_of, untemplated
from ..actions.plain_values import plain
from ..actions.registers import PREFLIGHT_FACTS


def joined_nodes(task_vars: Mapping[str, Any]) -> dict[str, Any]:
    """The `node` result of node_info, for each host of the play that has joined the cluster."""
    facts = {
        name: plain(result_of(untemplated(task_vars["hostvars"], name), [PREFLIGHT_FACTS]).get("node")) or {}
        for name in task_vars.get("ansible_play_hosts_all") or ()
    }
    return {name: node for name, node in facts.items() if kubernetes_of(node).get("kubelet_conf")}
