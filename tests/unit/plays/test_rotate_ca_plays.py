# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The wiring of rotate_ca's emergencies."""

from __future__ import annotations

from pathlib import Path

from tests.unit import rotation_world
from tests.unit.plays.rehearsal import Rehearsal, serving
from tests.unit.preflight_world import PLANES

DEAD = {"unreachable": True, "msg": "No route to host"}


def rotating(folder: Path, ca_days: int = 3000) -> tuple[Rehearsal, rotation_world.World]:
    plays = serving(folder)
    roles = {name: ["load_balancer" if "lb" in name else "worker"] for name in plays.world.hosts}
    roles |= {name: ["control_plane", "etcd"] for name in PLANES}
    return plays, rotation_world.World(folder / "hosts", roles, ca_days=ca_days)


def without_cp1(folder: Path, ca_days: int) -> Rehearsal:
    plays, world = rotating(folder, ca_days)
    states = world.hostvars()
    plays.answers["ca_rotation_info"] = {
        name: [state["__rotation_host"], state["__rotation_host_keys"]] for name, state in states.items()
    }
    plays.answers["ca_rotation_info"]["cp1"] = plays.answers["node_info"]["cp1"] = DEAD
    plays.answers["ca_rotation_host"] = {"*": {"notes": []}, "cp1": DEAD}
    return plays


def steps(plays: Rehearsal, *names: str) -> list[str]:
    calls = [call for call in plays.of("ca_rotation_host") if not names or call.arguments["step"] in names]
    return sorted(f"{call.arguments['step']} {call.host}" for call in calls)


def test_a_leak_is_shut_out_before_the_dead_machine_is_refused(tmp_path: Path) -> None:
    plays = without_cp1(tmp_path, 3000)
    assert plays.play("rotate_ca", "-e", "rotate_mode=leak") != 0, plays.output
    assert steps(plays) == ["admit cp2", "admit cp3", "shut_out cp2"], plays.output
    assert plays.order()[-2:] == ["kubeconfig cp2", "ca_rotation_host cp2"]
    assert "remove cp1 from the inventory" in " ".join(plays.output.split())
    assert "nothing was changed, except that the leaked admin.conf is shut out" in plays.output


def test_an_expired_ca_is_extended_without_the_dead_machine(tmp_path: Path) -> None:
    plays = without_cp1(tmp_path, -1)
    plays.answers["node_info"]["cp2"]["node"]["kubernetes"]["unfinished"] = {"endpoint-switch": ""}
    plays.play("rotate_ca", "-e", "rotate_mode=extend")
    assert steps(plays, "cluster", "publish") == ["cluster cp2", "publish cp2"], plays.output
    assert len(steps(plays, "forget")) == len(plays.world.hosts) - 1


def test_an_expired_ca_is_extended_without_quorum(tmp_path: Path) -> None:
    plays = without_cp1(tmp_path, -1)
    plays.answers["ca_rotation_info"]["cp3"] = DEAD
    plays.play("rotate_ca", "-e", "rotate_mode=extend")
    applied = [call.arguments for call in plays.of("ca_rotation_host", "cp2") if call.arguments["step"] == "apply"]
    assert [(call["part"], call.get("wait")) for call in applied] == [("kubelet", None), ("control_plane", False)]
    assert steps(plays, "cluster", "prove", "publish", "forget") == [], plays.output


def test_the_end_of_a_leak_restores_the_group_and_reports(tmp_path: Path) -> None:
    plays, world = rotating(tmp_path)
    for machine in world.machines.values():
        vars(machine.steps)["finish"] = vars(machine.steps.files)["forget"] = lambda: None
    world.run(mode="leak")
    plays.answers["ca_rotation_info"] = {
        name: [state["__rotation_host"], state["__rotation_host_keys"]] for name, state in world.hostvars().items()
    }
    plays.answers["ca_rotation_host"] = {"*": {"notes": ["eve requested tokens"]}}
    plays.play("rotate_ca")
    order = list(dict.fromkeys(call.arguments["step"] for call in plays.of("ca_rotation_host")))
    assert " ".join(order) == "admit shut_out prepare cluster prove readmit dismiss report audit finish publish forget"
    assert "Review these requests to cp3" in plays.output
    assert {call.arguments["dest"] for call in plays.of("kubeconfig")} == {str(plays.folder / "kubeconfig")}
