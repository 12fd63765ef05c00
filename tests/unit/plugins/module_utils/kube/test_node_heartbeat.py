# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a node's kubelet is running: the node is Ready and its Lease is recent by the API's clock."""

from __future__ import annotations

from datetime import datetime, timezone

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node_heartbeat import (
    is_served,
    lease_age,
    lease_ages,
    settled_ages,
    silent_nodes,
)
from tests.unit.doubles.clock import FakeClock

NOW = datetime(2026, 1, 1, 12, 0, 41, tzinfo=timezone.utc)


@pytest.mark.parametrize(
    ("renewed", "age"),
    [
        ("2026-01-01T12:00:00.000000Z", 41.0),
        ("2026-01-01T12:00:40.250000Z", 0.8),
        ("2026-01-01T13:00:00.000000Z", 0.0),
        ("2026-01-01T12:00:00", 41.0),
        ("", None),
        ("yesterday", None),
    ],
)
def test_age(renewed: str, age: float | None) -> None:
    lease = {"metadata": {"name": "w1"}, "spec": {"renewTime": renewed}}
    assert lease_age(lease, NOW) == age
    assert lease_ages([lease], NOW) == {"w1": age}


def test_no_lease_has_no_age() -> None:
    assert lease_age(None, NOW) is None
    assert lease_age({"metadata": {"name": "w1"}}, NOW) is None


@pytest.mark.parametrize(
    ("ready", "age", "served"), [(True, 50.0, True), (True, 50.1, False), (True, None, True), (False, 0.0, False)]
)
def test_served(ready: bool, age: float | None, served: bool) -> None:
    assert is_served(ready, age) is served


class AgeingLeases:
    """Leases that age during a wait. renewed: the time in seconds at which a node's kubelet renews its Lease."""

    def __init__(self, ages: dict[str, float], renewed: dict[str, float] | None = None) -> None:
        self.ages = ages
        self.renewed = renewed or {}
        self.clock = FakeClock()

    def read(self) -> dict[str, float | None]:
        last = {name: -age for name, age in self.ages.items()}
        last |= {name: at for name, at in self.renewed.items() if at <= self.clock.time}
        return {name: self.clock.time - at for name, at in last.items()}


@pytest.mark.parametrize(
    ("age", "renewed", "waited", "served"),
    [
        (300.0, {}, 0, False),  # expired long ago
        (30.0, {}, 21, False),  # lost just now: wait until the Lease has expired
        (30.0, {"w1": 4.0}, 4, True),  # late, but running
        (3.0, {}, 48, False),  # renewed just before it was lost
        (3.0, {"w1": 7.0}, 7, True),
    ],
)
def test_a_lease_is_waited_for(age: float, renewed: dict[str, float], waited: float, served: bool) -> None:
    leases = AgeingLeases({"w1": age, "w10": 20.0}, renewed)
    ages = settled_ages(leases.read, ["w1", "nobody"], leases.clock.sleep)
    assert leases.clock.time == waited
    assert is_served(True, ages["w1"]) is served


def test_a_lease_that_stays_late_is_not_waited_for_without_end() -> None:
    clock = FakeClock()
    assert settled_ages(lambda: {"w1": 20.0}, ["w1"], clock.sleep) == {"w1": 20.0}
    assert clock.time == 52


def test_a_node_without_a_fresh_lease_is_silent() -> None:
    assert silent_nodes(["w2", "w1", "cp1", "w3"], {"cp1": 3.0, "w1": None, "w2": 51.0}) == ["w1", "w2", "w3"]
