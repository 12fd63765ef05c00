# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The eviction guard's token is kept valid, and its state reaches verify."""

from __future__ import annotations

import json
from contextlib import AbstractContextManager, nullcontext
from dataclasses import asdict
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.units import EVICTION_GUARD, EVICTION_GUARD_STATUS
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.health_probes import read_guard_status
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import eviction_guard_supervisor as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.eviction_guard_supervisor import GuardStatus
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.eviction_guard_worker import (
    GuardAccess,
    GuardReport,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.checks import HostResults, check_eviction_guard
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.guard_switch import wants_eviction_guard
from tests.unit.doubles.api import ApiRequest, FakeApi


class ControlPlane:
    """The supervisor's surroundings: an API server that issues numbered tokens, and a guard that uses them."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.server = FakeApi().on("POST */token", self._issue)
        self.issued, self.repairs, self.now = 0, 0, 1000
        self.valid: set[str] = set()
        self.accepts_tokens, self.has_dead_webhook = True, False
        self.supervisor = subject.Supervisor(self, self._check)
        monkeypatch.setattr(subject.guard_account, "create_account", self._repair)

    def _issue(self, _request: ApiRequest) -> dict[str, Any]:
        self.issued += 1
        self.valid.add(str(self.issued))
        return {"status": {"token": str(self.issued)}}

    def _repair(self, _api: KubeApi) -> None:
        if self.has_dead_webhook:
            raise ApiError("A webhook is down", status=500)
        self.repairs += 1

    def _check(self, access: GuardAccess) -> GuardReport:
        return GuardReport("Up.", needs_token=not (self.accepts_tokens and access.token in self.valid))

    def access(self) -> GuardAccess:
        return GuardAccess("https://192.0.2.10:6443", "https://192.0.2.21:6443")

    def api(self) -> AbstractContextManager[KubeApi]:
        return nullcontext(self.server)

    def failures(self, seconds: int) -> list[str]:
        times, self.now = range(self.now, self.now + seconds, 5), self.now + seconds
        return [status.text for status in map(self.supervisor.run_once, times) if status.is_failing]


@pytest.fixture
def plane(monkeypatch: pytest.MonkeyPatch) -> ControlPlane:
    return ControlPlane(monkeypatch)


def test_a_healthy_cluster_gets_only_token_requests(plane: ControlPlane) -> None:
    assert not plane.failures(7200)
    assert (plane.issued, plane.repairs) == (4, 1)


def test_a_rejected_token_is_replaced_at_the_next_check(plane: ControlPlane) -> None:
    plane.failures(100)
    plane.valid.clear()
    assert not plane.failures(10)
    assert (plane.issued, plane.repairs) == (2, 2)


def test_a_guard_that_starts_while_a_webhook_is_down_gets_a_token(plane: ControlPlane) -> None:
    plane.has_dead_webhook = True
    assert not plane.failures(300)
    plane.has_dead_webhook = False
    assert not plane.failures(600)
    assert plane.repairs == 1


def test_tokens_that_never_work_are_reported(plane: ControlPlane) -> None:
    plane.accepts_tokens = False
    assert not plane.failures(60)
    assert plane.failures(5)
    plane.accepts_tokens = True
    assert not plane.failures(5)


def test_a_failing_renewal_is_reported_long_before_the_token_expires(plane: ControlPlane) -> None:
    plane.failures(5)
    plane.server.down = True
    assert not plane.failures(2390)
    assert "Its credential cannot be renewed" in plane.failures(10)[0]
    plane.server.down = False
    plane.failures(15)
    assert not plane.failures(5)


@pytest.mark.parametrize(
    ("status", "age", "expected"),
    [
        (GuardStatus("Up."), 4, ""),
        (GuardStatus("Up."), 200, "its last check was 200 s ago"),
        (GuardStatus("Down.", extended=2), 4, "it is extending Leases"),
        (GuardStatus("Expired.", extended=1, is_failing=True), 4, "it cannot prevent evictions: Expired."),
    ],
)
def test_verify_shows_what_the_guard_is_doing(tmp_path: Path, status: GuardStatus, age: int, expected: str) -> None:
    host, path = Host(str(tmp_path)), tmp_path / EVICTION_GUARD_STATUS.lstrip("/")
    assert read_guard_status(host, 0) is None
    path.parent.mkdir(parents=True)
    path.write_text(json.dumps({**asdict(status), "monotonic": 500}))
    facts = {
        "units": {EVICTION_GUARD: {"active": "active"}},
        "kubernetes": {"manifests": {"kube-apiserver": {}}},
        "health": {"eviction_guard": read_guard_status(host, 500 + age)},
    }
    rows = check_eviction_guard(HostResults({"cp1": facts}))
    assert [row.found[: len(expected)] for row in rows] == ([expected] if expected else [])


@pytest.mark.parametrize(("value", "wanted"), [("false", True), (True, False)])
def test_local_proxies_need_no_guard(value: object, wanted: bool) -> None:
    assert wants_eviction_guard(["cp1"], {"cp1": {"kube_local_proxy": value}}) is wanted
