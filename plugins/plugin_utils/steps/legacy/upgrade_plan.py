# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan an upgrade, and print the findings and the plan. Changes nothing.

Kept for callers of the released name. The playbooks use `node_operation_plan`.

Prints all findings in one table, then the steps with the versions before and after, and the capacity that remains
available during each step. Fails if a finding is fatal. Changes nothing on any host. Detects completed work from the
running versions, so that an interrupted upgrade can resume. Reads the results that hosts have registered as
`node_register` and `balancer_register`.

Options:
    version: The new Kubernetes version, without `v`.
    control_planes: Names of the control planes.
    workers: Names of the workers.
    balancers: Names of the load balancers.
    addresses: URL of each control plane's API server by name, as in the result of `cluster_info`.
    cluster: The result of `cluster_info` with `cluster_info#module:upgrade`.
    etcd: The result of `etcd_info`.
    drains: `kube_drain#module:blocked` for the nodes.
    external_etcd: Set to true if etcd runs on its own machines. This upgrade does not change them.
    etcd_tag: Tag of the etcd image. Defaults to the tag that is pinned for `version`.
    policy: The drain policy. With `fail`, a pod that cannot be evicted now is a fatal finding.
    last: The last node to upgrade in this run. Empty for all nodes.
    allow_downtime: Allow the API to be unavailable during the upgrade of one control plane, or two with stacked etcd.
    allow_deprecated: Upgrade even if clients still use APIs that the new version has removed.
    addons: The result of `addon_gate` with `checked`.
    allow_unsupported_addons: Upgrade even if an installed add-on does not support the new version.
    settings_only: Only apply changed settings. All nodes must run `version` already.
    runtime_only: With `settings_only`, the nodes are restarted to upgrade containerd.
    containerd: With `runtime_only`, the version to install. If empty, the one that is pinned for `version`.
    restart: With `settings_only`, the nodes to restart.
    etcd_hosts: Names of the etcd hosts. One of them, preferably a follower, takes a snapshot.
    image_repository: Repository of the images, as in kubeadm's configuration.
    ignored_checks: The kubeadm preflight checks to ignore, as in `kube_ignore_preflight_errors`.
    node_register: Variable with the registered result of `node_info` on each host.
    balancer_register: Variable with the registered result of `lb_backend` on each load balancer.

Results:
    plan: `control_planes`, `workers` and `finishing`, names in upgrade order; `done`, `later`, `first`, `todo`. `steps`
        (node, does, before, after, left), `running`, `target`, `before` (versions by node). `members`, the nodes with
        the groups of their plays, and `helpers`, the same for the hosts that take the snapshot and upgrade the add-ons.
        `has_work` (formerly `works`), whether there is anything to do. `addons`, the outdated add-ons. `old_images`,
        the images that each node role no longer needs. `serial`, the sizes of the workers' batches. `operation`, one of
        `upgrade`, `restart` and `containerd`. `containerd_target`, the version that `containerd` installs. `updates`,
        the objects that kubeadm will update, for a dry run with `kube_apply`.
    members: The hosts in upgrade order, each with its `name`, `groups` and `inputs`. Empty in check mode.
    findings: All findings, each with host, check, level (fatal or warning), found and next_step.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.machine_roles import (
    CONTROL_PLANE,
    ETCD,
    LOAD_BALANCER,
    WORKER,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.order import ROLL_GROUP, RollOptions
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan, members_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import REGISTRY, parse_kube_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.operations import (
    ContainerdUpgrade,
    KubernetesUpgrade,
    NodeOperation,
    RollingRestart,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.plan import UpgradeRequest, plan_upgrade
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import BALANCER_STATE, PREFLIGHT_FACTS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import (
    Inspection,
    host_results,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.drain_options import drain_warnings
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.roll_options import read_pools
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.upgrade.node_operation_plan import (
    restricting_oom_score,
)

LIST = {"type": "list", "elements": "str", "default": []}
MAPPING = {"type": "dict", "default": {}}
SPEC: dict[str, Any] = {
    "version": {"type": "str", "required": True},
    "control_planes": {"type": "list", "elements": "str", "required": True},
    "workers": LIST,
    "balancers": LIST,
    "addresses": {"type": "dict", "required": True},
    "cluster": MAPPING,
    "etcd": MAPPING,
    "drains": {"type": "list", "elements": "dict", "default": []},
    "external_etcd": {"type": "bool", "default": False},
    "etcd_tag": {"type": "str", "default": ""},
    "policy": {"type": "str", "choices": ["fail", "wait", "force"], "default": "fail"},
    "last": {"type": "str", "default": ""},
    "allow_downtime": {"type": "bool", "default": False},
    "allow_deprecated": {"type": "bool", "default": False},
    "addons": MAPPING,
    "allow_unsupported_addons": {"type": "bool", "default": False},
    "settings_only": {"type": "bool", "default": False},
    "runtime_only": {"type": "bool", "default": False},
    "containerd": {"type": "str", "default": ""},
    "restart": LIST,
    "etcd_hosts": LIST,
    "image_repository": {"type": "str", "default": REGISTRY},
    "ignored_checks": LIST,
    "node_register": {"type": "str", "default": PREFLIGHT_FACTS},
    "balancer_register": {"type": "str", "default": BALANCER_STATE},
}


NODE_GROUPS = ("kube_upgrade_finish", "kube_upgrade_stage", "kube_upgrade_control_plane", "kube_upgrade_worker")
HELPER_GROUPS = ("kube_upgrade_snapshot", "kube_upgrade_addons")


def inspection_of(options: Mapping[str, Any], task_vars: Mapping[str, Any]) -> Inspection:
    control_plane = [CONTROL_PLANE] if options["external_etcd"] else [CONTROL_PLANE, ETCD]
    roles = {name: list(control_plane) for name in options["control_planes"]}
    roles |= {name: [WORKER] for name in options["workers"] if name not in roles}
    for name in options["balancers"]:
        roles.setdefault(name, []).append(LOAD_BALANCER)
    return Inspection(
        roles,
        hosts=host_results(task_vars, list(roles), options["node_register"]),
        api=options["cluster"],
        api_urls=options["addresses"],
        etcd=options["etcd"],
        etcd_hosts=options["etcd_hosts"],
        balancers=host_results(task_vars, options["balancers"], options["balancer_register"]),
        blocked_pods=options["drains"],
        addons=options["addons"],
    )


def operation_of(options: Mapping[str, Any], hostvars: Mapping[str, Any]) -> NodeOperation:
    version = str(parse_kube_version(options["version"]))
    if options["runtime_only"]:
        restricted = restricting_oom_score([*options["control_planes"], *options["workers"]], hostvars)
        return ContainerdUpgrade(version, {"containerd": options["containerd"]}, options["restart"], restricted)
    if options["settings_only"]:
        return RollingRestart(version, options["restart"])
    return KubernetesUpgrade(version, options["allow_unsupported_addons"])


def request_of(options: Mapping[str, Any], task_vars: Mapping[str, Any]) -> UpgradeRequest:
    nodes, hostvars = [*options["control_planes"], *options["workers"]], task_vars["hostvars"]
    roll = RollOptions(
        until=options["last"],
        allow_downtime=options["allow_downtime"],
        pools=read_pools(nodes, task_vars),
        drain_policy=options["policy"],
        drain_warnings=[finding for name in nodes for finding in drain_warnings([name], hostvars)],
    )
    return UpgradeRequest(
        operation_of(options, hostvars),
        roll,
        etcd_tag=options["etcd_tag"],
        image_repository=options["image_repository"],
        allow_deprecated=options["allow_deprecated"],
        ignored_checks=options["ignored_checks"],
    )


def _entries(plan: OperationPlan, groups: tuple[str, ...]) -> list[dict[str, Any]]:
    members = members_of({group: plan.groups.get(group, ()) for group in groups})
    return [{"name": member["name"], "groups": member["groups"]} for member in members]


def _inputs(options: Mapping[str, Any]) -> dict[str, dict[str, Any]]:
    control_planes, balancers = options["control_planes"], options["balancers"]
    # The only control plane stays in HAProxy, because kubeadm reaches the API through the VIP.
    drain_on = balancers if len(control_planes) > 1 else []
    return {
        **{name: {"role": WORKER, "balancers": [], "drain_on": []} for name in options["workers"]},
        **{name: {"role": CONTROL_PLANE, "balancers": balancers, "drain_on": drain_on} for name in control_planes},
    }


class Step(OperationStep):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        if options["cluster"].get("failed"):
            return {"failed": True, "msg": f"Cannot read the cluster: {options['cluster'].get('msg')}"}
        return super().plan(options, task_vars)

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        request = request_of(options, task_vars)
        plan = plan_upgrade(inspection_of(options, task_vars).snapshot(), request)
        groups = {name: hosts for name, hosts in plan.groups.items() if name != ROLL_GROUP}
        plan = replace(plan, groups={"kube_upgrade_finish": plan.values.get("finishing", ()), **groups})
        values = {
            **plan.values,
            "serial": request.options.pools.serial(plan.values.get("workers", ())),
            "members": _entries(plan, NODE_GROUPS),
            "helpers": [entry for group in HELPER_GROUPS for entry in _entries(plan, (group,))],
        }
        return replace(plan, inputs=_inputs(options), values=values)
