# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs backup_etcd, and verify with timer-based backups, through Ansible with test doubles for the modules."""

from __future__ import annotations

import base64
import json
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.config import parse_config
from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.status import BackupResult, CopyResult
from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.preflight_world import PLANES, World

Make = Callable[..., Rehearsal]
CONFIG = "/etc/quorum-kubeadm/etcd-backup.json"
TAKEN: dict[str, Any] = {
    "name": "etcd-kubernetes-r7-20260131T060000Z", "at": time.time(), "revision": 7, "size": 9, "seconds": 1.0,
    "verified": "drill", "copies": [{"name": "host cp3", "error": "", "seconds": 1.0}],
}  # fmt: skip
STATUS = {"host": "cp2", "cluster": "kubernetes", "kind": "etcd", "at": time.time(), "result": "taken", "error": "",
          "newest": {"name": TAKEN["name"], "at": TAKEN["at"], "by": "cp2", "revision": 7}, "taken": TAKEN,
          "old_after": 46800.0, "since": 1.0}  # fmt: skip
SUMMARY = BackupResult(**TAKEN | {"copies": (CopyResult("host cp3"),)}).summary()


@pytest.fixture
def make(tmp_path: Path) -> Make:
    """A seven-machine cluster, or one with external etcd. The leader is cp1 or e1, respectively."""

    def create(*external: str, **variables: Any) -> Rehearsal:
        world = World()
        for number, name in enumerate(external):
            world.add(name, "etcd", f"192.0.2.{81 + number}")
        for name in world.hosts:
            world.node_of(name) if name in PLANES else None
        members = external or PLANES
        listed = [world.member(name, leader=name == members[0]) for name in members]
        world.etcd_runs(*members, members=listed)
        made = Rehearsal(tmp_path / "rehearsal", world, variables=variables)
        made.settle(*members)
        made.answers["etcd_info"]["*"]["etcd"] |= {"members": listed, "followers": list(members[1:])}
        made.answers["etcd_backup"] = {"*": {"status": STATUS, "summary": SUMMARY, "steps": []}}
        return made

    return create


def told(plays: Rehearsal, host: str) -> Any:
    """The configuration that a host is given."""
    (call,) = plays.of("host_config", host)
    (secret,) = [entry["secret_b64"] for entry in call.arguments["files"] if entry["path"] == CONFIG]
    return parse_config(base64.b64decode(secret).decode())


def test_one_that_does_not_lead_takes_it_and_all_can_receive(make: Make) -> None:
    plays = make()
    assert plays.play("backup_etcd") == 0, plays.output
    taken = [call.host for call in plays.of("etcd_backup") if call.arguments["state"] == "created"]
    assert taken == ["cp2"]
    met = [call.host for call in plays.of("etcd_backup") if call.arguments["state"] == "registered"]
    assert sorted(met) == sorted(PLANES)
    config = told(plays, "cp2")
    assert (config.host, config.snapshot, config.endpoints) == ("cp2", True, ("https://127.0.0.1:2379",))
    assert config.address == plays.world.hosts["cp2"]["ansible_host"]
    (timer, sshd) = plays.of("host_config", "cp2")[0].arguments["units"]
    assert (timer["enabled"], timer["state"], sshd["name"]) == (False, "stopped", "ssh.service")
    assert f"Took {TAKEN['name']}" in plays.output
    assert "Copied to host cp3." in plays.output
    assert [call.module for call in plays.calls[:2]] == ["api_route", "run_lock"]
    files = {entry["path"]: entry for entry in plays.of("host_config", "cp1")[0].arguments["files"]}
    program = base64.b64decode(files["/usr/local/lib/quorum-kubeadm/etcd-backup.pyz"]["content_b64"])
    assert program.startswith(b"PK")
    assert "ForceCommand internal-sftp" in files["/etc/ssh/sshd_config.d/60-quorum-kubeadm-etcd-backup.conf"]["content"]
    assert "OnCalendar=*-*-* 00/6:00:00 UTC" in json.dumps(files)


def test_with_an_external_etcd_each_control_plane_keeps_its_pki_and_etcd_machines_are_purged(make: Make) -> None:
    plays = make("e1", "e2", "e3", etcd_backup_enabled=True)
    for name in (*PLANES, "e1", "e2", "e3"):
        own = {"archives": [f"sum-{name}"], "misplaced": ["/x"] if name == "e2" else []}
        plays.answers["etcd_backup"][name] = {"status": STATUS, "summary": SUMMARY, "identity": {"name": name}, **own}
    assert plays.play("backup_etcd") == 0, plays.output
    taken = [call.host for call in plays.of("etcd_backup") if call.arguments["state"] == "created"]
    assert sorted(taken) == sorted(["e2", *PLANES])
    assert told(plays, "e1").snapshot
    plane = told(plays, "cp1")
    assert (plane.snapshot, len(plane.endpoints), plane.cert) == (
        False,
        3,
        "/etc/kubernetes/pki/apiserver-etcd-client.crt",
    )
    assert plays.of("host_config", "cp1")[0].arguments["units"][0]["enabled"] is True
    calls = plays.of("etcd_backup")
    allowed = {call.host: call.arguments["hosts"] for call in calls if "hosts" in call.arguments}
    assert (allowed["cp1"], allowed["e1"]) == (list(PLANES), ["e1", "e2", "e3"])
    purged = [(call.host, call.arguments["archives"]) for call in calls if call.arguments["state"] == "purged"]
    assert purged == [("e2", [f"sum-{name}" for name in PLANES])]


@pytest.mark.parametrize("enabled", [True, False])
def test_verify_looks_only_where_a_timer_is_wanted(make: Make, enabled: bool) -> None:
    plays = make(etcd_backup_enabled=enabled)
    plays.play("verify")
    seen = [call.host for call in plays.of("etcd_backup") if call.arguments["state"] == "queried"]
    assert sorted(seen) == (sorted(PLANES) if enabled else [])
    assert (f"{TAKEN['name']}, verified by drill, 1 copies elsewhere" in " ".join(plays.output.split())) is enabled


@pytest.mark.parametrize("playbook", ["backup_etcd", "site"])
def test_a_new_unencrypted_destination_is_refused_before_any_change(make: Make, playbook: str) -> None:
    plays = make(
        etcd_backup_enabled=False, etcd_backup_destinations=[{"name": "nas", "type": "directory", "path": "/mnt"}]
    )
    assert plays.play(playbook) != 0
    assert "the backup destination nas would receive" in " ".join(plays.output.split())
    assert not plays.of("host_config")
    assert not plays.of("host_packages")
