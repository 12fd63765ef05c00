# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""After a recovery, each replacement leaves the other lost machines alone."""

from __future__ import annotations

from itertools import combinations, product

import pytest

from tests.unit.removal_world import Removal, fatal, parts

THREE, FIVE = ("cp1", "cp2", "cp3"), ("cp1", "cp2", "cp3", "cp4", "cp5")
MACHINES = ("e1", "e2", "e3")


@pytest.mark.parametrize("etcd", [(), MACHINES], ids=["stacked", "external"])
@pytest.mark.parametrize("is_colocated", [False, True])
@pytest.mark.parametrize("planes", [THREE, FIVE])
def test_the_join_runs_on_the_survivor_and_no_other_lost_machine(
    planes: tuple[str, ...], is_colocated: bool, etcd: tuple[str, ...]
) -> None:
    balancers = planes if is_colocated else ("lb1", "lb2")
    for gone in combinations(planes, len(planes) - 1):
        (survivor,) = set(planes).difference(gone)
        lost = [*gone, *etcd[:2], *([] if is_colocated else ["lb1"])]
        for name, is_running in product(gone, (False, True)):
            world = Removal(planes, balancers=balancers, etcd=etcd, holder=survivor if is_colocated else "lb2")
            world.lose(*lost).wipe(*(lost if is_running else [name])).memberless.update(lost)
            plan = world.ask(name, replacement=name)
            assert fatal(plan) == []
            assert set(plan.request.due) == set(lost) - {name}
            assert set(parts(plan)["kube_replace_hosts"]) == {name, *{*planes, *balancers, *etcd}.difference(lost)}


def test_the_join_prefers_a_control_plane_whose_api_server_responds() -> None:
    world = Removal(silent={"cp2"}).wipe("cp1")
    assert parts(world.ask("cp1", replacement="cp1"))["kube_replace_hosts"] == ["cp1", "cp3", "lb1", "lb2"]


def test_a_dead_member_and_a_machine_that_still_works_are_not_due() -> None:
    world = Removal(FIVE, away={"cp3"}, broken={"lb2"}).wipe("cp1").lose("cp2")
    assert world.ask("cp1", replacement="cp1").request.due == ()
