# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How the hosts agree on who takes a backup, with a fake etcd."""

from __future__ import annotations

import json
from dataclasses import asdict, replace
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.backup import coordination as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.backup import peers as backup_peers
from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.config import BackupConfig
from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.coordination import BackupCoordinator, BackupPeer
from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.plan import LatestBackup
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.client import EtcdApi
from tests.unit.plugins.module_utils.fake_etcd import Fake, client
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok

NOW = 1_780_000_000.0
LAST = LatestBackup("etcd-prod-r7-20260528T000000Z", NOW, "e2", 7)
KEY = "ssh-ed25519 AAAA"


def config(host: str, **more: object) -> BackupConfig:
    base = BackupConfig("prod", host, "/b", ("https://x:1",), "/a", "/c", "/k")
    return replace(base, **more)


def coordinator(etcd: Fake, number: int, **more: object) -> BackupCoordinator:
    return BackupCoordinator(EtcdApi(client(number), etcd), config(f"e{number}", **more))


def peer(number: int, **more: object) -> BackupPeer:
    return replace(BackupPeer(f"e{number}", "etcd", f"192.0.2.{number}", 22, KEY, (KEY,), NOW), **more)


@pytest.fixture
def etcd() -> Fake:
    return Fake()


def test_only_one_host_has_the_lock(etcd: Fake) -> None:
    one, two = coordinator(etcd, 2), coordinator(etcd, 3)
    assert one.take_turn()
    assert not two.take_turn()
    assert (one.read_status().holder, two.read_status().holder) == ("", "e2")
    assert len(etcd.leases) == 1, "who lost has given its lease back"
    one.publish_latest(LAST)
    one.end_turn()
    assert not etcd.leases
    assert (two.read_status().holder, two.read_status().last) == ("", LAST)
    assert two.take_turn()
    two.end_turn()


def test_lock_expires_with_the_lease(etcd: Fake) -> None:
    one = coordinator(etcd, 2)
    assert one.take_turn()
    one._renewal.stop()
    etcd.clock.sleep(subject.LEASE_SECONDS + 1)
    assert coordinator(etcd, 3).read_status().holder == ""


def test_leader_and_single_member_are_reported(etcd: Fake) -> None:
    assert [coordinator(etcd, number).read_status().is_leader for number in (1, 2, 3)] == [True, False, False]
    assert coordinator(etcd, 1).read_status().has_others
    assert not coordinator(etcd, 1, snapshot=False).read_status().is_leader, "it has no member of its own"
    assert not coordinator(Fake(voters=1), 1).read_status().has_others


def test_control_planes_of_an_external_etcd_do_not_share_the_lock(etcd: Fake) -> None:
    one, two = coordinator(etcd, 1, snapshot=False), coordinator(etcd, 2, snapshot=False)
    assert one.take_turn()
    assert two.take_turn()
    one.publish_latest(LAST)
    assert two.last() is None
    for each in (one, two):
        each.end_turn()


@pytest.mark.parametrize("alarm", ["mvcc: database space exceeded", "corrupt cluster"])
def test_an_etcd_that_accepts_no_writes_does_not_keep_a_backup_from_its_turn(etcd: Fake, alarm: str) -> None:
    full = [f"etcdserver: {alarm}"]
    etcd.refuse = {"lease/grant": list(full), "kv/put": full * 2}
    one = coordinator(etcd, 2)
    assert one.take_turn()
    one.publish_latest(LAST)
    one.register(peer(2))
    one.end_turn()
    etcd.refuse = {"lease/grant": ["etcdserver: permission denied"]}
    with pytest.raises(ApiError):
        coordinator(etcd, 2).take_turn()


def test_peers_are_members_that_published_a_key(etcd: Fake) -> None:
    for each in (
        peer(1),
        peer(2),
        peer(3, at=NOW - 8 * 86400),
        peer(9),
        peer(8, kind="pki"),
        peer(7, kind="pki", at=0.0),
    ):
        coordinator(etcd, 1).register(each)
    assert [found.name for found in coordinator(etcd, 1).peers(NOW)] == ["e2", "e8"]


@pytest.mark.parametrize(
    "raw",
    [
        "", "[]", "{}", "null",
        json.dumps({**asdict(peer(2)), "key": 'ssh-ed25519 AAAA\ncommand="sh" ssh-ed25519 BBBB'}),
        json.dumps({**asdict(peer(2)), "key": 'command="sh" ssh-ed25519 BBBB'}),
        json.dumps({**asdict(peer(2)), "host_keys": ["x\n* ssh-rsa AAAA"]}),
        json.dumps({**asdict(peer(2)), "address": "-oProxyCommand=id"}),
        json.dumps({**asdict(peer(2)), "name": "a\nb"}),
        json.dumps({**asdict(peer(2)), "port": 0}),
        json.dumps({**asdict(peer(2)), "port": "22"}),
        json.dumps({**asdict(peer(2)), "more": 1}),
    ],
)  # fmt: skip
def test_invalid_peer_records_are_ignored(raw: str) -> None:
    assert subject.parse_peer(raw) is None
    assert subject.parse_peer(json.dumps(asdict(peer(2)))) == peer(2)


@pytest.mark.parametrize(("password", "calls"), [("!*", 1), ("!", 1), ("*", 0)])
def test_account_is_not_locked(tmp_path: Path, password: str, calls: int) -> None:
    host = FakeHost(tmp_path, {"usermod -p * etcd-backup": ok()})
    host.write("/etc/shadow", f"root:x:1::::::\netcd-backup2:!:1::::::\netcd-backup:{password}:1::::::\n")
    backup_peers.unlock(host)
    assert len(host.calls) == calls
