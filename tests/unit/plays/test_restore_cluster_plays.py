# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs restore_cluster through Ansible, with test doubles for the modules that touch hosts."""

from __future__ import annotations

import base64
import hashlib
import json
from collections.abc import Mapping
from pathlib import Path

import pytest

from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.preflight_world import MACHINES, PLANES, VIP, World
from tests.unit.released_backup import PKI, RETIRED, ROTATED, without, write_archive, write_snapshot

# Ansible's own modules would write to the machine that runs the tests.
FILE_MODULES = ("copy", "file", "slurp")


@pytest.fixture
def plays(tmp_path: Path) -> Rehearsal:
    return fresh(tmp_path, World().with_etcd(), MACHINES)


def fresh(tmp_path: Path, world: World, members: tuple[str, ...]) -> Rehearsal:
    """Every machine is fresh, as after the reset of a rollback."""
    made = Rehearsal(tmp_path / "rehearsal", world, variables={"kube_control_plane_encryption_at_rest": True})
    made.settle(*members)
    made.answers["etcd_restore"] = {"*": {"etcd": {"data": False}}}
    # The run stops at `kubeadm init`: what follows is `site`.
    made.answers["kubeadm"] = {"*": {"steps": []}, "cp1": {"failed": True, "msg": "the rehearsal stops here"}}
    collection = made.own_collection()
    double = (collection / "plugins" / "action" / "kubeadm.py").read_text()
    for name in FILE_MODULES:
        (collection / "plugins" / "action" / f"{name}.py").write_text(double)
        for path in (collection / "playbooks" / "restore_cluster.yml", collection / "roles/etcd/tasks/pki.yml"):
            path.write_text(path.read_text().replace(f"ansible.builtin.{name}:", f"quorum.kubeadm.{name}:"))
    made.answers["slurp"] = {"*": {"content": "Q0E="}}
    return made


def stacked(tmp_path: Path) -> Rehearsal:
    plays = fresh(tmp_path, World(), PLANES)
    plays.answers["kubeadm"] = {
        "cp1": [{"ca_pem": PKI["pki/ca.crt"]}, {"failed": True, "msg": "the rehearsal stops here"}]
    }
    return plays


def restore(plays: Rehearsal, pki: Mapping[str, str], *more: str) -> int:
    files = f"snapshot={write_snapshot(plays.folder)} pki_archive={write_archive(plays.folder, pki)}"
    return plays.play("restore_cluster", "-e", files, "-e", f"confirm=lost-{','.join(PLANES)}", *more)


def test_external_etcd_is_restored_before_the_first_control_plane_starts(plays: Rehearsal) -> None:
    restore(plays, without(ROTATED, "pki/etcd/ca.key"))
    assert "the rehearsal stops here" in plays.output, plays.output[-3000:]
    prepared = [call for call in plays.of("etcd_restore") if call.arguments["state"] == "prepared"]
    assert sorted(call.host for call in prepared) == list(MACHINES)
    assert len({call.arguments["token"] for call in prepared}) == 1
    states = [call.arguments["state"] for call in plays.of("etcd_restore")]
    assert states[-6:] == ["prepared"] * 3 + ["activated"] * 3
    assert not plays.of("etcd_bootstrap")
    assert [call.host for call in plays.of("copy") if call.arguments["src"].endswith(".tar.gz")] == ["cp1"]
    (pki,) = plays.of("pki_restore")
    assert (pki.host, pki.arguments["etcd_ca"], pki.arguments["retired_keys"]) == ("cp1", False, ["key1"])


@pytest.mark.parametrize("mode", [(), ("--check",)])
def test_missing_key_is_refused_before_any_change(plays: Rehearsal, mode: tuple[str, ...]) -> None:
    assert restore(plays, without(ROTATED, RETIRED), *mode) != 0
    assert "secretbox:key1, which is missing" in plays.output
    assert {call.module for call in plays.calls} == {"api_route", "run_lock", "etcd_restore"}


def test_worker_of_another_cluster_is_refused_before_keys_are_copied(plays: Rehearsal) -> None:
    plays.world.node_of("w1", ca_pem=PKI["pki/front-proxy-ca.crt"])
    plays.settle(*MACHINES)
    assert restore(plays, PKI) != 0
    assert "is not this cluster's" in plays.output, plays.output[-3000:]
    assert not plays.of("copy")


def test_check_mode_passes_without_copying_anything(plays: Rehearsal) -> None:
    assert restore(plays, PKI, "--check") == 0, plays.output[-3000:]
    assert plays.of("node_info")
    assert not [call for call in plays.calls if call.module in ("copy", "pki_restore", "host_config", "kubeadm")]


def test_stacked_etcd_is_restored_with_the_token_of_the_plan(tmp_path: Path) -> None:
    plays = stacked(tmp_path)
    restore(plays, PKI)
    assert "the rehearsal stops here" in plays.output, plays.output[-3000:]
    (prepared,) = [call for call in plays.of("etcd_restore") if call.arguments["state"] == "prepared"]
    assert prepared.host == "cp1"
    assert prepared.arguments["token"].startswith("quorum-")
    assert prepared.arguments["snapshot"] in [call.arguments["dest"] for call in plays.of("copy", "cp1")]
    assert [(call.arguments["etcd_ca"], call.arguments["extended_cas"]) for call in plays.of("pki_restore")] == [
        (True, {})
    ]


def test_drains_of_the_lost_cluster_are_undone_before_the_first_control_plane_starts(tmp_path: Path) -> None:
    plays = stacked(tmp_path)
    states = {"cp1": "drain", "cp2": "ready", "cp3": "drain"}
    servers = {name: {"up": False, "admin": admin} for name, admin in states.items()}
    plays.answers["lb_backend"] = {"*": {"backends_up": 0, "servers": servers}}
    restore(plays, PKI)
    assert "the rehearsal stops here" in plays.output, plays.output[-3000:]
    enabled = [call.arguments["server"] for call in plays.of("lb_backend") if call.arguments["state"] == "ready"]
    assert enabled == ["cp1", "cp3", "cp1", "cp3"]


def test_same_command_finishes_the_restore_after_a_failed_join(tmp_path: Path) -> None:
    world = World()
    for name in ("cp1", "w1"):
        world.node_of(name, ca_pem=PKI["pki/ca.crt"])
    world.answers(VIP, world.hosts["cp1"]["ansible_host"])
    world.etcd_runs("cp1", members=[world.member("cp1")])
    plays = fresh(tmp_path, world, ("cp1",))
    source = f"snapshot:{hashlib.sha256(write_snapshot(plays.folder).read_bytes()).hexdigest()}"
    record = {
        "source": source,
        "members": f"cp1=https://{world.hosts['cp1']['ansible_host']}:2380",
        "token": "quorum-1-a",
    }
    plays.answers["etcd_restore"]["cp1"] = {
        "etcd": {"data": True, "record": record},
        "pods": {"known": ["etcd", "kube-apiserver"]},
    }
    restore(plays, PKI)
    assert [call.arguments["action"] for call in plays.of("kubeadm")] == ["upload_certs"], plays.output[-3000:]
    assert "only finishes the restore" in " ".join(plays.output.split())
    assert {call.arguments["state"] for call in plays.of("etcd_restore")} == {"examined"}
    assert not plays.of("copy")
    states = [call.arguments.get("state", call.module) for call in plays.calls]
    assert states.index("reconciled") < states.index("node_info"), "site would refuse what the snapshot brought back"
    assert len(plays.of("systemctl")) == 1, "only w1 has a kubelet that remembers the lost cluster"
    assert {call.arguments["path"] for call in plays.of("file", "w1")} == {"/etc/kubernetes/ca-rotation.json"}


def test_kubeconfig_of_another_cluster_is_refused_before_any_change(plays: Rehearsal) -> None:
    authority = base64.b64encode(PKI["pki/front-proxy-ca.crt"].encode()).decode()
    cluster = {"server": "https://192.0.2.99:6443", "certificate-authority-data": authority}
    kubeconfig = {
        "current-context": "other",
        "contexts": [{"name": "other", "context": {"cluster": "other", "user": "other"}}],
        "clusters": [{"name": "other", "cluster": cluster}],
        "users": [{"name": "other", "user": {"token": "abc"}}],
    }
    (plays.folder / "kubeconfig").write_text(json.dumps(kubeconfig))
    assert restore(plays, PKI) != 0
    assert not [call.module for call in plays.calls if call.module in ("copy", "host_config", "kubeadm")]
    assert "it is for another cluster, at https://192.0.2.99:6443" in " ".join(plays.output.split())


def test_version_that_differs_from_the_backup_gets_a_warning(plays: Rehearsal) -> None:
    assert restore(plays, PKI, "--check", "-e", "kube_version=1.35.3") == 0, plays.output[-3000:]
    assert "kube_version is 1.35.3, but the backup is from Kubernetes 1.36.3" in " ".join(plays.output.split())


def test_behind_a_jump_host_the_restored_control_plane_calls_the_api(tmp_path: Path) -> None:
    """The first control plane of the inventory responds too, but has no kubeconfig until it has joined."""
    plays = fresh(tmp_path, World(), PLANES)
    plays.answers["api_route"] = {"*": {"reached": False}}
    plays.answers["kubeadm"] = {"*": {"ca_pem": PKI["pki/ca.crt"], "steps": []}}
    plays.answers["kube_node_absent"] = {"*": {"failed": True, "msg": "the rehearsal stops here"}}
    restore(plays, PKI, "-e", "restore_host=cp2")
    assert {call.host for call in plays.of("kube_node_absent")} == {"cp2"}, plays.output[-3000:]
