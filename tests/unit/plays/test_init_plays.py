"""init only reads the machines, and site accepts the inventory that it writes."""

from __future__ import annotations

from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.init_login import login_result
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
    assert {call.module for call in plays.calls} == {"init_login", "node_info"}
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
