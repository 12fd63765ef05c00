# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The host groups for the restore_etcd and recover_quorum plays, and the follow-up commands."""

from __future__ import annotations

from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.play_groups import (
    InventoryHosts,
    after_recovery,
    after_restore,
    recover_groups,
    restore_groups,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.recover_plan import RecoverPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.restore_plan import RestorePlan

PLANES = ("cp1", "cp2", "cp3")
STACKED = InventoryHosts(PLANES, PLANES, ("w1", "w2"))
EXTERNAL = InventoryHosts(("etcd1", "etcd2", "etcd3"), PLANES, ("w1",))
RECOVERY = RecoverPlan(survivor="cp3", fence=("cp1",), others=("cp1", "cp2"), confirmed=True)
RESTORE = RestorePlan(
    copies=("cp2",), prepare=("cp1", "cp2"), stop=("cp1", "cp2"), start=("cp1", "cp2"), serve=("cp1",), confirmed=True
)


def test_recovery_of_stacked_etcd_starts_only_the_survivor() -> None:
    assert recover_groups(RECOVERY, STACKED, ["cp1", "cp3"]) == {
        "kube_recover_stop": ("cp1", "cp3"),
        "kube_recover_survivor": ("cp3",),
        "kube_recover_kubelet": ("cp3", "w1", "w2"),
        "kube_recover_serve": ("cp3",),
        "kube_recover_aside": (),
    }
    assert [command.rpartition(" ")[2] for command in after_recovery(RECOVERY, STACKED)] == ["nodes=cp1", "nodes=cp2"]


def test_with_external_etcd_all_reachable_control_planes_start() -> None:
    plan = RecoverPlan(survivor="etcd1", fence=("etcd2",), others=("etcd2", "etcd3"), confirmed=True)
    groups = recover_groups(plan, EXTERNAL, ["cp1", "cp2", "etcd1", "etcd2"])
    assert groups["kube_recover_stop"] == ("cp1", "cp2", "etcd1", "etcd2")
    assert groups["kube_recover_serve"] == ("cp1", "cp2")
    assert groups["kube_recover_kubelet"] == ("cp1", "cp2", "w1")
    assert groups["kube_recover_aside"] == ("etcd2",), "it may join again"
    assert after_recovery(plan, EXTERNAL) == ["ansible-playbook quorum.kubeadm.scale_etcd -i INVENTORY"]


def test_finishing_a_recovery_stops_nothing() -> None:
    plan = RecoverPlan(survivor="cp3", confirmed=True, finishes=True)
    groups = recover_groups(plan, STACKED, PLANES)
    assert (groups["kube_recover_stop"], groups["kube_recover_survivor"]) == ((), ())
    assert groups["kube_recover_serve"] == ("cp3",)


def test_groups_are_empty_without_confirmation() -> None:
    assert recover_groups(RecoverPlan(survivor="cp3"), STACKED, PLANES) == {}
    assert restore_groups(RestorePlan(prepare=PLANES), STACKED) == {}


def test_restore_restarts_the_kubelets_of_workers() -> None:
    assert restore_groups(RESTORE, STACKED) == {
        "kube_restore_copy": ("cp2",),
        "kube_restore_prepare": ("cp1", "cp2"),
        "kube_restore_stop": ("cp1", "cp2"),
        "kube_restore_start": ("cp1", "cp2"),
        "kube_restore_kubelet": ("cp1", "w1", "w2"),
        "kube_restore_serve": ("cp1",),
    }


def short(commands: list[str]) -> list[str]:
    """The machine that each command replaces, or else its playbook."""
    return [command.partition("nodes=")[2] or command.split()[1].rpartition(".")[2] for command in commands]


def test_next_commands_after_a_restore_name_missing_members() -> None:
    assert short(after_restore(RestorePlan(later=("cp2",)), STACKED, ["w1", "cp3"])) == ["cp2", "cp3", "w1"]
    assert short(after_restore(RestorePlan(serve=PLANES), EXTERNAL, ["etcd3"])) == ["scale_etcd"]
    assert short(after_restore(RestorePlan(serve=PLANES[1:], later=("etcd2",)), EXTERNAL, [])) == ["cp1", "scale_etcd"]
    assert short(after_restore(RestorePlan(serve=PLANES), STACKED, [])) == ["verify"]


def test_load_balancers_come_first_then_fenced_control_planes_and_workers_last() -> None:
    five = (*PLANES, "cp4", "cp5")
    plan = RecoverPlan(survivor="cp5", fence=("cp1", "cp4"), others=five[:4])
    inventory = InventoryHosts(five, five, ("w1", "w2", "cp2"), ("cp4", "cp3", "lb1"))
    commands = after_recovery(plan, inventory, ["w2", "lb1", "cp2", "cp3"], installed=["cp4", "cp5"])
    assert short(commands) == ["cp3", "lb1", "cp4", "cp1", "cp2", "w2"]


def test_a_recovery_of_external_etcd_also_names_the_lost_nodes() -> None:
    plan = RecoverPlan(survivor="etcd3", others=("etcd1", "etcd2"))
    assert short(after_recovery(plan, EXTERNAL, ["w1"], ["cp2", "etcd3"])) == ["cp1", "cp3", "scale_etcd", "w1"]
