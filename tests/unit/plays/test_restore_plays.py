# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs restore_etcd on three control planes through Ansible, with test doubles for the modules that touch hosts."""

from __future__ import annotations

import base64
import re
import time
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import CA_ROTATION
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.revisions import LEAST_BUMP, revision_bump
from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.preflight_world import PLANES, VIP, WORKERS, World
from tests.unit.released_backup import REVISION, write_snapshot

SNAPSHOT = "/var/backups/etcd/one.db"
ALL = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"]
DATA = {"data": True, "runs": True, "phase": "none", "cluster_id": "abcdef0123", "record": {}, "restored": {}}
FILE = {"path": SNAPSHOT, "sha256": "5" * 64, "size": 1 << 20, "revision": 9, "total_keys": 8, "taken": 1.0,
        "version": "3.6.0", "authorities": ["a"]}  # fmt: skip
WORDS = "confirm=give-up-abcdef01-after-revision-9"


def with_snapshot(folder: Path) -> Rehearsal:
    """Every member already has the file, so nothing is copied."""
    made = Rehearsal(folder / "rehearsal", World().running(*PLANES))
    made.settle(*PLANES)
    seen = {"etcd": DATA, "answering": [], "ca": "a", "etcdutl": "3.6.16", "free_bytes": 1 << 40, "service": False,
            "pods": {"held": [], "known": ALL, "runs": ALL}}  # fmt: skip
    made.answers["etcd_restore"] = {"*": {**seen, "snapshot": FILE}}
    members = [made.world.member(name, alarms=[]) for name in PLANES]
    made.answers["etcd_info"] = {"*": {"etcd": {"linearizable": True, "members": members, "voters": 3, "findings": [],
                                                "healthy_voters": 3, "cluster_id": "feedbeef"}}}  # fmt: skip
    return made


@pytest.fixture
def plays(tmp_path: Path) -> Rehearsal:
    return with_snapshot(tmp_path)


def done(plays: Rehearsal) -> list[tuple[str, str]]:
    """The module, state and host of each call that makes changes."""
    found = [(f"{call.module} {call.arguments.get('state')}", call) for call in plays.calls]
    return [(words, call.host) for words, call in found
            if call.module in ("etcd_restore", "static_pods_hold") and words.split()[1] != "examined"]  # fmt: skip


def test_without_the_words_and_in_check_mode_nothing_is_done(plays: Rehearsal) -> None:
    for words in ((), ("-e", WORDS, "--check")):
        assert plays.play("restore_etcd", "-e", f"snapshot={SNAPSHOT}", *words) == 0, plays.output
        assert done(plays) == []
        assert "WOULD BE DONE" in plays.output


@pytest.mark.main
def test_all_is_prepared_before_anything_stops_and_all_has_stopped_before_anything_is_put_in_place(
    plays: Rehearsal,
) -> None:
    assert plays.play("restore_etcd", "-e", f"snapshot={SNAPSHOT}", "-e", WORDS) == 0, plays.output
    steps = [words for words, _host in done(plays)]
    order = list(dict.fromkeys(steps))
    wanted = ["etcd_restore prepared", "static_pods_hold stopped", "etcd_restore activated", "static_pods_hold started"]
    assert order[:4] == wanted, plays.output
    assert steps[:12] == [step for step in wanted for _host in PLANES]
    restarts = [number for number, call in enumerate(plays.calls) if call.module == "systemctl"]
    started = [number for number, call in enumerate(plays.calls) if call.arguments.get("state") == "activated"]
    assert len(restarts) == len([*PLANES, *WORKERS]), "every kubelet forgets what is given up"
    assert max(restarts) < min(started), "before anything starts again"
    prepared = [call for call in plays.of("etcd_restore") if call.arguments["state"] == "prepared"]
    shared = [{key: value for key, value in call.arguments.items() if key != "name"} for call in prepared]
    assert shared[0] == shared[1] == shared[2], "one list of members, one token, one file"
    assert [call.arguments["name"] for call in sorted(prepared, key=lambda call: call.host)] == list(PLANES)
    assert re.fullmatch("quorum-[0-9]{10}-[0-9a-f]{16}", shared[0]["token"])
    assert revision_bump(0, shared[0]["token"]) > LEAST_BUMP, "the token has the time"
    assert shared[0]["sha256"] == FILE["sha256"]
    claims = [call.host for call in plays.of("run_lock") if call.arguments.get("state") == "host_locked"]
    assert sorted(claims) == list(PLANES), "there is no API that could hold the lock"
    assert {call.arguments.get("graceful") for call in plays.of("static_pods_hold")[:3]} == {False}
    assert not plays.of("etcd_maintenance"), "there is no alarm to clear"
    assert "etcd feedbeef: cp1, cp2, cp3, with the same data." in plays.output
    assert "quorum.kubeadm.verify" in plays.output


def test_alarms_of_the_snapshot_are_cleared_before_the_api_servers_start(plays: Rehearsal) -> None:
    """etcd refuses writes while alarms are stored. A database that remains too full does not stop the restore."""
    full = {"failed": True, "msg": "It is not safe to run this maintenance on etcd now. Next: Delete objects"}
    plays.answers["etcd_info"]["*"]["etcd"]["findings"] = [{"found": "the NOSPACE alarm of the removed member 1"}]
    plays.answers["etcd_maintenance"] = {"*": [{"steps": []}, full]}
    plays.play("restore_etcd", "-e", f"snapshot={SNAPSHOT}", "-e", WORDS)
    order = [
        call.arguments.get("action") or call.arguments["components"]
        for call in plays.calls
        if call.module == "etcd_maintenance" or call.arguments.get("state") == "started"
    ]
    assert order[:5] == [["etcd"]] * 3 + ["disarm", "auto"], plays.output
    assert len(order) > 5, "the rest of the control planes starts all the same"


def test_a_file_that_one_member_cannot_restore_has_stopped_nothing(plays: Rehearsal) -> None:
    plays.answers["etcd_restore"]["cp3"] = [plays.answers["etcd_restore"]["*"], {"failed": True, "msg": "damaged"}]
    assert plays.play("restore_etcd", "-e", f"snapshot={SNAPSHOT}", "-e", WORDS) != 0
    assert {words for words, _host in done(plays)} == {"etcd_restore prepared"}


def test_a_member_without_the_file_gets_it_and_nothing_stays_on_the_way(
    plays: Rehearsal, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    source, copy = tmp_path / "one.db", tmp_path / "restore" / "snapshot.db"
    source.write_text("what etcd had")
    left = tmp_path / ".ansible" / "quorum-kubeadm" / f"{VIP}-snapshot"
    left.mkdir(parents=True)
    (left / "snapshot.db").write_text("of a run that was killed")
    every = plays.answers["etcd_restore"]["*"]
    plays.answers["etcd_restore"] |= {
        "*": {**every, "snapshot": {**FILE, "path": str(source)}},
        "cp3": {key: value for key, value in every.items() if key != "snapshot"},
    }
    plays.play("restore_etcd", "-e", f"snapshot={source}", "-e", WORDS, "-e", f"__restore_copy={copy}")
    told = {call.host: call.arguments["snapshot"] for call in plays.of("etcd_restore")
            if call.arguments["state"] == "prepared"}  # fmt: skip
    assert told == {"cp1": str(source), "cp2": str(source), "cp3": str(copy)}, plays.output
    assert not left.exists()


def test_a_snapshot_on_the_controller_reaches_every_member_and_no_copy_outlives_a_failure(
    plays: Rehearsal, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    source, copy = write_snapshot(tmp_path, with_secret=False), tmp_path / "restore" / "snapshot.db"
    without_file = {**plays.answers["etcd_restore"]["*"], "snapshot": {}, "ca": ""}
    plays.answers["etcd_restore"] = {"*": without_file, "cp3": [without_file, {"failed": True, "msg": "disk error"}]}
    options = f"snapshot=~/{source.name} confirm=give-up-abcdef01-after-revision-{REVISION} __restore_copy={copy}"
    assert plays.play("restore_etcd", "-e", options) != 0
    given = {(call.arguments["state"], call.arguments["snapshot"]) for call in plays.of("etcd_restore")}
    assert given == {("examined", ""), ("prepared", str(copy))}, plays.output
    assert sorted(done(plays)) == [("etcd_restore prepared", name) for name in PLANES]
    assert f"To be restored: {source} on the Ansible host" in plays.output
    assert source.exists()
    assert not copy.parent.exists()
    assert not plays.of("snapshot_fetch")


def rotated(plays: Rehearsal, retired: str = "") -> None:
    """The snapshot needs key1, and the API servers have key2. Only cp1 may still have a retired file."""
    config = {"path": "/config.yaml", "marks": {"secretbox:key2": "2"}, "order": ["key2"]}
    old = [{"path": retired, "marks": {"secretbox:key1": "1"}, "order": ["key1"]}] if retired else []
    every = {**plays.answers["etcd_restore"]["*"], "snapshot": {**FILE, "encryption_keys": {"secretbox:key1": 7}}}
    plays.answers["etcd_restore"] = {
        "*": {**every, "encryption": {"config": config, "retired": []}},
        "cp1": {**every, "encryption": {"config": config, "retired": old}},
    }


def test_retired_key_reaches_every_api_server_before_it_stops(plays: Rehearsal, tmp_path: Path) -> None:
    retired = tmp_path / "retired.yaml"
    retired.write_text("the retired secret")
    encoded = base64.b64encode(retired.read_bytes()).decode()
    rotated(plays, str(retired))
    plays.play("restore_etcd", "-e", f"snapshot={SNAPSHOT}", "-e", WORDS, "-v")
    common = {"state": "present", "path": "/config.yaml", "keys": ["key2", "key1"]}
    assert {call.host: call.arguments for call in plays.of("encryption_key")} == {
        "cp1": {**common, "source": str(retired)},
        "cp2": {**common, "source_b64": encoded},
        "cp3": {**common, "source_b64": encoded},
    }, plays.output
    modules = [call.module for call in plays.calls]
    assert "encryption_key" not in modules[modules.index("static_pods_hold") :]
    assert encoded not in plays.output


@pytest.mark.parametrize("mode", [(), ("--check",)])
def test_missing_key_and_wrong_clock_are_refused_before_anything_stops(plays: Rehearsal, mode: tuple[str, ...]) -> None:
    plays.answers["etcd_restore"]["*"]["clock"] = time.time() - 86400
    rotated(plays)
    assert plays.play("restore_etcd", "-e", f"snapshot={SNAPSHOT}", "-e", WORDS, *mode) != 0
    assert "secretbox:key1, which is missing" in plays.output
    assert "the Ansible host's clock" in plays.output
    assert done(plays) == []


def test_member_that_becomes_unreachable_does_not_end_the_run_before_the_plan(plays: Rehearsal) -> None:
    plays.answers["etcd_info"]["cp2"] = {"failed": True, "unreachable": True, "msg": "no route to host"}
    assert plays.play("restore_etcd", "-e", f"snapshot={SNAPSHOT}") == 0, plays.output
    assert "WOULD BE DONE" in plays.output


def test_restore_is_recorded_until_the_cluster_matches_the_hosts(plays: Rehearsal) -> None:
    """The snapshot is from before a CA rotation and a migration to Cilium, which had reached only w1."""
    plays.answers["etcd_restore"]["*"] |= {"ca": "b", "other_cas": ["a"], "rotated": True}
    plays.answers["lb_backend"] |= {"lb1": {"unreachable": True}, "lb2": {"servers": {"cp3": {"admin": "drain"}}}}
    node = {"is_started": True, "cni": "flannel", "networks": {"versions": {"flannel": ""}}}
    plays.answers["reconcile_step"] = {
        "*": {"node": node, "steps": [], "notes": ["a note"], "subnets": {"cp2": ["10.244.3.0/24"]}},
        "cp2": {"node": node, "notes": ["its pods restart"]},
        "w1": {"node": {"cni": "cilium"}},
        "w2": {"failed": True, "unreachable": True, "msg": "no route to host"},
    }
    assert plays.play("restore_etcd", "-e", f"snapshot={SNAPSHOT}", "-e", WORDS) == 0, plays.output[-3000:]
    states = [call.arguments["state"] for call in plays.calls if call.module in ("reconcile_step", "static_pods_hold")]
    assert list(dict.fromkeys(states)) == [
        "recorded", "stopped", "started", "queried", "reconciled", "moved", "announced", "finished",
    ]  # fmt: skip
    calls = {(call.arguments["state"], call.host): call.arguments for call in plays.of("reconcile_step")}
    assert calls["recorded", "cp3"]["playbook_options"]["snapshot"] == SNAPSHOT
    assert [host for state, host in calls if state in ("reconciled", "announced")] == ["cp1", "cp1"]
    assert calls["finished", "w1"]["network"] == "flannel"
    assert (calls["moved", "cp2"]["subnets"], calls["moved", "cp1"]["subnets"]) == (["10.244.3.0/24"], [])
    assert "a note" in plays.output
    assert "its pods restart" in plays.output
    assert [call.arguments["server"] for call in plays.of("lb_backend") if "server" in call.arguments] == ["cp3"]
    assert CA_ROTATION.allows(plays.of("run_lock")[0].arguments["playbook"])


def test_reconcile_replaces_the_flannel_of_a_snapshot_while_a_control_plane_is_dead(plays: Rehearsal) -> None:
    """Cilium has been applied, as restore_cluster does."""
    node = {"is_started": True, "cni": "cilium", "networks": {"versions": {"flannel": "", "cilium": ""}}}
    plays.variables["kube_cni"] = "cilium"
    plays.answers["reconcile_step"] = {
        "*": {"node": node, "steps": [], "notes": []},
        "cp1": {"failed": True, "unreachable": True, "msg": "no route to host"},
    }
    assert plays.play("reconcile", "-e", "nodes=cp3") == 0, plays.output[-3000:]
    (removal,) = plays.of("pod_network_removal")
    assert (removal.host, removal.arguments["provider"], removal.arguments["restored"]) == ("cp3", "flannel", True)
    assert removal.arguments["kubeconfig"] == "/etc/kubernetes/admin.conf"


def test_quorum_recovery_is_recorded_on_the_survivor_and_ends_like_a_restore(plays: Rehearsal) -> None:
    host = plays.answers["etcd_restore"]["*"]
    wiped = {**host, "etcd": {**DATA, "data": False, "runs": False}, "snapshot": {}}
    plays.answers["etcd_restore"] = {"*": wiped, "cp1": {**wiped, "snapshot": FILE}}
    plays.answers["etcd_info"] = {
        "*": [{"failed": True, "msg": "no leader"}, {"etcd": {"voters": 1, "healthy_voters": 1}}]
    }
    plays.answers["lb_backend"]["lb2"] = {"servers": {"cp1": {"admin": "drain"}}}
    options = f"snapshot={SNAPSHOT} confirm=give-up-cp2,cp3-and-all-after-revision-9"
    plays.variables["kube_version"] = None
    assert plays.play("recover_quorum", "-e", options) == 0, plays.output[-3000:]
    modules = [call.module for call in plays.calls]
    assert "static_pods_hold" not in modules[modules.index("node_info") :], "the version is read once the API is back"
    (reconciled,) = (call for call in plays.of("reconcile_step") if call.arguments["state"] == "reconciled")
    assert "v1.36.3" in [document.get("kubernetesVersion") for document in reconciled.arguments["config"]]
    assert [call.host for call in plays.of("lb_backend") if call.arguments["state"] == "ready"] == ["lb2"]
    states = [call.arguments["state"] for call in plays.of("reconcile_step", "cp1")]
    assert states == ["recorded", "queried", "reconciled", "announced", "finished"]
    assert [call.arguments["state"] for call in plays.of("reconcile_step", "cp2")] == ["finished"]
