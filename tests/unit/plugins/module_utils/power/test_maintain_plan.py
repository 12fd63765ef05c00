# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which machines `maintain`, and `reboot` with roll_drained_tasks, process after an earlier run."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.pools import HostRollOptions, Pools
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import read_unfinished
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.rolling import plan_roll
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.schedule import Work
from ansible_collections.quorum.kubeadm.plugins.module_utils.power import record
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.reboot_order import RebootRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.reboot_plan import plan_reboot
from ansible_collections.quorum.kubeadm.plugins.modules.machine_step import store
from tests.unit.plugins.module_utils.fake_host import FakeHost
from tests.unit.plugins.module_utils.power.test_power_plan import cluster_of, found, rebooted
from tests.unit.power_world import machine_state

NAMES = "all1 all2 all3 w1 w2"
EVERY = "all2 all3 all1 w1 w2"


def request(tasks: str, hosts: str = NAMES, **options: Any) -> RebootRequest:
    own = HostRollOptions(drained_tasks=("/tasks.yml",), drained_digest=tasks)
    return RebootRequest(pools=Pools(options=dict.fromkeys(hosts.split(), own) if tasks else {}), **options)


def recorded(stage: str, tasks: str = "a", kind: str = "", *, rebooted: bool = False) -> dict[str, Any]:
    """Without `kind` and `tasks`, this is the record of an earlier release."""
    entry = machine_state("w1", stage, rebooted=rebooted)["record"]
    return {"record": entry | {key: value for key, value in (("tasks", tasks), ("kind", kind)) if value}}


@pytest.mark.parametrize(
    ("earlier", "now", "order"),
    [
        (("a", "maintain"), request("a", reboots=False), "w1 all3 all1 w2"),
        (("a", "maintain"), request("b", reboots=False), "w1 all2 all3 all1 w2"),
        (("a", "maintain"), request("a", reboots=False, resume=False), "w1 all2 all3 all1 w2"),
        (("a", "maintain"), request("a"), "w1 all2 all3 all1 w2"),
        (("a", ""), request("a"), "w1 all3 all1 w2"),
        (("a", ""), request("b"), "w1 all2 all3 all1 w2"),
        (("", ""), request("a"), "w1 all2 all3 all1 w2"),
        (("", ""), request(""), "w1 all3 all1 w2"),
    ],
)
def test_only_the_same_work_is_skipped(earlier: tuple[str, str], now: RebootRequest, order: str) -> None:
    cluster = cluster_of(NAMES, all2=recorded("done", *earlier), w1=recorded("started", *earlier))
    assert rebooted(plan_reboot(cluster, now)) == order


@pytest.mark.parametrize(("tasks", "order"), [("a", ""), ("", ""), ("b", "w1")])
def test_a_machine_that_has_just_rebooted_still_gets_other_tasks(tasks: str, order: str) -> None:
    cluster = cluster_of(NAMES, w1=recorded("requested", rebooted=True))
    assert rebooted(plan_reboot(cluster, request(tasks, nodes=("w1",)))) == order


@pytest.mark.parametrize(("tasks", "stage"), [("a", "requested"), ("", "requested"), ("b", "started")])
def test_other_tasks_are_followed_by_another_reboot(tmp_path: Path, tasks: str, stage: str) -> None:
    host = FakeHost(tmp_path)
    host.write(record.PATH, json.dumps(recorded("requested", rebooted=True)["record"]))
    store(host, {"stage": "started", "selection": "", "tasks": tasks, "kind": ""}, check_mode=False)
    assert record.read_record(host).stage == stage


def test_unfinished_tasks_are_dropped_only_on_request() -> None:
    cluster = cluster_of(NAMES, w1=recorded("started"))
    assert found(plan_reboot(cluster, request(""))) == {("w1", "interrupted")}
    assert found(plan_reboot(cluster, request("", nodes=("w2",)))) == {("w1", "interrupted")}
    assert rebooted(plan_reboot(cluster, request("a", nodes=("w2",)))) == "w1 w2"
    assert rebooted(plan_reboot(cluster, request("", nodes=("w1",)))) == "w1"


def test_maintain_does_not_return_a_machine_whose_reboot_is_due() -> None:
    cluster = cluster_of(NAMES, w1=recorded("requested"))
    assert found(plan_reboot(cluster, request("a", reboots=False))) == {("w1", "interrupted")}


def test_maintain_needs_tasks_and_skips_machines_without_any() -> None:
    plan = plan_reboot(cluster_of(NAMES), request("a", "w2", reboots=False))
    assert rebooted(plan) == "w2"
    assert "No tasks are set: all1, all2, all3, w1" in plan.text(300)
    assert "drain, roll_drained_tasks, health check" in plan.text(300)
    with pytest.raises(InputError, match="There are no tasks to run"):
        plan_reboot(cluster_of(NAMES), request("a", "w2", reboots=False, nodes=("w1",)))


def test_the_tasks_run_even_where_no_reboot_is_needed_yet() -> None:
    plan = plan_reboot(cluster_of(NAMES), request("a", only_if_needed=True))
    assert rebooted(plan) == EVERY
    assert "roll_drained_tasks, reboot if needed" in plan.text(300)


@pytest.mark.parametrize(("kind", "operation"), [("", "reboot"), ("maintain", "maintain")])
def test_an_unfinished_maintenance_is_not_reported_as_a_reboot(tmp_path: Path, kind: str, operation: str) -> None:
    host = FakeHost(tmp_path)
    host.write(record.PATH, json.dumps(recorded("started", kind=kind)["record"]))
    assert list(read_unfinished(host)) == [operation]


@pytest.mark.parametrize(("tasks", "refused"), [("", set()), ("a", {"lb1"})])
def test_any_plan_expects_the_tasks_to_stop_the_only_load_balancer(tasks: str, refused: set[str]) -> None:
    cluster = cluster_of("cp1 cp2 cp3 lb1 w1 w2")
    plan = plan_roll(cluster, request(tasks, "lb1"), cluster.machines, work=Work(stops=("pods", "api_server")))
    assert {host for host, _check in found(plan)} == refused
