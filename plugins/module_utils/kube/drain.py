# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Drain and uncordon nodes. If a drain fails, the node is uncordoned, provided that this collection cordoned it."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from datetime import timedelta
from typing import Any

from ..common.next_steps import CONTROLLER, OR, RUN_THIS_AGAIN, NextStep, Shell
from ..common.polling import Clock
from ..common.times import format_time
from ..errors import ApiError, KubeadmError, RefusedError
from . import daemon_sets
from . import drain_plan as drain
from .client import KubeApi, node_path
from .drain_addresses import exclude_patch, include_patch, plan_move, wait_for_move
from .drain_obstacles import blocked_eviction, known_obstacles, still_terminating, stranded, undeletable
from .drain_plan import BlockedPod, DrainError, NodePods, Pod
from .drain_policy import Action, DrainOptions
from .eviction import DrainContext, NodeEviction, delete_pod, evict_pod
from .node import is_ready

TRIES = 5
# A pod that outlives its grace period by this much is stuck and would fail the drain.
STUCK_AFTER = timedelta(minutes=5)
Object = dict[str, Any]


def get_node(api: KubeApi, name: str) -> Object:
    """The node with exactly this name. Raises RefusedError when there is none."""
    node = api.find(node_path(name))
    if node is None:
        step = NextStep("Correct the name (see ", Shell("kubectl get nodes", CONTROLLER), ")")
        raise RefusedError("The cluster does not have this node", where=api.endpoint, found=name, next_step=step)
    return node


def patch_node(api: KubeApi, name: str, plan: Callable[[Mapping[str, Any]], Object | None]) -> tuple[Object, bool]:
    """Apply the patch that `plan` returns. Returns the resulting node and whether it changed."""
    for attempt in range(1, TRIES + 1):
        node = get_node(api, name)
        patch = plan(node)
        if patch is None:
            return node, False
        try:
            return api.patch(node_path(name), patch), True
        except ApiError as exc:
            # The kubelet and the node controller update nodes constantly, so recompute the patch on a conflict.
            if exc.status != 409 or attempt == TRIES:
                raise
    raise AssertionError("unreachable")


def _refused_up_front(node: str, pods: NodePods, context: DrainContext, options: DrainOptions) -> list[BlockedPod]:
    known = known_obstacles(node, pods, context.budgets, options)
    return [row for row in known if row.action(options.policy) is Action.REFUSE]


def refuse_blocked(node: str, pods: NodePods, context: DrainContext, options: DrainOptions) -> None:
    """Fail before changing anything if a pod is already known to block the drain."""
    rows = _refused_up_front(node, pods, context, options)
    if rows:
        raise DrainError(f"{node} cannot be drained; no pod was evicted", where=f"node {node}", blocked=rows)


def drain_node(api: KubeApi, name: str, options: DrainOptions, clock: Clock) -> Object:
    """Cordon the node and evict its pods. After any error the node is uncordoned, if this collection cordoned it."""
    found = get_node(api, name)
    maybe_cordoned = drain.is_cordon_owned(found) or include_patch(found) is not None
    context = DrainContext.read(api)
    eviction = NodeEviction(api, name, context, options, clock)
    steps: list[str] = []
    try:
        refuse_blocked(name, context.pods_of(api, name), context, options)
        # This is set first, because the cordon may be stored even if the response is lost.
        maybe_cordoned = True
        if options.records_daemon_sets:
            record_daemon_sets(api, name)
        node, cordoned = patch_node(api, name, drain.cordon_patch)
        steps += [f"cordon {name}"] if cordoned else []
        moved, kept = move_addresses(api, node, clock)
        steps += moved
        still_blocked = eviction.run()
    except KubeadmError as exc:
        uncordoned = maybe_cordoned and uncordon_after_failure(api, name, exc)
        if isinstance(exc, DrainError):
            steps += eviction.steps() + ([f"uncordon {name}"] if uncordoned else [])
            exc.done = {"changed": bool(steps), "steps": steps, **eviction.result()}
        raise
    steps += eviction.steps()
    blocked = [row.as_dict() for row in still_blocked]
    changes: Object = {"changed": bool(steps), "steps": steps, "kept_cordoned": not drain.is_cordon_owned(node)}
    return {**changes, **eviction.result(), "blocked": blocked, "kept_addresses": kept}


def move_addresses(api: KubeApi, node: Object, clock: Clock) -> tuple[list[str], list[str]]:
    """Exclude the node from load balancers, and wait for its addresses to move.

    Returns the steps, and the Services that stay because no other node can announce them.
    """
    name, move = node["metadata"]["name"], plan_move(api, node)
    if not move.exclude or not patch_node(api, name, exclude_patch)[1]:
        return [], list(move.stranded)
    # The other nodes of a batch are excluded at the same time, so check again that one is left.
    kept = [] if api.dry_run else list(plan_move(api, node).stranded) or wait_for_move(api, name, move, clock)
    if kept:
        patch_node(api, name, include_patch)
        return [], kept
    return [f"exclude {name} from load balancers"], []


def set_cordon(api: KubeApi, name: str, state: str) -> Object:
    """Cordon the node, or remove this collection's cordon and its exclusion from load balancers."""
    plan = drain.cordon_patch if state == "cordoned" else drain.uncordon_patch
    node, changed = patch_node(api, name, plan)
    steps = [f"{state[:-2]} {name}"] if changed else []
    if state == "uncordoned" and include_patch(node) and patch_node(api, name, include_patch)[1]:
        steps.append(f"return {name} to load balancers")
    if state == "uncordoned" and daemon_sets.forget_patch(node):
        patch_node(api, name, daemon_sets.forget_patch)
    kept = drain.is_cordoned(node) and not drain.is_cordon_owned(node)
    return {"changed": bool(steps), "steps": steps, "kept_cordoned": kept}


def record_daemon_sets(api: KubeApi, name: str) -> None:
    """Note on the Node which of its DaemonSet pods work. This must precede the cordon."""
    pods = daemon_sets.read_daemon_pods(api, name)
    patch_node(api, name, lambda node: daemon_sets.record_patch(node, pods, api.now()))


def _takes_pods(node: Mapping[str, Any]) -> bool:
    taints = (node.get("spec") or {}).get("taints") or []
    is_tainted = any(taint.get("effect") != "PreferNoSchedule" for taint in taints)
    return is_ready(node) and not drain.is_cordoned(node) and not is_tainted


def await_daemon_sets(api: KubeApi, name: str, seconds: float, clock: Clock, *, rebooted: bool) -> None:
    """Wait until the recorded DaemonSet pods work again. If they do not, the node is left cordoned."""
    baseline = daemon_sets.recorded(get_node(api, name))
    if not baseline or api.dry_run:
        return
    # The agents may depend on evicted pods, such as CoreDNS. If those fit nowhere else, the cordon would be a deadlock.
    is_needed = not any(map(_takes_pods, api.list(node_path())))
    if is_needed:
        patch_node(api, name, drain.uncordon_patch)
    try:
        daemon_sets.DaemonSetWait(api, name, baseline, clock, rebooted=rebooted).run(seconds)
    except RefusedError:
        patch_node(api, name, drain.cordon_patch)
        raise


def uncordon_after_failure(api: KubeApi, node: str, error: KubeadmError) -> bool:
    """Remove this collection's cordon after a failure. If that fails as well, add it to the error."""
    try:
        return f"uncordon {node}" in set_cordon(api, node, "uncordoned")["steps"]
    except KubeadmError as exc:
        uncordon = NextStep(RUN_THIS_AGAIN, OR, ", or run ", Shell(f"kubectl uncordon {node}", CONTROLLER))
        error.next_step = NextStep(error.next_step, f". {node} is still cordoned ({exc.what}): ", uncordon)
        return False


def find_blocked(api: KubeApi, names: Sequence[str], options: DrainOptions) -> list[BlockedPod]:
    """List the pods that would block a drain of these nodes now. The client must be in dry-run mode."""
    if not api.dry_run:
        raise AssertionError("checking with this client would evict and delete pods")
    for name in names:
        get_node(api, name)
    context, rows = DrainContext.read(api), []
    nodes = api.list(node_path()) if context.budgets else []
    for name in names:
        pods = context.pods_of(api, name)
        refused = _refused_up_front(name, pods, context, options)
        rows += refused
        for pod in pods.moving(options.unmanaged):
            if all(row.pod != pod.title for row in refused):
                rows += _try_eviction(api, name, pod, context, options)
        reported = {row.pod for row in rows}
        passed = [pod for pod in pods.moving(options.unmanaged) if pod.title not in reported]
        others = [node for node in nodes if node["metadata"]["name"] != name]
        rows += stranded(name, passed, context.budgets, others, options)
        stuck = [pod for pod in pods.terminating if pod.deletion_timestamp < format_time(api.now() - STUCK_AFTER)]
        rows += [still_terminating(name, pod) for pod in stuck]
    return rows


def _try_eviction(api: KubeApi, node: str, pod: Pod, context: DrainContext, options: DrainOptions) -> list[BlockedPod]:
    """Send the requests that the drain would send for this pod, as dry runs."""
    refusal = evict_pod(api, pod, options.grace)
    if not refusal:
        return []
    row = blocked_eviction(node, pod, context.budgets, refusal, options)
    if row.action(options.policy) is Action.DELETE:
        try:
            delete_pod(api, pod, options.grace)
        except ApiError as exc:
            return [undeletable(row, exc.found)]
    return [row]
