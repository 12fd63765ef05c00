# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A restore or recovery derives its revision from the controller's clock, so an incorrect clock is refused."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.recover_facts import EtcdHost, RecoverRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.recover_plan import RecoverPlan, plan_recovery
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.restore_facts import RestoreHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.restore_plan import RestorePlan, plan_restore
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.revisions import (
    MAX_REVISION,
    dated_token,
    low_revision_problems,
    revision_bump,
    token_time,
)
from tests.unit.plugins.module_utils.restore.test_restore_plan import NAMES, NOW, OLD, REQUEST, SNAPSHOT, cp, record

YEAR = 365 * 86400
TOKEN = dated_token(NOW, "a")
# The etcd revision after a restore from a controller whose clock was a year ahead.
AHEAD = revision_bump(0, dated_token(NOW + YEAR, "a"))


def restore(*hosts: RestoreHost, token: str = TOKEN) -> RestorePlan:
    return plan_restore(hosts, REQUEST, NOW, token)


def recover(path: str = "", **facts: Any) -> RecoverPlan:
    survivor = replace(EtcdHost("cp1", reachable=True, etcd=OLD, voters=NAMES, clock=NOW), **facts)
    request = RecoverRequest(snapshot=path, lost=("cp2", "cp3"))
    return plan_recovery([survivor, EtcdHost("cp2"), EtcdHost("cp3")], request, NOW, None, TOKEN)


@pytest.mark.parametrize(("skew", "text"), [(-YEAR, "365 d 0 h ahead of cp1"), (3600, "1 h 0 min behind cp1")])
def test_clock_far_from_the_hosts_is_refused(skew: int, text: str) -> None:
    assert text in restore(*(cp(name, clock=NOW + skew) for name in NAMES)).refusals[0]
    assert text in recover(clock=NOW + skew).refusals[0]


def test_slow_examination_and_one_bad_host_clock_are_tolerated() -> None:
    assert not restore(cp("cp1", clock=NOW - 600), cp("cp2", clock=NOW), cp("cp3", clock=1.0)).refusals
    assert (recover().refusals, recover().token) == ((), TOKEN)


def test_revision_below_a_members_is_refused_until_it_is_raised() -> None:
    hosts = (cp("cp1"), cp("cp2", revision=AHEAD), cp("cp3"))
    assert f"-e restore_min_revision={AHEAD}" in restore(*hosts).refusals[0]
    assert not restore(*hosts, token=dated_token(NOW, "a", AHEAD)).refusals
    assert f"cp1 is at {AHEAD}" in recover("one.db", snapshot=SNAPSHOT, revision=AHEAD).refusals[0]


def test_clock_behind_the_data_is_refused() -> None:
    hosts = (cp("cp1", snapshot={**SNAPSHOT, "revision": AHEAD}), cp("cp2"), cp("cp3"))
    assert "not above the data's own" in restore(*hosts).refusals[0]
    assert "not above the data's own" in recover(revision=AHEAD).refusals[0]


@given(st.integers(1, MAX_REVISION), st.floats(0, 1))
def test_suggested_option_always_clears_the_refusal(highest: int, share: float) -> None:
    source, token = min(int(highest * share), highest), dated_token(NOW, "a", highest)
    assert token_time(token)
    assert not low_revision_problems([EtcdHost("cp1", revision=highest)], source, token)


def test_data_prepared_with_a_wrong_clock_is_prepared_again() -> None:
    prepared = {**OLD, "phase": "prepared", "restored": record(dated_token(NOW + YEAR, "b"))}
    plan = restore(*(cp(name, prepared) for name in NAMES))
    assert (plan.token, plan.prepare, plan.refusals) == (TOKEN, NAMES, ())


def test_restore_that_has_moved_data_is_finished_whatever_the_clock_says() -> None:
    activated = {**OLD, "runs": False, "phase": "activated", "record": record(TOKEN), "restored": record(TOKEN)}
    plan = restore(*(cp(name, activated, clock=NOW + YEAR, revision=AHEAD) for name in NAMES), token="other")
    assert (plan.token, plan.refusals) == (TOKEN, ())
    resumed = recover(etcd=activated, clock=NOW + YEAR)
    assert (resumed.token, resumed.refusals) == ("", ())
