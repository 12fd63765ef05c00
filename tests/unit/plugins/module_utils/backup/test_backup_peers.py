# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups are sent only to hosts that the controller has paired, regardless of what etcd reports."""

from __future__ import annotations

import hashlib
import json
import os
from dataclasses import asdict
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.backup import misplaced, peers, run, states
from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.config import CONFIG_PATH
from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.status import check_backups
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import format_stamp
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.client import EtcdApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Result
from tests.unit.plugins.module_utils.backup.test_backup_coordination import NOW, config, coordinator, peer
from tests.unit.plugins.module_utils.fake_etcd import Fake, client
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok, tree

OLD, NEW = "pki-prod-cp1-20260130T060000Z", "pki-prod-cp1-20260131T060000Z"


class Machine:
    """A control plane node that uses external etcd (cpN), or an etcd machine (eN)."""

    def __init__(self, root: Path, name: str, **more: Any) -> None:
        self.name, self.host = name, FakeHost(root / name, {"ssh-keygen": self._keygen})
        self.io = run.BackupIo(self.host, lambda: NOW)
        own = config(name, snapshot=name.startswith("e"), address=f"{name}.example", pki=("/pki",))
        self.host.write(CONFIG_PATH, json.dumps({**asdict(own), **more}))
        self.host.write("/etc/ssh/ssh_host_ed25519_key.pub", f"ssh-ed25519 HOST{name} root@x\n")

    def _keygen(self, _argv: list[str]) -> Result:
        self.host.write(peers.KEY, "private")
        self.host.write(f"{peers.KEY}.pub", f"ssh-ed25519 OWN{self.name} quorum-kubeadm\n")
        return ok()

    def call(self, state: str, *, check_mode: bool = False, **options: Any) -> dict[str, Any]:
        params = {"config": CONFIG_PATH, "peers": [], "hosts": [], "archives": [], **options}
        return states.STATES[state](self.io, params, check_mode=check_mode)

    def recipients(self) -> list[tuple[str, tuple[str, ...]]]:
        """Return the hosts that the next timer run would send copies to."""
        own = run.read_config(self.host)
        found = peers.check_in(self.host, run.BackupCoordinator(run.connect_etcd(own), own), own, NOW)
        return [(one.host, one.host_keys) for one in run.destinations(own, found, "private")]

    def authorized(self) -> list[str]:
        return [line.split()[2] for line in (self.host.read_text(peers.AUTHORIZED_KEYS) or "").splitlines()]


@pytest.fixture(autouse=True)
def etcd(monkeypatch: pytest.MonkeyPatch) -> Fake:
    fake = Fake()
    monkeypatch.setattr(run, "connect_etcd", lambda _config: EtcdApi(client(1), fake))
    return fake


def cluster(root: Path, *names: str) -> list[Machine]:
    """Offer every machine to all the others, as the role does when it runs on all of them without a peer list."""
    machines = [Machine(root, name) for name in names]
    identities = [machine.call("registered")["identity"] for machine in machines]
    for machine in machines:
        machine.call("paired", peers=identities)
    return machines


def test_control_planes_and_etcd_machines_exchange_nothing(tmp_path: Path, etcd: Fake) -> None:
    cp1, _cp2, e1, _e2 = cluster(tmp_path, "cp1", "cp2", "e1", "e2")
    assert (cp1.recipients(), cp1.authorized()) == ([("cp2.example", ("ssh-ed25519 HOSTcp2",))], ["OWNcp2"])
    assert (e1.recipients(), e1.authorized()) == ([("e2.example", ("ssh-ed25519 HOSTe2",))], ["OWNe2"])
    assert "private" not in str(etcd.keys)


@pytest.mark.parametrize("name", ["stranger", "cp2"])
def test_a_record_in_etcd_neither_adds_nor_redirects_a_peer(tmp_path: Path, etcd: Fake, name: str) -> None:
    cp1, _cp2 = cluster(tmp_path, "cp1", "cp2")
    coordinator(etcd, 1).register(peer(9, name=name, kind="pki"))
    assert (cp1.recipients(), cp1.authorized()) == ([("cp2.example", ("ssh-ed25519 HOSTcp2",))], ["OWNcp2"])


def test_a_removed_control_plane_gets_no_more_copies(tmp_path: Path) -> None:
    cp1, was_down, cp3 = cluster(tmp_path, "cp1", "cp2", "cp3")
    assert [cp1.call("unpaired", hosts=["cp3"])["changed"] for _ in range(2)] == [True, False]
    assert (len(was_down.recipients()), was_down.authorized()) == (1, ["OWNcp1"])
    cp3.recipients()  # It was down but never reset, and its timer is running again.
    assert (len(cp1.recipients()), cp1.authorized()) == (1, ["OWNcp2"])


def test_hosts_that_left_the_inventory_are_unpaired(tmp_path: Path) -> None:
    cp1, _cp2, _cp3 = cluster(tmp_path, "cp1", "cp2", "cp3")
    assert [cp1.call("paired", hosts=["cp1", "cp2"])["changed"] for _ in range(2)] == [True, False]
    assert cp1.authorized() == ["OWNcp2"]


def test_keys_of_an_earlier_version_stay_until_its_timer_is_replaced(tmp_path: Path) -> None:
    old, (joining,) = Machine(tmp_path, "cp1"), cluster(tmp_path, "cp2")
    old.host.write(peers.AUTHORIZED_KEYS, peers.authorized_keys([peer(1, key="ssh-ed25519 ONE"), peer(10)]))
    assert old.call("paired", peers=[joining.call("registered")["identity"]])["identity"]["name"] == "cp1"
    assert old.authorized() == ["ONE", "AAAA"]
    old.call("unpaired", hosts=["e1"])
    assert old.authorized() == ["AAAA"]
    assert old.call("registered")["changed"]
    assert old.authorized() == []


def test_a_host_without_peers_has_no_identity(tmp_path: Path) -> None:
    machine = Machine(tmp_path, "cp1", address="")
    assert machine.call("registered")["identity"] is None
    assert machine.recipients() == []


def test_an_invalid_identity_is_refused(tmp_path: Path) -> None:
    (cp1,) = cluster(tmp_path, "cp1")
    with pytest.raises(InputError, match="not the identity"):
        cp1.call("paired", peers=[asdict(peer(2, key="ssh-ed25519 AAAA\nssh-ed25519 BBBB"))])


def put_set(machine: Machine, directory: str, stem: str, content: str) -> None:
    machine.host.write(f"{directory}/{stem}.pki.tar.gz", content)
    machine.host.write(f"{directory}/{stem}.json", "{}")


@pytest.mark.parametrize("other_copy", ["missing", "damaged", "incomplete"])
def test_misplaced_archives_are_deleted_except_the_only_copy(tmp_path: Path, other_copy: str) -> None:
    cp2, e1 = cluster(tmp_path, "cp2", "e1")
    snapshot = "etcd-prod-r7-20260131T060000Z"
    for stem in (OLD, NEW, snapshot):
        put_set(e1, misplaced.RECEIVED, stem, stem)
    e1.host.write(f"{misplaced.RECEIVED}/.part-{NEW}.pki.tar.gz", "half")
    put_set(cp2, misplaced.RECEIVED, NEW, NEW)
    if other_copy == "damaged":
        put_set(cp2, "/b", OLD, "damaged")
    if other_copy == "incomplete":
        cp2.host.write(f"/b/{OLD}.pki.tar.gz", OLD)
    held = cp2.call("registered")["archives"]
    assert hashlib.sha256(NEW.encode()).hexdigest() in held
    before = tree(tmp_path)
    planned = e1.call("purged", archives=held, check_mode=True)
    assert not cp2.call("purged", archives=held)["changed"]
    assert tree(tmp_path) == before
    only = f"{misplaced.RECEIVED}/{OLD}.pki.tar.gz"
    assert e1.call("purged", archives=held) == planned == {"changed": True, "misplaced": [only]}
    assert {name.partition(".")[0] for name in e1.host.names(misplaced.RECEIVED)} == {OLD, snapshot}
    assert e1.host.exists(f"{misplaced.RECEIVED}/{OLD}.json")
    rows = check_backups({"e1": e1.call("queried")}, NOW)
    assert [row.subject for row in rows if only in row.found] == ["e1"]


@pytest.mark.parametrize(
    ("more", "warns"),
    [({}, True), ({"allow_unencrypted_pki": True}, False), ({"recipient": "-----BEGIN CERTIFICATE-----"}, False)],
)
def test_verify_warns_about_an_unencrypted_destination(tmp_path: Path, more: dict[str, Any], warns: bool) -> None:
    machine = Machine(tmp_path, "cp1", destinations=[{"name": "nas", "type": "directory", "path": "/mnt"}], **more)
    machine.call("registered")
    rows = check_backups({"cp1": machine.call("queried")}, NOW)
    assert any(row.subject == "nas" and "unencrypted" in row.found for row in rows) is warns


def test_a_host_reports_its_newest_copy_and_its_timer(tmp_path: Path) -> None:
    machine = Machine(tmp_path, "e1")
    machine.call("registered")
    earlier, copied, partial = (f"etcd-prod-r7-{format_stamp(NOW + offset)}" for offset in (-60, 60, 120))
    machine.host.write(f"/b/{earlier}.json", "{}")
    assert (machine.call("queried")["stored"], machine.call("queried")["timer_enabled_at"]) == (None, None)
    for name in (f"{copied}.json", f"{partial}.db", f"etcd-other-r7-{format_stamp(NOW + 180)}.json"):
        machine.host.write(f"{misplaced.RECEIVED}/{name}", "{}")
    machine.host.write(states.TIMER_LINK, "")
    os.utime(machine.host.real(states.TIMER_LINK), (NOW, NOW))
    result = machine.call("queried")
    assert (result["stored"]["name"], result["timer_enabled_at"]) == (copied, NOW)
