# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the ClusterSnapshot from the results that playbooks/tasks/inspect.yml has registered."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timezone
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import endpoint_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.addresses import first
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.cluster_result import (
    ApiNodeResult,
    ClusterResult,
    cluster_of,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.machine_roles import ETCD
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.urls import split_endpoint
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.cluster_status import parse_etcd_status
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.quorum import Cluster
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.webhooks import webhook_findings
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.snapshot import (
    ApiNode,
    ApiStatus,
    BalancerBackend,
    ClusterSnapshot,
    LoadBalancer,
    Machine,
    Taint,
    WorkloadStatus,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import registers
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.guard_switch import wants_eviction_guard
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.unreachable_hosts import problem_of

Result = Mapping[str, Any]


@dataclass(frozen=True)
class Inspection:
    """The modules' results. One that is empty belongs to a task that did not run."""

    # The roles of each inspected host, and its result of node_info.
    roles: Mapping[str, Sequence[str]]
    hosts: Mapping[str, Result] = field(default_factory=dict)
    # The result of cluster_info, and the URL under which it lists the API server of each control plane.
    api: Result = field(default_factory=dict)
    api_urls: Mapping[str, str] = field(default_factory=dict)
    # The result of etcd_info.
    etcd: Result = field(default_factory=dict)
    etcd_hosts: Sequence[str] = ()
    # Each load balancer's result of lb_backend.
    balancers: Mapping[str, Result] = field(default_factory=dict)
    # The rows of kube_drain's dry run, and the result of addon_gate.
    blocked_pods: Sequence[Mapping[str, str]] = ()
    addons: Result = field(default_factory=dict)
    vip: str = ""
    wants_eviction_guard: bool = True
    has_local_proxies: bool = False
    local_proxies: Sequence[str] = ()

    def snapshot(self) -> ClusterSnapshot[Machine]:
        cluster = cluster_of(self.api)
        nodes = {node["name"]: _node(node) for node in cluster.get("nodes") or []}
        machines = tuple(self._machine(name, nodes.get(name)) for name in self.roles)
        etcd, etcd_problem = self._etcd(machines)
        return ClusterSnapshot(
            machines,
            now=datetime.now(timezone.utc),
            api=self._api(cluster),
            etcd=etcd,
            etcd_problem=etcd_problem,
            etcd_hosts=tuple(self.etcd_hosts),
            balancers=tuple(_balancer(name, result) for name, result in sorted(self.balancers.items())),
            workloads=WorkloadStatus(
                blocked_pods=self.blocked_pods,
                addons=self.addons.get("installed") or (),
                gates=[Finding.from_dict(finding) for finding in self.addons.get("findings") or ()],
                webhooks=webhook_findings(cluster.get("blocking_webhooks") or ()),
            ),
            vip=first(self.vip) if self.vip else "",
            control_plane_addresses={name: endpoint_of(url)[0] for name, url in self.api_urls.items()},
            wants_eviction_guard=self.wants_eviction_guard,
            has_local_proxies=self.has_local_proxies,
            local_proxies=tuple(self.local_proxies),
            proxy_backends=self._proxy_backends(),
        )

    def _proxy_backends(self) -> dict[str, tuple[str, ...]]:
        results = {name: self.hosts.get(name) or {} for name in self.local_proxies}
        return {name: _backends(result["node"]) for name, result in results.items() if "node" in result}

    def _machine(self, name: str, node: ApiNode | None) -> Machine:
        result = self.hosts.get(name) or {}
        problem = "" if "node" in result else problem_of(result)[1]
        return Machine(name, tuple(self.roles[name]), problem, result.get("node") or {}, node)

    def _api(self, cluster: ClusterResult) -> ApiStatus:
        if "cluster" not in self.api:
            return ApiStatus(problem=problem_of(self.api)[1])
        answers = cluster.get("api_versions") or {}
        versions = {name: str(answers.get(url, {}).get("version") or "") for name, url in self.api_urls.items()}
        return ApiStatus(versions=versions, report=cluster)

    def _etcd(self, machines: Sequence[Machine]) -> tuple[Cluster, str]:
        """The best view that any query had, because a healthy member can miss one. Or why there is none."""
        answers = [self.etcd, *(machine.report.get("etcd") or {} for machine in machines if ETCD in machine.roles)]
        views = [Cluster(status.members) for status in map(parse_etcd_status, answers) if status]
        if views:
            return max(views, key=Cluster.healthy), ""
        return Cluster(()), next((str(answer["msg"]) for answer in answers if answer.get("msg")), "no member responded")


def _node(node: ApiNodeResult) -> ApiNode:
    return ApiNode(
        name=node["name"],
        ready=bool(node.get("ready")),
        kubelet_version=str(node.get("kubelet_version") or ""),
        runtime=str(node.get("runtime") or ""),
        unschedulable=bool(node.get("unschedulable")),
        cordoned=bool(node.get("cordoned")),
        taints=tuple(Taint(taint["key"], taint["effect"]) for taint in node.get("taints") or ()),
        addresses=tuple(entry["address"] for entry in node.get("addresses") or ()),
        created=str(node.get("created") or ""),
    )


def _backends(node: Result) -> tuple[str, ...]:
    config = (node.get("origin") or {}).get("haproxy") or {}
    servers = config["backends"].values() if config.get("local_port") else ()
    return tuple(split_endpoint(server)[0] for server in servers)


def _balancer(name: str, result: Result) -> LoadBalancer:
    backends = {
        str(server): BalancerBackend(up=bool(state.get("up")), drained=state.get("admin", "ready") not in ("ready", ""))
        for server, state in (result.get("servers") or {}).items()
    }
    problem = "" if backends else str(result.get("found") or result.get("msg") or "it was not queried")
    return LoadBalancer(name, backends, problem)


def host_results(task_vars: Mapping[str, Any], names: Sequence[str], register: str) -> dict[str, Result]:
    """The result that each of these hosts has registered under this name."""
    return {name: plain(result_of(untemplated(task_vars["hostvars"], name), [register])) for name in names}


def _registered(task_vars: Mapping[str, Any], register: str) -> Result:
    result: Result = plain(result_of(task_vars, [register]))
    return {} if result.get("skipped") else result


def read_inspection(task_vars: Mapping[str, Any]) -> Inspection:
    """Nodes and load balancers always count, so one that the play has lost is reported instead of being forgotten."""
    layout = result_of(task_vars, [registers.LAYOUT])
    names = {*task_vars["ansible_play_hosts_all"], *layout["nodes"], *layout["load_balancers"]}
    roles = {name: own for name, own in plain(layout["host_roles"]).items() if name in names}
    queries = _registered(task_vars, registers.INSPECTED_BALANCERS).get("results") or []
    return Inspection(
        roles,
        hosts=host_results(task_vars, list(roles), registers.PREFLIGHT_FACTS),
        api=_registered(task_vars, registers.INSPECTED_API),
        api_urls=plain(layout["control_plane_urls"]),
        etcd=_registered(task_vars, registers.INSPECTED_ETCD),
        etcd_hosts=plain(layout["etcd_hosts"]),
        balancers={query[query["ansible_loop_var"]]: query for query in queries},
        blocked_pods=_registered(task_vars, registers.INSPECTED_DRAINS).get("blocked") or (),
        addons=_registered(task_vars, registers.ADDON_GATES),
        vip=endpoint_of(layout["vip_url"])[0],
        has_local_proxies=bool(layout.get("local_proxy_url")),
        local_proxies=plain(layout.get("local_proxies") or []),
        wants_eviction_guard=wants_eviction_guard(layout["control_plane_urls"], task_vars["hostvars"]),
    )


def read_play_inspection(task_vars: Mapping[str, Any], *, has_facts: bool) -> Inspection:
    """Without the facts that an earlier playbook of the same run has left, which may have changed the hosts since."""
    inspection = read_inspection(task_vars)
    current = set(task_vars["ansible_play_hosts_all"] if has_facts else ())
    return replace(
        inspection, hosts={name: read for name, read in inspection.hosts.items() if read and name in current}
    )


def read_snapshot(task_vars: Mapping[str, Any]) -> ClusterSnapshot[Machine]:
    return read_inspection(task_vars).snapshot()
