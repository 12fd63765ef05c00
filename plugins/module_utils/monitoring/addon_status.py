# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the workloads and health conditions of the installed add-ons, and format the results as metrics."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ..addons import conditions
from ..addons.field_owners import is_scaled_to_zero
from ..addons.names import LABEL, RECORD_LABEL, RECORDS
from ..addons.record import APPLIED, AddonRecord, ObjectRef, parse_record
from ..common.prometheus import gauge
from ..errors import InputError
from ..kube.client import KubeApi
from .velero import VeleroSchedule

FILE = "quorum_kubeadm_addons.prom"
WORKLOADS = {"Deployment": "deployments", "DaemonSet": "daemonsets", "StatefulSet": "statefulsets"}
FINISHED, READABLE = "The last installation or removal has finished", "The add-on's record is readable"
Object = Mapping[str, Any]
# Whether a check passes, by the add-on's name and the check's statement.
Checks = dict[tuple[str, str], bool]


def read_checks(api: KubeApi) -> Checks:
    """The label finds the workloads of add-ons that have no record. The record finds those that were deleted."""
    checks: Checks = {}
    for stored in api.list(RECORDS, {"labelSelector": RECORD_LABEL}):
        name = stored["metadata"]["labels"][RECORD_LABEL]
        try:
            record = parse_record(stored)
        except InputError:
            checks[name, READABLE] = False
            continue
        checks |= {(name, _ready(ref)): False for ref in record.objects if _is_workload(ref)}
        for statement, passed in _record_checks(api, record):
            checks[name, statement] = passed and checks.get((name, statement), True)
    workloads = [
        {**item, "apiVersion": "apps/v1", "kind": kind}
        for kind, plural in WORKLOADS.items()
        for item in api.list(f"/apis/apps/v1/{plural}", {"labelSelector": LABEL})
    ]
    is_short = any(one["kind"] == "DaemonSet" and not is_ready(one, 0) for one in workloads)
    down = _nodes_down(api) if is_short else 0
    return checks | {
        (one["metadata"]["labels"][LABEL], _ready(ObjectRef.of(one))): is_ready(one, down) for one in workloads
    }


def _is_workload(ref: ObjectRef) -> bool:
    return ref.api_version == "apps/v1" and ref.kind in WORKLOADS


def _ready(ref: ObjectRef) -> str:
    return f"{ref} is ready"


def _record_checks(api: KubeApi, record: AddonRecord) -> Iterator[tuple[str, bool]]:
    yield FINISHED, record.state == APPLIED
    for condition in record.health:
        try:
            yield condition.name, not conditions.unmet(api, [condition])
        except InputError:
            # One expression that cannot be evaluated must not hide the other add-ons.
            yield condition.name, False


def is_ready(workload: Object, nodes_down: int) -> bool:
    """A DaemonSet may lack one pod for each node that is down. Such nodes have their own alerts."""
    status = workload.get("status") or {}
    if workload["kind"] != "DaemonSet":
        return status.get("readyReplicas", 0) >= workload["spec"].get("replicas", 1) and not is_scaled_to_zero(workload)
    wanted = status.get("desiredNumberScheduled", 0)
    return bool(status.get("numberReady", 0) >= max(wanted - nodes_down, min(wanted, 1)))


def _nodes_down(api: KubeApi) -> int:
    def is_up(node: Object) -> bool:
        found = (node.get("status") or {}).get("conditions") or ()
        return any(one["type"] == "Ready" and one["status"] == "True" for one in found)

    # The API server answers from its cache, which matters with a thousand nodes.
    return sum(not is_up(node) for node in api.list("/api/v1/nodes", {"resourceVersion": "0"}))


def addon_metrics(checks: Checks, schedules: Sequence[VeleroSchedule], checked_at: float) -> str:
    """Only names and results are exported, never the content of an object."""
    passed = [({"name": name, "check": check}, float(result)) for (name, check), result in sorted(checks.items())]
    labeled = [({"namespace": one.namespace, "name": one.name}, one) for one in schedules]
    gauges: Sequence[tuple[str, str, Sequence[tuple[dict[str, str], float]]]] = (
        ("addons_checked_timestamp_seconds", "When the add-ons were checked, or 0 if that failed.", [({}, checked_at)]),
        ("addon_check_passed", "Whether a workload of an add-on is ready, or a health condition holds.", passed),
        (
            "velero_last_success_timestamp_seconds",
            "When the schedule's newest successful backup completed, or 0 if it has none.",
            [(labels, one.last_success) for labels, one in labeled],
        ),
        (
            "velero_deadline_timestamp_seconds",
            "When the schedule's next backup must have completed.",
            [(labels, one.deadline) for labels, one in labeled],
        ),
    )
    return "".join(gauge(f"quorum_kubeadm_{name}", text, samples) for name, text, samples in gauges)
