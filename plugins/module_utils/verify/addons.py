# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the workloads of add-ons. `check_addons` is the option `addons` of cluster_verify, which has no record."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any
from urllib.parse import quote

from ..addons.field_owners import is_scaled_to_zero
from ..addons.names import KINDS, LABEL, RECORD_LABEL, RECORDS, VARIABLE
from ..common.next_steps import CONTROLLER, OR, NextStep, Playbook, Shell
from ..common.report_rows import Row
from ..kube.pod_templates import label_selector
from .checks import PATIENCE_SECONDS, SITE

CHECK = "add-ons"
DEPLOYMENTS = f"/apis/apps/v1/deployments?labelSelector={quote(LABEL, safe='')}"
ANY_RECORD = f"{RECORDS}?labelSelector={quote(RECORD_LABEL, safe='')}&limit=1"
NOT_INSTALLED, NOT_LISTED = f"in {VARIABLE}, but not installed", f"installed, but not in {VARIABLE}"
# Reasons of the condition Progressing when a Deployment has started all of its pods once, or has given up.
SETTLED = ("NewReplicaSetAvailable", "ProgressDeadlineExceeded")
Object = Mapping[str, Any]
# Takes an API path and returns the error, or "" if the request succeeds.
Ask = Callable[[str], str]


def check_addons(expected: Mapping[str, Sequence[str]], deployments: Sequence[Object], ask: Ask) -> list[Row]:
    """`expected` maps each add-on to the API paths that must respond."""
    by_addon: dict[str, list[Object]] = {}
    for one in deployments:
        by_addon.setdefault(str(one["metadata"]["labels"].get(LABEL)), []).append(one)
    rows = [row for name, apis in expected.items() for row in _rows(name, apis, by_addon.get(name, ()), ask)]
    return rows + [_unwanted(name, found) for name, found in by_addon.items() if name not in expected]


def _rows(name: str, apis: Sequence[str], deployments: Sequence[Object], ask: Ask) -> list[Row]:
    if not deployments:
        return [Row(CHECK, name, "warn", NOT_INSTALLED, NextStep("Run ", SITE))]
    counts = {count_ready(one): workload_row(name, one) for one in deployments}
    rows = [row for row in counts.values() if row]
    for path in apis:
        problem = ask(path)
        if problem:
            found = f"{path} does not respond: {problem}"
            rows.append(Row(CHECK, name, "fail", found, _logs(deployments[0]), PATIENCE_SECONDS))
    answers = f"; {', '.join(apis)} responds" if apis else ""
    return rows or [Row(CHECK, name, "ok", ", ".join(counts) + answers)]


def _logs(deployment: Object) -> str:
    metadata = deployment["metadata"]
    return NextStep(Shell(f"kubectl -n {metadata['namespace']} logs deployment/{metadata['name']}", CONTROLLER))


def pod_counts(workload: Object) -> tuple[int, int]:
    """How many pods are ready, and how many there should be."""
    status = workload.get("status") or {}
    if workload.get("kind") == "DaemonSet":
        return status.get("numberReady", 0), status.get("desiredNumberScheduled", 0)
    return status.get("readyReplicas", 0), workload["spec"].get("replicas", 1)


def count_ready(workload: Object) -> str:
    ready, wanted = pod_counts(workload)
    return f"{workload['metadata']['name']}: {ready} of {wanted} ready"


def workload_row(name: str, workload: Object, nodes_down: Callable[[], int] = lambda: 0) -> Row | None:
    """Report a workload that lacks ready pods. It is only a warning if a node that is down can be the reason."""
    ready, wanted = pod_counts(workload)
    kind, metadata, status = workload.get("kind", "Deployment"), workload["metadata"], workload.get("status") or {}
    labels = label_selector(workload["spec"]["selector"].get("matchLabels") or {})
    pods = f"pods -l {labels}" if labels else "pods"
    step = NextStep(Shell(f"kubectl -n {metadata['namespace']} describe {pods}", CONTROLLER))
    if kind == "DaemonSet" and not status.get("observedGeneration"):
        found = f"{metadata['name']}: the DaemonSet controller has not seen it yet"
        return Row(CHECK, name, "fail", found, "Check kube-controller-manager", PATIENCE_SECONDS)
    if is_scaled_to_zero(workload):
        scale = Shell(
            f"kubectl -n {metadata['namespace']} scale {kind.lower()}/{metadata['name']} --replicas=1", CONTROLLER
        )
        found = f"{metadata['name']} is scaled to zero"
        return Row(CHECK, name, "warn", found, NextStep("Run ", SITE, OR, ". If it stays at zero, run ", scale))
    if ready >= wanted:
        return None
    if kind == "Deployment":
        # All pods are required during a rollout. Later, one is enough.
        tolerated = not _is_starting(status)
    else:
        # A node has one pod of a DaemonSet, but may have several of a StatefulSet.
        tolerated = nodes_down() >= (wanted - ready if kind == "DaemonSet" else 1)
    if ready and tolerated:
        return Row(CHECK, name, "warn", count_ready(workload), step)
    return Row(CHECK, name, "fail", count_ready(workload), step, PATIENCE_SECONDS)


def _is_starting(status: Object) -> bool:
    reasons = [one.get("reason") for one in status.get("conditions") or () if one.get("type") == "Progressing"]
    return not set(reasons) & set(SETTLED)


def _unwanted(name: str, deployments: Sequence[Object]) -> Row:
    """Only warn. `site` never removes an add-on, because workloads may depend on it."""
    kinds = (deployments[0]["metadata"].get("annotations") or {}).get(KINDS) or "deployment"
    step = NextStep(
        "Add it back",
        OR,
        ", or remove it: ",
        Shell(f"kubectl delete {kinds} --all-namespaces -l {LABEL}={name}", CONTROLLER),
        OR,
        " To undo that, add it back and run ",
        Playbook("site"),
    )
    return Row(CHECK, name, "warn", NOT_LISTED, step)
