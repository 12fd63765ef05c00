# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A reset removes the backup and monitoring services and their credentials, and lists the keys that it leaves."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.backup import misplaced, peers, status
from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.config import CONFIG_PATH
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.relays import RELAYS
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset import owned, sensitive, services
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.package_repository import MANAGERS, Repository
from tests.consistency.repo import ROOT
from tests.unit.doubles.killed import Killed
from tests.unit.plugins.modules.test_node_reset import Death, mortal, reset
from tests.unit.reset_world import MARK, ResetHost, blank, control_plane, files

SET = "etcd-prod-r7-20260131T060000Z"
BACKUPS = {
    f"/srv/backups/{SET}.db",
    f"/srv/backups/{SET}.pki.tar.gz",
    f"/mnt/nas/{SET}.pki.tar.gz.cms",
    f"{misplaced.RECEIVED}/{SET}.pki.tar.gz",
    "/var/backups/etcd/before.db",
}
CONFIG = {
    "directory": "/srv/backups",
    "metrics_dir": "/srv/metrics",
    "destinations": [
        {"name": "nas", "type": "directory", "path": "/mnt/nas"},
        {"name": "store", "type": "s3", "secret_key": "hush"},
    ],
}
CLIENT_KEY = "/etc/quorum-kubeadm/monitoring/client.pem"


@pytest.fixture(autouse=True)
def no_waiting(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("time.sleep", lambda _seconds: None)


def role_files(role: str, source: str = "vars/main.yml") -> list[str]:
    """Read the list from the role, so that the test fails if the role gains a file that the reset does not know."""
    text = (ROOT / "roles" / role / source).read_text()
    return re.findall(r"(?:path|program): (/\S+\.\w+)$", text, re.MULTILINE)


def install(host: ResetHost, paths: list[str], account: str) -> ResetHost:
    for path in paths:
        host.write(path, MARK)
    units = {Path(path).name for path in paths if Path(path).parent == Path(services.UNIT_DIR)}
    host.active |= units
    host.enabled |= units
    host.write("/etc/passwd", f"{host.read_text('/etc/passwd')}{account}:x:990:990:quorum.kubeadm:/:/bin/false\n")
    return host


def monitored(host: ResetHost) -> ResetHost:
    relays = [path for relay in RELAYS for path in relay.paths]
    thanos = [path for path in role_files("kube_monitor", "tasks/thanos.yml") if not path.endswith(".d")]
    return install(host, [*role_files("kube_monitor"), *thanos, *relays, CLIENT_KEY], "kube-monitor")


def equipped(host: ResetHost) -> ResetHost:
    own = [peers.KEY, f"{peers.KEY}.pub", peers.AUTHORIZED_KEYS, peers.PAIRED, f"/srv/metrics/{status.METRICS}"]
    install(monitored(host), [*role_files("etcd_backup"), *own, *BACKUPS], "etcd-backup")
    host.write(CONFIG_PATH, json.dumps(CONFIG))
    return host


@pytest.mark.parametrize("start", [control_plane, blank], ids=["node", "reset by an earlier version"])
def test_only_the_backups_stay(tmp_path: Path, start: type) -> None:
    plain = start(tmp_path / "plain")
    reset(plain)
    host = equipped(start(tmp_path / "host"))
    host.write("/var/lib/quorum-kubeadm/certificates/apiserver.key", "hush")
    host.write("/var/lib/quorum-kubeadm/restore/pki", "hush")
    host.active.add("ssh.service")
    assert reset(host)["leftovers"] == []
    assert files(host) - files(plain) == {*BACKUPS, sensitive.NOTED_DIRS}
    assert (host.active, host.enabled) == ({"ssh.service"}, set())
    assert host.read_text("/etc/passwd") == plain.read_text("/etc/passwd")
    changes = host.changed()
    assert "systemctl reload -- ssh.service" in changes
    assert changes.index(f"chown -hR root:root -- {misplaced.RECEIVED}") < changes.index("userdel --force etcd-backup")


def test_every_run_lists_the_backups(tmp_path: Path) -> None:
    host = equipped(control_plane(tmp_path))
    local = {
        "/srv/backups: 1 PKI archive with unencrypted CA keys, 1 etcd snapshot with all Secrets",
        "/mnt/nas: 1 encrypted PKI archive",
        "/var/lib/etcd-backup/sets: 1 PKI archive with unencrypted CA keys",
        "/var/backups/etcd: 1 etcd snapshot with all Secrets",
        "/people/ann/.kube/config: a kubeconfig with credentials for this cluster and others",
    }
    remote = "backup destination store: its copies are not deleted"
    assert set(reset(host, check_mode=True)["sensitive"]) == {
        *local,
        remote,
        f"/var/lib/etcd/member: {sensitive.ETCD_DATA}",
    }
    done = reset(host)
    data = f"{done['etcd_data'][0]}: {sensitive.ETCD_DATA}"
    assert set(done["sensitive"]) == {*local, remote, data}
    again = reset(host)
    assert again["steps"] == []
    assert set(again["sensitive"]) == {line for line in (*local, data) if "kubeconfig" not in line}


@pytest.mark.slow
def test_an_interrupted_run_is_finished_by_the_next(tmp_path: Path) -> None:
    whole = equipped(blank(tmp_path / "whole"))
    reset(whole)
    for point in range(1000):
        host = equipped(blank(tmp_path / str(point)))
        host.die = death = Death(point)
        with pytest.MonkeyPatch.context() as patch:
            mortal(patch, death)
            try:
                reset(host)
                break
            except Killed:
                host.die = lambda _what: None
        assert "/srv/backups" in str(reset(host)["sensitive"]), point
        assert (files(host), host.active, services.owned_accounts(host)) == (files(whole), set(), set()), point
    assert point > 40


@pytest.mark.parametrize("manager", MANAGERS)
@pytest.mark.parametrize("login", [("ann", "hush"), None])
def test_a_package_repository_goes_only_with_a_login(
    tmp_path: Path, manager: str, login: tuple[str, str] | None
) -> None:
    host = control_plane(tmp_path)
    repository = Repository("https://mirror.example/k8s/", "key", "1.36.3", ("kubelet",), login)
    for spec in MANAGERS[manager].files(repository):
        host.write(spec.path, (spec.content or b"").decode())
    reset(host)
    left = "".join(host.read_text(path) or "" for path in files(host))
    assert "hush" not in left
    assert ("mirror.example" in left) is (login is None)


def test_passwords_of_a_shared_runtime_and_unknown_files_are_listed(tmp_path: Path) -> None:
    host = control_plane(tmp_path)
    host.namespaces["moby"] = ["docker1"]
    host.write("/etc/kubernetes/cloud.conf", "hush")
    listed = {line.partition(":")[0] for line in reset(host)["sensitive"]}
    assert {owned.PROXY_FILE, f"{owned.CERTS_D}/registry.k8s.io/hosts.toml", "/etc/kubernetes/cloud.conf"} <= listed


def test_an_account_of_the_same_name_that_others_created_stays(tmp_path: Path) -> None:
    host = control_plane(tmp_path)
    host.write("/etc/passwd", "etcd-backup:x:1001:1001:Backups:/srv:/bin/sh\n")
    reset(host)
    assert "etcd-backup" in (host.read_text("/etc/passwd") or "")


def test_an_account_that_survives_is_a_leftover(tmp_path: Path) -> None:
    host = equipped(blank(tmp_path))
    host.stubborn = {"userdel"}
    assert reset(host)["leftovers"] == ["account: etcd-backup, kube-monitor"]


def test_a_dedicated_monitor_loses_everything_of_monitoring(tmp_path: Path) -> None:
    host = monitored(blank(tmp_path / "host"))
    assert reset(host, monitor_only=True, force=True)["leftovers"] == []
    assert (files(host), host.active) == (files(blank(tmp_path / "bare")), set())


def test_a_monitor_that_is_a_node_of_another_cluster_stays_one(tmp_path: Path) -> None:
    host = monitored(control_plane(tmp_path))
    before = files(host)
    assert reset(host, monitor_only=True, force=True)["leftovers"] == []
    units = {f"{services.UNIT_DIR}/{name}" for name in services.MONITOR.unit_names}
    assert before - files(host) == {CLIENT_KEY, *units, *services.MONITOR.files}
    assert {owned.KUBELET, "quorum-kubeadm-node-exporter.service"} <= host.active


def test_the_bytecode_cache_of_earlier_releases_is_removed(tmp_path: Path) -> None:
    host = control_plane(tmp_path)
    cached = "/run/quorum-kubeadm/python/ansible.module_utils.basic.cpython-311"
    host.write(cached, "bytecode")
    assert reset(host)["leftovers"] == []
    assert not Path(host.real(cached)).parent.exists()
