# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the controllers turn a Deployment into a pod, and that a scheduler considers that pod.

The pod selects no node, so the test starts no container and needs no free capacity.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..common.log_lines import shortened
from ..common.next_steps import NextStep
from ..common.report_rows import Row
from ..errors import ApiError, UnreachableError
from ..kube.admission import is_denial
from ..kube.client import KubeApi
from ..kube.node import condition
from .checks import PATIENCE_SECONDS, SHORT_PATIENCE_SECONDS
from .control_plane import component_log
from .probe_errors import rejection_step
from .probe_limits import fitted, read_limits
from .probe_manifests import NAMESPACES, WORKLOAD, WORKLOAD_SELECTOR, ProbeSpec, deployment_object

Object = Mapping[str, Any]


def probe_workload(api: KubeApi, spec: ProbeSpec) -> Row:
    """One round, in the namespace of the probe pods."""
    deployments = f"/apis/apps/v1/namespaces/{spec.namespace}/deployments"
    try:
        listed = api.get(deployments).get("items") or [api.create(deployments, _deployment(api, spec))]
        pods = api.list(f"{NAMESPACES}/{spec.namespace}/pods?{WORKLOAD_SELECTOR}")
    except (ApiError, UnreachableError) as exc:
        return _rejected(exc.found or exc.what)
    return check_workload(listed[0], pods)


def _deployment(api: KubeApi, spec: ProbeSpec) -> dict[str, Any]:
    deployment = deployment_object(spec.image)
    deployment["spec"]["template"] = fitted(deployment["spec"]["template"], read_limits(api, spec.namespace))
    return deployment


def check_workload(deployment: Object, pods: Sequence[Object]) -> Row:
    if any(condition(pod, "PodScheduled") for pod in pods):
        return Row(WORKLOAD, "Deployment", "ok", "its pod was created and reached the scheduler")
    if not pods and (failure := condition(deployment, "ReplicaFailure").get("message")):
        return _rejected(failure)
    component = "kube-scheduler" if pods else "kube-controller-manager"
    found = f"{component} has not processed {'its pod' if pods else 'it'}"
    step = NextStep("Read its log: ", component_log(component))
    return Row(WORKLOAD, "Deployment", "fail", found, step, PATIENCE_SECONDS)


def _rejected(message: str) -> Row:
    if is_denial(message):
        step = "Exempt the namespaces quorum-verify-* from the admission policy"
        return Row(WORKLOAD, "Deployment", "warn", f"not tested: {shortened(message)}", step)
    return Row(WORKLOAD, "Deployment", "fail", shortened(message), rejection_step(message), SHORT_PATIENCE_SECONDS)
