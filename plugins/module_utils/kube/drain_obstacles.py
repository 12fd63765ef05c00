# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Why a pod cannot leave its node, and what the user can do about it."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from ..common.next_steps import CONTROLLER, OR, RUN_THIS_AGAIN, NextStep, Rerun, Shell, Wait, alternatives_of
from . import drain_policy as policy
from .drain_plan import BlockedPod, Budget, NodePods, Pod
from .drain_policy import Action, DrainOptions
from .drain_storage import is_handover, storage_operator, storage_step

# The API server relays whatever status code a webhook or policy chooses, so only the message identifies a denial.
DENIED = re.compile(r"admission webhook \".*?\" denied the request|ValidatingAdmissionPolicy '.*?'.* denied request")
BUDGET_MESSAGE = "disruption budget"
SEVERAL_BUDGETS_MESSAGE = "more than one PodDisruptionBudget"


def known_obstacles(node: str, pods: NodePods, budgets: Sequence[Budget], options: DrainOptions) -> list[BlockedPod]:
    """The pods that are known to be blocked without requesting an eviction."""
    rows = [blocked_unmanaged(node, pod, options) for pod in pods.unmanaged if options.unmanaged != "delete"]
    for pod in pods.moving(options.unmanaged):
        # The API never evicts a running pod with two budgets. Budgets do not protect a pending pod.
        if pod.phase != "Pending" and sum(budget.covers(pod) for budget in budgets) > 1:
            rows.append(blocked_eviction(node, pod, budgets, SEVERAL_BUDGETS_MESSAGE, options))
    return rows


def stranded(
    node: str,
    pods: Sequence[Pod],
    budgets: Sequence[Budget],
    others: Sequence[Mapping[str, Any]],
    options: DrainOptions,
) -> Iterator[BlockedPod]:
    """Report pods whose budget will run out, because no other node can run the replacements of the first ones.

    Each of these evictions passes a dry run. An operator may change its budget once the node is cordoned.
    """
    for budget in budgets:
        if budget.owner_groups:
            continue
        covered = [pod for pod in pods if pod.ready and budget.covers(pod) and not storage_operator(pod, [budget])]
        stuck = [pod for pod in covered if not (pod.tolerates_cordon or any(map(pod.may_move_to, others)))]
        if not 0 < budget.allowed < len(stuck):
            continue
        found = f"PDB {budget.title} {budget.numbers}; {len(stuck)} are on {node}, and no other node can run them"
        step = f"Add or uncordon a worker, or let PDB {budget.title} allow {len(stuck)} disruptions"
        row = BlockedPod(node, stuck[budget.allowed].title, budget.title, found, step)
        yield _with_options(row, options, suggest_force=True)


def blocked_unmanaged(node: str, pod: Pod, options: DrainOptions) -> BlockedPod:
    """Report a pod that no controller would replace. It is evicted only if the user accepts losing it."""
    found = "its DaemonSet no longer exists" if pod.daemon_set else "no controller would replace it"
    allow = options.hint("To let the drain delete it", "unmanaged", "delete")
    step = _sentences("Delete it, or create it through a controller", allow)
    return BlockedPod(node, pod.title, "", found, step, policy.UNMANAGED)


def blocked_eviction(node: str, pod: Pod, budgets: Sequence[Budget], refusal: str, options: DrainOptions) -> BlockedPod:
    """Explain a refused eviction. refusal: the API server's message."""
    covering = [budget for budget in budgets if budget.covers(pod)]
    operator = storage_operator(pod, covering)
    reason, found, step = _diagnose(pod, covering, refusal)
    if operator and reason == policy.BUDGET:
        found = f"{operator} protects it, with PDB {', '.join(f'{one.title} ({one.numbers})' for one in covering)}"
        step = storage_step(operator, pod.namespace)
    row = BlockedPod(node, pod.title, ", ".join(budget.title for budget in covering), found, step, reason, operator)
    # Suggest overriding a budget only as a last resort, and never if a Kubernetes operator may still relax it.
    is_final = reason == policy.BUDGET and all(one.never_allows and not one.owner_groups for one in covering)
    return _with_options(row, options, suggest_force=is_final)


def _diagnose(pod: Pod, covering: Sequence[Budget], refusal: str) -> tuple[str, str, str]:
    """Return the reason code, the finding and the next step."""
    if DENIED.search(refusal):
        return policy.ADMISSION, refusal, "Find out why it is denied: some operators move such a pod themselves"
    if SEVERAL_BUDGETS_MESSAGE in refusal and len(covering) > 1 and not is_handover(covering):
        names = ", ".join(budget.title for budget in covering)
        found = f"more than one PDB selects it ({names}), and the API never evicts such a pod"
        return policy.SEVERAL_BUDGETS, found, "Change the selectors so that one PDB selects each pod"
    if covering and (BUDGET_MESSAGE in refusal or SEVERAL_BUDGETS_MESSAGE in refusal):
        detail, step = _explain_budget(covering[0], pod)
        return policy.BUDGET, f"PDB {covering[0].title} {covering[0].numbers}{detail}", step
    return (
        policy.API_ERROR,
        f"the API server refused: {refusal}",
        NextStep("Fix the cause of the refusal, then ", RUN_THIS_AGAIN),
    )


def _explain_budget(budget: Budget, pod: Pod) -> tuple[str, str]:
    missing = budget.expected - budget.healthy
    if budget.sync_error:
        return f"; its controller reports an error: {budget.sync_error}", "Correct the PDB or the owner of its pods"
    if not budget.observed:
        return "; its status is older than its last change", "Check that kube-controller-manager is running"
    if budget.allowed > 0:
        return "", NextStep(Rerun().saying("Run this again"), ": the PDB allows a disruption now")
    if budget.never_allows:
        return "; it never allows one", f"Add a replica to the app, or let PDB {budget.title} allow a disruption"
    if missing > 0:
        own = ", including this pod" if not pod.ready else ""
        step = NextStep(
            "Repair the app's other pods",
            OR,
            ", or ",
            Wait().saying("wait for them"),
            ": ",
            Shell(f"kubectl -n {budget.namespace} get pods", CONTROLLER),
        )
        return f"; {missing} not ready{own}. With all pods ready it allows {budget.expected - budget.desired}", step
    return "", NextStep(Rerun().saying("Run this again"), ": its pods are healthy now")


def undeletable(row: BlockedPod, refusal: str) -> BlockedPod:
    """Report a pod that the `force` policy would delete if the API server allowed it."""
    found = f"{row.found}; it cannot be deleted either: {refusal}"
    step = NextStep("Allow its eviction or its deletion, then ", RUN_THIS_AGAIN)
    return replace(row, found=found, next=step, reason=policy.UNDELETABLE)


def still_terminating(node: str, pod: Pod) -> BlockedPod:
    """Report a pod that was deleted but did not stop in time."""
    blocked = f", blocked by the finalizers {', '.join(pod.finalizers)}" if pod.finalizers else ""
    step = NextStep(
        f"Check the kubelet on {node} and the pod: ",
        Shell(f"kubectl -n {pod.namespace} describe pod {pod.name}", CONTROLLER),
    )
    return BlockedPod(
        node, pod.title, "", f"it was deleted, but is still terminating{blocked}", step, policy.TERMINATING
    )


def _with_options(row: BlockedPod, options: DrainOptions, *, suggest_force: bool) -> BlockedPod:
    """Add what the drain will do with the current options, and which options would change that."""
    action = row.action(options.policy)
    seconds = f"{options.patience(action):g} s"
    if action is Action.WAIT:
        more = [f"The drain waits up to {seconds}", options.hint("To wait longer", "wait_seconds", "SECONDS")]
    elif action is Action.DELETE:
        more = [f"Otherwise the drain deletes the pod after {seconds}"]
    elif action is Action.RETRY:
        more = [options.hint("To cordon the node and wait until the pod is released", "policy", "wait")]
        more += [options.hint("To delete the pod despite its PDB", "policy", "force")] if suggest_force else []
    else:
        more = []
    return replace(row, next=_sentences(row.next, *more))


def _sentences(step: str, *sentences: str) -> str:
    """A further sentence that has actions is an alternative."""
    for sentence in filter(None, sentences):
        step = NextStep(step, OR, ". ", sentence) if alternatives_of(sentence) else NextStep(step, ". ", sentence)
    return step
