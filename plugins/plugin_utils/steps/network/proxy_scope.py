# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the nodes whose local proxy the run has yet to read, and share them among the hosts of the play.

A node that is not Ready is left out, so that the run does not wait for a dead machine.

Options:
    has_facts: Whether the hosts of this play have registered their facts.
    exempt: Nodes whose proxy does not matter.

Results:
    reads: For each host of the play that has any, the nodes to read.
"""

from __future__ import annotations

from collections.abc import Mapping
from itertools import cycle
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import read_play_inspection

SPEC: dict[str, Any] = {
    "has_facts": {"type": "bool", "default": True},
    "exempt": {"type": "list", "elements": "str", "default": []},
}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        inspection = read_play_inspection(task_vars, has_facts=options["has_facts"])
        ready = {machine.name for machine in inspection.snapshot().nodes if machine.is_ready}
        wanted = ready.intersection(inspection.local_proxies).difference(options["exempt"], inspection.hosts)
        reads: dict[str, list[str]] = {}
        for name, reader in zip(sorted(wanted), cycle(task_vars["ansible_play_batch"])):
            reads.setdefault(str(reader), []).append(name)
        return {"reads": reads}
