# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The hosts of each play of a restore or a recovery, and the commands that follow it. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from ..common.next_steps import NextStep, Playbook
from .recover_plan import RecoverPlan
from .restore_plan import RestorePlan


@dataclass(frozen=True)
class InventoryHosts:
    etcd: tuple[str, ...]
    control_planes: tuple[str, ...]
    workers: tuple[str, ...] = ()

    @property
    def etcd_machines(self) -> tuple[str, ...]:
        """The external etcd machines; empty when etcd runs on the control planes."""
        return tuple(name for name in self.etcd if name not in self.control_planes)


def serving(plan: RecoverPlan, inventory: InventoryHosts, reachable: Sequence[str]) -> tuple[str, ...]:
    """The control planes whose API server a recovery starts."""
    # With stacked etcd only the survivor has a member to talk to. The other control planes rejoin later.
    planes = tuple(name for name in inventory.control_planes if name in reachable)
    return planes if inventory.etcd_machines else (plan.survivor,)


def recover_groups(
    plan: RecoverPlan, inventory: InventoryHosts, reachable: Sequence[str], need_keys: tuple[str, ...] = ()
) -> dict[str, tuple[str, ...]]:
    """Group name to hosts; empty unless the recovery is confirmed."""
    if not plan.confirmed:
        return {}
    planes = serving(plan, inventory, reachable)
    return {
        **({"kube_recover_keys": need_keys} if need_keys else {}),
        "kube_recover_stop": () if plan.finishes else tuple(reachable),
        "kube_recover_survivor": () if plan.finishes else (plan.survivor,),
        "kube_recover_kubelet": (*planes, *inventory.workers),
        "kube_recover_serve": planes,
        "kube_recover_aside": tuple(name for name in plan.fence if name in inventory.etcd_machines),
    }


def restore_groups(
    plan: RestorePlan, inventory: InventoryHosts, need_keys: tuple[str, ...] = ()
) -> dict[str, tuple[str, ...]]:
    """Group name to hosts; empty unless the restore is confirmed."""
    if not plan.confirmed:
        return {}
    return {
        "kube_restore_copy": plan.copies,
        "kube_restore_prepare": plan.prepare,
        **({"kube_restore_keys": need_keys} if need_keys else {}),
        "kube_restore_stop": plan.stop,
        "kube_restore_start": plan.start,
        "kube_restore_kubelet": (*plan.serve, *inventory.workers),
        "kube_restore_serve": plan.serve,
    }


def group_members(groups: Mapping[str, Sequence[str]]) -> list[dict[str, str]]:
    """The items for add_host. Each group keeps its order."""
    return [{"name": name, "group": group} for group, names in groups.items() for name in names]


def after_recovery(plan: RecoverPlan, inventory: InventoryHosts) -> list[str]:
    """The commands to run next, in this order."""
    if inventory.etcd_machines:
        return [NextStep(Playbook("scale_etcd"))]
    return [NextStep(Playbook("replace_node", nodes=name)) for name in inventory.control_planes if name in plan.others]


def after_restore(plan: RestorePlan, inventory: InventoryHosts, lost: Sequence[str]) -> list[str]:
    """The commands to run next, in this order."""
    commands: list[str] = [NextStep(f"to add {name}: ", Playbook("site")) for name in plan.later]
    commands += [
        NextStep(Playbook("replace_node", nodes=name)) for name in sorted(set(lost) & set(inventory.control_planes))
    ]
    commands += [NextStep(Playbook("scale_etcd"))] if set(lost) & set(inventory.etcd_machines) else []
    return commands or [NextStep(Playbook("verify"))]
