# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect the differences from the results that the hosts have registered."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import NodeInfo, parse_node_info
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.live_inputs import ENCRYPT
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.node_address import settings_before_move
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.cluster_result import cluster_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import read_step
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.secret_flags import shown_value
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.unchecked import mapping
from ansible_collections.quorum.kubeadm.plugins.module_utils.drift import cluster, dry_runs, kubelet
from ansible_collections.quorum.kubeadm.plugins.module_utils.drift.component_files import compare_audit_policy
from ansible_collections.quorum.kubeadm.plugins.module_utils.drift.difference import EDITED, SITE, Difference, Unchecked
from ansible_collections.quorum.kubeadm.plugins.module_utils.drift.nodes import desired_kubelet, node_drift
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubeadm_files import COMPONENTS
from ansible_collections.quorum.kubeadm.plugins.module_utils.removal.machines import merge_etcd_status
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.plan import NEW
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import registers
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.report_file import failure_reason

Result = Mapping[str, Any]
# Preflight checks whose fatal findings the comparisons report in more detail.
COMPARED_CHECKS = ("address-changed", "facts", "running-cluster", "version")


def registered(hostvars: Mapping[str, Any], host: str, register: str) -> Result:
    found: Result = plain(result_of(untemplated(hostvars, host), [register]))
    return found


def read_nodes(hostvars: Mapping[str, Any], hosts: Iterable[str]) -> dict[str, NodeInfo]:
    """The facts of those hosts that have any."""
    facts = {str(name): registered(hostvars, name, registers.PREFLIGHT_FACTS).get("node") for name in hosts}
    return {name: parse_node_info(name, node) for name, node in facts.items() if node}


def _reason(result: Result) -> str:
    return shown_value("", failure_reason(result))


@dataclass
class DriftCollector:
    """Compares what the diff playbook has read. planned: the result of site_plan."""

    layout: Result
    planned: Result
    version: str
    hostvars: Mapping[str, Any]
    hosts: list[str]
    found: list[Difference] = field(default_factory=list)
    unchecked: list[Unchecked] = field(default_factory=list)

    def collect(self, results: Mapping[str, Result]) -> None:
        """results: those of the tasks that call the API, under the names of diff_report's options."""
        nodes = read_nodes(self.hostvars, self.hosts)
        for name in (name for name in self.hosts if name not in nodes):
            self._skip(name, "everything", registered(self.hostvars, name, registers.PREFLIGHT_FACTS))
        self.found += self._refusals()
        if self.planned["plan"]["state"] == NEW:
            self.found.append(Difference("", cluster.NODES, "missing", "the cluster does not exist", SITE))
            return
        self._membership(nodes, results["api"])
        self._settings(nodes)
        self._hosts(nodes)
        labels = self._usable("", "labels and taints", results["labels"])
        self.found += cluster.compare_labels(mapping(labels.get("diff")))
        # Applying the manifest of another pod network would only add noise to that difference.
        if not any(one.item == "kube_cni" for one in self.found):
            self.found += dry_runs.compare_pod_network(self._usable("", "pod-network", results["pod_network"]))
        self.found += dry_runs.compare_core_addons(self._usable("", "coredns and kube-proxy", results["core_addons"]))
        self.found += dry_runs.compare_addons(self._usable("", "add-ons", results["addons"]))

    def _skip(self, host: str, area: str, result: Result) -> None:
        self.unchecked.append(Unchecked(host, area, _reason(result)))

    def _usable(self, host: str, area: str, result: Result) -> Result:
        if result.get("failed") or result.get("unreachable"):
            self._skip(host, area, result)
            return {}
        return result

    def _refusals(self) -> Iterator[Difference]:
        """Other reasons for which site would stop, such as a renamed node or a host in the wrong group."""
        for one in self.planned["findings"]:
            if one["level"] == "fatal" and one["check"] not in COMPARED_CHECKS:
                yield Difference(one["host"], "preflight", one["check"], one["found"], "", read_step(one))

    def _membership(self, nodes: Mapping[str, NodeInfo], api: Result) -> None:
        plan, layout = self.planned["plan"], self.layout
        listed = cluster_of(self._usable("", cluster.NODES, api)).get("nodes")
        if listed is not None:
            self.found += cluster.compare_nodes(layout["nodes"], listed, plan["joined"])
        by_name = {node["name"]: node for node in listed or ()}
        for name in layout["nodes"]:
            node, seen = nodes.get(name), by_name.get(name, {})
            self.found += cluster.compare_versions(name, self.version, node, seen)
            if name in self.hosts:
                self.found += cluster.compare_address(name, plan["node_ips"].get(name, ""), node, seen)
        status = merge_etcd_status(node.etcd for node in nodes.values() if node.etcd)
        if status and status.members:
            joining = [*plan["joined"], *layout["etcd_machines"]]
            self.found += cluster.compare_members(layout["etcd_hosts"], status, joining)
        elif set(layout["etcd_hosts"]).intersection(self.hosts):
            self.unchecked.append(Unchecked("", cluster.MEMBERS, "no etcd member responds"))

    def _settings(self, nodes: Mapping[str, NodeInfo]) -> None:
        for name, node in nodes.items():
            if node.settings and not node.settings.desired.cluster:
                reason = node.settings.desired.problem or "a variable is not valid"
                self.unchecked.append(Unchecked(name, cluster.SETTINGS, reason))
            elif node.settings and node.kubernetes.runs_api:
                settings = settings_before_move(node.settings, node)
                self.found += cluster.compare_settings(name, settings)

    def _hosts(self, nodes: Mapping[str, NodeInfo]) -> None:
        desired = desired_kubelet(nodes.values())
        # These differences stop rolling_restart, so it could not apply the flags that follow from them.
        is_blocked = any(one.area == cluster.FIXED or one.playbook == ENCRYPT for one in self.found)
        prepared = set(self.planned["plan"]["prepared"])
        for name, node in nodes.items():
            # The roles do not run on a prepared host, where an earlier site in the same run may have left results.
            areas = registers.DIFF_TASKS | ({} if name in prepared else registers.DIFF_ROLES)
            steps = [
                one
                for area, register in areas.items()
                for one in dry_runs.compare_steps(
                    name, area, self._usable(name, area, registered(self.hostvars, name, register))
                )
            ]
            drift = node_drift(node, registered(self.hostvars, name, registers.DRIFT), desired)
            self.unchecked += drift.unchecked
            policy = self._usable(name, "audit policy", registered(self.hostvars, name, registers.DIFF_AUDIT_POLICY))
            self.found += compare_audit_policy(node, policy)
            self.found += _merged(steps, drift.differences, is_blocked=is_blocked)


def _merged(steps: list[Difference], files: Iterable[Difference], *, is_blocked: bool) -> list[Difference]:
    """An edit to the kubelet's service replaces the role's step for that file. Without a step, it is not drift."""
    planned = {one.id for one in steps}
    kept = [
        one
        for one in files
        if (one.area != kubelet.SERVICE or one.id in planned)
        and not (is_blocked and one.origin != EDITED and one.area in (*COMPONENTS, kubelet.CONFIG))
    ]
    replaced = {one.id for one in kept}
    return kept + [one for one in steps if one.id not in replaced]
