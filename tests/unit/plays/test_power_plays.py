# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs reboot, shutdown and startup through Ansible, with test doubles for host-side modules."""

from __future__ import annotations

import time
from pathlib import Path

import pytest

from tests.unit.plays.rehearsal import Rehearsal, serving
from tests.unit.power_world import machine_state

CONFIRMED = ("-e", "confirm=kubernetes")


def powered(tmp_path: Path) -> Rehearsal:
    plays = serving(tmp_path)
    plays.answers["machine_info"] = {name: {"machine": machine_state(name)} for name in plays.world.hosts}
    plays.answers["etcd_backup"] = {"*": {"steps": []}}
    for answer in plays.answers["node_info"].values():
        answer["node"]["time"] = {"epoch": time.time()}
    return plays


@pytest.fixture
def plays(tmp_path: Path) -> Rehearsal:
    return powered(tmp_path)


def story(plays: Rehearsal, *modules: str) -> list[str]:
    """Each call of these modules, as what it does and to which machine."""
    found = []
    for call in (call for call in plays.calls if call.module in modules):
        given = call.arguments
        verb = given["stage"] if given.get("step") == "record" else given.get("step")
        verb = verb or given.get("state") or given.get("action") or call.module
        found.append(f"{verb} {given.get('node') or given.get('server') or given.get('name') or call.host}")
    return [entry for entry in found if not entry.startswith(("queried", "checked", "run_lock"))]


def test_a_resumed_reboot_finishes_one_machine_and_takes_the_others_through_every_step(plays: Rehearsal) -> None:
    plays.answers["machine_info"]["w1"] = {"machine": machine_state("w1", "requested", rebooted=True)}
    plays.answers["machine_step"] = {"*": {"changed": True}}
    assert plays.play("reboot", "-e", "nodes=cp1,lb1,w1 reboot_upgrade_packages=true") == 0, plays.output
    seen = story(plays, "machine_step", "machine_wait", "kube_drain", "lb_backend", "etcd_gate", "etcd_maintenance")
    assert sorted(seen[:2]) == ["queued cp1", "queued lb1"]
    assert seen[2:-3] == [
        *("healthy w1", "uncordoned w1", "done w1"),
        *("take_down cp1", "started cp1", "drained cp1", "upgrade_packages cp1", "take_down cp1"),
        *("drained cp1", "drained cp1", "move_leader cp1", "restart cp1", "reboot cp1", "healthy cp1"),
        *("ready cp1", "ready cp1", "uncordoned cp1", "done cp1"),
        *("check_peers lb1", "started lb1", "release_vip lb1", "upgrade_packages lb1", "check_peers lb1"),
        *("release_vip lb1", "reboot lb1", "healthy lb1", "done lb1"),
    ]
    assert sorted(seen[-3:]) == ["forget cp1", "forget lb1", "forget w1"]


def test_a_machine_that_does_not_come_back_stops_the_run(plays: Rehearsal) -> None:
    plays.answers["machine_wait"] = {"*": {"failed": True, "msg": "The machine did not come back"}}
    assert plays.play("reboot") != 0
    assert story(plays, "machine_step", "machine_wait", "kube_drain")[-2:] == ["reboot cp2", "healthy cp2"], (
        plays.output
    )


def test_a_shutdown_powers_off_in_order_after_the_backup(plays: Rehearsal) -> None:
    assert plays.play("shutdown", *CONFIRMED) == 0, plays.output
    seen = [entry.rstrip("123") for entry in story(plays, "machine_step", "etcd_backup", "kube_drain", "run_lock")]
    # The hosts of one play run in parallel, so only the first call of each step has a fixed position.
    order = list(dict.fromkeys(entry if entry.startswith("power_off") else entry.split()[0] for entry in seen))
    assert order[-7:] == ["created", "shutdown", "cordoned", "power_off w", "released", "power_off cp", "power_off lb"]
    assert plays.of("cluster_info")[0].arguments["unmanaged_pods"]


def test_nothing_is_shut_down_if_the_backup_fails_on_one_host(plays: Rehearsal) -> None:
    plays.answers["host_config"]["cp1"] = {"failed": True, "msg": "the disk is full"}
    assert plays.play("shutdown", *CONFIRMED) != 0
    assert "The backup failed on cp1" in " ".join(plays.output.split())
    assert story(plays, "machine_step", "kube_drain") == []


def test_startup_leaves_an_unhealthy_node_cordoned(plays: Rehearsal) -> None:
    for name in ("w1", "w2"):
        plays.answers["machine_info"][name] = {"machine": machine_state(name, "shutdown", rebooted=True)}
    plays.answers["machine_wait"] = {"w2": [{}, {"failed": True, "msg": "the node is not Ready"}]}
    assert plays.play("startup") != 0
    assert story(plays, "machine_step", "kube_drain") == ["uncordoned w1", "forget w1"], plays.output
