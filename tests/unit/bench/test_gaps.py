# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The availability method: only a stalled host invalidates a run, and no valid run is dropped."""

from __future__ import annotations

import json
import os
import time
from pathlib import Path
from typing import Any

import pytest

from bench import faults, gaps, store
from bench.recorded import parse
from bench.report import render, verdict
from lab import probe_control
from lab.errors import LabError

FOLLOWER = faults.SCENARIOS[0]


def stream(gap: float, after: float) -> dict[str, float]:
    return {"longest_gap": gap, "longest_gap_after": after}


def controlled(folder: Path, stalled: tuple[float, float], starved: float = 0.0) -> dict[str, Any]:
    """A run of 20 seconds whose longest gap lasts from second 7 to second 9.5. One node waits `starved` of the time."""
    (folder / "meta.json").write_text(json.dumps({"started": 100.0}))
    moments = [tick / 10 for tick in range(200) if not stalled[0] < tick / 10 < stalled[1]]
    lines = [json.dumps({"at": 100 + at, "starved": {"cp1": 50 + at * starved, "cp2": 70.0}}) for at in moments]
    (folder / probe_control.CONTROL).write_text("\n".join([*lines, ""]))
    return probe_control.with_control(folder, {"probes": {"read/new": stream(0.3, 1), "write/kept": stream(2.5, 7)}})


@pytest.mark.parametrize(
    ("stalled", "seconds", "valid"),
    [
        ((0, 0), 0.0, True),
        ((8.0, 8.5), 0.4, True),
        ((8.0, 8.6), 0.5, False),
        ((6.5, 7.2), 0.6, False),
        ((1.0, 2.0), 0.0, True),
        ((9.6, 11.0), 0.0, True),
    ],
)
def test_only_a_stall_during_the_longest_gap_invalidates_a_run(
    tmp_path: Path, stalled: tuple[float, float], seconds: float, valid: bool
) -> None:
    found = controlled(tmp_path, stalled)
    assert (found["host_stall"], found["valid"]) == (seconds, valid)
    assert probe_control.text(found).startswith("valid run" if valid else "invalid run")


@pytest.mark.parametrize(("share", "seconds", "valid"), [(0.5, 0.0, True), (0.55, 0.25, True), (0.7, 1.0, False)])
def test_a_starved_node_invalidates_a_run(tmp_path: Path, share: float, seconds: float, valid: bool) -> None:
    found = controlled(tmp_path, (0, 0), share)
    assert (found["host_stall"], found["valid"]) == (seconds, valid)


def test_the_control_reads_the_pressure_of_each_container(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(probe_control, "CGROUPS", tmp_path)
    for name in ("unified/libpod_parent/libpod-a", "machine.slice/libpod-b.scope", "machine.slice/other"):
        (tmp_path / name).mkdir(parents=True)
        (tmp_path / name / "cpu.pressure").write_text("some avg10=9.0 total=9000000\nfull avg10=1.0 total=2500000\n")
    assert probe_control.starved_seconds() == {"libpod-a": 2.5, "libpod-b.scope": 2.5}


def test_a_run_without_a_control_is_invalid(tmp_path: Path) -> None:
    found = probe_control.with_control(tmp_path, {"probes": {"read/new": stream(0.3, 1)}})
    assert not found["valid"]
    assert "no control" in probe_control.text(found)


def test_the_control_notices_a_blocked_disk(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    delays = [0.0, 0.8, 0.0]
    monkeypatch.setattr(probe_control, "CGROUPS", tmp_path)
    monkeypatch.setattr(os, "fdatasync", lambda _file: time.sleep(delays.pop(0) if delays else 0))
    began = time.monotonic()
    with probe_control.controlled(tmp_path):
        while delays and time.monotonic() < began + 60:
            time.sleep(0.05)
    recorded = [json.loads(line) for line in (tmp_path / probe_control.CONTROL).read_text().splitlines()]
    assert probe_control.stall_during(recorded, began, time.monotonic()) >= probe_control.STALL_SECONDS


def test_the_summary_takes_the_worst_stream_and_dates_its_gap() -> None:
    probes = {"read/new": stream(0.3, 1), "write/kept": stream(2.5, 7), "write/new": stream(1.0, 7)}
    ledger = {"acknowledged": 10, "problems": ["new: 1 acknowledged writes are lost: 4"]}
    report = {"probes": probes, "duration": 40.0, "ledger": ledger, "host_stall": 0.0, "valid": True}
    found = gaps.summarized(report, warm_up=6.5)
    assert (found["gap"], found["gap_of"], found["gap_begins"], found["lost"]) == (2.5, "write/kept", 0.5, 1)


def run(gap: float, *, valid: bool = True, lost: int = 0) -> dict[str, Any]:
    seen = {"gap": gap, "gap_of": "read/new", "gap_begins": 0.0, "seconds": 30, "host_stall": 0.0 if valid else gap}
    return {**seen, "valid": valid, "lost": lost, "acknowledged": 100}


def campaign(folder: Path, monkeypatch: pytest.MonkeyPatch, times: int, *runs: Any) -> str:
    """The recorded section after a campaign that had exactly these runs."""
    pending = list(runs)

    def measure(*_arguments: object) -> Any:
        if isinstance(found := pending.pop(0), Exception):
            raise found
        return found

    monkeypatch.setattr(gaps, "measure", measure)
    monkeypatch.setattr(gaps.health, "heal", lambda _cluster: None)
    results = store.Results("faults", "python3 -m bench faults", folder)
    cluster: Any = None
    gaps.campaign(cluster, results, faults.SCENARIOS, times, [FOLLOWER.name])
    assert not pending
    return render({"faults": results.data})


def test_an_invalid_run_is_repeated_and_a_slow_one_is_kept(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    text = campaign(tmp_path, monkeypatch, 2, run(9.0, valid=False, lost=1), run(0.7), run(2.5))
    assert f"| {FOLLOWER.goal.what} | 2.5 s | ≤ 2 s | **no** | 2 | 1 | 1 of 300 |" in text
    assert "| follower-killed | 30 | 9.0 | read/new | 0.0 | 9.0 | no |" in text


def test_invalid_runs_alone_are_no_result(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    text = campaign(tmp_path, monkeypatch, 1, *[run(0.6, valid=False)] * gaps.ATTEMPTS)
    assert f"| {FOLLOWER.goal.what} | not measured | ≤ 2 s | - | 0 | 3 |" in text
    assert "all goals met" not in verdict(parse(text)["faults"])


def test_a_failed_run_is_reported_and_not_repeated(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    text = campaign(tmp_path, monkeypatch, 1, LabError("cp1 is not ready"))
    assert "- follower-killed 1: cp1 is not ready" in text
    assert all(scenario.goal.what in text for scenario in faults.SCENARIOS)
