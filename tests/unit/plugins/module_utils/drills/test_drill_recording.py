# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The prober's recording determines when a drill ends and what its report says."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.recording import (
    HealthSample,
    Recording,
    health_events,
    measurement,
    parse_health,
    phase_figures,
    pods_started_after,
    visible_gaps,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.watch import WatchRequest, watch_status

MARKS = {"baseline": 0.0, "failure": 30.0, "end": 90.0}


def probes(until: float, *outages: tuple[float, float], silent: bool = False) -> list[dict[str, Any]]:
    """Ten probes per second on a new and on a persistent connection. silent: send none during an outage."""
    found = []
    for number in range(int(until * 10)):
        start = number / 10
        is_out = any(begin <= start < end for begin, end in outages)
        if is_out and silent:
            continue
        for connection in ("new", "kept"):
            outcome = "failed" if is_out else "ok"
            one = {"kind": "read", "connection": connection, "outcome": outcome, "start": start, "end": start + 0.01}
            found.append(one)
    return found


def health(until: float, *problems: tuple[str, float, float], pending: int | None = None) -> list[HealthSample]:
    """One sample per second. Each problem is a node that is NotReady for a while."""
    return [
        HealthSample(
            float(at),
            {"cp1": "", "cp2": ""},
            tuple(name for name, begin, end in problems if begin <= at < end),
            pending,
        )
        for at in range(int(until) + 1)
    ]


def recording(now: float, marks: dict[str, float], *outages: tuple[float, float], **more: Any) -> Recording:
    samples = more.pop("samples", None) or health(now)
    return Recording(0.0, now, marks, probes(now, *outages, **more), samples)


def watch(record: Recording, phase: str, seconds: float = 60.0, limit: float = 10.0) -> tuple[bool, str]:
    status = watch_status(record, WatchRequest(phase, seconds, "cp2", limit))
    return status.finished, status.problem


def test_each_phase_has_its_own_longest_gap() -> None:
    record = recording(110.0, MARKS, (31.0, 33.4), (91.0, 92.1))
    assert [phase_figures(record, phase).gap for phase in MARKS] == [
        pytest.approx(0.1, abs=0.02),
        pytest.approx(2.5, abs=0.02),
        pytest.approx(1.2, abs=0.02),
    ]
    assert not phase_figures(record, "failure").is_own
    assert visible_gaps(record)["read/new"] == [[30.91, 2.5], [90.91, 1.2]]


def test_a_prober_that_slept_is_not_taken_for_an_outage() -> None:
    figures = phase_figures(recording(90.0, MARKS, (40.0, 45.0), silent=True), "failure")
    assert figures.is_own
    assert "the prober itself was too slow" in figures.text()


def test_a_prober_that_never_had_an_answer_measures_one_long_gap() -> None:
    record = Recording(0.0, 8.0, {"baseline": 0.0}, [], [])
    assert phase_figures(record, "baseline").gap == 8.0


def test_a_quiet_start_lasts_its_time() -> None:
    marks = {"baseline": 0.0}
    assert watch(recording(29.0, marks), "baseline", 30) == (False, "")
    assert watch(recording(30.5, marks), "baseline", 30) == (True, "")


def test_clients_or_machines_with_a_problem_allow_no_failure() -> None:
    marks, waits = {"baseline": 0.0}, (5.0, 7.0)
    assert watch(recording(31.0, marks, waits), "baseline", 30) == (False, ""), "another try"
    assert watch(recording(38.0, marks, waits), "baseline", 30) == (True, ""), "30 s without a wait"
    finished, problem = watch(recording(91.0, marks, waits, (40.0, 43.0), (69.0, 71.0)), "baseline", 30)
    assert finished
    assert "before the drill started" in problem
    unwell = recording(90.5, marks, samples=health(90.5, ("w1", 25, 99)))
    assert watch(unwell, "baseline", 30) == (True, "w1 is not Ready")


@pytest.mark.parametrize("phase", ["baseline", "end"])
@pytest.mark.parametrize(("rate", "missed", "quiet"), [(1, 0, True), (1, 2, False), (2, 0, True), (2, 2, False)])
def test_a_low_request_rate_is_not_mistaken_for_waiting_clients(
    phase: str, rate: int, missed: int, quiet: bool
) -> None:
    starts = [number / rate for number in range(95 * rate) if not 90 * rate <= number < 90 * rate + missed]
    sent = [
        {"kind": "read", "connection": "new", "outcome": "ok", "start": start, "end": start + number % 2 / 10}
        for number, start in enumerate(starts)
    ]
    marks = MARKS | {"end": 60.0} if phase == "end" else {"baseline": 0.0}
    finished, problem = watch(Recording(0.0, 94.5, marks, sent, health(95), rate), phase, 30)
    assert (finished, problem == "") == (True, quiet), problem


def test_the_failure_lasts_as_planned() -> None:
    marks = {"baseline": 0.0, "failure": 30.0}
    assert watch(recording(80.0, marks, (31.0, 34.0)), "failure") == (False, "")
    assert watch(recording(90.1, marks, (31.0, 34.0)), "failure") == (True, "")


def test_it_ends_at_once_when_clients_wait_too_long() -> None:
    marks = {"baseline": 0.0, "failure": 30.0}
    assert watch(recording(41.0, marks, (31.5, 99.0)), "failure") == (False, "")
    finished, problem = watch(recording(42.0, marks, (31.5, 99.0)), "failure")
    assert finished
    assert problem == "a client waited 10.6 s (read/kept), and 10 s is the limit"


def test_it_ends_when_a_second_machine_fails_and_not_because_of_its_own() -> None:
    marks = {"baseline": 0.0, "failure": 30.0}
    own = recording(70.0, marks, samples=health(70.0, ("cp2", 31, 99)))
    assert watch(own, "failure") == (False, "")
    short = recording(70.0, marks, samples=health(70.0, ("cp1", 64, 99)))
    assert watch(short, "failure") == (False, ""), "all API servers are unwell while etcd elects"
    second = recording(70.0, marks, samples=health(70.0, ("cp2", 31, 99), ("w1", 50, 99)))
    assert watch(second, "failure") == (True, "a second host failed: w1 is not Ready")


def test_afterwards_everything_has_to_be_well_for_a_while() -> None:
    assert watch(recording(95.0, MARKS), "end", 300) == (False, ""), "too early to say"
    assert watch(recording(101.0, MARKS), "end", 300) == (True, "")
    assert watch(recording(101.0, MARKS, samples=health(101.0, ("cp2", 31, 95))), "end", 300) == (False, "")
    assert watch(recording(106.0, MARKS, samples=health(106.0, ("cp2", 31, 95))), "end", 300) == (True, "")
    late = recording(391.0, MARKS, samples=health(391.0, ("cp2", 31, 999)))
    assert watch(late, "end", 300) == (True, "cp2 is not Ready, 301 s after the drill ended")


def test_a_cluster_that_was_too_slow_for_the_drill_is_left_alone_at_once() -> None:
    assert watch(recording(91.0, {"baseline": 0.0, "end": 90.0}, (80.0, 99.0)), "end", 300) == (True, "")


def test_the_time_between_two_requests_is_not_drawn_as_a_gap() -> None:
    sent = [tick / 3 for tick in range(30) if tick not in (10, 11, 12)]
    found = [{"kind": "read", "connection": "new", "outcome": "ok", "start": at, "end": at} for at in sent]
    assert visible_gaps(Recording(0.0, 10.0, {"baseline": 0.0}, found, (), rate=3)) == {"read/new": [[3.0, 1.33]]}


def test_events_name_machine_and_time() -> None:
    record = recording(110.0, MARKS, samples=health(110.0, ("cp2", 42, 95)))
    assert health_events(record) == [[42.0, "cp2", "is not Ready"], [95.0, "cp2", "is healthy again"]]
    server = parse_health({"at": 1.0, "servers": {"cp1": "refused"}, "nodes": None})
    assert server.problems == {"cp1": "API server: refused"}


def test_pods_that_wait_for_another_node() -> None:
    samples = [HealthSample(float(at), {}, (), 1 + (3 if 31 <= at < 38 else 0)) for at in range(60)]
    assert pods_started_after(recording(60.0, MARKS, samples=samples)) == 7.0
    assert pods_started_after(recording(36.0, MARKS, samples=samples[:36])) is None, "they still wait"
    assert pods_started_after(recording(60.0, MARKS)) is None


def test_the_measurement_counts_from_the_start() -> None:
    record = Recording(100.0, 210.0, {"baseline": 100.0, "failure": 130.0, "end": 190.0}, [], [])
    report = {"started_wall": 1e9, "probes": {"read/new": {"count": 9, "ok": 8}}, "ledger": {"problems": []}}
    found = measurement(record, report)
    assert found["marks"] == {"baseline": 0.0, "failure": 30.0, "end": 90.0}
    assert found["phases"]["failure"]["gap_at"] == 30.0
    assert (found["seconds"], found["requests"]) == (110.0, {"read/new": [9, 8]})
