# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a change of the pod network, and print it. Changes nothing.

Compares what the cluster runs with the inventory, and prints what will be done. Fails if that is not possible. Runs on
the controller and connects to nothing. Use it with `run_once`.

Options:
    operation: `upgrade` keeps the provider, `migrate` moves from flannel to Cilium or rolls that back.
    running: `pod_network_info#module:network`.
    variables: The variables of the roles `kube_inputs` and `kube_cni` by name.
    flannel_backend: `kube_cni_flannel_backend`, for `upgrade`.
    flannel_version: flannel's chosen or pinned version, for `upgrade`. Empty for a custom image.
    flannel_chosen: Whether `kube_flannel_version` is set.
    control_planes: Names of the control planes, for `migrate`.
    workers: Names of the workers.
    others: The networks and addresses that Cilium's pod CIDR must not overlap, by name.
    last: The last node of this run. Empty for all nodes.
    drains: `kube_drain#module:blocked` for the nodes.
    policy: The drain policy. With `fail`, a pod that cannot be evicted now is a fatal finding.
    image_repository: The repository of the Kubernetes images. If set, `probe_image` is returned.

Results:
    probe_image: The default image of the test pods.
    members: The hosts of each play in order, each with its `name` and `group`. Empty in check mode.
    plan: For an upgrade `provider`, and the versions `running` and `target`; `switches_to`, flannel's new backend or
        empty. For a migration `target`, the provider;
        `nodes`, `done` and `later`, node names in order; `pool`, Cilium's pod CIDR; `has_work` (formerly `works`),
        whether there is anything to do. `serial`, the sizes of the batches. `prepares`, whether Cilium must start
        alongside flannel; `node_config` enables it on labeled nodes. `finishes`, whether the provider in `removed` is
        removed. `leftovers`, the files that it leaves on nodes.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import asdict
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import parse_node_info
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL, Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import BACKEND_RECORD
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.unfinished import find_unfinished
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.drain_findings import blocked
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.backend_plan import BackendSwitch, plan_switch
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.migration import (
    MigrationRequest,
    migration_text,
    plan_migration,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.running import parse_networks
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.settings import (
    FLANNEL,
    check_watch,
    parse_pod_network,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.upgrade import (
    plan_flannel_version,
    plan_network_upgrade,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.pod_network import check_cpu_levels
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.probe_image import probe_image
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import PREFLIGHT_FACTS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.drain_options import drain_warnings
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.extra_variables import read_extra_variables
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.roll_options import read_pools
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.pod_network.joined_nodes import joined_nodes

SPEC: dict[str, Any] = {
    "operation": {"type": "str", "choices": ["upgrade", "migrate"], "required": True},
    "running": {"type": "dict", "required": True},
    "variables": {"type": "dict", "required": True},
    "flannel_backend": {"type": "str", "default": ""},
    "flannel_version": {"type": "str", "default": ""},
    "flannel_chosen": {"type": "bool", "default": False},
    "control_planes": {"type": "list", "elements": "str", "default": []},
    "workers": {"type": "list", "elements": "str", "default": []},
    "others": {"type": "dict", "default": {}},
    "last": {"type": "str", "default": ""},
    "drains": {"type": "list", "elements": "dict", "default": []},
    "policy": {"type": "str", "choices": ["fail", "wait", "force"], "default": "fail"},
    "image_repository": {"type": "str", "default": ""},
}


def backend_switch(backend: str, task_vars: Mapping[str, Any]) -> BackendSwitch | None:
    facts = joined_nodes(task_vars)
    nodes = [parse_node_info(name, raw) for name, raw in facts.items()]
    return plan_switch(
        backend,
        stored={node.settings.running.pod_network[1] for node in nodes if node.settings},
        interfaces={entry.interface for node in nodes for entry in node.addresses},
        nodes=len(nodes),
        has_record=any(entry.operation.path == BACKEND_RECORD for entry in find_unfinished(facts)),
    )


def upgrade_plan(
    options: Mapping[str, Any], task_vars: Mapping[str, Any], typed: Collection[str] = ()
) -> OperationPlan:
    plan = plan_network_upgrade(parse_networks(options["running"]), parse_pod_network(options["variables"]))
    backend = options["flannel_backend"] if plan.provider == FLANNEL else ""
    if switch := backend_switch(backend, task_vars):
        return OperationPlan(lines=switch.lines(), values={**asdict(plan), "switches_to": switch.target})
    if plan.provider == FLANNEL:
        is_chosen, is_typed = options["flannel_chosen"], "kube_flannel_version" in typed
        plan = plan_flannel_version(plan, options["flannel_version"], is_chosen=is_chosen, is_typed=is_typed)
    return OperationPlan(lines=[plan.text(backend)], values={**asdict(plan), "switches_to": ""})


def migration_plan(options: Mapping[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
    pools = read_pools([*options["control_planes"], *options["workers"]], task_vars)
    request = MigrationRequest(
        parse_pod_network(options["variables"]),
        tuple(options["control_planes"]),
        tuple(options["workers"]),
        options["others"],
        options["last"],
        pools,
    )
    running = parse_networks(options["running"])
    plan = plan_migration(request, running)
    findings = [*plan.findings, *blocked(options["drains"], plan.nodes, options["policy"])]
    findings += drain_warnings(plan.nodes, task_vars["hostvars"])
    if any(finding.level == FATAL for finding in findings):
        return OperationPlan(findings)
    lines = [migration_text(plan, running.nodes), *pools.describe(plan.nodes, plan.nodes)]
    summary = plan.as_dict() | {"serial": pools.serial(plan.nodes)}
    groups = {
        "kube_migration_all": request.names if summary["has_work"] else (),
        "kube_migration_nodes": plan.nodes,
        "kube_roll_resume": sorted(pools.pending - set(plan.nodes)),
    }
    return OperationPlan(findings, lines, groups, values=summary)


def cpu_findings(options: Mapping[str, Any], task_vars: Mapping[str, Any]) -> list[Finding]:
    """A node that cannot run the new images would lose its pod network."""
    levels = {}
    for name in task_vars.get("ansible_play_hosts_all") or ():
        facts = result_of(untemplated(task_vars["hostvars"], name), [PREFLIGHT_FACTS])
        levels[name] = (facts.get("node") or {}).get("cpu_level")
    return list(check_cpu_levels(parse_pod_network(options["variables"]).provider, levels))


class Step(OperationStep):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        check_watch(options["variables"])
        repository = options["image_repository"]
        image = {"probe_image": probe_image(repository, options["variables"]["kube_version"])} if repository else {}
        return super().plan(options, task_vars) | image

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        if findings := cpu_findings(options, task_vars):
            return OperationPlan(findings)
        if options["operation"] == "migrate":
            return migration_plan(options, task_vars)
        return upgrade_plan(options, task_vars, read_extra_variables(self._loader).typed)
