# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Explain the failures of `verify` by what differs from the inventory, from kubeadm's output and from healthy peers.

Reads the results of `node_info`, `host_profile_info` and `drift_info` that the compared hosts have registered.

Options:
    rows: The rows of the `report` result of `verify_report`.
    scope: Its `comparison` result.
    layout: The `layout` result of `cluster_layout`.
    cluster: The cluster's variables that determine its traffic.
    objects: The registered results of `system_objects_info`, by what they compare.

Results:
    rows: The same rows, with causes, differences, recent changes and new next steps.
    notes: What could not be compared.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import parse_node_info
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.inputs import parse_inputs
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import given_address
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import names
from ansible_collections.quorum.kubeadm.plugins.module_utils.compare.comparison import Comparison
from ansible_collections.quorum.kubeadm.plugins.module_utils.compare.explanation import explain_rows
from ansible_collections.quorum.kubeadm.plugins.module_utils.compare.filter_deviations import blocked_traffic
from ansible_collections.quorum.kubeadm.plugins.module_utils.compare.peers import ComparedHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.compare.setting_deviations import Networks
from ansible_collections.quorum.kubeadm.plugins.module_utils.drift.nodes import node_drift
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.settings import NAMES as FIREWALL_VARIABLES
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.context import PreflightContext
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.firewall import blocking_chains
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.etcd_plan import EXTERNAL, SiteEtcdPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.plan import EXISTING, SitePlan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import (
    DRIFT,
    LATEST_FACTS,
    VERIFY_PROFILE,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.drift.results import registered

Result = Mapping[str, Any]
SPEC: dict[str, Any] = {
    "rows": {"type": "list", "elements": "dict", "required": True},
    "scope": {"type": "dict", "required": True},
    "layout": {"type": "dict", "required": True},
    "cluster": {"type": "dict", "required": True},
    "objects": {"type": "dict", "required": True},
}


def read_hosts(scope: Result, layout: Result, hostvars: Result) -> list[ComparedHost]:
    hosts = []
    for name in scope["hosts"]:
        if profile := registered(hostvars, name, VERIFY_PROFILE).get("profile"):
            facts = parse_node_info(name, plain(result_of(untemplated(hostvars, name), LATEST_FACTS)["node"]))
            hosts.append(
                ComparedHost(
                    facts,
                    tuple(layout["host_roles"][name]),
                    profile,
                    name not in scope["failing"],
                    name not in scope["down"],
                )
            )
    return hosts


def preflight_context(hosts: Sequence[ComparedHost], options: Result, hostvars: Result) -> PreflightContext:
    layout, inputs = options["layout"], {}
    for host in hosts:
        variables = hostvars[host.name]
        inputs[host.name] = {
            "groups": [group for group, members in layout["members"].items() if host.name in members],
            "kube_node_ip": plain(given_address(host.name, variables)),
            "firewall": {name: plain(variables[name]) for name in FIREWALL_VARIABLES if name in variables},
        }
    etcd = SiteEtcdPlan(topology=EXTERNAL) if layout["external_etcd"] else SiteEtcdPlan()
    parsed, _findings = parse_inputs({"cluster": options["cluster"], "hosts": inputs})
    return PreflightContext(parsed, {host.name: host.facts for host in hosts}, SitePlan(EXISTING, "", {}, etcd=etcd))


def compare_hosts(hosts: Sequence[ComparedHost], options: Result, hostvars: Result) -> Comparison:
    context = preflight_context(hosts, options, hostvars)
    internal = (*context.inputs.pod_networks, *context.inputs.service_networks)
    machines = (*(host.node_ip for host in context.inputs.hosts.values()), context.inputs.vip)
    drift = {
        host.name: node_drift(host.facts, registered(hostvars, host.name, DRIFT), None).differences for host in hosts
    }
    comparison = Comparison(hosts, [blocked_traffic(*blocked) for blocked in blocking_chains(context)])
    comparison.add_hosts(
        drift, Networks(tuple(map(str, internal)), tuple(str(address) for address in machines if address))
    )
    return comparison


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        scope, layout = options["scope"], options["layout"]
        hosts = read_hosts(scope, layout, task_vars["hostvars"])
        comparison, notes = compare_hosts(hosts, options, task_vars["hostvars"]), []
        missing = sorted({*scope["hosts"], *scope["failing"]} - {host.name for host in hosts})
        for title, result in options["objects"].items():
            if "objects" in result:
                comparison.add_objects(result["objects"])
                notes += result["objects"]["notes"]
            else:
                missing.insert(0, title)
        rows = explain_rows(options["rows"], comparison, layout["host_roles"], with_warnings=scope["with_warnings"])
        return {"rows": rows, "notes": notes + ([f"not compared: {names(missing)}"] if missing else [])}
