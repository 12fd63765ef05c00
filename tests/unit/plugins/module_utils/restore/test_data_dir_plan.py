# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which phase a data directory restore has reached, and what remains to be done."""

from __future__ import annotations

import itertools
from dataclasses import replace

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.data_dir_plan import (
    ACTIVATED,
    NONE,
    PREPARED,
    DataDirStatus,
    RestoredMember,
    RestoreRecord,
    activate_steps,
    facts,
    is_prepared,
    is_started,
    log_identity,
    parse_record,
    prepare_steps,
    require_single_member,
    require_stopped,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.wal import WalSummary

OLD = WalSummary("a.wal", "c1", "a1", 100, 4, 4, 1, 99, 1000, 0xBEEF)
NEW = WalSummary("b.wal", "c2", "a2", 2, 1, 1, 1, 2, 500, 0xF00D)
RECORD = RestoreRecord(log_identity(OLD), "cp1", "cp1=https://192.0.2.11:2380", "token", 90, 80, 1.0, log_identity(NEW))
CP1 = RestoredMember("cp1", {"cp1": "https://192.0.2.11:2380"})
THREE = {f"cp{number}": f"https://192.0.2.1{number}:2380" for number in (3, 1, 2)}
BEFORE = DataDirStatus(has_member=True, log=OLD, last_write=1.0)
MADE = replace(BEFORE, has_restored=True, prepared_record=RECORD, has_leftovers=True)
BETWEEN = replace(MADE, has_member=False, log=None)
DONE = DataDirStatus(has_member=True, active_record=RECORD, log=NEW, has_leftovers=True)
STARTED = replace(DONE, log=replace(NEW, last_index=3, checksum=1), has_leftovers=False)


@pytest.mark.parametrize(
    ("status", "phase"),
    [
        (DataDirStatus(), NONE),
        (BEFORE, NONE),
        (replace(MADE, prepared_record=None), NONE),
        (replace(MADE, has_restored=False), NONE),
        (MADE, PREPARED),
        (BETWEEN, PREPARED),
        (DONE, ACTIVATED),
        (STARTED, NONE),
    ],
)
def test_phases(status: DataDirStatus, phase: str) -> None:
    assert status.phase == phase
    assert facts(status)["phase"] == phase
    assert bool(facts(status)["restored"]) == (phase != NONE)


def test_prepared_again_only_if_something_differs() -> None:
    assert is_prepared(MADE, CP1, log_identity(OLD))
    assert is_prepared(BETWEEN, CP1, "")
    assert is_prepared(DONE, CP1, "")
    assert not is_prepared(BEFORE, CP1, log_identity(OLD))
    assert not is_prepared(STARTED, CP1, log_identity(STARTED.log or OLD))
    assert not is_prepared(MADE, CP1, "snapshot:1")
    assert not is_prepared(DONE, CP1, "snapshot:1")
    for status in (MADE, BETWEEN, DONE):
        assert not is_prepared(status, RestoredMember("cp2", {"cp2": CP1.peer_url}), "")
        assert not is_prepared(status, RestoredMember("cp1", {"cp1": "https://192.0.2.12:2380"}), "")


def test_steps() -> None:
    assert len(prepare_steps(BEFORE, "/var/lib/etcd/member", CP1, from_log=True)) == 3
    assert prepare_steps(MADE, "/x.db", CP1, from_log=False)[:2] == [
        "delete the leftovers of an interrupted restore",
        "verify the snapshot /x.db",
    ]
    assert activate_steps(MADE, "kept")[0] == "rename member to kept"
    assert activate_steps(BETWEEN, "kept")[0].startswith("rename the restored data")
    assert activate_steps(DONE, "kept") == ["delete the leftovers of the restore"]
    assert activate_steps(replace(DONE, has_leftovers=False), "kept") == []
    for status in (BEFORE, STARTED, DataDirStatus()):
        with pytest.raises(RefusedError, match="no restored data to activate"):
            activate_steps(status, "kept")


def test_restored_data_are_recognized_by_their_token() -> None:
    for status in (STARTED, replace(STARTED, etcd_runs=True), replace(DONE, etcd_runs=True)):
        assert is_started(status, "token")
        assert not is_started(status, "another")
        assert not is_started(status, "")
    # Data that is only prepared or archived does not count.
    for status in (DataDirStatus(), BEFORE, MADE, BETWEEN, DONE, replace(MADE, active_record=RECORD, etcd_runs=True)):
        assert not is_started(status, "token")


def test_nothing_is_done_while_etcd_runs() -> None:
    require_stopped(BEFORE, "/x")
    with pytest.raises(RefusedError, match="etcd is running on this data directory"):
        require_stopped(replace(BEFORE, etcd_runs=True), "/x")


def test_damaged_record_is_ignored() -> None:
    text = RECORD.text()
    assert parse_record(text) == RECORD
    for end in range(len(text) - 2):
        assert parse_record(text[:end]) is None
    assert parse_record("[]") is None
    assert parse_record(None) is None


@pytest.mark.parametrize(
    ("name", "url"),
    [*itertools.product(["", "a b", "-x", "a,b=c"], ["https://192.0.2.1:2380"]),
     *itertools.product(["cp1"], ["", "192.0.2.1:2380", "https://x", "https://x:1,https://y:2", "unix://x:1"])],
)  # fmt: skip
def test_invalid_names_and_urls_are_refused(name: str, url: str) -> None:
    with pytest.raises(InputError, match="members of the restored cluster are not valid"):
        RestoredMember(name, {name: url})


def test_peer_url_of_an_ipv6_address() -> None:
    member = RestoredMember("cp1", {"cp1": "https://[2001:db8::1]:2380"})
    assert member.matches(replace(RECORD, members="cp1=https://[2001:db8::1]:2380"))


def test_all_members_get_the_same_arguments() -> None:
    given = {RestoredMember(name, THREE, "token").initial_cluster for name in THREE}
    assert given == {"cp1=https://192.0.2.11:2380,cp2=https://192.0.2.12:2380,cp3=https://192.0.2.13:2380"}


@pytest.mark.parametrize(
    ("name", "members", "token", "found"),
    [
        ("cp1", {}, "t", "is not in the list of members"),
        ("cp4", THREE, "t", "is not in the list of members"),
        ("cp1", THREE, "", "without a cluster token"),
        ("cp1", {**THREE, "cp2": THREE["cp1"]}, "t", "two members have the same peer URL"),
        ("cp1", {**THREE, "cp2": "https://host"}, "t", "https://host"),
        ("cp1", {**THREE, "cp=2": "https://192.0.2.19:2380"}, "t", "cp=2"),
    ],
)
def test_inconsistent_members_are_refused(name: str, members: dict[str, str], token: str, found: str) -> None:
    with pytest.raises(InputError) as error:
        RestoredMember(name, members, token)
    assert found in error.value.found


def test_several_members_need_a_snapshot() -> None:
    with pytest.raises(InputError):
        require_single_member(RestoredMember("cp1", THREE, "token"))
    require_single_member(CP1)


def test_data_prepared_for_another_cluster_are_replaced() -> None:
    source, member = "snapshot:a", RestoredMember("cp1", THREE, "token")
    status = replace(MADE, prepared_record=replace(RECORD, source=source, members=member.initial_cluster))
    assert is_prepared(status, member, source)
    assert not is_prepared(status, RestoredMember("cp1", THREE, "another"), source)
    assert not is_prepared(status, RestoredMember("cp1", {"cp1": THREE["cp1"]}, "token"), source)
    assert not is_prepared(status, member, "snapshot:b")
