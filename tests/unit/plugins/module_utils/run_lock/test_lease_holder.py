# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The run lock as held by a host's timer: contention with playbooks and other hosts, and interrupted runs."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.units import DEFRAG_SERVICE
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock import lease as run_lease
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock.lease_holder import LeaseHolder
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock.lock import RunIdentity
from tests.unit.doubles.clock import FakeClock
from tests.unit.lease_api import LeaseApi

ALICE = RunIdentity("alice@laptop:10:aaaa", "upgrade.yml")
CP1, CP2 = RunIdentity("root@cp1:7:bbbb", "timer"), RunIdentity("root@cp2:7:cccc", "timer")


def holding(api: LeaseApi, me: RunIdentity = CP1) -> tuple[LeaseHolder, FakeClock]:
    clock = FakeClock(100.0)
    return LeaseHolder(lambda: api, me, clock.now, clock.sleep), clock


def test_only_one_playbook_or_timer_has_the_lock() -> None:
    api = LeaseApi()
    run_lease.acquire_or_renew(api, ALICE)
    mine, _clock = holding(api)
    assert mine.acquire() == run_lease.read_holder(api), "it is told whose it is"
    run_lease.release(api, ALICE)
    assert mine.acquire() is None
    assert run_lease.acquire_or_renew(api, ALICE).outcome == "refused"
    other, _clock = holding(api, CP2)
    holder = other.acquire()
    assert holder is not None
    assert holder.run == CP1.id
    mine.release()
    assert other.acquire() is None
    other.release()
    assert run_lease.read_holder(api) is None


def test_a_timer_changes_nothing_after_an_interrupted_run() -> None:
    api = LeaseApi()
    run_lease.acquire_or_renew(api, ALICE)
    api.clock.sleep(120)
    before = api.lease
    mine, _clock = holding(api)
    late = mine.acquire()
    assert late is not None, "it may only be late, while an API server restarts"
    assert late.run == ALICE.id
    api.clock.sleep(3600)
    with pytest.raises(RefusedError, match="An earlier run was aborted and has not been completed") as caught:
        mine.acquire()
    assert "upgrade.yml" in caught.value.found
    assert api.lease == before


def test_an_interrupted_defragmentation_blocks_no_other_timer() -> None:
    api = LeaseApi()
    run_lease.acquire_or_renew(api, RunIdentity("root@cp3:7:abcd", DEFRAG_SERVICE))
    mine, _clock = holding(api)
    assert mine.acquire() is not None
    api.clock.sleep(120)
    assert mine.acquire() is None
    mine.release()


def test_an_interrupted_timer_run_continues_only_on_the_same_host() -> None:
    api = LeaseApi()
    run_lease.acquire_or_renew(api, CP1)
    api.clock.sleep(3600)
    with pytest.raises(RefusedError):
        holding(api, CP2)[0].acquire()
    mine, _clock = holding(api, RunIdentity("root@cp1:99:dddd", "timer"))
    assert mine.acquire() is None
    mine.release()


def test_a_run_that_lost_the_lock_changes_nothing_more() -> None:
    api = LeaseApi()
    mine, _clock = holding(api)
    mine.acquire()
    mine.require()
    api.clock.sleep(60)
    run_lease.acquire_or_renew(api, ALICE)
    mine.renew()
    with pytest.raises(RefusedError, match="has lost the cluster lock") as caught:
        mine.require()
    assert ALICE.playbook in caught.value.found
    mine.release()
    holder = run_lease.read_holder(api)
    assert holder is not None
    assert holder.run == ALICE.id, "another one's is not given back"


def test_a_lock_that_cannot_be_renewed_is_retried_and_then_given_up() -> None:
    api = LeaseApi()
    mine, clock = holding(api)
    mine.acquire()
    clock.time += 25
    with pytest.raises(RefusedError, match="could not be renewed"):
        mine.require()
    mine.release()


def test_without_an_api_there_is_no_lock() -> None:
    api = LeaseApi()
    api.down = True
    mine, _clock = holding(api)
    with pytest.raises(UnreachableError):
        mine.acquire()
    mine.release()


def test_the_release_is_retried() -> None:
    api = LeaseApi()

    def back(_seconds: float) -> None:
        api.down = False

    mine = LeaseHolder(lambda: api, CP1, lambda: 0.0, back)
    mine.acquire()
    api.down = True
    mine.release()
    assert run_lease.read_holder(api) is None
