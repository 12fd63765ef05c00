# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The groups and inputs that remove_node and replace_node get from a plan."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.removal.plan import RemovalInputs, plan_removal
from ansible_collections.quorum.kubeadm.plugins.module_utils.removal.schedule import RemovalSchedule
from tests.unit.removal_world import Removal


def scheduled(inputs: RemovalInputs, *, check_mode: bool = False) -> dict[str, Any]:
    return RemovalSchedule(plan_removal(inputs), inputs, ["lb1", "lb2"], check_mode).as_dict()


def hosts_in(schedule: dict[str, Any], group: str) -> list[str]:
    return [member["name"] for member in schedule["members"] if group in member["groups"]]


def test_removed_monitor_is_neither_reconfigured_nor_verified() -> None:
    schedule = scheduled(Removal().inputs(["lb2"]))
    assert schedule["monitors"] == hosts_in(schedule, "kube_removal_monitors") == ["lb1"]
    assert hosts_in(schedule, "kube_removal_report") == ["lb1", "cp1", "cp2", "cp3"]
    assert (schedule["retired"], schedule["silenced"]) == ("lb2", ["lb2"])


def test_only_control_planes_are_drained_from_haproxy() -> None:
    schedule = scheduled(Removal().inputs(["cp3", "w1"]))
    assert schedule["balancers_to_drain"] == {"cp3": ["lb1", "lb2"], "w1": []}


def test_backups_are_unpaired_on_remaining_hosts_that_have_them() -> None:
    inputs = Removal().inputs(["cp3"])
    with_backups = {name: {**inputs.hosts[name], "backups": {"unencrypted": []}} for name in ("cp2", "cp3")}
    inputs = replace(inputs, hosts={**inputs.hosts, **with_backups})
    assert scheduled(inputs)["backup_peers"] == ["cp2"]
    assert scheduled(replace(inputs, names=("lb2",)))["backup_peers"] == []


def test_machine_rebuilt_in_place_is_checked_and_gets_its_software_first() -> None:
    schedule = scheduled(Removal().inputs(["w1"], replacement="w1", replace_working=True))
    assert (schedule["retired"], schedule["silenced"]) == ("", ["w1"])
    assert schedule["removed_before_prepare"] == schedule["removed_before_join"] == "w1"
    assert sorted(hosts_in(schedule, "kube_replace_check")) == ["cp1", "w1"]
    assert hosts_in(schedule, "kube_replace_fetch") == ["w1"]
    assert hosts_in(schedule, "kube_replace_silence") == []


def test_wiped_machine_is_removed_between_preparation_and_join() -> None:
    schedule = scheduled(Removal(leader="cp2").wipe("cp1").inputs(["cp1"], replacement="cp1"))
    assert (schedule["removed_before_prepare"], schedule["removed_before_join"]) == ("", "cp1")
    assert hosts_in(schedule, "kube_replace_check") == []
    assert hosts_in(schedule, "kube_replace_silence") == ["cp2"]
    assert hosts_in(schedule, "kube_replace_balancers") == ["lb1", "lb2"]


def test_check_mode_only_checks_the_join() -> None:
    schedule = scheduled(Removal(leader="cp2").wipe("cp1").inputs(["cp1"], replacement="cp1"), check_mode=True)
    assert {group for member in schedule["members"] for group in member["groups"]} == {"kube_replace_check"}
    assert scheduled(Removal().inputs(["w1"]), check_mode=True)["members"] == []
