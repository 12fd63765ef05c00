# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The etcd service on a host, and strict parsing of the etcd_member options."""

from __future__ import annotations

import socket
import stat
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd import service as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.member import OPTIONS, parse_request
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Result
from tests.unit.plugins.module_utils.fake_host import Answer, FakeHost, ok

ROOT = Path(__file__).parents[5]


def unit(root: Path, programs: dict[str, Answer] | None = None) -> tuple[subject.EtcdService, FakeHost]:
    host = FakeHost(root, {"systemctl": ok(), **(programs or {})})
    return subject.EtcdService(host, "etcd.service", "/etc/etcd/initial.env", "/var/lib/etcd/"), host


def test_a_member_that_catches_up_for_long_is_not_ended_by_its_unit() -> None:
    """A member is ready only once it has caught up, and a timeout would make it start over.

    Only the caller that started it stops waiting, which does not affect the member.
    """
    lines = (ROOT / "roles/etcd/templates/etcd.service.j2").read_text().splitlines()
    assert "TimeoutStartSec=infinity" in lines[lines.index("[Service]") :]
    assert "JobRunningTimeoutSec={{ __etcd_start_seconds }}" in lines[: lines.index("[Service]")]


def test_the_first_start_uses_a_temporary_file(tmp_path: Path) -> None:
    etcd, _host = unit(tmp_path)
    assert not etcd.first_start_pending()
    etcd.write_initial_cluster("etcd1=https://192.0.2.21:2380,etcd4=https://192.0.2.24:2380")
    assert etcd.first_start_pending()
    written = tmp_path / "etc/etcd/initial.env"
    assert written.read_text().splitlines() == [
        'ETCD_INITIAL_CLUSTER="etcd1=https://192.0.2.21:2380,etcd4=https://192.0.2.24:2380"',
        'ETCD_INITIAL_CLUSTER_STATE="existing"',
    ]
    assert stat.S_IMODE(written.stat().st_mode) & 0o022 == 0
    etcd.remove_initial_file()
    assert not etcd.first_start_pending()
    assert list(written.parent.iterdir()) == []
    etcd.remove_initial_file()


@pytest.mark.parametrize("name", ['x"', "x\ny", "$(x)", "x\\"])
def test_a_name_that_would_break_out_of_the_file_is_refused(tmp_path: Path, name: str) -> None:
    etcd, _host = unit(tmp_path)
    with pytest.raises(InputError):
        etcd.write_initial_cluster(f"{name}=https://192.0.2.21:2380")
    assert not etcd.first_start_pending()


def test_it_starts_without_waiting_and_reports_why_it_failed(tmp_path: Path) -> None:
    etcd, host = unit(tmp_path)
    etcd.start()
    assert host.calls == [
        ["systemctl", "reset-failed", "etcd.service"],
        ["systemctl", "start", "--no-block", "etcd.service"],
    ]
    assert etcd.failure() == ""
    log = ok("listen tcp: address already in use\n")
    etcd, host = unit(tmp_path, {"systemctl show": ok("ActiveState=failed\nNRestarts=0\n"), "journalctl": log})
    assert etcd.failure() == "etcd.service has failed; last log lines:\nlisten tcp: address already in use"
    assert host.commands()[-1] == "journalctl --no-pager -o cat -n 20 -u etcd.service"
    etcd, _host = unit(tmp_path, {"systemctl start": Result(5, "", "Unit etcd.service not found.")})
    with pytest.raises(CommandError, match=r"Unit etcd\.service not found"):
        etcd.start()


@pytest.mark.parametrize(
    ("state", "restarts", "told"),
    [("activating", 2, False), ("activating", 3, True), ("active", 3, False), ("inactive", 0, False)],
)
def test_a_service_in_a_restart_loop_is_not_waited_for(tmp_path: Path, state: str, restarts: int, told: bool) -> None:
    shown = ok(f"ActiveState={state}\nNRestarts={restarts}\n")
    etcd, _host = unit(tmp_path, {"systemctl show": shown, "journalctl": ok("panic: no space left on device\n")})
    said = etcd.failure()
    assert ("has exited 3 times since it was started" in said) is told
    assert ("no space left on device" in said) is told


def test_the_unit_of_a_new_cluster(tmp_path: Path) -> None:
    host = FakeHost(tmp_path, {"systemctl": ok()})
    etcd = subject.NewClusterService(host, "etcd.service", "/etc/etcd/initial.env", "/var/lib/etcd")
    assert (etcd.read_initial_file(), etcd.has_data()) == (None, False)
    etcd.write("A=1\n")
    etcd.write("A=2\n")
    assert (etcd.read_initial_file(), host.names("/etc/etcd")) == ("A=2\n", ["initial.env"])
    host.write("/var/lib/etcd/member-removed-8e9e05c52164694d/snap/db", "")
    assert not etcd.has_data()
    host.write("/var/lib/etcd/something/else", "")
    assert etcd.has_data()


def test_the_data_of_an_abandoned_learner_is_renamed(tmp_path: Path) -> None:
    etcd, host = unit(tmp_path)
    assert not etcd.has_data()
    (tmp_path / "var/lib/etcd/member/wal").mkdir(parents=True)
    assert etcd.has_data()
    etcd.write_initial_cluster("a=https://192.0.2.21:2380")
    etcd.archive_data("abc1")
    assert host.calls == [["systemctl", "stop", "etcd.service"]]
    assert not etcd.has_data()
    assert not etcd.first_start_pending()
    assert (tmp_path / "var/lib/etcd/member-removed-abc1/wal").is_dir()
    # If the member keeps running, its data stays in place.
    (tmp_path / "var/lib/etcd/member").mkdir()
    etcd, _host = unit(tmp_path, {"systemctl stop": Result(1, "", "timed out")})
    with pytest.raises(CommandError, match="could not be stopped"):
        etcd.archive_data("abc2")
    assert etcd.has_data()


def test_accepts_connections() -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:
        url = f"https://127.0.0.1:{server.getsockname()[1]}"
        assert subject.accepts_connections(url)
    assert not subject.accepts_connections(url, 0.5)
    assert not subject.accepts_connections("https://", 0.5)


def options(**given: Any) -> dict[str, Any]:
    return {**{name: option.get("default") for name, option in OPTIONS.items()}, **given}


JOIN = {"state": "promoted", "name": "etcd4", "peer_urls": ["https://192.0.2.24:2380"]}


@pytest.mark.parametrize(
    "given",
    [
        JOIN,
        {**JOIN, "peer_urls": ["https://[2001:db8::4]:2380"]},
        {**JOIN, "peer_urls": ["https://etcd4.example.org:2380"], "state": "present"},
        {"state": "absent", "name": "etcd4"},
        {"state": "absent", "member_id": "8E9e05c52164694d"},
        {"state": "orphans_removed"},
    ],
)
def test_options_that_are_accepted(given: dict[str, Any]) -> None:
    assert parse_request(options(**given)).state == given["state"]


@pytest.mark.parametrize(
    "given",
    [
        {**JOIN, "name": ""},
        {**JOIN, "name": "etcd4; rm -rf /"},
        {**JOIN, "name": "../etcd4"},
        {**JOIN, "name": "-etcd4"},
        {**JOIN, "name": "e\n"},
        {**JOIN, "name": "e" * 300},
        {**JOIN, "peer_urls": []},
        {**JOIN, "peer_urls": ["http://192.0.2.24:2380"]},
        {**JOIN, "peer_urls": ["https://192.0.2.24"]},
        {**JOIN, "peer_urls": ["https://192.0.2.24:2380/x"]},
        {**JOIN, "peer_urls": ["https://a b:2380"]},
        {**JOIN, "peer_urls": ["https://a,b:2380"]},
        {**JOIN, "peer_urls": ["https://x:2380\n"]},
        {"state": "absent"},
        {"state": "absent", "member_id": "xyz"},
        {"state": "absent", "member_id": "0" * 17},
        {"state": "orphans_removed", "orphan_seconds": 0},
        {**JOIN, "wait_seconds": -1.0},
    ],
)
def test_options_that_are_refused(given: dict[str, Any]) -> None:
    with pytest.raises(InputError):
        parse_request(options(**given))
