# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether ordinary pods may run on a control plane, and manage kubeadm's taint and label accordingly."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass

CONTROL_PLANE_LABEL = "node-role.kubernetes.io/control-plane"
# kubeadm sets both on every control plane: the taint unless nodeRegistration.taints is set, the label always. With the
# label, cloud providers and MetalLB send the node no traffic for Services of type LoadBalancer.
TAINT = (CONTROL_PLANE_LABEL, "NoSchedule")
LABEL = "node.kubernetes.io/exclude-from-external-load-balancers"

REMOVE, RESTORE, LEAVE = "remove", "restore", "leave"


@dataclass(frozen=True)
class Workloads:
    """The decision for one control plane. "Marks" are kubeadm's taint and label."""

    # The node starts or joins without kubeadm's taint.
    schedulable: bool
    # On a running node, True removes the marks, False restores them if this collection removed them, and None removes
    # only the taint.
    remove_marks: bool | None


def decide(is_worker: bool, schedulable: bool | None) -> Workloads:
    """Follow kube_control_plane_schedulable if it is set. Otherwise allow pods if the host is also in kube_node.

    A node that is schedulable only because of the variable keeps the label, like one that joins without the taint.
    """
    schedule = is_worker if schedulable is None else schedulable
    return Workloads(schedule, None if schedule and not is_worker else schedule)


def plan_marks(remove: bool | None, removed: bool, taints: Collection[tuple[str, str]]) -> str:
    """Plan the change to kubeadm's marks. `removed` means that we removed them earlier. `taints` are the user's.

    Each change is made once: marks that the user sets or removes by hand afterwards stay as they are.
    """
    if remove and not removed:
        return REMOVE
    names_it = any(key == CONTROL_PLANE_LABEL for key, _effect in taints)
    return RESTORE if remove is False and removed and not names_it else LEAVE


def takes_pods(role: str, taints: Iterable[Mapping[str, str]] | None) -> bool:
    """Whether ordinary pods can run on a node. A control plane with unknown taints is assumed not to take them."""
    if role != "control_plane":
        return True
    return taints is not None and not any(
        taint.get("key") == CONTROL_PLANE_LABEL and taint.get("effect") != "PreferNoSchedule" for taint in taints
    )


def takes_ordinary_pods(is_worker: bool, schedulable: bool | None, taints: Iterable[Mapping[str, str]]) -> bool:
    """Like takes_pods, but from the inventory: kube_node membership, the schedulable variable and custom taints."""
    keeps_away = any(taint.get("effect") in ("NoSchedule", "NoExecute") for taint in taints)
    return decide(is_worker, schedulable).schedulable and not keeps_away
