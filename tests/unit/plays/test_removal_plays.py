# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs remove_node, replace_node and add_nodes through Ansible, with test doubles for the modules that touch hosts."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import CA_ROTATION
from tests.unit.plays.rehearsal import Call, Rehearsal, watched
from tests.unit.plugins.module_utils.self_signed import self_signed
from tests.unit.preflight_world import PLANES, VIP, WORKERS, World

Make = Callable[..., Rehearsal]
ACTIVE = {"active": "active"}
JOIN = ["host_config cp1", "kubeadm cp1"]


def cluster(folder: Path, lost: str = "", dead: str = "", new: tuple[tuple[str, str, str], ...] = ()) -> Rehearsal:
    """A seven-machine cluster. `lost` has been wiped, `new` are extra machines and `dead` is unreachable."""
    text = self_signed(folder / "ca.pem").read_text()
    authority = text[text.index("-----BEGIN CERT") :]
    world, sick = World(), lost or dead
    nodes = [name for name in (*PLANES, *WORKERS) if name != lost]
    for name in nodes:
        world.node_of(name, ca_pem=authority)
        world.nodes[name]["units"] = {"containerd": ACTIVE, "kubelet": ACTIVE}
    for name in ("lb1", "lb2"):
        world.nodes[name]["units"] = {"haproxy": ACTIVE, "keepalived": ACTIVE}
        world.nodes[name]["listening"] = [{"port": 6443, "address": "0.0.0.0", "process": "haproxy"}]
    world.nodes["lb1"]["addresses"].append({"interface": "eth0", "address": VIP, "prefix": 32, "family": 4})
    for name, group, address in new:
        world.add(name, group, address)
    first = next(name for name in PLANES if name != sick)
    members = [world.member(name, healthy=name != sick, leader=name == first) for name in PLANES]
    world.etcd_runs(*(name for name in PLANES if name != sick), members=members)
    world.answers(VIP, *(world.hosts[name]["ansible_host"] for name in PLANES if name != sick))
    made = Rehearsal(folder / "rehearsal", world)
    made.settle(*PLANES, sick=sick)
    if dead:
        made.answers["node_info"][dead] = {"failed": True, "unreachable": True, "msg": "no route to host"}
    return made


@pytest.fixture
def make(tmp_path: Path) -> Make:
    return partial(cluster, tmp_path)


def left(plays: Rehearsal, *planes: str) -> None:
    """Make etcd and HAProxy report these machines at the end."""
    plays.answers["etcd_info"]["*"]["etcd"]["members"] = [plays.world.member(name) for name in planes]
    plays.answers["lb_backend"]["*"]["servers"] = {name: {"up": True} for name in planes}


def servers(written: Call) -> list[str]:
    """The API servers in the HAProxy configuration that a call writes, in order."""
    files = {entry["path"]: entry["content"] for entry in written.arguments["files"]}
    lines = [line.split() for line in files["/etc/haproxy/haproxy.cfg"].splitlines()]
    balanced = [words[1] for words in lines if words[:1] == ["server"] and "track" in words]
    assert balanced * 2 == [words[1] for words in lines if words[:1] == ["server"] and "track" not in words]
    return balanced


def doubted(plays: Rehearsal) -> list[list[str]]:
    """The machines whose Leases the run waited for."""
    return [call.arguments["settle_leases"] for call in plays.of("cluster_info") if "settle_leases" in call.arguments]


@pytest.mark.main
def test_a_worker_goes_and_nobody_else_is_touched(make: Make) -> None:
    plays = make()
    assert plays.play("remove_node", "-e", "nodes=w1") == 0, plays.output
    assert plays.order() == ["kube_drain w1", "node_reset w1", "kube_node_absent w1"]
    assert not [call for call in plays.calls if call.host == "w2"]
    (forgotten,) = plays.of("kube_node_absent")
    assert (forgotten.arguments["drained"], forgotten.arguments["dead"]) == (True, False)
    (reset,) = plays.of("node_reset")
    assert reset.arguments["name"] == reset.arguments["confirm"] == "w1"
    (verified,) = plays.of("cluster_verify")
    assert (verified.arguments["workers"], verified.arguments["absent"]) == (["w2"], "w1")
    assert verified.arguments["probe_pods"] is False
    assert verified.arguments["concerned"] == list(PLANES)
    assert {call.host for call in plays.calls} == {*PLANES, "w1", "localhost"}
    assert doubted(plays) == [[]], "its kubelet runs: nothing to wait for"


def test_a_worker_goes_although_the_first_control_plane_is_dead(make: Make) -> None:
    plays = make(dead="cp1")
    plays.play("remove_node", "-e", "nodes=w1")
    assert plays.order() == ["kube_drain w1", "node_reset w1", "kube_node_absent w1"], plays.output


def test_check_mode_prints_the_plan_and_calls_nothing_that_changes(make: Make) -> None:
    plays = make()
    for playbook in ("remove_node", "replace_node"):
        assert plays.play(playbook, "-e", "nodes=w1", "-e", "replace_anew=true", "--check") == 0, plays.output
        assert plays.order() == []
        assert "To remove: w1 (worker, alive)." in plays.output
        assert all(call.check for call in plays.calls)


def test_a_refusal_ends_the_run_before_anything_is_touched(make: Make) -> None:
    plays = make()
    for playbook, words in (("remove_node", "nodes=cp3"), ("replace_node", "nodes=nobody")):
        assert plays.play(playbook, "-e", words) != 0
        assert plays.order() == []
        assert "nothing was changed" in plays.output
        assert not plays.of("cluster_verify")
        may_run_during_a_ca_rotation = CA_ROTATION.allows(plays.of("run_lock")[0].arguments["playbook"])
        assert may_run_during_a_ca_rotation is (playbook == "remove_node")
    for playbook in ("remove_node", "replace_node", "add_nodes"):
        assert plays.play(playbook) != 0
        assert "No machine was named" in plays.output
        assert plays.order() == []


def test_a_living_control_plane_member_before_data_and_the_node_last(make: Make) -> None:
    plays = make()
    left(plays, "cp1", "cp2")
    assert plays.play("remove_node", "-e", "nodes=cp3", "-e", "remove_confirm_no_tolerance=true") == 0, plays.output
    order = plays.order()
    assert order[:4] == ["kube_drain cp3", "lb_backend lb1", "lb_backend lb2", "etcd_member cp1"]
    assert sorted(order[4:6]) == ["host_config lb1", "host_config lb2"]
    assert order[6:] == ["node_reset cp3", "kube_node_absent cp3"]
    drains = [call.arguments for call in plays.of("lb_backend") if call.arguments["state"] == "drained"]
    assert [drain["close_sessions"] for drain in drains] == [True, True]
    (member,) = plays.of("etcd_member")
    asked = member.arguments
    assert (asked["state"], asked["name"], asked["confirm_no_tolerance"]) == ("absent", "cp3", True)
    assert asked["endpoints"] == ["https://10.0.0.21:2379", "https://10.0.0.22:2379"]
    assert servers(plays.of("host_config", "lb1")[0]) == ["cp1", "cp2"]


def test_a_dead_one_goes_through_the_others(make: Make) -> None:
    plays = make(dead="cp1")
    left(plays, "cp2", "cp3")
    assert plays.play("remove_node", "-e", "nodes=cp1") == 0, plays.output
    order = plays.order()
    assert order[0] == "etcd_member cp2"
    assert sorted(order[1:3]) == ["host_config lb1", "host_config lb2"]
    assert order[3:] == ["kube_node_absent cp1"]
    assert doubted(plays) == [["cp1"]]
    (forgotten,) = plays.of("kube_node_absent")
    assert (forgotten.arguments["drained"], forgotten.arguments["dead"]) == (False, True)


def test_a_load_balancer_gives_the_vip_away_first(make: Make) -> None:
    plays = make()
    not_upgraded = Row("nodes", "cp2", "fail", "runs v1.35.4, expected v1.36.3")
    plays.answers["cluster_verify"]["*"]["rows"] = [not_upgraded.result()]
    assert plays.play("remove_node", "-e", "nodes=lb2") == 0, plays.output
    assert not_upgraded.found in " ".join(plays.output.split()), "an unfinished upgrade is a warning"
    assert plays.order() == ["machine_step lb2", "host_config lb2", "host_config lb1", "node_reset lb2"]
    assert [call.arguments["step"] for call in plays.of("machine_step")] == ["check_peers", "release_vip"]
    stopped = [unit["name"] for call in plays.of("host_config", "lb2") for unit in call.arguments["units"]]
    assert stopped == ["keepalived.service", "haproxy.service"]
    files = {entry["path"]: entry["content"] for entry in plays.of("host_config", "lb1")[0].arguments["files"]}
    assert "unicast_peer" not in files["/etc/keepalived/keepalived.conf"]


def test_what_cannot_be_cleaned_is_told_when_the_cluster_has_forgotten_the_machine(make: Make) -> None:
    plays = make()
    plays.answers["node_reset"]["*"] = {"failed": True, "msg": "stayed", "leftovers": ["the interface cni0"]}
    assert plays.play("remove_node", "-e", "nodes=w1") != 0
    assert plays.order()[-1] == "kube_node_absent w1"
    assert "the interface cni0" in plays.output
    plays.answers["node_reset"]["*"] = {"failed": True, "msg": "its etcd is a member"}
    assert plays.play("remove_node", "-e", "nodes=w1") != 0
    assert "kube_node_absent w1" not in plays.order()


@pytest.mark.main
def test_a_blank_first_control_plane_is_prepared_then_the_old_member_goes_then_it_joins(make: Make) -> None:
    plays = make(lost="cp1")
    plays.answers["node_info"]["cp1"]["node"]["units"] = {"containerd": ACTIVE, "kubelet": ACTIVE}
    assert plays.play("replace_node", "-e", "nodes=cp1") == 0, plays.output
    order = plays.order()
    gone = order.index("etcd_member cp2")
    assert set(order[:gone]) == {"host_packages cp1", "host_config cp1", "bundle_files cp1", "bundle_images cp1"}
    assert order[gone + 1] == "kube_node_absent cp1"
    # Nothing is prepared again while a member is missing.
    assert not {"bundle_files cp1", "bundle_images cp1", "host_packages cp1"} & set(order[gone:])
    assert order.index("kubeadm cp1") > gone
    assert not plays.of("node_reset")
    joined = [call for call in plays.of("kubeadm", "cp1") if call.arguments["action"] == "join"]
    assert len(joined) == 1
    # verify runs once, at the end.
    assert [call.arguments["control_planes"] for call in plays.of("cluster_verify")] == [list(PLANES)]


def test_a_living_one_stays_until_the_new_one_has_joined(make: Make) -> None:
    plays = make(new=(("cp4", "control_plane", "10.0.0.24"),))
    left(plays, "cp1", "cp3", "cp4")
    plays.answers["node_info"]["cp4"]["node"]["units"] = {"containerd": ACTIVE, "kubelet": ACTIVE}
    assert plays.play("replace_node", "-e", "nodes=cp2", "-e", "replacement=cp4") == 0, plays.output
    order = plays.order()
    assert order.index("kubeadm cp4") < order.index("kube_drain cp2") < order.index("etcd_member cp1")
    assert order[-2:] == ["node_reset cp2", "kube_node_absent cp2"]
    # HAProxy was reconfigured once, and the new servers exclude the old one.
    (written,) = plays.of("host_config", "lb1")
    assert servers(written) == ["cp1", "cp3", "cp4"]
    (verified,) = plays.of("cluster_verify")
    assert verified.arguments["absent"] == "cp2"


def test_the_same_worker_again(make: Make) -> None:
    plays = make()
    plays.answers["node_info"]["w1"] = [
        # One result for the removal plan, and one for the join check.
        plays.answers["node_info"]["w1"],
        plays.answers["node_info"]["w1"],
        {"node": {**World().nodes["w1"], "receipts": {}}},
        plays.answers["node_info"]["w1"],
    ]
    assert plays.play("replace_node", "-e", "nodes=w1", "-e", "replace_anew=true") == 0, plays.output
    order = plays.order()
    assert order[:4] == ["bundle_files w1", "kube_drain w1", "node_reset w1", "kube_node_absent w1"]
    assert order.index("kubeadm w1") > order.index("bundle_images w1") > 2
    assert not [call for call in plays.calls if call.host == "w2"]


def test_the_software_is_fetched_before_a_working_machine_is_wiped(make: Make) -> None:
    plays = make()
    plays.variables["kube_bundle_file"] = "/srv/bundle.tar"
    plays.answers["bundle_receive"] = {"*": {"failed": True, "msg": "The bundle does not exist"}}
    assert plays.play("replace_node", "-e", "nodes=w1", "-e", "replace_anew=true") != 0
    assert plays.order() == ["bundle_receive w1"], plays.output


def test_a_worker_that_has_been_replaced_stays_when_the_command_is_given_again(make: Make) -> None:
    plays = make()
    assert plays.play("replace_node", "-e", "nodes=w1") == 0, plays.output
    assert not {"kube_drain w1", "node_reset w1", "kube_node_absent w1", "kubeadm w1"} & set(plays.order())


def test_a_new_worker_concerns_itself_and_one_control_plane(make: Make) -> None:
    plays = make(new=(("w3", "worker", "10.0.0.43"),))
    looks = plays.answers["node_info"]["w3"]
    plays.answers["node_info"]["w3"] = [
        looks,
        {"node": {**looks["node"], "units": {"containerd": ACTIVE, "kubelet": ACTIVE}}},
    ]
    assert plays.play("add_nodes", "-e", "nodes=w3") == 0, plays.output
    assert {call.host for call in plays.calls} == {"w3", "cp1", "localhost"}
    # The host is queried once, dry-runs the pod network, tests the new worker's ports and provides the kubeconfig.
    used = [(call.module, call.check) for call in plays.calls if call.host == "cp1"]
    assert used == [("node_info", False), ("kube_apply", True), ("port_probe", False), ("kubeconfig", False)]
    assert "kubeadm w3" in plays.order()
    (verified,) = plays.of("cluster_verify")
    assert (verified.arguments["joined"], verified.arguments["concerned"]) == (["w3"], ["w3", "cp1"])
    assert verified.arguments["probe_pods"] is True


def test_a_name_that_the_inventory_does_not_have_is_not_added(make: Make) -> None:
    plays = make()
    assert plays.play("add_nodes", "-e", "nodes=w1,w9") != 0
    assert "is named exactly w9" in plays.output
    assert plays.calls == []


def test_behind_a_jump_host_the_api_is_not_called_from_the_removed_control_plane(make: Make) -> None:
    plays = make()
    left(plays, "cp2", "cp3")
    plays.answers["api_route"] = {"*": {"reached": False}}
    options = ("-e", "nodes=cp1", "-e", "remove_confirm_no_tolerance=true")
    assert plays.play("remove_node", *options) == 0, plays.output
    assert [call.host for call in (*plays.of("kube_node_absent"), *plays.of("cluster_verify"))] == ["cp2", "cp2"]
    assert plays.play("remove_node", *options, "-e", "kube_api_via=cp1") != 0
    assert "kube_api_via is cp1" in plays.output
    assert plays.order() == []


def test_behind_a_jump_host_a_control_plane_is_rebuilt_through_another_one(make: Make) -> None:
    plays = make()
    plays.answers["api_route"] = {"*": {"reached": False}}
    plays.answers["kube_node_absent"] = {"*": {"failed": True, "msg": "the rehearsal stops here"}}
    plays.play("replace_node", "-e", "nodes=cp1", "-e", "replace_anew=true")
    assert [call.host for call in plays.of("kube_node_absent")] == ["cp2"], plays.output


def test_alerts_are_silenced_and_the_monitors_are_reconfigured(tmp_path: Path) -> None:
    plays = watched(tmp_path, "lb1")
    # The real uri module would call an Alertmanager on the machine that runs the tests.
    collection = plays.own_collection()
    (collection / "plugins/action/uri.py").write_text((collection / "plugins/action/kubeadm.py").read_text())
    for path in [*collection.glob("playbooks/tasks/**/*.yml"), *collection.glob("roles/*/tasks/*.yml")]:
        path.write_text(path.read_text().replace("ansible.builtin.uri:", "quorum.kubeadm.uri:"))
    plays.answers["uri"] = {"*": {"json": {"silenceID": "7"}}}
    plays.answers["host_packages"] = {"*": {"failed": True, "msg": "the rehearsal stops here"}}
    plays.play("remove_node", "-e", "nodes=w1")
    silence = plays.of("uri")[0]
    assert (silence.host, silence.arguments["body"]["matchers"][0]["value"]) == ("lb1", "w1"), plays.output
    assert plays.order()[-3:] == ["kube_node_absent w1", "host_config lb1", "host_packages lb1"], plays.output


@pytest.mark.parametrize("dead", ["", "w1"])
def test_a_closed_gate_stops_the_removal_of_a_running_node_only(make: Make, dead: str) -> None:
    plays = make(dead=dead)
    plays.answers["addon_gate"] = {"*": [{"gated": ["rook-ceph"]}, {"failed": True, "msg": "It is not safe"}]}
    assert (plays.play("remove_node", "-e", "nodes=w1") == 0) == bool(dead), plays.output
    assert plays.order() == (["kube_node_absent w1"] if dead else ["addon_gate localhost"])
