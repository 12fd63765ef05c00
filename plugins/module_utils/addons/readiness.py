# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether an applied object is ready, and find out from its pods why it is not."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from ..common.next_steps import Manual, NextStep, Playbook, Shell
from ..kube.client import KubeApi
from ..kube.label_selectors import selects
from ..kube.manifest import group_kind, title
from ..kube.node import is_finished
from ..kube.pod_templates import field_at, label_selector
from .live import kubectl
from .record import ObjectRef
from .waiting import NotReady

Object = Mapping[str, Any]
CRD, JOB = ("apiextensions.k8s.io", "CustomResourceDefinition"), ("batch", "Job")
DAEMON_SET = ("apps", "DaemonSet")
ROLLED_OUT = (("apps", "Deployment"), DAEMON_SET, ("apps", "StatefulSet"))
AWAITED = (CRD, JOB, *ROLLED_OUT)


def _condition(obj: Object, name: str) -> Object:
    return next((one for one in field_at(obj, "status", "conditions") or () if one.get("type") == name), {})


def _holds(obj: Object, name: str) -> bool:
    return _condition(obj, name).get("status") == "True"


def _explained(state: Object) -> str:
    message = " ".join(str(state.get("message") or "").split())
    return ": ".join(filter(None, (state.get("reason"), message)))


def rollout(workload: Object, absent: int = 0) -> tuple[str, int]:
    """The remainder of a rollout, as text and as a number. absent: pods that are not waited for."""
    spec, status, kind = workload["spec"], workload.get("status") or {}, workload["kind"]
    strategy = spec.get("updateStrategy") or {}
    if kind == "DaemonSet":
        wanted = status.get("desiredNumberScheduled", 0) - absent
        updated, ready, old = status.get("updatedNumberScheduled", 0), status.get("numberAvailable", 0), 0
    else:
        wanted, updated, ready = (
            spec.get("replicas", 1),
            status.get("updatedReplicas", 0),
            status.get("availableReplicas", 0),
        )
        old = status.get("replicas", 0) - updated if kind == "Deployment" else 0
    exempt = wanted if strategy.get("type") == "OnDelete" else field_at(strategy, "rollingUpdate", "partition") or 0
    left = max(wanted - exempt - updated, 0) + max(wanted - ready, 0) + old
    if status.get("observedGeneration", 0) < workload["metadata"].get("generation", 0):
        # The status is that of the previous rollout. The number is higher than any that the new one can have.
        return "the controller manager has not seen the change yet", 1_000_000
    counts = f"{updated} of {wanted} pods updated, {ready} available" + (f", {old} old" if old else "")
    return (counts, left) if left else ("", 0)


def _container_problems(pod: Object) -> Iterator[str]:
    status = pod.get("status") or {}
    for one in (*(status.get("initContainerStatuses") or ()), *(status.get("containerStatuses") or ())):
        waiting, ended = field_at(one, "state", "waiting") or {}, field_at(one, "state", "terminated") or {}
        last = ended or field_at(one, "lastState", "terminated") or {}
        exit_status = f" (last exit: {last.get('reason')}, status {last['exitCode']})" if last.get("exitCode") else ""
        if waiting.get("reason") not in (None, "PodInitializing", "ContainerCreating"):
            yield f"container {one['name']}: {_explained(waiting)}{exit_status}"
        elif exit_status and not one.get("ready"):
            yield f"container {one['name']} has failed{exit_status}"


def pod_problem(pod: Object) -> str:
    """Why the pod does not run, if its status says so."""
    scheduled = _condition(pod, "PodScheduled")
    if scheduled.get("status") == "False":
        return _explained(scheduled)
    return next(_container_problems(pod), "") or _explained(pod.get("status") or {})


def pods_of(api: KubeApi, workload: Object) -> list[dict[str, Any]]:
    selector = workload["spec"].get("selector") or {}
    query = {"labelSelector": label_selector(selector.get("matchLabels") or {})}
    pods = api.list(f"/api/v1/namespaces/{workload['metadata']['namespace']}/pods", query) if selector else []
    return [pod for pod in pods if selects(selector, pod["metadata"].get("labels") or {})]


def _last_warning(api: KubeApi, obj: Object) -> str:
    """Failed mounts, failed probes and pods that admission control denies show only in events."""
    metadata = obj["metadata"]
    query = {"fieldSelector": f"type=Warning,involvedObject.uid={metadata['uid']}"}
    events = api.list(f"/api/v1/namespaces/{metadata['namespace']}/events", query)
    return _explained(max(events, key=lambda one: one.get("lastTimestamp") or one.get("eventTime") or "", default={}))


def _on_excused_nodes(api: KubeApi, pods: Sequence[Object], inventory: Collection[str]) -> list[Object]:
    """A node may be down, or outside the inventory, like a virtual node that cannot run the pod."""
    nodes = api.list("/api/v1/nodes", {"resourceVersion": "0"}) if pods else []
    excused = {node["metadata"]["name"] for node in nodes if _condition(node, "Ready").get("status") == "Unknown"}
    if inventory:
        excused |= {node["metadata"]["name"] for node in nodes}.difference(inventory)
    return [pod for pod in pods if pod["spec"].get("nodeName") in excused]


def _diagnosis(api: KubeApi, workload: Object, unready: Sequence[Object]) -> tuple[str, Shell]:
    """The cause, and the object to look at."""
    if not unready:
        cause = _explained(_condition(workload, "ReplicaFailure")) or _last_warning(api, workload)
        return cause, kubectl("describe", ObjectRef.of(workload))
    pod = max(unready, key=lambda one: bool(pod_problem(one)))
    cause = pod_problem(pod) or _last_warning(api, pod) or f"{field_at(pod, 'status', 'phase')}, not ready"
    name, node = pod["metadata"]["name"], pod["spec"].get("nodeName")
    command = kubectl("describe", ObjectRef("v1", "Pod", pod["metadata"]["namespace"], name))
    return f"pod {name}{f' on {node}' if node else ''}: {cause}", command


def _workload_obstacle(api: KubeApi, workload: Object, inventory: Collection[str]) -> NotReady | None:
    is_job = group_kind(workload) == JOB
    done = _holds(workload, "Complete") or workload["spec"].get("suspend")
    state, left = ("" if done else "not complete", 0) if is_job else rollout(workload)
    if not state:
        return None
    unready: list[Object] = [pod for pod in pods_of(api, workload) if not _holds(pod, "Ready")]
    if workload["kind"] == "Deployment":
        # Other controllers delete their finished pods, and those of a Job explain its failure.
        unready = [pod for pod in unready if not is_finished(pod)]
    if group_kind(workload) == DAEMON_SET and (absent := _on_excused_nodes(api, unready, inventory)):
        unready = [pod for pod in unready if pod not in absent]
        if not unready and not rollout(workload, len(absent))[0]:
            return None
        unready = unready or absent
    cause, command = _diagnosis(api, workload, unready)
    failed = is_job and _holds(workload, "Failed")
    if failed:
        state, command = _explained(_condition(workload, "Failed")), kubectl("delete", ObjectRef.of(workload))
        step = NextStep(Manual("Fix the cause"), ", delete the Job with ", command, ", then run ", Playbook("site"))
    else:
        step = NextStep("Find the cause with ", command, ", ", Manual("fix it"), ", then run ", Playbook("site"))
    return NotReady(f"{title(workload)}: {state}" + (f" ({cause})" if cause else ""), step, left, failed)


def obstacle(api: KubeApi, obj: dict[str, Any], inventory: Collection[str] = ()) -> NotReady | None:
    """Read an object of a kind in AWAITED. Returns None once it is ready. inventory: its nodes, if they are known."""
    live = api.find(api.resource(obj).path(obj))
    if live is None:
        return (
            None
            if expires(obj)
            else NotReady(f"{title(obj)} was deleted", NextStep("Run ", Playbook("site"), " again"), final=True)
        )
    if group_kind(obj) != CRD:
        return _workload_obstacle(api, live, inventory)
    names = _condition(live, "NamesAccepted")
    conflict = f" ({_explained(names)})" if names.get("status") == "False" else ""
    return None if _holds(live, "Established") else NotReady(f"{title(obj)} is not established{conflict}")


def expires(obj: Object) -> bool:
    """Whether this is a Job that Kubernetes deletes after it has finished."""
    return group_kind(obj) == JOB and field_at(obj, "spec", "ttlSecondsAfterFinished") is not None
