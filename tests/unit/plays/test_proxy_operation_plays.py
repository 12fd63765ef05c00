# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Removes, replaces and moves control planes of a cluster that has local proxies and no VIP."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.unit.plays.rehearsal import Rehearsal, serving
from tests.unit.plays.test_move_plays import NEW, readdressed
from tests.unit.plays.test_removal_plays import left, servers
from tests.unit.preflight_world import ADDRESSES, PLANES, blank_node

OFF = {"failed": True, "unreachable": True, "msg": "no route to host"}


def without_vip(folder: Path) -> Rehearsal:
    return serving(folder, local_proxies=True, vip=False)


def backends(plays: Rehearsal, host: str) -> list[list[str]]:
    """The API servers of each configuration that HAProxy got on this host."""
    return [
        servers(call) for call in plays.of("host_config", host) if "haproxy.cfg" in str(call.arguments.get("files"))
    ]


def reports(plays: Rehearsal, host: str) -> bool:
    end = " ".join(plays.output.rpartition("Report the nodes that keep the previous control plane nodes")[2].split())
    return host in end.partition("PLAY RECAP")[0] and "quorum.kubeadm.site" in end


def test_proxies_and_the_api_server_leave_before_the_member(tmp_path: Path) -> None:
    plays = without_vip(tmp_path)
    plays.answers["node_info"]["w2"] = OFF
    left(plays, "cp1", "cp2")
    assert plays.play("remove_node", "-e", "nodes=cp3", "-e", "remove_confirm_no_tolerance=true") == 0, plays.output
    order = [step for step in plays.order() if not step.startswith("kubeconfig")]
    assert sorted(order[:3]) == ["host_config cp1", "host_config cp2", "host_config w1"]
    assert order[3:] == [
        "kube_drain cp3",
        "static_pods_hold cp3",
        "etcd_member cp1",
        "node_reset cp3",
        "kube_node_absent cp3",
    ]
    assert backends(plays, "w1") == [["cp1", "cp2"]]
    released = next(call for call in plays.calls if call.module in ("kubeconfig", "static_pods_hold"))
    assert (released.module, released.arguments["stopping"]) == ("kubeconfig", ["cp3"])
    assert [call.module for call in plays.calls if call.host == "w2"] == ["node_info"]
    assert list(plays.of("kubeconfig")[-1].arguments["servers"]["control_planes"]) == ["cp1", "cp2"]
    assert reports(plays, "w2"), plays.output


def test_a_worker_that_goes_down_meanwhile_does_not_stop_a_replacement(tmp_path: Path) -> None:
    plays = without_vip(tmp_path)
    working, fresh = plays.answers["node_info"]["cp1"], {"node": blank_node("cp1", ADDRESSES["cp1"])}
    # The removal's plan and the check of the join come before the reset.
    plays.answers["node_info"]["cp1"] = [working, working, fresh, working]
    plays.answers["host_config"] = {
        **plays.answers.get("host_config", {}),
        "w2": {"unreachable": True, "msg": "no route"},
    }
    assert plays.play("replace_node", "-e", "nodes=cp1", "-e", "replace_anew=true") == 0, plays.output
    assert (backends(plays, "w1")[0], backends(plays, "w1")[-1]) == (["cp2", "cp3"], list(PLANES))
    assert backends(plays, "cp1")[-1] == list(PLANES)
    assert reports(plays, "w2"), plays.output


def test_a_move_gives_the_reachable_proxies_the_new_address(tmp_path: Path) -> None:
    plays = readdressed(tmp_path, local_proxies=True, vip=False)
    plays.answers["node_info"]["w2"] = OFF
    plays.answers["move_pods"] = {"*": {"failed": True, "msg": "not ready"}}
    assert plays.play("move_node", "-e", "nodes=cp1") != 0
    assert plays.of("move_pods"), plays.output
    for host in ("cp1", "cp2", "w1"):
        assert f"server cp1 {NEW}:6443" in str(plays.of("host_config", host)[-1].arguments)
    assert not plays.of("host_config", "w2")


@pytest.mark.parametrize("is_running", [True, False], ids=["cp2 is fresh", "cp2 is off"])
def test_the_first_replacement_after_a_recovery_passes_and_names_the_second(tmp_path: Path, is_running: bool) -> None:
    plays = without_vip(tmp_path)
    world, answers = plays.world, plays.answers
    units = world.nodes["cp3"]["units"]
    for name, address in (("cp1", "10.0.0.31"), ("cp2", "10.0.0.32")):
        world.add(name, "control_plane", address)
    for name in world.nodes:
        world.kubernetes(name)["api"] = {f"https://{ADDRESSES['cp3']}:6443": {"status": 200}}
    world.etcd_runs("cp3")
    answers["node_info"] = {name: {"node": node} for name, node in world.nodes.items()}
    answers["node_info"]["cp1"]["node"]["units"] = units
    answers["node_info"] |= {} if is_running else {"cp2": OFF}
    cluster = answers["cluster_info"]["*"]["cluster"]
    cluster["leases"] |= {"cp1": 300.0, "cp2": 300.0}
    left(plays, "cp1", "cp3")
    assert plays.play("replace_node", "-e", "nodes=cp1") == 0, plays.output
    assert [call.host for call in plays.of("kubeadm") if call.arguments["action"] == "join"] == ["cp1"]
    assert [call.module for call in plays.calls if call.host == "cp2"] == ["node_info"]
    assert "server cp1 10.0.0.31:6443" in str(plays.of("host_config", "w1")[-1].arguments)
    assert plays.of("cluster_verify")[0].arguments["due"] == ["cp2"]
    closing = " ".join(plays.output.rpartition("still due")[2].split())
    assert "replace_node" in closing
    assert "nodes=cp2" in closing
