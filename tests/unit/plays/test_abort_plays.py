# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a refused or failed run puts back into service, and which error it ends with."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.plays.test_power_plays import powered, story
from tests.unit.plays.test_upgrade_plays import running
from tests.unit.upgrade_world import NEW

CHANGED = {"changed": True}
REFUSED: dict[str, Any] = {"failed": True, "msg": "It is not safe to take this machine down now"}
LOST: dict[str, Any] = {"unreachable": True, "msg": "No route to host"}
STEPS = ("machine_step", "machine_wait", "kube_drain", "lb_backend", "etcd_gate", "uri")


def cordoning(node: str) -> dict[str, Any]:
    return {"blocked": [], "steps": [f"cordon {node}"]}


def last_error(plays: Rehearsal) -> str:
    return plays.output.rpartition("fatal: ")[2].partition("PLAY RECAP")[0]


def watch(plays: Rehearsal) -> None:
    """Make w1 a monitor, with a double for its Alertmanager."""
    collection = plays.own_collection()
    (collection / "plugins/action/uri.py").write_text((collection / "plugins/action/kubeadm.py").read_text())
    for path in collection.glob("playbooks/tasks/service/*.yml"):
        path.write_text(path.read_text().replace("ansible.builtin.uri:", "quorum.kubeadm.uri:"))
    plays.answers["uri"] = {"*": {"json": {"silenceID": "7"}}}
    (plays.folder / "monitors.yml").write_text("kube_monitor: {hosts: {w1: {}}}\n")


@pytest.mark.main
def test_the_vip_returns_if_the_peer_dies_during_the_package_upgrade(tmp_path: Path) -> None:
    plays = powered(tmp_path)
    watch(plays)
    plays.answers["machine_info"]["lb2"] = [*[plays.answers["machine_info"]["lb2"]] * 2, LOST]
    plays.answers["machine_step"] = {"lb1": [*[CHANGED] * 5, REFUSED, CHANGED]}
    monitors = str(plays.folder / "monitors.yml")
    assert plays.play("reboot", "-i", monitors, "-e", "nodes=lb1 reboot_upgrade_packages=true") == 2, plays.output
    assert story(plays, *STEPS) == [
        *("queued lb1", "uri w1", "check_peers lb1", "started lb1", "release_vip lb1", "upgrade_packages lb1"),
        *("check_peers lb1", "start_keepalived lb1", "abort lb1", "uri w1"),
    ], plays.output
    assert "vip_url" not in plays.of("machine_step")[-2].arguments
    assert plays.of("uri")[-1].arguments["method"] == "DELETE"
    assert "lb1 is back in service: keepalived is running" in plays.output
    assert REFUSED["msg"] in last_error(plays)


def test_a_batch_returns_except_for_the_node_with_half_installed_packages(tmp_path: Path) -> None:
    plays = powered(tmp_path)
    plays.answers["kube_drain"] = {"*": {"blocked": [], "steps": ["cordon w1", "cordon w2"]}}
    plays.answers["machine_step"] = {"w1": [CHANGED, CHANGED, {"failed": True, "msg": "dpkg has failed"}]}
    assert plays.play("reboot", "-e", "nodes=w1,w2 roll_batch=2 reboot_upgrade_packages=true") == 2, plays.output
    seen = story(plays, *STEPS)
    assert sorted(seen[-5:-3]) == ["upgrade_packages w1", "upgrade_packages w2"], plays.output
    assert seen[-3:] == ["healthy w2", "uncordoned w2", "abort w2"], plays.output
    assert "w1 is not back in service: its change did not finish" in plays.output
    assert "dpkg has failed" in plays.output.partition("Stop the run")[2]


def test_a_control_plane_returns_if_a_load_balancer_becomes_unreachable(tmp_path: Path) -> None:
    plays = powered(tmp_path)
    in_service = plays.answers["lb_backend"]["*"]
    drained = in_service | {"servers": {"cp1": {"up": True, "admin": "drain"}}}
    plays.answers["lb_backend"] |= {"lb1": [*[in_service] * 4, drained], "lb2": [*[in_service] * 3, LOST]}
    plays.answers["kube_drain"] = {"*": cordoning("cp1")}
    assert plays.play("reboot", "-e", "nodes=cp1,w1") == 2, plays.output
    expected = ["drained cp1", "drained cp1", "ready cp1", "healthy cp1", "uncordoned cp1", "abort cp1"]
    assert story(plays, *STEPS)[-6:] == expected, plays.output
    assert [call.host for call in plays.of("lb_backend") if call.arguments["state"] == "ready"] == ["lb1"]
    assert "lb2 may still drain it" in plays.output
    assert LOST["msg"] in last_error(plays)


@pytest.mark.parametrize("is_healthy", [True, False])
def test_a_refused_restart_uncordons_only_a_healthy_node(tmp_path: Path, is_healthy: bool) -> None:
    plays = running(tmp_path, NEW)
    plays.answers["kube_drain"] = {"*": cordoning("cp1")}
    plays.answers["etcd_gate"] = {"*": [{}, REFUSED]}
    plays.answers["machine_wait"] = {"*": {} if is_healthy else {"failed": True, "msg": "not Ready"}}
    assert plays.play("rolling_restart", "-e", f"kube_version={NEW} nodes=cp1 restart_pods=kube-apiserver") == 2
    expected = ["take_down cp1", "drained cp1", "take_down cp1", "healthy cp1", *["uncordoned cp1"] * is_healthy]
    assert story(plays, *STEPS) == expected, plays.output
    assert plays.of("machine_wait")[0].arguments["version"] == NEW
    recorded = plays.of("upgrade_record")[-1].arguments
    assert (recorded["event"], recorded["results"][0]["msg"]) == ("failed", REFUSED["msg"])
    assert "Check whether it is safe to stop this control plane node" in recorded["step"]


def test_a_rebooted_node_returns_if_another_one_of_its_batch_does_not(tmp_path: Path) -> None:
    plays = powered(tmp_path)
    plays.answers["kube_drain"] = {"*": {"blocked": [], "steps": ["cordon w1", "cordon w2"]}}
    plays.answers["machine_step"] = {"*": CHANGED}
    plays.answers["machine_wait"] = {"w1": {"failed": True, "msg": "The machine did not come back"}}
    assert plays.play("reboot", "-e", "nodes=w1,w2 roll_batch=2") == 2, plays.output
    assert story(plays, "machine_step", "kube_drain")[-2:] == ["uncordoned w2", "abort w2"], plays.output
    assert "uncordoned w1" not in story(plays, "kube_drain")
    assert plays.of("kube_drain")[-1].arguments["rebooted"]


def test_a_load_balancer_that_cannot_reboot_returns(tmp_path: Path) -> None:
    plays = powered(tmp_path)
    failure = {"failed": True, "intact": True, "msg": "Cannot schedule systemctl reboot"}
    plays.answers["machine_step"] = {"lb1": [*[CHANGED] * 4, failure, CHANGED]}
    assert plays.play("reboot", "-e", "nodes=lb1") == 2, plays.output
    assert story(plays, *STEPS)[-3:] == ["reboot lb1", "start_keepalived lb1", "abort lb1"], plays.output
    assert str(failure["msg"]) in last_error(plays)


def test_a_failed_drain_returns_the_rest_of_its_batch(tmp_path: Path) -> None:
    plays = powered(tmp_path)
    blocked = {"failed": True, "msg": "A PDB blocks the drain", "steps": ["cordon w1", "uncordon w1"]}
    # One fork keeps the answers in the order of the hosts.
    plays.forks = 1
    plays.answers["kube_drain"] = {"*": [{"blocked": []}, blocked, cordoning("w2"), {}]}
    assert plays.play("reboot", "-e", "nodes=w1,w2 roll_batch=2") == 2, plays.output
    expected = ["drained w1", "drained w2", "healthy w2", "uncordoned w2", "abort w1", "abort w2"]
    assert story(plays, *STEPS)[-6:] == expected, plays.output


def test_a_rebooted_control_plane_returns_although_the_first_load_balancer_has_died(tmp_path: Path) -> None:
    plays = powered(tmp_path)
    in_service = plays.answers["lb_backend"]["*"]
    drained = in_service | {"servers": {"cp1": {"up": True, "admin": "drain"}}}
    plays.answers["lb_backend"] |= {"lb1": [*[in_service] * 4, LOST], "lb2": [*[in_service] * 4, drained]}
    plays.answers["kube_drain"] = {"*": cordoning("cp1")}
    plays.answers["machine_step"] = {"*": CHANGED}
    assert plays.play("reboot", "-e", "nodes=cp1") == 2, plays.output
    assert [call.host for call in plays.of("lb_backend") if call.arguments["state"] == "ready"] == ["lb1", "lb2"]
    assert story(plays, *STEPS)[-3:] == ["healthy cp1", "uncordoned cp1", "abort cp1"], plays.output
    assert "cp1 is back in service" in plays.output
    assert LOST["msg"] in last_error(plays)
