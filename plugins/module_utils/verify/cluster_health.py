# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read what the diagnosis needs from the API, and apply its rules. It only reads, and does not wait."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from typing import Any

from ..cluster.running_host import read_stored
from ..common.report_rows import Row
from ..common.unchecked import mapping
from ..errors import ApiError, UnreachableError
from ..kube.client import REJECTED, KubeApi
from ..kube.node import Node, is_ready, read_node
from ..kubeadm.proxy_mode import check_proxy_mode
from . import control_plane, system_pods
from .checks import SHORT_PATIENCE_SECONDS, ExpectedCluster
from .cloud import blocks_dns
from .dns import PODS, check_forwarding
from .network_policies import check_policies
from .node_conditions import check_capacity, check_conditions
from .nodes import lacks_network
from .repairs import AGENTS
from .webhooks import check_admission

Object = Mapping[str, Any]
LEADER_LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases"
MIRROR_PODS = "/api/v1/namespaces/kube-system/pods?labelSelector=tier%3Dcontrol-plane"
API_SERVICES = "/apis/apiregistration.k8s.io/v1/apiservices"
TERMINATING = "/api/v1/namespaces?fieldSelector=status.phase%3DTerminating"
COREDNS = "/apis/apps/v1/namespaces/kube-system/deployments/coredns"
DNS_SERVICE = "/api/v1/namespaces/kube-system/services/kube-dns"
LOG_QUERY = {"tailLines": "100", "sinceSeconds": "600", "limitBytes": "65536"}


def check_cluster_health(
    api: KubeApi,
    expected: ExpectedCluster,
    nodes: Sequence[Object] | None = None,
    daemon_sets: dict[str, Object] | None = None,
) -> list[Row]:
    """nodes: the Node objects, if the caller has already listed them. daemon_sets: receives those of the agents."""
    daemon_sets = {} if daemon_sets is None else daemon_sets
    rows: list[Row] = []
    try:
        listed = api.list("/api/v1/nodes") if nodes is None else nodes
        known = set(expected.nodes)
        own = [node for node in listed if node["metadata"]["name"] in known]
        rows += [row for node in own for row in check_conditions(node)]
        rows += check_capacity(listed, known)
        rows += _check_control_plane(api)
        rows += _check_system_pods(api, [read_node(node) for node in own], len(listed), expected, daemon_sets)
    except (ApiError, UnreachableError) as exc:
        status = "warn" if isinstance(exc, ApiError) and exc.status in REJECTED else "fail"
        found = f"the diagnosis is incomplete: {exc.what}: {exc.found}"
        rows.append(Row("api", "cluster", status, found, exc.next_step, SHORT_PATIENCE_SECONDS))
    return rows


def _check_control_plane(api: KubeApi) -> Iterator[Row]:
    pods = api.list(MIRROR_PODS)
    for component in control_plane.LEADERS:
        lease = api.find(f"{LEADER_LEASES}/{component}")
        yield from control_plane.check_leader(component, lease, pods, api.now())
    yield from control_plane.check_restarts(pods, api.now())
    yield from check_admission(api.get)
    yield from control_plane.check_aggregated_apis(api.list(API_SERVICES))
    yield from control_plane.check_namespaces(api.list(TERMINATING), api.now())


def _check_system_pods(
    api: KubeApi, nodes: Sequence[Node], node_count: int, expected: ExpectedCluster, daemon_sets: dict[str, Object]
) -> Iterator[Row]:
    read_log = partial(read_pod_log, api, {node.name for node in nodes if node.ready or lacks_network(node.reason)})
    agents = []
    for agent, (namespace, label) in AGENTS.items():
        is_ours = expected.pod_network or agent == "kube-proxy"
        daemon_set = api.find(f"/apis/apps/v1/namespaces/{namespace}/daemonsets/{agent}") if is_ours else None
        agents += [agent] if daemon_set else []
        daemon_sets[agent] = daemon_set or {}
        if daemon_set and not system_pods.is_complete(daemon_set, node_count):
            pods = api.list(f"/api/v1/namespaces/{namespace}/pods", {"labelSelector": label})
            yield from system_pods.check_agent(agent, pods, nodes, read_log)
        elif daemon_set and agent != "kube-proxy":
            yield from system_pods.check_cni_config(agent, nodes)
    yield from system_pods.check_daemon_sets(agents, expected)
    yield from check_policies(api, agents)
    yield from _check_proxy_mode(api, agents)
    deployment, pods = api.find(COREDNS), api.list(PODS)
    yield from system_pods.check_dns_objects(deployment, api.find(DNS_SERVICE), expected)
    awaits_network = not expected.pod_network and any(lacks_network(node.reason) for node in nodes)
    if deployment and not awaits_network and not blocks_dns(nodes, pods):
        yield from system_pods.check_coredns(deployment, pods, read_log)


def _check_proxy_mode(api: KubeApi, agents: Sequence[str]) -> list[Row]:
    stored = read_stored(api, ("kube_proxy",)) if "kube-proxy" in agents else {}
    findings = check_proxy_mode(mapping(stored.get("kube_proxy")))
    return [Row(finding.check, "cluster", "warn", finding.found, finding.next_step) for finding in findings]


def check_upstream_dns(api: KubeApi) -> list[Row]:
    """This only warns, and a log is slow to read, so call it once and not in every round."""
    try:
        pods = [pod for pod in api.list(PODS) if is_ready(pod)][: system_pods.LOGS_READ]
    except (ApiError, UnreachableError):
        return []
    return check_forwarding("\n".join(read_pod_log(api, {pod["spec"]["nodeName"]}, pod) for pod in pods))


def _failing_container(pod: Object) -> Object:
    """The first one that is not ready. Those after a failing init container have never started, and have no log."""
    status = pod.get("status") or {}
    containers: list[Object] = [*(status.get("initContainerStatuses") or ()), *(status.get("containerStatuses") or ())]
    first: Object = pod["spec"]["containers"][0]
    return next((container for container in containers if not container.get("ready")), first)


def read_pod_log(api: KubeApi, working_nodes: set[str], pod: Object) -> str:
    """The request goes through the kubelet, so it would hang on a node that is down."""
    if pod["spec"].get("nodeName") not in working_nodes:
        return ""
    path = f"/api/v1/namespaces/{pod['metadata']['namespace']}/pods/{pod['metadata']['name']}/log"
    container, log = _failing_container(pod), ""
    # A container that has just restarted may not have reached its error yet.
    has_restarted = container.get("restartCount") and "running" in (container.get("state") or {})
    for run in [{"previous": "true"}, {}] if has_restarted else [{}]:
        query = {**LOG_QUERY, "container": container["name"], **run}
        try:
            response = api.raw("GET", path, query=query, accept="*/*", retry=False)
        except UnreachableError:
            break
        log += response.body.decode("utf-8", "replace") if response.status == 200 else ""
    return log
