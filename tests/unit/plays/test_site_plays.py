# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs site through Ansible with test doubles: which hosts join, through which host and with which credentials."""

from __future__ import annotations

import hashlib
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import DEFAULT_VERSION
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons.catalog import chosen
from tests.unit import running_cluster
from tests.unit.admin_kubeconfigs import admin_conf
from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.plugins.module_utils.self_signed import self_signed
from tests.unit.preflight_world import PLANES, VIP, WORKERS, World, external
from tests.unit.running_cluster import running

ACTIVE = {"active": "active"}
Change = Callable[[World], None]
Make = Callable[..., Rehearsal]


@pytest.fixture
def ca_pem(tmp_path: Path) -> str:
    return new_ca(tmp_path)


@pytest.fixture
def make(tmp_path: Path, ca_pem: str) -> Make:
    return simulated(tmp_path, ca_pem)


def new_ca(folder: Path) -> str:
    text = self_signed(folder / "ca.pem").read_text()
    return text[text.index("-----BEGIN CERT") :]


def simulated(folder: Path, ca_pem: str) -> Make:
    """Set up the simulated machines. `nodes` are already in the cluster, and `change` modifies their state."""

    def create(nodes: tuple[str, ...] = (*PLANES, *WORKERS), change: Change = lambda _world: None) -> Rehearsal:
        world = World()
        for name in nodes:
            world.node_of(name, ca_pem=ca_pem)
            world.nodes[name]["units"] = {"containerd": ACTIVE, "kubelet": ACTIVE}
        for name in ("lb1", "lb2"):
            world.nodes[name]["units"] = {"haproxy": ACTIVE, "keepalived": ACTIVE}
        planes = [name for name in PLANES if name in nodes]
        world.nodes["lb1"]["addresses"].append({"interface": "eth0", "address": VIP, "prefix": 32, "family": 4})
        if planes:
            world.etcd_runs(*planes)
        world.answers(*(world.hosts[name]["ansible_host"] for name in planes), *([VIP] if planes else []))
        change(world)
        plays = Rehearsal(folder / "rehearsal", world)
        # At the end, every reachable control plane is a member and everything that the doubles started is running.
        plays.settle(*(name for name, host in world.hosts.items() if "control_plane" in host["groups"]))
        for name in set(world.nodes) - {"lb1", "lb2"}:
            plays.answers["node_info"][name]["node"]["units"] = {"containerd": ACTIVE, "kubelet": ACTIVE}
        plays.answers["kubeadm"] = {"*": {"ca_pem": ca_pem, "steps": ["done"]}}
        for name, host in world.hosts.items():
            if name not in world.nodes and host["in_play"]:
                away = {"failed": True, "unreachable": True, "msg": "no route to host"}
                plays.answers["node_info"][name] = away
        return plays

    return create


def new(*machines: tuple[str, str, str]) -> Change:
    """Add fresh machines, which have probed every API server like the others."""

    def change(world: World) -> None:
        for name, group, address in machines:
            world.add(name, group, address)
            world.kubernetes(name)["api"] = dict(world.kubernetes("lb1")["api"])

    return change


def both(*changes: Change) -> Change:
    """Apply the changes in order."""

    def change(world: World) -> None:
        for one in changes:
            one(world)

    return change


def actions(plays: Rehearsal) -> list[str]:
    """What kubeadm was asked to do, and where."""
    return [f"{call.arguments['action']} {call.host}" for call in plays.of("kubeadm")]


def lost(*names: str) -> Change:
    """Make these hosts and their API servers unreachable."""

    def change(world: World) -> None:
        world.unreachable(*names)
        world.answers(*(world.hosts[name]["ansible_host"] for name in names), status=None)

    return change


def quorum_lost(world: World) -> None:
    """Only one of three control planes is left or reachable. Its API server responds but is not ready."""
    lost("cp1", "cp2")(world)
    world.answers("10.0.0.23", VIP, status=500)
    silent = [world.member(name, healthy=False) for name in PLANES]
    world.etcd_runs("cp3", members=silent, linearizable=False, empty=None)


def no_control_plane_answers(world: World) -> None:
    lost(*PLANES)(world)
    world.answers(VIP, status=None)
    new(("cp4", "control_plane", "10.0.0.24"), ("cp5", "control_plane", "10.0.0.25"))(world)


def same(key: str, one: str, other: str) -> Change:
    """A machine that was cloned from another one."""

    def change(world: World) -> None:
        world.nodes[other][key] = world.nodes[one][key]

    return change


def etcd_data(world: World) -> None:
    new(("cp4", "control_plane", "10.0.0.24"), ("cp5", "control_plane", "10.0.0.25"))(world)
    world.kubernetes("cp5")["etcd_data"] = "present"


REFUSED: dict[str, tuple[Change, tuple[str, ...]]] = {
    "fault 14": (
        no_control_plane_answers,
        ("a cluster exists, but no API server responds", "cp1, cp2, cp3: cannot check this host (it does not respond)"),
    ),
    "faults 15 and 19": (
        quorum_lost,
        (
            "a cluster exists, but no API server responds",
            "cp3, the VIP responds but is not ready",
            "If etcd has lost its quorum: ansible-playbook quorum.kubeadm.recover_quorum -i /",
        ),
    ),
    "fault 31: machine-id": (
        both(new(("w3", "worker", "10.0.0.43")), same("machine_id", "w1", "w3")),
        ("w1 and w3 have the same machine-id",),
    ),
    "fault 35": (
        etcd_data,
        ("cp5: /var/lib/etcd is not empty, but the host is not a node", "-e nodes=cp5 -e confirm="),
    ),
}


@pytest.mark.parametrize("name", REFUSED)
def test_a_refusal_names_host_cause_and_next_command_and_calls_nothing_that_changes(make: Make, name: str) -> None:
    change, words = REFUSED[name]
    plays = make(change=change)
    assert plays.play("site") != 0
    output = " ".join(plays.output.split())
    assert "nothing was changed" in output
    for told in words:
        assert told in output, output[-3000:]
    assert {call.module for call in plays.calls} == {"api_route", "node_info", "run_lock"}
    assert plays.order() == []


@pytest.mark.main
def test_fault_2_an_init_that_was_killed_goes_on_with_its_own_ca_on_its_own_host(make: Make, ca_pem: str) -> None:
    """init was killed between the certificates and the manifests, on a host that is not first in the inventory."""

    def killed(world: World) -> None:
        world.kubernetes("cp2").update(ca_pem=ca_pem, marker={"action": "init", "started": 1})

    plays = make(nodes=(), change=killed)
    assert plays.play("site") == 0, plays.output
    assert "cp2 starts a new cluster" in plays.output
    assert [action for action in actions(plays) if action.split()[0] in ("ca", "init")] == ["ca cp2", "init cp2"]
    assert sorted(action for action in actions(plays) if action.startswith("join cp")) == ["join cp1", "join cp3"]
    for balancer in ("lb1", "lb2"):
        (written,) = [call for call in plays.of("host_config", balancer) if "haproxy.cfg" in str(call.arguments)]
        trusted = {file["path"]: file["content"] for file in written.arguments["files"]}["/etc/haproxy/kube-ca.crt"]
        assert trusted.strip() == ca_pem.strip()


def test_fault_11_without_the_first_control_plane_others_join_through_any_other(make: Make) -> None:
    plays = make(change=both(new(("w3", "worker", "10.0.0.43")), lost("cp1")))
    assert plays.play("site") == 2, plays.output
    assert "1 failed): hosts" in plays.output, "verify fails while a control plane is unreachable"
    assert [action for action in actions(plays) if action != "upload_config"] == ["join w3"]
    assert "The cluster exists. Its API answers on cp2" in plays.output
    assert not plays.of("etcd_member")
    assert not plays.of("kube_node_absent")


def test_fault_11_add_nodes_finds_another_control_plane_than_the_first(make: Make, ca_pem: str) -> None:
    """The first control plane would be inspected along with w3. The CA then comes from the controller's kubeconfig."""
    plays = make(change=both(new(("w3", "worker", "10.0.0.43")), lost("cp1")))
    plays.variables["kube_api_via"] = "cp2"
    (plays.folder / "kubeconfig").write_bytes(admin_conf(ca_pem))
    plays.play("add_nodes", "-e", "nodes=w3")
    assert "The cluster exists. Its API answers on cp2" in plays.output, plays.output[-3000:]
    assert actions(plays) == ["join w3"]
    assert {call.host for call in plays.calls if call.module != "node_info"} <= {"w3", "cp2", "localhost"}
    assert "Reach the cluster" not in plays.output


def assert_only_this_host_asks_the_api(plays: Rehearsal, via: str) -> None:
    asked = [call for call in plays.calls if {"kubeconfig", "endpoints"} <= set(call.arguments)]
    asked = [call for call in asked if call.module not in {"run_lock", "api_route"}]
    assert {call.module for call in asked} >= {"bootstrap_token", "certificate_key", "kube_node"}, plays.output[-3000:]
    assert {(call.host, call.arguments["kubeconfig"]) for call in asked} == {(via, "/etc/kubernetes/admin.conf")}
    lock = plays.of("run_lock")[0].arguments
    assert (lock["kubeconfig"], lock["via"][0]) == ("/etc/kubernetes/admin.conf", via)
    assert set(lock["via"]) == set(PLANES), "the lock outlives any one control plane"


def test_behind_a_jump_host_the_first_reachable_control_plane_asks_the_api(make: Make) -> None:
    plays = make(change=both(new(("w3", "worker", "10.0.0.43")), lost("cp1")))
    plays.answers["api_route"] = {"*": {"reached": False}}
    plays.play("site")
    assert_only_this_host_asks_the_api(plays, "cp2")


def test_fault_18_a_dead_vip_stops_nothing_that_can_do_without_it(make: Make) -> None:
    def dead_vip(world: World) -> None:
        new(("w3", "worker", "10.0.0.43"))(world)
        world.answers(VIP, status=None)

    plays = make(change=dead_vip)
    assert plays.play("site") == 0, plays.output
    words = " ".join(plays.output.split())
    assert "nothing responds at the VIP" in words
    assert actions(plays) == ["join w3"], "and no init"
    own = [f"https://10.0.0.2{number}:6443" for number in (1, 2, 3)]
    asked = [call for call in plays.calls if "kubeconfig" in call.arguments and "endpoints" in call.arguments]
    assert {call.module for call in asked} >= {"bootstrap_token", "certificate_key", "kube_node", "cluster_verify"}
    for call in asked:
        assert call.arguments["endpoints"] == [f"https://{VIP}:6443", *own], call


def test_fault_4_a_join_that_fails_tells_what_etcd_says_of_its_member_and_the_next_is_not_begun(make: Make) -> None:
    """With stacked etcd, kubeadm adds and promotes the member and does not report its lag."""
    plays = make(nodes=("cp1", *WORKERS))
    lag = (
        'It is not safe to promote cp2 now: "cp2" is 9000 log entries behind, 5000 are allowed (1 of 1 voters healthy)'
    )
    plays.answers["etcd_gate"] = {"cp1": [{}, {"failed": True, "msg": lag}]}
    plays.answers["kubeadm"]["cp2"] = {"failed": True, "msg": "kubeadm could not join the cluster (exit 1)"}
    assert plays.play("site") != 0
    words = " ".join(plays.output.split())
    assert "kubeadm could not join the cluster (exit 1)" in words
    assert 'cp2\\" is 9000 log entries behind' in words or '"cp2" is 9000 log entries behind' in words
    assert actions(plays) == ["upload_certs cp1", "join cp2"]
    asked = [(call.arguments["action"], call.arguments["name"], call.host) for call in plays.of("etcd_gate")]
    assert asked == [("add_learner", "cp2", "cp1"), ("promote", "cp2", "cp1")]
    assert not plays.of("etcd_member"), "nobody else's member is touched"


GONE = {"failed": True, "msg": "There is no Secret kubeadm-certs"}


def minted(plays: Rehearsal) -> list[tuple[str, str]]:
    """The token and certificate key of every join, in order."""
    joins = [call.arguments for call in plays.of("kubeadm") if call.arguments["action"] == "join"]
    return [(call["token"], call["certificate_key"]) for call in joins if call.get("certificate_key")]


def credentials(plays: Rehearsal, *verified: dict[str, Any]) -> None:
    """Each call mints new credentials.

    certificate_key is called to create, to verify the upload, and before each join.
    """
    tokens = [{"token": f"abcde{number}.0123456789abcdef", "token_id": f"abcde{number}"} for number in range(3)]
    plays.answers["bootstrap_token"] = {"localhost": tokens}
    plays.answers["certificate_key"] = {"localhost": list(verified)}


GOOD = {"expires": "2026-01-31T12:15:00Z"}


def test_fault_5_what_is_gone_between_two_joins_is_made_again_before_the_next(make: Make) -> None:
    plays = make(nodes=("cp1", *WORKERS))
    credentials(plays, {"key": "1" * 64}, GOOD, GOOD, GONE, {"key": "2" * 64}, GOOD)
    assert plays.play("site") == 0, plays.output
    assert minted(plays) == [("abcde0.0123456789abcdef", "1" * 64), ("abcde1.0123456789abcdef", "2" * 64)]
    assert actions(plays) == ["upload_certs cp1", "join cp2", "upload_certs cp1", "join cp3"]
    uploads = [call.arguments for call in plays.of("kubeadm") if call.arguments["action"] == "upload_certs"]
    assert [upload["certificate_key"] for upload in uploads] == ["1" * 64, "2" * 64]
    looks = [call.arguments for call in plays.of("certificate_key") if call.arguments.get("token_id")]
    assert [look["token_id"] for look in looks] == ["abcde0", "abcde0"], "before each join"
    assert all(look["least_minutes"] > 0 for look in looks)
    for words in ("fatal:", "failed=1", "0123456789abcdef", "2" * 64):
        assert words not in plays.output


def compared(world: World) -> None:
    """The control planes run the configuration that kubeadm generated from the inventory."""
    for name in PLANES:
        world.nodes[name]["running"] = running(world.hosts[name]["ansible_host"])


@pytest.fixture
def again(make: Make) -> Rehearsal:
    """A cluster that matches the inventory, as rendered by the roles' real templates."""
    plays = make(change=compared)
    plays.variables["kube_control_plane_encryption_at_rest"] = True
    return plays


def assert_installs_the_eviction_guard_and_restarts_nothing(plays: Rehearsal) -> None:
    calls = [call for call in plays.of("host_config") if call.arguments["receipt"]["name"] == "eviction_guard"]
    assert sorted(call.host for call in calls) == sorted(PLANES)
    unit, at_boot = calls[0].arguments["units"]
    assert (unit["name"], unit["enabled"], unit["state"]) == ("quorum-kubeadm-eviction-guard.service", True, "started")
    assert at_boot == {"name": "quorum-kubeadm-static-pods.service", "enabled": True}
    files = calls[0].arguments["files"]
    for (program, service), arguments in ((files[:2], " 3600"), (files[2:], "")):
        assert f"ExecStart=/usr/bin/python3 -I {program['path']}{arguments}\n" in service["content"]
    assert not plays.of("static_pods") + plays.of("kubeadm")


def test_a_second_run_finds_no_difference_to_the_running_cluster(again: Rehearsal) -> None:
    assert again.play("site") == 0, again.output[-3000:]
    assert "Preflight of 7 hosts: 0 fatal, 0 warnings" in again.output
    assert_installs_the_eviction_guard_and_restarts_nothing(again)


def test_the_switch_removes_the_eviction_guard_and_keeps_the_boot_service(again: Rehearsal) -> None:
    assert again.play("site", "-e", "kube_control_plane_eviction_guard=false") == 0, again.output[-3000:]
    calls = [call for call in again.of("host_config") if call.arguments["receipt"]["name"] == "eviction_guard"]
    assert sorted(call.host for call in calls) == sorted(PLANES)
    config = calls[0].arguments
    guard, at_boot = config["units"]
    assert (guard["enabled"], guard["state"], guard["reads"], at_boot["enabled"]) == (False, "stopped", [], True)
    assert ["eviction-guard" in path for path in config["absent"]] == [True, True]
    assert ["static-pods" in file["path"] for file in config["files"]] == [True, True]


def test_another_pod_network_is_refused_before_anything_is_written(again: Rehearsal) -> None:
    assert again.play("site", "-e", "kube_pod_cidr=10.32.0.0/16") != 0
    words = " ".join(again.output.split())
    assert "kube_pod_cidr is 10.32.0.0/16, but the running cluster has 10.244.0.0/16" in words
    assert again.order() == []


def test_a_newer_default_of_the_collection_upgrades_nothing(again: Rehearsal) -> None:
    """The inventory has never set a version, and the cluster runs the default from when it was installed."""
    again.variables["kube_version"] = None
    assert again.play("site") == 0, again.output[-3000:]
    assert "kube_version is not set: using 1.36.3, the version of the API server on cp1, cp2, cp3." in again.output
    assert {call.arguments["kube_version"] for call in again.of("bundle_files")} == {"1.36.3"}
    assert DEFAULT_VERSION not in str(again.calls)


def test_a_changed_flag_is_named_with_the_playbook_that_applies_it(again: Rehearsal) -> None:
    """The flag is set where users usually set it: on the control planes only."""
    folder = again.folder / "group_vars"
    folder.mkdir()
    (folder / "kube_control_plane.yml").write_text("kube_control_plane_api_server_args: {event-ttl: 24h}\n")
    assert again.play("site", "--check") == 0, again.output[-3000:]
    assert "1 warning" in again.output or "3 warnings" in again.output
    assert "quorum.kubeadm.rolling_restart" in again.output


def everything(world: World) -> None:
    """The control planes are also the workers and load balancers, and there are no other machines."""
    for name in (*WORKERS, "lb1", "lb2"):
        world.drop(name)
    for name in PLANES:
        world.hosts[name]["groups"] = ["control_plane", "worker", "lb"]
        answers = world.kubernetes(name)["api"]
        if f"https://{VIP}:6443" in answers:
            answers[f"https://{VIP}:8443"] = answers.pop(f"https://{VIP}:6443")


@pytest.mark.parametrize("nodes", [(), PLANES], ids=["blank", "again"])
def test_three_machines_that_are_everything_take_workloads(make: Make, nodes: tuple[str, ...]) -> None:
    plays = make(nodes=nodes, change=everything)
    plays.variables["kube_api_port"] = 8443
    for name in PLANES:
        found = plays.answers["node_info"][name]["node"]
        last = {**found, "units": dict.fromkeys(("containerd", "kubelet", "haproxy", "keepalived"), ACTIVE)}
        if name == "cp2":
            held = {"interface": "eth0", "address": VIP, "prefix": 32, "family": 4}
            last["addresses"] = [*found["addresses"], held]
        plays.answers["node_info"][name] = {"node": last} if nodes else [{"node": found}, {"node": last}]
    assert plays.play("site") == 0, plays.output[-3000:]
    begun = [call.arguments for call in plays.of("kubeadm") if call.arguments["action"] in ("init", "join")]
    registered = [call["config"][0]["nodeRegistration"] for call in begun]
    assert {one["name"]: one["taints"] for one in registered} == {name: [] for name in PLANES if name not in nodes}
    (kept,) = plays.of("kube_node")
    told = {name: (one["workloads"], one["joined"]) for name, one in kept.arguments["nodes"].items()}
    assert told == dict.fromkeys(PLANES, (True, not nodes))
    assert kept.arguments["wait_seconds"] == (0 if nodes else 120), "a slow kubelet registers after its join"
    assert plays.output.count("Reach the cluster") == 1
    assert ("Still to do" in plays.output) == (not nodes)


MANIFEST = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: metrics-server, namespace: kube-system}
spec:
  selector: {matchLabels: {k8s-app: metrics-server}}
  template: {spec: {containers: [{name: metrics-server, image: metrics}]}}
"""


def wants_metrics(plays: Rehearsal, *, verified: bool) -> None:
    """The inventory enables metrics-server, and the upstream manifest is on the controller."""
    path = plays.folder / "components.yaml"
    path.write_text(MANIFEST)
    ((release, _request),) = chosen("metrics-server")
    plays.variables |= {
        "kube_addons": [{"name": release.name, "manifest": str(path)}],
        "kube_source_checksums": {release.files[0].url: hashlib.sha256(MANIFEST.encode()).hexdigest()},
        "kube_kubelet_serving_certificates": verified,
    }


def test_addons_are_applied_when_the_workers_have_joined(make: Make) -> None:
    plays = make(nodes=())
    wants_metrics(plays, verified=True)
    plays.answers["addon_apply"] = {"*": {"changed_addons": ["metrics-server"]}}
    assert plays.play("site") == 0, plays.output[-3000:]
    (applied,) = plays.of("addon_apply")
    assert (applied.check, applied.arguments["quiet"], applied.arguments["new_cluster"]) == (False, False, False)
    assert sorted(applied.arguments["nodes"]) == [*PLANES, *WORKERS]
    order = plays.order()
    assert order.index("addon_apply localhost") > max(order.index(f"kubeadm {name}") for name in WORKERS)
    (verified,) = plays.of("addon_verify")
    assert verified.arguments["changed_addons"] == ["metrics-server"]


@pytest.mark.parametrize(
    ("nodes", "words", "expected"),
    [
        ((*PLANES, "w1"), (), [(True, True, False), (False, False, False)]),
        ((*PLANES, "w1"), ("--check",), [(True, False, False)]),
        ((), ("--check",), [(True, False, True)]),
    ],
    ids=["join", "check a join", "check a new cluster"],
)
def test_the_plan_of_the_addons_is_printed_once(
    make: Make, nodes: tuple[str, ...], words: tuple[str, ...], expected: list[tuple[bool, bool, bool]]
) -> None:
    """Each call as: is it a dry run, is it quiet, and does it do without a cluster."""
    plays = make(nodes=nodes)
    wants_metrics(plays, verified=True)
    plays.answers["addon_apply"] = {"*": {"changed_addons": ["metrics-server"]}}
    assert plays.play("site", *words) == 0, plays.output[-3000:]
    assert ("Reach the cluster" in plays.output) == (not words)
    calls = plays.of("addon_apply")
    assert [(one.check, one.arguments["quiet"], one.arguments["new_cluster"]) for one in calls] == expected


def test_an_addon_that_fails_stops_the_run_after_the_timers(make: Make) -> None:
    plays = make()
    wants_metrics(plays, verified=True)
    plays.variables["etcd_backup_enabled"] = True
    # The dry run passes, because it goes through a control plane.
    plays.answers["addon_apply"] = {"*": {}, "localhost": {"failed": True, "msg": "ImagePullBackOff"}}
    assert plays.play("site") != 0
    assert "ImagePullBackOff" in plays.output
    assert plays.calls[-1].module == "addon_apply"
    assert any("backup" in str(call.arguments) for call in plays.of("host_config"))


def test_metrics_server_is_refused_if_it_cannot_verify_the_kubelets(make: Make) -> None:
    plays = make(nodes=())
    wants_metrics(plays, verified=False)
    assert plays.play("site") != 0
    words = " ".join(plays.output.split())
    assert "metrics-server verifies kubelet certificates" in words, plays.output[-3000:]
    assert "nothing was changed" in words
    assert plays.order() == []


def test_machines_leave_etcd_in_the_order_of_the_plan(tmp_path: Path) -> None:
    """The broken member leaves first and the leader last."""
    names = [f"etcd{number}" for number in range(1, 6)]
    world = external().with_etcd(5).external(*names)
    rows = [world.member(name, healthy=name != "etcd5", leader=name == "etcd1") for name in names]
    world.etcd_runs(*names, members=rows)
    plays = Rehearsal(tmp_path / "rehearsal", world, variables={"site_etcd_remove": "etcd1,etcd5"})
    plays.settle(*names)
    plays.play("site")
    assert "verify: failed" in plays.output, "all else is done; these doubles have no services"
    removed = [call.arguments["name"] for call in plays.of("etcd_member") if call.arguments["state"] == "absent"]
    assert removed == ["etcd5", "etcd1"]


def test_in_a_restored_cluster_the_nodes_of_all_blank_machines_are_deleted_before_they_join(
    make: Make, ca_pem: str
) -> None:
    """The restored Nodes are still Ready, and kubeadm refuses to join a machine under the name of a Ready node."""
    plays = make(nodes=(), change=lambda world: world.kubernetes("cp1").update(ca_pem=ca_pem, etcd_ca_pem=ca_pem))
    # The variables that restore_cluster passes to site.
    words = ("-e", "site_restores=cp1", "-e", "site_restore_snapshot=/srv/one.db")
    assert plays.play("site", *words) == 0, plays.output[-3000:]
    order = plays.order()
    joined = ["cp2", "cp3", *WORKERS]
    assert [order.index(f"kube_node_absent {name}") < order.index(f"kubeadm {name}") for name in joined] == [True] * 4
    assert "kube_node_absent cp1" not in order


@pytest.mark.parametrize("source", ["public", "bundle"])
def test_a_joining_node_gets_the_flannel_that_the_cluster_runs(make: Make, source: str) -> None:
    image = "ghcr.io/flannel-io/flannel:v0.28.4"

    def change(world: World) -> None:
        running = {"stored": {"cluster": {"kubernetesVersion": "v1.36.3"}, "flannel_image": image}}
        world.nodes["cp1"] |= {"running": running, "desired": running_cluster.desired()}

    plays = make(nodes=(*PLANES, "w1"), change=change)
    plays.variables = {"kube_source": source}
    plays.answers["bundle_files"] = {"w2": {"failed": True, "msg": "another flannel"}} if source == "bundle" else {}
    plays.answers["release_images"] = {"*": {"failed": True, "msg": "end of the test"}}
    plays.play("site")
    assert ("another flannel" if source == "bundle" else "end of the test") in plays.output, plays.output
    if source == "bundle":
        (check,) = plays.of("bundle_files")
        assert (check.arguments["images"]["flannel"], check.arguments["images_run"]) == ("0.28.4", True)
        assert not plays.of("host_config")
    else:
        pulls = {
            call.host: [ref for ref in call.arguments["refs"] if "flannel" in ref]
            for call in plays.of("release_images")
        }
        assert pulls["w1"] == pulls["w2"] == [image], plays.output


def test_no_control_plane_joins_if_another_one_cannot_get_its_images(make: Make) -> None:
    plays = make(nodes=())
    plays.variables = {"kube_cni": "none", "containerd_config": {"root": "/data/100% full"}}
    plays.answers["bundle_images"] = plays.answers["release_images"] = {"cp3": {"failed": True, "msg": "no image"}}
    assert plays.play("site") == 2, plays.output
    assert "No control plane node joins, because cp3 failed" in plays.output
    assert not [action for action in actions(plays) if action.startswith("join cp")]
    written = "".join(
        file.get("content", "") for call in plays.of("host_config", "w1") for file in call.arguments.get("files", ())
    )
    assert '\nRequiresMountsFor="/data/100%% full"\nRequiresMountsFor="/run/containerd"\n' in written
    assert "/var/lib/cni/flannel" not in written


@pytest.mark.parametrize(
    ("age", "status", "words"), [(-3600, 2, "8472/udp from cp1 to w1"), (3600, 0, "did not finish")]
)
def test_a_lost_probe_counts_only_while_it_is_repeated(make: Make, age: int, status: int, words: str) -> None:
    plays = make(nodes=())
    probe = {"source": "cp1", "target": "w1", "sender": "10.0.0.21", "protocol": "udp", "port": 8472}
    plays.answers["port_probe"] = {
        "cp1": {"unproven": [probe], "finished_at": time.time() - age},
        "w1": {"missing": [probe]},
    }
    assert plays.play("site", "--check") == status, plays.output
    assert words in plays.output
