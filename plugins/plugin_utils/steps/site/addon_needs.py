# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out what the add-ons in `kube_addons` need on the nodes.

Use it with `run_once`: a template would parse the add-ons' files again for every host.

Results:
    kernel_modules: The kernel modules that every node needs. Empty if `kube_addons` is invalid, which preflight
        reports.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleError

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction

SPEC: dict[str, Any] = {}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, _options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        try:
            addons = self._templar.template(task_vars["kube_addons"])
        except AnsibleError:
            addons = []
        if not addons:
            return {"kernel_modules": []}
        from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons.catalog import addon_kernel_modules  # noqa: PLC0415 - only add-ons need their code

        return {"kernel_modules": addon_kernel_modules(addons)}
