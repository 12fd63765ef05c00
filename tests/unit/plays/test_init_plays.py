"""init only reads the machines, and site accepts the inventory that it writes."""

from __future__ import annotations

from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.init.init_login import login_result
from tests.unit.init_machines import machine, read_inventory
from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.preflight_world import World

TYPED = ("10.0.0.21", "ubuntu@k22.example.com:2222", "alias")


def fresh(folder: Path) -> Rehearsal:
    """Three machines with two interfaces each, and a route into the usual pod network."""
    plays = Rehearsal(folder / "rehearsal", World(), inventory_file=",".join(TYPED))
    plays.answers = {"init_login": {}, "node_info": {}}
    for number, typed in enumerate(TYPED, 21):
        own = machine(number, f"eth0 10.0.0.{number}/24", f"eth1 10.9.0.{number}/24", routes=["10.244.0.0/20"])
        plays.answers["init_login"][typed] = login_result(typed, own.login, {}, {})
        plays.answers["node_info"] |= {typed: own.result, f"vm{number}": own.result}
    return plays


def test_site_accepts_what_init_writes(tmp_path: Path) -> None:
    plays, directory = fresh(tmp_path), tmp_path / "cluster"
    options = ("-u", "admin", "-e", f"init_dir={directory} kube_vip=10.9.0.100 ansible_become_password=hunter2")
    assert plays.play("init", *options) == 0, plays.output
    assert {call.module for call in plays.calls} == {"init_login", "node_info", "port_probe"}
    assert {call.arguments["arp_probe"]["address"] for call in plays.of("node_info")} == {"10.9.0.100"}
    assert f"ansible-playbook quorum.kubeadm.site -i {directory}\n" in plays.output
    assert "hunter2" not in plays.output + "".join(path.read_text() for path in directory.rglob("*.yml"))
    variables = read_inventory(directory)[1]
    assert [(own["ansible_user"], own["ansible_host"], own["kube_node_ip"]) for own in variables.values()] == [
        ("admin", "10.0.0.21", "10.9.0.21"),
        ("ubuntu", "k22.example.com", "10.9.0.22"),
        ("admin", "alias", "10.9.0.23"),
    ]
    assert (variables["vm22"]["ansible_port"], variables["vm22"]["kube_pod_cidr"]) == (2222, "10.240.0.0/16")

    plays.inventory_file = str(directory)
    assert plays.play("site", "--check") == 0, plays.output
    assert "vm21 starts a new cluster. 3 of 3 hosts join." in plays.output


def test_an_unreachable_machine_stops_it(tmp_path: Path) -> None:
    plays = fresh(tmp_path)
    plays.answers["node_info"]["10.0.0.21"] = {"unreachable": True, "msg": "ssh: No route to host"}
    assert plays.play("init", "-e", f"init_dir={tmp_path / 'cluster'}") != 0
    assert "10.0.0.21" in plays.output.partition("FATAL")[2], plays.output
    assert not (tmp_path / "cluster").exists()


def test_a_machine_is_added_once(tmp_path: Path) -> None:
    plays, directory, typed = fresh(tmp_path), tmp_path / "cluster", "root@192.0.2.24:2222"
    assert plays.play("init", "-e", f"init_dir={directory}") == 0, plays.output
    own = machine(24, "eth0 192.0.2.24/32", "eth1 10.0.0.24/24")
    plays.answers["init_login"][typed], plays.answers["node_info"][typed] = (
        login_result(typed, own.login, {}, {}),
        own.result,
    )
    plays.inventory_file, before = str(directory), read_inventory(directory)
    assert plays.play("init", "--check", "-e", f"init_add={typed}") == 0, plays.output
    assert read_inventory(directory) == before
    assert plays.play("init", "-e", f"init_add={typed}") == 0, plays.output
    assert f"quorum.kubeadm.add_nodes -i {directory} -e nodes=vm24" in plays.output
    groups, variables = read_inventory(directory)
    assert groups["kube_node"][-1] == "vm24"
    assert [variables["vm24"][name] for name in ("ansible_user", "ansible_port", "kube_node_ip")] == [
        "root",
        2222,
        "10.0.0.24",
    ]
    assert plays.play("init", "-e", f"init_add={typed}") == 2
    assert "already has this machine as vm24" in plays.output
