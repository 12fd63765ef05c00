# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check whether a node can be moved to its new address, and print the plan. Changes nothing.

Checks whether a node can be moved to the address that the inventory has for it, and prints the findings and the steps.
Fails if a finding is fatal. Changes nothing. Reads the results of `node_info`, `move_host` and `etcd_info` that the
`move_node` playbook has registered.

Options:
    node: Exact inventory name of the node.
    cluster: The `layout` result of `cluster_layout`.
    preflight: The result of `site_plan`. Findings that the move does not resolve are reported.
    api: The result of `cluster_info`. A failed result means that the API is down.
    vip: The value of `kube_vip`.
    drains: The pods that cannot be evicted, from `kube_drain`.
    policy: The drain policy.
    allow_downtime: Accept API downtime on a cluster with one control plane, or two with stacked etcd.

Results:
    findings: Problems and warnings, each with `host`, `check`, `level`, `found` and `next_step`.
    plan: The `old` and `new` addresses, and the steps that the move needs.
    members: The `name`, `groups` and firewall `openings` of each host. Empty in check mode, or if nothing moves.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, fields
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import parse_node_info
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import ClusterLayout
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.cluster_result import cluster_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.etcd_result import etcd_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.quorum import Cluster, Member
from ansible_collections.quorum.kubeadm.plugins.module_utils.move.facts import MoveFacts, MoveRequest, MoveStatus
from ansible_collections.quorum.kubeadm.plugins.module_utils.move.plan import (
    MovePlan,
    etcd_endpoints,
    openings_for_both,
    plan_move,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.schedule import filter_inputs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import (
    MOVE_ETCD,
    MOVE_STATUS,
    PREFLIGHT_FACTS,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.drain_options import drain_warnings


def read_facts(options: Mapping[str, Any], task_vars: Mapping[str, Any]) -> MoveFacts:
    hostvars, names = task_vars["hostvars"], task_vars["ansible_play_hosts_all"]
    results = {str(name): result_of(untemplated(hostvars, name), [PREFLIGHT_FACTS]) for name in names}
    own = untemplated(hostvars, options["node"]) if options["node"] in results else {}
    status, etcd = plain(result_of(own, [MOVE_STATUS]).get("status")), etcd_of(plain(result_of(own, [MOVE_ETCD])))
    cluster, site = cluster_of(options["api"]), options["preflight"]
    nodes = {
        node["name"]: [one["address"] for one in node["addresses"] if one["type"] == "InternalIP"]
        for node in cluster.get("nodes") or []
    }
    return MoveFacts(
        layout=ClusterLayout(**{one.name: options["cluster"][one.name] for one in fields(ClusterLayout)}),
        hosts={name: parse_node_info(name, plain(one["node"])) for name, one in results.items() if "node" in one},
        status=MoveStatus(**status) if status else None,
        nodes=nodes if cluster else None,
        etcd=Cluster(tuple(map(Member.from_dict, etcd["members"]))) if etcd else None,
        preflight=[Finding.from_dict(one) for one in site["findings"]],
        joining=site["plan"]["joined"],
        blocked=options["drains"],
    )


def groups_of(plan: MovePlan, facts: MoveFacts, openings: Mapping[str, Any]) -> dict[str, list[str]]:
    """Load balancers come first, as in site."""
    layout = facts.layout
    everyone = list(dict.fromkeys([*layout.load_balancers, *layout.nodes, *layout.etcd_machines]))
    groups = {
        "kube_move": [plan.node],
        "kube_move_firewall": list(openings),
        "kube_move_balancers": plan.balancers,
        "kube_move_proxies": plan.proxies,
        "kube_move_peers": plan.peers,
        "kube_move_site": [] if plan.waiting else everyone,
    }
    if plan.missed:
        groups["kube_move_reachable"] = everyone
    reachable = [name for name in everyone if name not in plan.missed]
    return {group: [name for name in reachable if name in names] for group, names in groups.items()}


class Step(OperationStep):
    """Prints the findings and the plan. Fails if a finding is fatal."""

    STATIC_POD_GROUPS = ("kube_move",)
    SPEC = {  # noqa: RUF012 - a class variable of the base class
        "node": {"type": "str", "required": True},
        "cluster": {"type": "dict", "required": True},
        "preflight": {"type": "dict", "required": True},
        "api": {"type": "dict", "required": True},
        "vip": {"type": "str", "default": ""},
        "drains": {"type": "list", "elements": "dict", "default": []},
        "policy": {"type": "str", "default": "fail"},
        "allow_downtime": {"type": "bool", "default": False},
    }

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        result = super().plan(options, task_vars)
        for member in result["members"]:
            member["openings"] = member["inputs"].get("openings", [])
        return result

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        request = MoveRequest(options["node"], options["vip"], options["allow_downtime"], options["policy"])
        facts = read_facts(options, task_vars)
        plan = plan_move(request, facts)
        findings = [*plan.findings, *drain_warnings([plan.node] if plan.drain else [], task_vars["hostvars"])]
        if plan.is_refused:
            return OperationPlan(findings)
        site = options["preflight"]["plan"]
        values = {name: value for name, value in asdict(plan).items() if name != "findings"}
        values["etcd_endpoints"] = etcd_endpoints(plan.node, facts.layout.etcd_hosts, facts.layout.etcd_urls)
        values["ca_pem"] = site["ca_pem"] or facts.hosts[plan.node].kubernetes.ca_pem
        if not plan.moves:
            return OperationPlan(findings, plan.lines(), values=values)
        groups = groups_of(plan, facts, site["openings"])
        inputs: dict[str, dict[str, Any]] = {
            name: {"openings": openings_for_both(facts.hosts[name], site["openings"][name])}
            for name in groups["kube_move_firewall"]
        }
        filters = site.get("filters") or {}
        groups["kube_move_packet_filter"] = list(filters.get("changes", ()))
        for name in groups["kube_move_packet_filter"]:
            inputs.setdefault(name, {})["packet_filter"] = filter_inputs(filters, name)
        return OperationPlan(findings, plan.lines(), groups, inputs, values)
