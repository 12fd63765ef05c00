"""The shortest sequence for each bug that has broken an invariant."""

from __future__ import annotations

import pytest

from tests.model.actions import PREVIEWED, Action, Age, Create, Destroy, Play, PowerOff, PowerOn, Set, Unlist, Wipe
from tests.model.drivers.backup import MANUAL
from tests.model.inventory import NEW_VERSION, VERSION
from tests.model.kubeadm import CA
from tests.model.rules import OPERATIONS
from tests.model.scenario import Scenario
from tests.model.simulation import PASSED, REFUSED
from tests.model.states import UNFINISHED, WITHOUT_RECORD, stopped
from tests.model.topologies import TOPOLOGIES


def _in_turn(*names: str) -> tuple[Action, ...]:
    return tuple(action for name in names for action in OPERATIONS[name])


ONE_BALANCER = (Play("remove_node", nodes="lb2"), Unlist("lb2"))
SEQUENCES: dict[str, tuple[Action, ...]] = {
    "join-with-restored-settings": _in_turn("change-flags", "restore", "replace-wiped-control-plane"),
    "marker-after-rollback": (*_in_turn("break-flags"), Destroy("cp3")),
    "worker-joins-during-canary": _in_turn("canary", "add-worker"),
    "restore-keeps-rotation-record": _in_turn("rotate-etcd-ca", "backup", "drop-ca", "restore"),
    "recovery-loses-rotation-record": _in_turn("rotate-ca", "recover-snapshot"),
    "stopped-etcd-without-quorum": (*UNFINISHED["renewal"], Destroy("cp3")),
    "stopped-upgrade-without-quorum": (*UNFINISHED["static-pods"], Destroy("cp3")),
    "machine-dies-during-canary": (*_in_turn("canary"), Destroy("cp3")),
    "machine-dies-during-endpoint-switch": (*UNFINISHED["endpoint-switch"], Destroy("cp3")),
    "balancer-dies-during-canary": (*_in_turn("canary"), Destroy("lb2")),
    "balancer-dies-while-enabling-encryption": (*UNFINISHED["encryption"], Destroy("lb2")),
    "machine-dies-during-cni-migration": (*WITHOUT_RECORD["cni-migration"], Destroy("cp3")),
    "restore-across-cni-migration": _in_turn("migrate-cni", "restore"),
    "restore-cluster-is-not-resumed": stopped("restore-cluster", "cp2: kubeadm downloads the CAs"),
    "restore-cluster-is-killed-in-init": stopped("restore-cluster", "cp1: kubeadm starts the kubelet"),
    "restore-across-endpoint-change": _in_turn("change-endpoint", "retire-endpoint", "restore", "add-worker"),
    "join-after-restore-across-upgrade": _in_turn("upgrade", "recover-snapshot"),
    "restore-cluster-across-cni-migration": _in_turn("backup", "migrate-cni", "restore-cluster"),
    "replaced-control-plane-stays-drained": _in_turn("replace-control-plane"),
    "survivor-stays-drained": (*UNFINISHED["renewal"], *_in_turn("recover")),
    "site-joins-stopped-control-plane": (*UNFINISHED["static-pods"], *_in_turn("add-worker")),
    "control-plane-lost-during-endpoint-switch": (*UNFINISHED["endpoint-switch"], Wipe("cp3")),
    "cluster-lost-during-endpoint-switch": (*UNFINISHED["endpoint-switch"], *_in_turn("restore-cluster")),
    "restore-with-half-joined-control-plane": (*UNFINISHED["join"], *_in_turn("restore")),
    "worker-is-newer-than-the-restored-ca": _in_turn("rotate-ca", "restore-cluster"),
    "cni-migration-with-a-broken-node": (*UNFINISHED["static-pods"], *_in_turn("migrate-cni")),
    "control-plane-lost-with-expired-certificates": (Age(400), *_in_turn("replace-wiped-control-plane")),
    "restore-with-expired-certificates": (Age(400), *_in_turn("recover-snapshot")),
    "site-on-a-wiped-control-plane": (Destroy("cp2"),),
    "leak-continues-without-the-ca": (*UNFINISHED["leak"], *_in_turn("rotate-etcd-ca")),
    "restore-etcd-with-expired-certificates": (Age(400), *_in_turn("restore")),
    "certificates-expire-during-restore": (*UNFINISHED["restore"], Age(400)),
    "ca-expires-during-restore": (*UNFINISHED["restore"], Age(3700)),
    "quorum-lost-with-expired-ca": (Age(3700), *_in_turn("recover")),
    "cluster-lost-with-expired-ca": (Age(3700), *_in_turn("restore-cluster")),
    "ca-expires-after-recovery": (*_in_turn("recover"), Age(3700)),
    "expired-ca-is-published": (Age(3700), *_in_turn("restore-cluster"), Wipe("w1")),
    "unfinished-extension-expires": (Age(3700), *stopped("extend-ca", "cp3: write ca-rotation.json"), Age(3700)),
    "worker-is-wiped-during-endpoint-switch": (*UNFINISHED["endpoint-switch"], Wipe("w1"), Play("change_endpoint")),
    "recovery-during-restore-cluster": (
        *stopped("restore-cluster", "cp1: write the components' files"),
        Play("recover_quorum", confirm=PREVIEWED),
    ),
    "reconcile-before-the-last-pod-starts": (
        *stopped("recover", "cp1: start kube-controller-manager"),
        Play("reconcile"),
    ),
    "rebuild-after-the-first-upgraded-control-plane": (
        *stopped("upgrade", "cp1: uncordon"),
        *_in_turn("replace-control-plane"),
    ),
    "only-the-workers-await-the-upgrade": (Create(leader="cp1"), *_in_turn("canary")),
    "site-with-wiped-balancer-and-control-plane": (Wipe("lb1"), Wipe("cp3"), Play("site")),
    "recovery-is-killed-while-the-pods-start": stopped("recover-snapshot", "cp1: start kube-scheduler"),
    "worker-joins-while-older-api-servers-are-down": (
        Play("upgrade", kube_version=NEW_VERSION, roll_until="cp1", outage=("API of cp2,cp3", "lb1: drain cp1")),
        *_in_turn("add-worker"),
    ),
    "certificates-expire-during-a-replacement": (*stopped("replace-control-plane", "cp2: reset"), Age(400)),
    "key-rotation-is-killed-in-its-last-start": stopped("rotate-key", "cp2: start kube-apiserver (3)"),
    "reboot-before-the-new-vip-is-served": (*stopped("change-endpoint", "cp1: record switching"), Play("reboot")),
    "learner-is-wiped": (
        TOPOLOGIES["proxies"],
        Wipe("cp3"),
        Play("replace_node", nodes="cp3", outage=("cp1", "cp3: start etcd")),
        Wipe("cp3"),
        PowerOn("cp1"),
        Play("site"),
    ),
    "two-members-are-left-during-an-upgrade": (
        *stopped("upgrade", "cp1: start kube-scheduler"),
        Wipe("cp3"),
        *stopped("rotate-key", "lb1: enable cp1"),
        Play("remove_node", nodes="cp3"),
    ),
    "ca-expires-while-a-haproxy-is-stopped": (*stopped("remove-balancer", "lb1: stop HAProxy"), Age(3700)),
    "kubeconfig-uses-a-half-stopped-control-plane": (
        TOPOLOGIES["proxies"],
        *stopped("extend-ca", "cp2: stop kube-scheduler"),
        PowerOff("cp1"),
        Play("site"),
    ),
    "restore-cluster-resumes-during-endpoint-switch": (
        *UNFINISHED["endpoint-switch"],
        *stopped("restore-cluster", "cp3: kubeadm adds the learner"),
    ),
    "encryption-is-enabled-during-an-upgrade": (
        Create(encrypted=False),
        *stopped("upgrade", "lb1: drain cp2"),
        *stopped("enable-encryption", "lb1: enable cp2"),
    ),
    "quorum-is-lost-during-maintenance": (
        TOPOLOGIES["proxies"],
        *stopped("maintain", "cp3: cordon"),
        Destroy("cp1"),
        *_in_turn("replace-wiped-control-plane"),
    ),
    "certificates-expire-with-a-broken-flag": (*stopped("break-flags", "cp1: start kube-apiserver"), Age(400)),
    "ca-expires-while-a-restore-stops-the-api": (
        TOPOLOGIES["proxies"],
        *stopped("restore", "cp1: stop kube-apiserver"),
        Age(3700),
    ),
    "removal-with-a-changed-vip": (OPERATIONS["change-endpoint"][0], *_in_turn("remove-control-plane")),
    "only-record-of-an-endpoint-change-is-lost": (*stopped("change-endpoint", "cp1: record switching"), Destroy("cp1")),
    "rotation-after-an-interrupted-restore": (
        Create(local_proxies=True, vip=False),
        Wipe("cp1"),
        Wipe("cp2"),
        Wipe("cp3"),
        Play("restore_cluster", snapshot="latest", confirm=PREVIEWED, outage=("cp1", "cp2: start etcd")),
        Play("rotate_ca", rotate="etcd"),
    ),
    "extension-skips-a-joining-control-plane": (
        Create(local_proxies=True, vip=False),
        Age(3700),
        Wipe("cp1"),
        Wipe("cp2"),
        Wipe("cp3"),
        Play("restore_cluster", snapshot="latest", confirm=PREVIEWED, outage=("cp3", "cp3: start etcd")),
        Play("upgrade", kube_version=NEW_VERSION, roll_until="cp1"),
    ),
    "removal-before-the-new-vip-is-served": (
        *stopped("change-endpoint", "cp1: record switching"),
        Play("remove_node", nodes="lb1"),
    ),
    "join-resumes-during-an-upgrade": (
        Create(),
        Play("upgrade", kube_version=NEW_VERSION, roll_until="cp1", outage=("cp1", "cp1: install the kubelet")),
        Wipe("w1"),
        Play("replace_node", nodes="w1", outage=("cp2", "w1: kubeadm starts the kubelet")),
    ),
    "replacement-beside-an-unfinished-join": (
        Create(local_proxies=True, vip=False),
        Wipe("cp3"),
        Play("replace_node", nodes="cp3", stop_at="cp3: start etcd"),
        Play("replace_node", nodes="cp2", replace_anew=True),
    ),
    "extension-on-a-node-without-manifests": (
        Create(local_proxies=True, vip=False),
        Wipe("cp1"),
        Wipe("cp2"),
        Wipe("cp3"),
        Play("restore_cluster", snapshot="latest", confirm=PREVIEWED, stop_at="cp2: kubeadm downloads the CAs"),
        Age(3700),
    ),
    "two-joins-of-which-the-second-is-unfinished": (
        Create(local_proxies=True, vip=False),
        Wipe("cp3"),
        Play("replace_node", nodes="cp3", stop_at="cp3: start etcd"),
        Play("remove_node", nodes="cp2", remove_confirm_no_tolerance=True),
        Play("site"),
    ),
    "expiry-with-one-working-api-server": (
        Create(local_proxies=True, vip=False),
        Play("site", outage=("API of cp2,cp3", "cp1: configure the proxy")),
        Age(400),
        Play("site"),
        Play("startup"),
    ),
    "load-balancer-is-lost-during-an-upgrade": (
        Create(leader="cp1"),
        Play("upgrade", kube_version=NEW_VERSION, roll_until="cp1", stop_at="cp2: start kube-scheduler"),
        Destroy("lb1"),
    ),
    "target-of-a-drill-is-lost": (*UNFINISHED["drill"], PowerOff("w1")),
    "removed-balancer-returns": (PowerOff("lb1"), Play("remove_node", nodes="lb1"), PowerOn("lb1"), Unlist("lb1")),
    "only-balancer-dies-during-ca-rotation": (*ONE_BALANCER, *UNFINISHED["ca-rotation"], Destroy("lb1")),
    "only-balancer-dies-during-leak": (*ONE_BALANCER, *UNFINISHED["leak"], Destroy("lb1")),
    "balancer-dies-during-extension-and-upgrade": (
        Create(encrypted=False),
        *stopped("upgrade", "lb1: drain cp3"),
        *stopped("extend-ca", "lb2: drain cp1"),
        Destroy("lb1"),
    ),
    "certificates-expire-during-restore-cluster": (
        *stopped("restore-cluster", "cp1: kubeadm writes the manifests"),
        Age(400),
    ),
    "expired-worker-after-interrupted-restore-cluster": (
        Create(encrypted=False, leader="cp1"),
        *stopped("recover", "cp1: restore next to the old data"),
        Age(400),
        Age(3700),
        *stopped("restore-cluster", "cp3: kubeadm downloads the CAs"),
        *_in_turn("renew"),
    ),
    "expired-archive-is-restored-twice": (
        Age(3700),
        *_in_turn("restore-cluster", "replace-wiped-worker", "restore-cluster"),
    ),
    "certificates-expire-during-restore-of-expired-archive": (
        Age(3700),
        *stopped("restore-cluster", "cp1: kubeadm writes the certificates"),
        Age(400),
    ),
    "quorum-lost-during-restart-for-extension": (
        Create(encrypted=False, leader="cp1"),
        *stopped("extend-ca", "cp1: write certificates.json"),
        *stopped("leak", "cp3: replace the certificates"),
        *_in_turn("roll-back-ca", "recover-snapshot"),
    ),
    "removal-is-mistaken-for-a-key-rotation": (
        Create(local_proxies=True, vip=False),
        *stopped("remove-control-plane", "remove the etcd member cp3"),
    ),
    "ca-expires-after-the-proxies-are-set-up": (
        Create(local_proxies=True),
        *stopped("restore-cluster", "cp1: restore the PKI"),
        Age(3700),
    ),
    "control-plane-misses-an-extension-during-a-rotation": (
        *stopped("rotate-ca", "cp1: replace the certificates"),
        PowerOff("cp3"),
        Age(400),
        *_in_turn("extend-ca"),
        PowerOn("cp3"),
    ),
    "ca-expires-during-a-replacement": (*stopped("replace-control-plane", "remove the etcd member cp2"), Age(3700)),
    "quorum-lost-during-a-replacement": (*stopped("replace-control-plane", "remove the etcd member cp2"), Wipe("cp3")),
    "running-hosts-are-listed-as-lost": (
        Play("restore_etcd", snapshot=MANUAL, lost_nodes="cp1,cp2,cp3", confirm=PREVIEWED),
    ),
}


@pytest.mark.parametrize("name", SEQUENCES)
def test_sequence_keeps_the_invariants(name: str) -> None:
    Scenario(*SEQUENCES[name]).recovery()


@pytest.mark.parametrize(
    "operation", [ONE_BALANCER[:1], *(OPERATIONS[name] for name in ("remove-worker", "renew", "rotate-key", "startup"))]
)
@pytest.mark.parametrize("upgrade", [WITHOUT_RECORD["canary"], stopped("upgrade", "lb1: drain cp3")])
def test_an_unfinished_upgrade_does_not_fail_another_playbook(
    upgrade: tuple[Action, ...], operation: tuple[Action, ...]
) -> None:
    scenario = Scenario(*upgrade, *operation)
    assert (scenario.outcome.status, scenario.outcome.message) == (PASSED, "")
    assert f"expected v{NEW_VERSION}" in scenario.do(Play("verify")).message


@pytest.mark.parametrize("operation", ["restore", "recover", "restore-cluster"])
def test_a_restore_lifts_the_drain_of_an_interrupted_run(operation: str) -> None:
    world = Scenario(*UNFINISHED["renewal"], *_in_turn(operation)).world
    assert not any(machine.balancer.drained for machine in world.machines.values() if machine.balancer)


def test_a_snapshot_that_shuts_out_admin_conf_is_restored_only_during_that_leak() -> None:
    during = (*stopped("leak", "w1: write ca-rotation.json"), *_in_turn("backup"))
    assert Scenario(*during, *_in_turn("restore")).outcome.status == PASSED
    outcome = Scenario(*during, *_in_turn("leak", "restore")).outcome
    assert outcome.status == REFUSED
    assert "gives admin.conf no permissions" in outcome.message


@pytest.mark.parametrize(("days", "operation"), [(400, "renew"), (3700, "extend-ca")])
def test_new_certificates_do_not_start_a_fenced_member(days: int, operation: str) -> None:
    machines = Scenario(*UNFINISHED["renewal"], *UNFINISHED["restore"], Age(days), *_in_turn(operation)).world.machines
    assert not any(machine.manifests() for machine in machines.values())


def test_startup_returns_the_other_nodes_to_service_if_one_was_reinstalled() -> None:
    scenario = Scenario(*UNFINISHED["shutdown"], Wipe("w1"))
    world = scenario.do(*map(PowerOn, scenario.world.inventory.hosts), Play("startup")).world
    assert [name for name, node in world.store.nodes.items() if node.is_cordoned] == ["w1"]


def test_control_planes_that_are_lost_during_an_upgrade_return_together() -> None:
    scenario = Scenario(*stopped("upgrade", "cp1: delete the saved manifests"), *_in_turn("recover"))
    assert scenario.do(*scenario.recovery()).world.ready_apis == ["cp1", "cp2", "cp3"]


def test_a_rotation_includes_a_worker_that_joined_before_any_control_plane_had_the_record() -> None:
    scenario = Scenario(*stopped("rotate-ca", "w1: write ca-rotation.json"), *_in_turn("add-worker"))
    before = scenario.world.machines["w2"].files[CA]
    world = scenario.do(*scenario.recovery()).world
    assert before != world.machines["w2"].files[CA] == world.machines["cp1"].files[CA]
    assert "w2" in world.working_kubelets


@pytest.mark.parametrize("topology", TOPOLOGIES)
def test_a_cluster_that_is_lost_before_its_workers_are_upgraded_can_be_restored(topology: str) -> None:
    upgrade = Play("upgrade", kube_version=NEW_VERSION, roll_until="cp3")
    scenario = Scenario(TOPOLOGIES[topology], upgrade, *_in_turn("backup", "restore-cluster"))
    machines = scenario.world.machines
    assert scenario.outcome.status == PASSED
    assert machines["cp1"].version == NEW_VERSION != machines["w1"].version
    assert scenario.recovery() == [Play("upgrade", kube_version=NEW_VERSION)]


def test_a_restore_does_not_begin_an_upgrade() -> None:
    outcome = Scenario(Set(VERSION, NEW_VERSION), *_in_turn("restore-cluster")).outcome
    assert outcome.status == REFUSED
    assert "w1: its kubelet runs" in outcome.message
