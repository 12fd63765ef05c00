# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the pods that the cluster itself needs: the node agents and CoreDNS. The user's pods are not checked. Pure."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from typing import Any

from ..common.log_lines import last_errors, shortened
from ..common.next_steps import CONTROLLER, OR, NextStep, Shell
from ..common.report_rows import Row
from ..kube.node import Node, condition, is_finished, is_ready, replicas
from .causes import hint
from .checks import PATIENCE_SECONDS, SITE, ExpectedCluster
from .known_errors import LogSource, repair_for
from .nodes import lacks_network
from .repairs import AGENTS, RESTART_DNS, recreate_addon, restart_agent

Object = Mapping[str, Any]
# Returns the end of a pod's log, or "" if it cannot be read.
ReadLog = Callable[[Object], str]
CHECK = "system pods"
# Pods that fail on many nodes usually share one cause.
LOGS_READ = 2


def is_complete(daemon_set: Object, node_count: int) -> bool:
    """Whether it has a ready pod on every node, so that its pods need not be listed."""
    return bool((daemon_set.get("status") or {}).get("numberReady", 0) >= node_count)


def _runs(pod: Object) -> bool:
    """The Ready condition can lag behind after a node was unreachable, so the containers decide."""
    containers = (pod.get("status") or {}).get("containerStatuses") or ()
    return bool(containers) and not is_finished(pod) and all(container.get("ready") for container in containers)


def pod_state(pod: Object) -> str:
    status = pod.get("status") or {}
    containers = [*(status.get("initContainerStatuses") or ()), *(status.get("containerStatuses") or ())]
    states = [state for entry in containers if not entry.get("ready") for state in (entry.get("state") or {}).values()]
    for state in (*states, condition(pod, "PodScheduled"), status):
        if state.get("reason"):
            return shortened(f"{state['reason']}: {state['message']}" if state.get("message") else state["reason"])
    return f"{status.get('phase') or 'Pending'}, but not ready"


def check_agent(agent: str, pods: Sequence[Object], nodes: Sequence[Node], read_log: ReadLog) -> Iterator[Row]:
    """The pods of a node whose kubelet is down are left out, because their status says nothing."""
    ready = {pod["spec"].get("nodeName") for pod in pods if _runs(pod)}
    by_node = {pod["spec"].get("nodeName"): pod for pod in (*pods, *replicas(pods))}
    failing = [node.name for node in nodes if node.name not in ready and (node.ready or lacks_network(node.reason))]
    for number, node in enumerate(failing):
        if pod := by_node.get(node):
            log = last_errors(read_log(pod), or_last_line=True) if number < LOGS_READ else []
            restart = NextStep("Restart it: ", restart_agent(agent, node))
            step = repair_for([pod_state(pod), *log], LogSource(agent, node)) or restart
            yield Row(CHECK, node, "fail", f"{agent}: {pod_state(pod)}", step, PATIENCE_SECONDS, tuple(log))
        else:
            describe = Shell(f"kubectl -n {AGENTS[agent][0]} describe daemonset {agent}", CONTROLLER)
            step = NextStep("Check its node selector, tolerations and events: ", describe)
            yield hint(CHECK, node, f"{agent} has no pod on this node", step)


def check_cni_config(agent: str, nodes: Sequence[Node]) -> Iterator[Row]:
    """For an agent that runs on every node. It writes the configuration when its pod starts."""
    for node in (node for node in nodes if not node.ready and lacks_network(node.reason)):
        found = f"{agent} runs, but the container runtime has no valid CNI configuration"
        yield hint(CHECK, node.name, found, NextStep("Restart it: ", restart_agent(agent, node.name)))


def check_daemon_sets(agents: Collection[str], expected: ExpectedCluster) -> Iterator[Row]:
    """agents: those whose DaemonSet exists. Cilium, or a network of the user's choice, may replace kube-proxy."""
    if not expected.pod_network:
        return
    if "kube-proxy" not in agents and "cilium" not in agents:
        step = recreate_addon("kube-proxy", expected.control_planes[0])
        yield hint(CHECK, "kube-proxy", "its DaemonSet does not exist", step)
    if set(agents) <= {"kube-proxy"}:
        yield hint(CHECK, "pod network", "its DaemonSet does not exist", NextStep("Run ", SITE))


def check_dns_objects(deployment: Object | None, service: Object | None, expected: ExpectedCluster) -> Iterator[Row]:
    """Only a hint, because another DNS server may have replaced CoreDNS."""
    objects = {"the Deployment coredns": deployment, "the Service kube-dns": service}
    for title in (title for title, found in objects.items() if found is None):
        yield hint(
            "coredns", "CoreDNS", f"{title} does not exist", recreate_addon("coredns", expected.control_planes[0])
        )


def check_coredns(deployment: Object, pods: Sequence[Object], read_log: ReadLog) -> Iterator[Row]:
    """Finished pods count only if nothing has replaced them."""
    current = replicas(pods) or [pod for pod in pods if not pod["metadata"].get("deletionTimestamp")]
    failing = [pod for pod in current if not is_ready(pod)]
    if deployment["spec"].get("replicas") == 0:
        scale = Shell("kubectl -n kube-system scale deployment coredns --replicas=2", CONTROLLER)
        # Another DNS server may have replaced it.
        yield hint("coredns", "CoreDNS", "is scaled to 0 replicas", NextStep(scale))
    elif failing:
        log = last_errors(read_log(failing[0]), or_last_line=True)
        found = f"{len(current) - len(failing)} of {len(current)} pods are ready: {pod_state(failing[0])}"
        edit = Shell("kubectl -n kube-system edit configmap coredns", CONTROLLER)
        step = NextStep("Restart it: ", RESTART_DNS, OR, ". If it rejects its configuration: ", edit)
        if any("Corefile" in line or "plugin/loop" in line for line in log):
            step = NextStep("Correct its configuration with ", edit, ", then ", RESTART_DNS)
        status = "fail" if failing == current else "warn"
        yield Row("coredns", "CoreDNS", status, found, step, PATIENCE_SECONDS, tuple(log))
