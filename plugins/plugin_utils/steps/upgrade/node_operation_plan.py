# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan upgrade, rolling_restart or upgrade_containerd from the snapshot.

Completed work shows in the running versions, so an interrupted run resumes without a record.

Options:
    operation: The operation to plan.
    version: The Kubernetes version that every node runs afterwards, without `v`.
    chosen: The versions that replace the pinned ones, by component. Empty values are skipped.
    containerd: Version of containerd, unless `chosen` has one.
    etcd_tag: The tag of stacked etcd. If empty, it follows from `chosen`.
    image_repository: The repository of the images, as in kubeadm's configuration.
    ignored_checks: The kubeadm preflight checks to ignore.
    allow_deprecated: Continue even if clients still use APIs that `version` has removed.
    allow_unsupported_addons: For `upgrade`, continue even if an installed add-on does not support `version`.
    stable_seconds: How long a control plane must stay healthy, for the estimated duration.
    worker_stable_seconds: The same for a worker.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.chosen_versions import (
    CONTAINERD,
    RUNC,
    VARIABLES,
    Chosen,
    check_etcd_tag,
    chosen_release,
    with_containerd,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import REGISTRY, parse_kube_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.operations import (
    ContainerdUpgrade,
    KubernetesUpgrade,
    NodeOperation,
    RollingRestart,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.plan import UpgradeRequest, plan_upgrade
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import read_snapshot
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.extra_variables import read_extra_variables

SPEC: dict[str, Any] = {
    "operation": {
        "type": "str",
        "required": True,
        "choices": [KubernetesUpgrade.NAME, RollingRestart.NAME, ContainerdUpgrade.NAME],
    },
    "version": {"type": "str", "required": True},
    "chosen": {"type": "dict", "default": {}},
    "containerd": {"type": "str", "default": ""},
    "etcd_tag": {"type": "str", "default": ""},
    "image_repository": {"type": "str", "default": REGISTRY},
    "ignored_checks": {"type": "list", "elements": "str", "default": []},
    "allow_deprecated": {"type": "bool", "default": False},
    "allow_unsupported_addons": {"type": "bool", "default": False},
    "stable_seconds": {"type": "float", "default": UpgradeRequest.stable_seconds},
    "worker_stable_seconds": {"type": "float", "default": UpgradeRequest.worker_stable_seconds},
}
# The component that each version option selects, including the deprecated name.
OPTIONS = {VARIABLES[CONTAINERD]: CONTAINERD, "kube_bundle_containerd_version": CONTAINERD, VARIABLES[RUNC]: RUNC}


def restricting_oom_score(hosts: Iterable[str], hostvars: Mapping[str, Any]) -> list[str]:
    return [name for name in hosts if boolean(hostvars[name].get("containerd_restrict_oom_score_adj"), strict=False)]


class Step(OperationStep):
    SPEC = SPEC
    STATIC_POD_GROUPS = ("kube_upgrade_control_plane",)

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        snapshot = read_snapshot(task_vars)
        chosen = with_containerd(options["chosen"], options["containerd"])
        check_etcd_tag(chosen, options["etcd_tag"])
        request = UpgradeRequest(
            self._operation(options, chosen, snapshot.by_name, task_vars),
            self.roll_options(snapshot, task_vars),
            etcd_tag=options["etcd_tag"],
            etcd_version=chosen_release(options["version"], chosen).etcd,
            is_etcd_pinned=not (options["etcd_tag"] or chosen.get("etcd")),
            image_repository=options["image_repository"],
            allow_deprecated=options["allow_deprecated"],
            ignored_checks=options["ignored_checks"],
            stable_seconds=options["stable_seconds"],
            worker_stable_seconds=options["worker_stable_seconds"],
        )
        plan = plan_upgrade(snapshot, request)
        # The steps are only printed. Ansible would copy them into every task of every host.
        return replace(plan, values={key: value for key, value in plan.values.items() if key != "steps"})

    def _operation(
        self, options: Mapping[str, Any], chosen: Chosen, hosts: Iterable[str], task_vars: Mapping[str, Any]
    ) -> NodeOperation:
        version = str(parse_kube_version(options["version"]))
        if options["operation"] == RollingRestart.NAME:
            return RollingRestart(version)
        if options["operation"] == ContainerdUpgrade.NAME:
            restricted = restricting_oom_score(hosts, task_vars["hostvars"])
            names = read_extra_variables(self._loader).typed
            typed = {
                component for variable, component in OPTIONS.items() if variable in names and chosen.get(component)
            }
            return ContainerdUpgrade(version, chosen, restricts_oom_score=restricted, typed=typed)
        return KubernetesUpgrade(version, options["allow_unsupported_addons"])
