# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Renewal timer runs: what changes when the lock, the safety check or the API blocks a renewal."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.host_renewal_plan import (
    HostRenewalPlan,
    RenewalFacts,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.host_renewal_run import RenewalRunner
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.timer_kubelets import ApprovalReport
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.timer_plan import (
    MANUAL_COMMAND,
    TIMER_STAGES,
    TimerConfig,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.timer_report import journal_lines
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.timer_run import Documents, run
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock.lock import LockHolder
from tests.unit.doubles.clock import FakeClock
from tests.unit.fake_renewal_host import NOW, PODS, STACKED, FakeRenewalHost

CONFIG = TimerConfig("cp1", STACKED, "192.0.2.21", ("https://192.0.2.10:6443",), wait_minutes=1)
ALICE = LockHolder("alice@laptop:10:aaaa", "upgrade.yml", "now", "later")
BOB = LockHolder("bob@ci:20:bbbb", "recover_quorum.yml", "now", "later")


@dataclass
class FakeTimerHost:
    fake: FakeRenewalHost = field(default_factory=FakeRenewalHost)
    locked: int = 0  # number of checks during which another run holds the cluster lock
    refused: str = ""  # the reason that the safety check gives
    api_down: bool = False
    claimed: int = 0  # number of checks during which another run holds the host
    validity: str = "8760h"
    done: list[str] = field(default_factory=list)
    kubelets: ApprovalReport = field(default_factory=ApprovalReport)
    clock: FakeClock = field(default_factory=FakeClock)

    def now(self) -> datetime:
        return NOW

    def facts(self) -> RenewalFacts:
        return self.fake.facts()

    def start_stopped_pods(self) -> None:
        self.done.append("start pods")
        self.fake.stopped_pods, self.fake.marker = (), ""

    def claimant(self) -> LockHolder | None:
        self.claimed -= 1
        return BOB if self.claimed >= 0 else None

    def lock(self) -> FakeTimerHost:
        return self

    def acquire(self) -> LockHolder | None:
        if self.api_down:
            raise UnreachableError("No API endpoint answered", found="connection refused")
        self.locked -= 1
        if self.locked >= 0:
            return ALICE
        self.done.append("lock")
        return None

    def release(self) -> None:
        self.done.append("release")

    def documents(self) -> Documents:
        return [{"kind": "ClusterConfiguration", "certificateValidityPeriod": self.validity}]

    def check_restart(self, restarts: Sequence[str]) -> None:
        self.done.append(f"gate {' '.join(restarts)}".strip())
        if self.refused:
            raise RefusedError(f"It is not safe to {self.refused}", next_step="Fix it")

    def renew(self, plan: HostRenewalPlan, documents: Documents) -> None:
        assert documents
        self.done.append("renew")
        RenewalRunner(self.fake, 60.0, clock=lambda: 0.0).run(plan, TIMER_STAGES)

    def wait_until_stable(self) -> None:
        self.done.append("settle")

    def approve_kubelets(self) -> ApprovalReport:
        return self.kubelets

    def run(self) -> Any:
        return run(self, CONFIG, self.clock.now, self.clock.sleep)


GATE = f"gate {' '.join(PODS)}"
WHOLE = ["lock", GATE, "renew", "settle", "release"]


@pytest.mark.parametrize(
    ("days", "more", "result", "done", "text"),
    [
        (200, {}, "nothing", [], ""),
        (200, {"api_down": True, "refused": "restart"}, "nothing", [], ""),
        (10, {}, "renewed", WHOLE, ""),
        (10, {"locked": 2}, "renewed", WHOLE, ""),
        (10, {"locked": 99}, "later", ["release"], "alice@laptop"),
        (10, {"refused": "restart cp1 now"}, "failed", ["lock", GATE, "release"], "not safe to restart cp1 now"),
        (10, {"api_down": True}, "failed", ["release"], "cannot tell whether another run"),
        (10, {"claimed": 2, "locked": 1}, "renewed", WHOLE, ""),
        (10, {"claimed": 99, "api_down": True}, "later", ["release"], "bob@ci"),
        (-1, {"api_down": True}, "failed", [], "expired, and the safety checks need valid certificates"),
        (-1, {}, "failed", [], "expired, and the safety checks need valid certificates"),
    ],
)
def test_result_and_changes(days: float, more: dict[str, Any], result: str, done: list[str], text: str) -> None:
    host = FakeTimerHost(FakeRenewalHost(left=timedelta(days=days)), **more)
    before = host.facts()
    report = host.run()
    assert (report.result, host.done) == (result, done)
    assert text in report.reason
    if result != "renewed":
        assert host.fake.changes == []
        assert host.facts() == before
    if result == "failed":
        assert str(MANUAL_COMMAND) in report.reason, "an error names the way that always works"


@pytest.mark.parametrize(
    ("days", "more"), [(200, {}), (10, {}), (10, {"locked": 99}), (10, {"refused": "restart"}), (-1, {})]
)
def test_kubelets_are_approved_whatever_becomes_of_the_renewal(days: float, more: dict[str, Any]) -> None:
    refusal = ApprovalReport(("Did not approve",), failed=True)
    report = FakeTimerHost(FakeRenewalHost(left=timedelta(days=days)), kubelets=refusal, **more).run()
    assert report.failed
    assert journal_lines(report, ())[-1] == "Did not approve"


def test_second_run_has_nothing_to_do() -> None:
    host = FakeTimerHost()
    assert host.run().result == "renewed"
    ports = {one.location.port: one.serial for one in host.facts().certificates if one.location.port}
    assert host.fake.in_use == ports
    host.done.clear()
    assert (host.run().result, host.done) == ("nothing", [])


def test_plans_again_once_it_has_the_lock() -> None:
    host = FakeTimerHost(locked=1)
    host.clock.on_sleep = lambda: host.fake.run(TIMER_STAGES)
    assert (host.run().result, host.done) == ("nothing", ["lock", "release"])


def test_validity_is_read_from_the_cluster() -> None:
    """Otherwise one-month certificates would be renewed every night."""
    host = FakeTimerHost(FakeRenewalHost(left=timedelta(days=20)), validity="720h")
    assert (host.run().result, host.done) == ("nothing", ["lock", "release"])


@pytest.mark.parametrize("api_down", [True, False])
def test_interrupted_renewal_starts_its_pods_without_the_lock(api_down: bool) -> None:
    """One of the stopped pods may be the only API server."""
    host = FakeTimerHost(FakeRenewalHost(left=timedelta(days=200)), api_down=api_down)
    host.fake.stopped_pods, host.fake.marker = ("kube-apiserver",), "renew"
    assert (host.run().result, host.done) == ("nothing", ["start pods"])


def test_pods_stopped_by_a_recovery_are_not_touched() -> None:
    host = FakeTimerHost(FakeRenewalHost(left=timedelta(days=200)))
    host.fake.stopped_pods = ("etcd",)
    report = host.run()
    assert (report.result, host.done) == ("failed", [])
    assert "stopped by an interrupted recovery" in report.reason


@pytest.mark.parametrize("starts_while_waiting", [False, True])
def test_renewal_is_postponed_during_a_ca_rotation(monkeypatch: pytest.MonkeyPatch, starts_while_waiting: bool) -> None:
    host = FakeTimerHost(locked=1)
    soon = NOW + timedelta(days=10)
    due = replace(host.facts(), certificates=tuple(replace(one, expires=soon) for one in host.facts().certificates))
    monkeypatch.setattr(
        host, "facts", lambda: replace(due, is_rotating=host.clock.time > 0 or not starts_while_waiting)
    )
    report = host.run()
    assert (report.result, report.failed) == ("rotating", False)
    assert host.done == (["lock", "release"] if starts_while_waiting else [])
