# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The hosts of each play of a restore or a recovery, and the commands that follow it. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from ..common.next_steps import NextStep, Playbook
from .recover_plan import RecoverPlan
from .restore_plan import RestorePlan


@dataclass(frozen=True)
class InventoryHosts:
    etcd: tuple[str, ...]
    control_planes: tuple[str, ...]
    workers: tuple[str, ...] = ()
    balancers: tuple[str, ...] = ()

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
        "kube_recover_aside": tuple(
            name for name in plan.fence if name in inventory.etcd_machines and name in reachable
        ),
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


def _rebuild(inventory: InventoryHosts, missing: Collection[str], fenced: Collection[str] = ()) -> list[str]:
    """The commands that bring these machines back. Each works while the later ones are still due.

    Load balancers come first, because nodes may need the VIP to join. Fenced control planes need no new machine, so
    they come before the lost ones. Workers come last, because etcd's redundancy is more urgent.
    """
    lost_balancers = [name for name in inventory.balancers if name not in fenced]
    planes = sorted(inventory.control_planes, key=lambda name: name not in fenced)
    first = [name for name in dict.fromkeys([*lost_balancers, *planes]) if name not in inventory.etcd_machines]
    last = [name for name in inventory.workers if name not in first]

    def replace(names: Sequence[str]) -> list[str]:
        return [NextStep(Playbook("replace_node", nodes=name)) for name in names if name in missing]

    scale = [NextStep(Playbook("scale_etcd"))] if set(missing) & set(inventory.etcd_machines) else []
    return [*replace(first), *scale, *replace(last)]


def after_recovery(
    plan: RecoverPlan, inventory: InventoryHosts, lost: Sequence[str] = (), installed: Sequence[str] | None = None
) -> list[str]:
    """The commands to run next, in this order. installed: the hosts that respond and are not fresh."""
    gone = set() if installed is None else set(inventory.control_planes).difference(installed)
    return _rebuild(inventory, {*plan.others, *lost, *gone}, set(plan.fence).intersection(installed or ()))


def after_restore(plan: RestorePlan, inventory: InventoryHosts, lost: Sequence[str]) -> list[str]:
    """The commands to run next, in this order."""
    gone = set(inventory.control_planes).difference(plan.serve) if plan.serve else set()
    return _rebuild(inventory, {*plan.later, *lost, *gone}) or [NextStep(Playbook("verify"))]
