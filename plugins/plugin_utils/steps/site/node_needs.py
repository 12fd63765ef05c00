# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out what the cluster's settings need on the machines, so that the inspection can look for it.

Use it with `run_once`: a template would be compiled and rendered again for every host. An invalid setting counts as
empty here, because preflight reports it.

Results:
    kernel_modules: The kernel modules that the add-ons in `kube_addons` need on every node.
    kubelet_config: The field `resolvConf` of the cluster's KubeletConfiguration, as a mapping.
    etcd_disks: The hosts whose disk has to be fast enough for etcd.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from ansible.errors import AnsibleError

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_dict
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import LAYOUT

SPEC: dict[str, Any] = {}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, _options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        kubelet_config = self._control_plane_setting("kube_control_plane_kubelet_config", task_vars)
        has_unmanaged_etcd = bool(self._control_plane_setting("kube_control_plane_etcd_external", task_vars))
        return {
            "kernel_modules": self._kernel_modules(task_vars),
            "kubelet_config": {"resolvConf": kubelet_config.get("resolvConf", "")},
            "etcd_disks": [] if has_unmanaged_etcd else plain(result_of(task_vars, [LAYOUT])["etcd_hosts"]),
        }

    def _control_plane_setting(self, name: str, task_vars: Mapping[str, Any]) -> dict[str, Any]:
        """The mapping that the inventory gives the first control plane node, or else the one in this play."""
        first_node = result_of(task_vars, [LAYOUT])["control_planes"][:1]
        variables = task_vars["hostvars"][first_node[0]] if first_node else {}
        with suppress(AnsibleError, TypeError, ValueError):
            value = variables[name] if name in variables else self._templar.template(task_vars.get(name))
            return dict(plain(as_dict(value)))
        return {}

    def _kernel_modules(self, task_vars: Mapping[str, Any]) -> list[str]:
        try:
            addons = self._templar.template(task_vars["kube_addons"])
        except AnsibleError:
            addons = []
        if not addons:
            return []
        from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons.catalog import addon_kernel_modules  # noqa: PLC0415 - only add-ons need their code

        return addon_kernel_modules(addons)
