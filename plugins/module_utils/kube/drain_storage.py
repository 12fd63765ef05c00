# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize the pods and budgets of storage operators, which deliberately block drains to protect data.

Rook allows no disruption in the other failure domains while Ceph heals. Longhorn protects each instance manager with
a budget, which it deletes once the node is cordoned and its replicas are not the last healthy ones.
"""

from __future__ import annotations

from collections.abc import Iterable

from ..common.next_steps import CONTROLLER, NextStep, Shell, Wait
from .drain_plan import Budget, Pod

ROOK, LONGHORN = "Rook", "Longhorn"
ROOK_GROUP = "ceph.rook.io"
ROOK_APPS = frozenset(f"rook-ceph-{daemon}" for daemon in ("osd", "mon", "mgr", "mds", "rgw"))
# Longhorn's CSI sidecars have generic labels, so only its default namespace identifies them.
LONGHORN_NAMESPACE, LONGHORN_SIDECARS = "longhorn-system", ("csi-attacher", "csi-provisioner")


def storage_step(operator: str, namespace: str) -> NextStep:
    """The next step while Rook or Longhorn protects a pod."""
    if operator == ROOK:
        until, resource = "Ceph has healed", "cephcluster"
    else:
        needs = "the node cordoned, its volumes detached and a healthy replica of each volume elsewhere"
        until, resource = f"Longhorn releases it, which needs {needs}", "volumes.longhorn.io"
    return NextStep(Wait(until), ": ", Shell(f"kubectl -n {namespace} get {resource}", CONTROLLER))


def storage_operator(pod: Pod, covering: Iterable[Budget]) -> str:
    """Name the pod's storage operator, or "". Labels count too, because operators replace budgets during a drain."""
    if pod.labels.get("app") in ROOK_APPS or any(ROOK_GROUP in budget.owner_groups for budget in covering):
        return ROOK
    is_sidecar = pod.namespace == LONGHORN_NAMESPACE and pod.labels.get("app") in LONGHORN_SIDECARS
    return LONGHORN if is_sidecar or pod.labels.get("longhorn.io/component") == "instance-manager" else ""


def is_handover(covering: Iterable[Budget]) -> bool:
    """Whether the overlap is temporary. Rook creates the next OSD budget before it deletes the previous one."""
    return all(ROOK_GROUP in budget.owner_groups for budget in covering)
