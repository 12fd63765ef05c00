# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the probes that show in which of their networks the machines reach each other.

Results:
    probes: The probes of each host. Empty if there is only one network to choose.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.networks import network_probes
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.init.init_plan import read_machines

SPEC: dict[str, Any] = {}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, _options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        machines, findings, _secrets = read_machines(task_vars)
        return {"probes": {} if findings else network_probes(machines)}
