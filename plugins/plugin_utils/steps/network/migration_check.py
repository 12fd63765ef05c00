# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a pod network migration may continue after a node was moved.

With `rows`, fails unless the test pods passed. With `limit`, fails if a client waited longer than that.

Options:
    node: The node that was moved.
    rows: `cluster_verify#module:rows`.
    measurement: `drill_probe#module:measurement`.
    limit: The longest acceptable client wait, in seconds.

Results:
    gap: The longest client wait, in seconds.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import OR, THEN_RERUN, NextStep
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction

SPEC: dict[str, Any] = {
    "node": {"type": "str", "required": True},
    "rows": {"type": "list", "elements": "dict", "default": []},
    "measurement": {"type": "dict", "default": {}},
    "limit": {"type": "float"},
}

NEXT_STEP = NextStep("Fix the cause, ", THEN_RERUN, OR, ", or roll back by reverting kube_cni")


def require_connectivity(node: str, rows: Sequence[Mapping[str, str]]) -> None:
    """verify only warns if a policy denies the probe pods, but a node must not return to service untested."""
    failed = [
        row["found"]
        for row in rows
        if row["status"] == "fail" or (row["status"], row["check"]) == ("warn", "probe pods")
    ]
    if failed:
        raise RefusedError(
            "The pod network test failed, so the node stays cordoned",
            where=node,
            found="; ".join(failed),
            next_step=NEXT_STEP,
        )


def checked_client_wait(node: str, measurement: Mapping[str, Any], limit: float | None) -> float:
    """Return the longest client wait in seconds. Raises RefusedError if it exceeds the limit."""
    gap = float(measurement["phases"]["baseline"]["gap"]) if measurement else 0.0
    if limit is not None and gap > limit:
        raise RefusedError(
            f"A client waited {gap} s while {node} was being moved, so the migration has stopped",
            where=node,
            found=f"kube_cni_client_seconds allows {limit:g} s",
            next_step=NEXT_STEP,
        )
    return gap


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], _task_vars: Mapping[str, Any]) -> dict[str, Any]:
        require_connectivity(options["node"], options["rows"])
        gap = checked_client_wait(options["node"], options["measurement"], options["limit"])
        if options["measurement"]:
            self.messages.display(f"{options['node']} was moved. The longest client wait was {gap} s")
        return {"gap": gap}
