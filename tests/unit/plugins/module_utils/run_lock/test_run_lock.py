# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run lock decisions: which run acquires it, which is refused, and that two runs never hold it at once."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone
from functools import partial

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock import lease as run_lease
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock import lock as run_lock
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock.lock import RunIdentity
from tests.unit.lease_api import LeaseApi

ALICE, BOB = RunIdentity("alice@laptop:10:aaaa", "site.yml"), RunIdentity("bob@ci:20:bbbb", "upgrade.yml")


def test_the_lock_is_acquired_renewed_released_and_acquired_by_the_next_run() -> None:
    api = LeaseApi()
    assert (run_lease.acquire_or_renew(api, ALICE).outcome, len(api.requests)) == ("acquired", 2)
    assert api.lease
    assert api.lease["spec"] == {
        "holderIdentity": ALICE.id,
        "leaseDurationSeconds": 30,
        "acquireTime": "2026-01-01T00:00:00.000000Z",
        "renewTime": "2026-01-01T00:00:00.000000Z",
        "leaseTransitions": 1,
    }
    api.clock.sleep(10)
    step = run_lease.acquire_or_renew(api, ALICE, token=1)
    assert (step.outcome, step.token) == ("renewed", 1)
    assert api.lease["spec"]["acquireTime"] == "2026-01-01T00:00:00.000000Z"
    assert api.lease["spec"]["renewTime"] == "2026-01-01T00:00:10.000000Z"
    run_lease.release(api, ALICE)
    assert "holderIdentity" not in api.lease["spec"]
    step = run_lease.acquire_or_renew(api, BOB)
    assert (step.outcome, step.token) == ("acquired", 2)
    assert api.lease["metadata"]["annotations"] == {run_lock.PLAYBOOK_ANNOTATION: "upgrade.yml"}


def test_the_second_run_is_refused_and_sees_the_holder() -> None:
    api = LeaseApi()
    run_lease.acquire_or_renew(api, ALICE)
    api.clock.sleep(29)
    before = api.lease
    step = run_lease.acquire_or_renew(api, BOB)
    assert (step.outcome, step.body) == ("refused", None)
    assert api.lease == before
    assert str(step.holder) == (
        "alice@laptop (process 10), playbook site.yml, since 2026-01-01T00:00:00Z, "
        "until 2026-01-01T00:00:30Z unless it is renewed"
    )
    assert run_lease.read_holder(api) == step.holder


def test_an_expired_lease_is_taken_over() -> None:
    api = LeaseApi()
    run_lease.acquire_or_renew(api, ALICE)
    api.clock.sleep(30)
    assert run_lease.read_holder(api) is None
    step = run_lease.acquire_or_renew(api, BOB)
    assert (step.outcome, step.token) == ("taken over", 2)
    lost = run_lease.acquire_or_renew(api, ALICE, token=1)
    assert (lost.outcome, lost.body, lost.holder and lost.holder.run) == ("lost", None, BOB.id)


@pytest.mark.parametrize("removed", [True, False])
def test_a_run_does_not_reacquire_a_lock_that_others_may_have_had(removed: bool) -> None:
    api = LeaseApi()
    run_lease.acquire_or_renew(api, ALICE)
    api.clock.sleep(60)
    run_lease.acquire_or_renew(api, BOB)
    run_lease.release(api, BOB)
    if removed:
        api.lease = None
    assert run_lease.acquire_or_renew(api, ALICE, token=1).outcome == "lost"


def test_an_expired_lease_that_no_run_has_taken_is_renewed() -> None:
    api = LeaseApi()
    run_lease.acquire_or_renew(api, ALICE)
    api.clock.sleep(300)
    assert run_lease.acquire_or_renew(api, ALICE, token=1).outcome == "renewed"


def test_the_second_of_two_concurrent_writers_is_refused() -> None:
    api = LeaseApi()
    api.meanwhile = lambda: run_lease.acquire_or_renew(api, ALICE)
    assert run_lease.acquire_or_renew(api, BOB).outcome == "refused"
    run_lease.release(api, ALICE)
    api.meanwhile = lambda: run_lease.acquire_or_renew(api, ALICE)
    assert run_lease.acquire_or_renew(api, BOB).outcome == "refused"


def test_a_run_releases_only_its_own_lock() -> None:
    api = LeaseApi()
    run_lease.release(api, ALICE)
    run_lease.acquire_or_renew(api, ALICE)
    run_lease.release(api, BOB)
    assert api.lease
    assert api.lease["spec"]["holderIdentity"] == ALICE.id


def test_other_api_errors_are_raised(monkeypatch: pytest.MonkeyPatch) -> None:
    api = LeaseApi()

    def forbidden(_path: str, _body: object) -> None:
        raise ApiError("no", status=403)

    monkeypatch.setattr(api, "create", forbidden)
    with pytest.raises(ApiError, match="no"):
        run_lease.acquire_or_renew(api, ALICE)


@pytest.mark.parametrize("spec", [{}, {"holderIdentity": "x:1:y"}, {"holderIdentity": "x", "renewTime": "soon"}])
def test_a_lease_without_an_end_is_ignored(spec: dict[str, str]) -> None:
    now = datetime(2026, 1, 1, tzinfo=timezone.utc)
    step = run_lock.decide_lease({"metadata": {"resourceVersion": "7"}, "spec": spec}, BOB, now)
    assert step.body
    assert step.body["metadata"]["resourceVersion"] == "7"


@dataclass
class Held:
    """A run and its lock process. All runs share one clock."""

    run: RunIdentity
    token: int = 0
    confirmed: datetime | None = None
    over: bool = False
    tokens: list[int] = field(default_factory=list)

    def hold(self, api: LeaseApi) -> None:
        if self.over:
            return
        asked = api.time
        step = run_lease.acquire_or_renew(api, self.run, self.token)
        if step.body is not None:
            assert self.token in (0, step.token)
            self.token, self.confirmed = step.token, asked
        elif self.token:
            self.over = True

    def relies(self, now: datetime) -> bool:
        return not self.over and bool(
            self.confirmed and now - self.confirmed < timedelta(seconds=run_lock.TRUST_SECONDS)
        )


STEPS = st.lists(
    st.tuples(
        st.sampled_from(["hold", "race", "back", "wait"]), st.integers(0, 2), st.integers(0, 2), st.floats(0, 40)
    ),
    max_size=40,
)


@given(steps=STEPS)
def test_two_runs_never_hold_the_lock_at_once_and_the_token_only_grows(
    steps: list[tuple[str, int, int, float]],
) -> None:
    api = LeaseApi()
    runs = [Held(RunIdentity(f"user@host{number}:{number}:x")) for number in range(3)]
    token = 0
    for kind, one, other, seconds in steps:
        if kind == "wait":
            api.clock.sleep(seconds)
        elif kind == "back":
            run_lease.release(api, runs[one].run)
            runs[one].over = True
        else:
            if kind == "race" and one != other:
                api.meanwhile = partial(runs[other].hold, api)
            runs[one].hold(api)
            api.meanwhile = None  # a run that has lost the lock makes no more requests
        relying = [held for held in runs if held.relies(api.time)]
        assert len(relying) <= 1
        now = int(((api.lease or {}).get("spec") or {}).get("leaseTransitions") or 0)
        assert now >= token
        token = now
    held_by = {held.token for held in runs if held.token}
    assert len(held_by) == len([held for held in runs if held.token]), "no token was given twice"


MINE = {"run": BOB.id, "playbook": "site.yml", "place": "here", "cluster": "https://192.0.2.100:6443"}
RUNNING = "bob@ci:21:cccc"


@pytest.mark.parametrize(
    ("other", "free"),
    [
        ({}, False),
        ({"run": BOB.id}, True),
        ({"until": 1000.0}, True),
        ({"place": "here"}, True),
        ({"place": "here", "cluster": "https://192.0.2.200:6443"}, True),
        ({"place": "here", "cluster": "https://192.0.2.200:6443", "run": RUNNING}, False),
    ],
)
def test_a_lock_file_refuses_others_until_it_expires_or_its_run_has_ended(other: dict[str, object], free: bool) -> None:
    claim = {**MINE, "run": ALICE.id, "place": "there", "since": 0.0, "until": 1000.5, **other}
    holder = run_lock.lock_file_holder(claim, {**MINE, "running": [BOB.id, RUNNING]}, now=1000.0)
    assert (holder is None) == free
    if holder:
        assert (holder.run, holder.since, holder.until) == (
            claim["run"],
            "1970-01-01T00:00:00Z",
            "1970-01-01T00:16:40Z",
        )


def test_holder_as_text() -> None:
    assert run_lock.lock_file_holder(None, MINE, 0) is None
    assert str(run_lock.LockHolder("unknown", since="unknown")).startswith(
        "unknown (process unknown), playbook unknown"
    )
    error = run_lock.refused_error(run_lock.LockHolder(ALICE.id, "site.yml", "now"), "here", "wait")
    assert "nothing was changed. Where: here. Found: alice@laptop (process 10), playbook site.yml, since now." in str(
        error
    )
