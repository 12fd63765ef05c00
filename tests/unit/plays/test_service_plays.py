# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The shared procedure that takes a machine out of service and returns it."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.unit.plays.test_power_plays import powered, story
from tests.unit.plays.test_removal_plays import Make, make  # noqa: F401 - a fixture
from tests.unit.plays.test_upgrade_plays import running
from tests.unit.upgrade_world import NEW

REFUSED = {"failed": True, "msg": "It is not safe to take down cp1 now"}


def test_the_last_api_server_stays_in_service_if_the_others_fail_during_its_drain(tmp_path: Path) -> None:
    plays = running(tmp_path, NEW)
    plays.answers["etcd_gate"] = {"*": [{}, REFUSED]}
    assert plays.play("rolling_restart", "-e", f"kube_version={NEW} nodes=cp1 restart_pods=kube-apiserver") != 0
    assert "The run stopped at cp1" in plays.output
    assert story(plays, "etcd_gate", "kube_drain", "lb_backend") == ["take_down cp1", "drained cp1", "take_down cp1"]
    assert all(call.check for call in plays.of("static_pods")), plays.output


def test_no_further_worker_is_rebooted_while_daemon_set_pods_are_missing(tmp_path: Path) -> None:
    plays = powered(tmp_path)
    plays.answers["machine_step"] = {"*": {"changed": True}}
    plays.answers["kube_drain"] = {"*": [{"blocked": []}, {}, {"failed": True, "msg": "w1 stays cordoned"}]}
    assert plays.play("reboot", "-e", "nodes=w1,w2 daemon_set_seconds=45") != 0
    assert story(plays, "machine_step", "kube_drain")[-3:] == ["drained w1", "reboot w1", "uncordoned w1"], plays.output
    drain, uncordon = (call.arguments for call in plays.of("kube_drain")[-2:])
    assert drain["record_daemon_sets"]
    assert (int(uncordon["daemon_set_seconds"]), uncordon["rebooted"]) == (45, True)


def test_an_interrupted_drain_in_haproxy_is_undone_before_the_safety_check(tmp_path: Path) -> None:
    plays = powered(tmp_path)
    in_service = plays.answers["lb_backend"]["*"]
    servers = in_service["servers"] | {"cp1": {"up": False, "admin": "drain"}}
    plays.answers["lb_backend"]["lb2"] = in_service | {"servers": servers}
    plays.answers["etcd_gate"] = {"*": REFUSED}
    assert plays.play("reboot", "-e", "nodes=cp1") != 0
    assert story(plays, "etcd_gate", "kube_drain", "lb_backend") == ["ready cp1", "take_down cp1"], plays.output
    assert [call.host for call in plays.of("lb_backend") if call.arguments["state"] == "ready"] == ["lb2"]


def test_a_control_plane_is_not_removed_if_the_others_fail_during_its_drain(make: Make) -> None:  # noqa: F811 - the fixture
    plays = make()
    plays.answers["control_plane_info"] = {"*": [{"control_plane": {"api": True}}, {"control_plane": {"api": False}}]}
    assert plays.play("remove_node", "-e", "nodes=cp3 remove_confirm_no_tolerance=true remove_confirm_even=true") != 0
    assert "It is not safe to remove cp3 now" in plays.output
    assert plays.order() == ["kube_drain cp3"]


@pytest.mark.parametrize(("admin", "backends_up"), [("ready", 2), ("drain", 3)])
def test_the_first_check_reads_haproxy_again_only_if_a_drain_was_undone(
    tmp_path: Path, admin: str, backends_up: int
) -> None:
    plays = powered(tmp_path)
    in_service = plays.answers["lb_backend"]["*"]
    cp1_is_out = {"backends_up": 2, "servers": in_service["servers"] | {"cp1": {"up": False, "admin": admin}}}
    # The plan gets the first answer, and undo_drain.yml the second.
    plays.answers["lb_backend"]["lb2"] = [in_service, in_service | cp1_is_out, in_service]
    plays.answers["etcd_gate"] = {"*": REFUSED}
    assert plays.play("reboot", "-e", "nodes=cp1") != 0
    assert plays.of("etcd_gate")[0].arguments["backends_up"] == backends_up, plays.output


def test_hosts_of_one_batch_keep_the_order_of_their_own_steps(tmp_path: Path) -> None:
    """Ansible merges the includes that hosts share, in the order in which it first sees them."""
    plays = powered(tmp_path)
    plays.forks = 1
    hook = tmp_path / "hook.yml"
    hook.write_text("- quorum.kubeadm.machine_step: {step: hook}\n")
    (tmp_path / "hooks.yml").write_text(f"all: {{hosts: {{w2: {{roll_before_tasks: {hook}}}}}}}\n")
    assert plays.play("reboot", "-i", str(tmp_path / "hooks.yml"), "-e", "nodes=w1,w2 roll_batch=2") == 0, plays.output
    steps = [step for step in story(plays, "machine_step", "kube_drain") if step.endswith(" w2")]
    assert steps[:5] == ["queued w2", "hook w2", "started w2", "drained w2", "reboot w2"], plays.output
