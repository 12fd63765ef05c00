# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The availability method: only a stalled host invalidates a run, and no valid run is dropped."""

from __future__ import annotations

import json
import math
import os
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, nullcontext
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from bench import faults, gaps, operations, priority, store
from bench.recorded import parse
from bench.report import render, verdict
from lab import probe_control, serving
from lab.errors import LabError
from lab.settings import load
from lab.shell import wait_for

FOLLOWER = faults.SCENARIOS[0]


def stream(gap: float, after: float) -> dict[str, float]:
    return {"longest_gap": gap, "longest_gap_after": after}


def controlled(folder: Path, stalled: tuple[float, float], starved: float = 0.0) -> dict[str, Any]:
    """A run of 20 seconds whose longest gap lasts from second 7 to 9.5. One process waits `starved` of the time."""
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
def test_a_starved_process_invalidates_a_run(tmp_path: Path, share: float, seconds: float, valid: bool) -> None:
    found = controlled(tmp_path, (0, 0), share)
    assert (found["host_stall"], found["valid"]) == (seconds, valid)


@pytest.mark.parametrize(
    ("stalled", "starved", "seconds"),
    [((0, 0), 0.0, 12.0), ((0, 0), 0.5, 12.0), ((0, 0), 0.8, 4.8), ((3.0, 11.1), 0.0, 4.0), ((14.0, 16.0), 0.0, 12.0)],
)
def test_an_outage_excludes_only_the_time_for_which_the_host_stalled(
    tmp_path: Path, stalled: tuple[float, float], starved: float, seconds: float
) -> None:
    controlled(tmp_path, stalled, starved)
    assert probe_control.longest_outage(tmp_path, [117.0, 101.0, 102.0, 114.0]) == pytest.approx(seconds)


def test_an_api_that_never_answers_is_an_outage(tmp_path: Path) -> None:
    controlled(tmp_path, (0, 0))
    assert probe_control.longest_outage(tmp_path, []) == math.inf


Start = Callable[[str, str], str]


@pytest.fixture
def start(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Start]:
    """Starts a real process with a given name, and returns its PID. Only its cgroup is simulated."""
    monkeypatch.setattr(serving, "PROC", tmp_path / "proc")
    monkeypatch.setattr(serving, "RESCAN_SECONDS", 0.01)
    monkeypatch.setattr(priority, "TOP_LEVEL", tmp_path / "cgroup.procs")
    with ExitStack() as stack:

        def launch(program: str, cgroup: str) -> str:
            path = Path(tempfile.mkdtemp(dir=tmp_path), program)
            path.symlink_to("/bin/sleep")
            process = stack.enter_context(subprocess.Popen([path, "300"]))
            stack.callback(process.kill)
            folder = serving.PROC / str(process.pid)
            folder.mkdir(parents=True)
            (folder / "cgroup").write_text(f"1:cpu:/\n0::/{cgroup}\n")
            return folder.name

        yield launch


def test_the_control_reads_only_the_pressure_of_servers_on_nodes(
    start: Start, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    root = tmp_path / "cgroup"
    monkeypatch.setattr(probe_control, "HIERARCHIES", (root / "unified", root))
    cgroups = {
        "etcd": "libpod_parent/libpod-aa/kubepods.slice/etcd.scope",
        "keepalived": "machine.slice/libpod-bb.scope/container/keepalived.service",
        "etcdctl": "libpod_parent/libpod-aa/system.slice/ssh.service",
        "haproxy": "system.slice/haproxy.service",
    }
    pids = {program: start(program, cgroup) for program, cgroup in cgroups.items()}
    for cgroup in cgroups.values():
        (root / cgroup).mkdir(parents=True)
        (root / cgroup / "cpu.pressure").write_text("some avg10=9.0 total=9000000\nfull avg10=1.0 total=2500000\n")
    found = probe_control.starved_seconds(probe_control.pressure_files())
    assert found == {pids["etcd"]: 2.5, pids["keepalived"]: 2.5}


def prioritized() -> set[str]:
    return {path.parent.name for path in serving.PROC.glob("*/autogroup")}


@pytest.fixture
def machines(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """The IDs of the lab's containers. While there are none, podman fails."""
    identifiers = ["aa"]

    def containers(_settings: object) -> dict[str, Any]:
        if not identifiers:
            raise LabError("podman ps failed")
        return {name: SimpleNamespace(identifier=name) for name in identifiers}

    monkeypatch.setattr(priority, "containers", containers)
    return identifiers


@pytest.mark.usefixtures("machines")
def test_only_the_servers_of_this_lab_get_priority(start: Start) -> None:
    priority.TOP_LEVEL.touch()
    etcd = start("etcd", "libpod-aa/etcd.scope")
    start("kubelet", "libpod-aa/kubelet.service")
    start("etcd", "libpod-bb/etcd.scope")
    with priority.prioritizing(load({})):
        assert (prioritized(), priority.TOP_LEVEL.read_text()) == ({etcd}, etcd)
        api = start("kube-apiserver", "libpod-aa/api.scope")
        wait_for("the new API server", lambda: prioritized() == {etcd, api}, 60, pause=0.01)


def test_a_new_machine_gets_priority_after_podman_has_failed(start: Start, machines: list[str]) -> None:
    priority.TOP_LEVEL.touch()
    etcd = start("etcd", "libpod-cc/etcd.scope")
    machines.clear()
    with priority.prioritizing(load({})):
        assert not prioritized()
        machines.append("cc")
        wait_for("the new machine's etcd", lambda: prioritized() == {etcd}, 60, pause=0.01)


@pytest.mark.usefixtures("machines")
def test_no_process_is_moved_with_cgroup_v2(start: Start) -> None:
    start("etcd", "libpod-aa/etcd.scope")
    with priority.prioritizing(load({})):
        assert not prioritized()
    assert not priority.TOP_LEVEL.exists()


def test_a_run_without_a_control_is_invalid(tmp_path: Path) -> None:
    found = probe_control.with_control(tmp_path, {"probes": {"read/new": stream(0.3, 1)}})
    assert not found["valid"]
    assert "no control" in probe_control.text(found)


def test_the_control_notices_a_blocked_disk(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    delays = [0.0, 0.8, 0.0]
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
    text = campaign(tmp_path, monkeypatch, 2, run(9.0, valid=False, lost=1), run(0.7), run(3.5))
    assert f"| {FOLLOWER.goal.what} | 3.5 s | ≤ 3 s | **no** | 2 | 1 | 1 of 300 |" in text
    assert "| follower-killed | 30 | 9.0 | read/new | 0.0 | 9.0 | no |" in text


def test_the_worst_patient_client_has_its_own_row_and_limit(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    patients = {"read/patient-1": stream(0.2, 1), "read/patient-2": stream(4.2, 7), "write/patient-1": stream(7.1, 7)}
    report = {"probes": {"read/new": stream(1.1, 7)}, "patient_probes": patients, "duration": 40.0}
    report |= {"ledger": {"acknowledged": 10, "problems": []}, "host_stall": 0.0, "valid": True}
    text = campaign(tmp_path, monkeypatch, 1, gaps.summarized(report, warm_up=6.5))
    assert f"| {FOLLOWER.goal.what} | 1.1 s | ≤ 3 s | yes |" in text
    assert f"| a patient client when {FOLLOWER.goal.what} | 4.2 s | ≤ 4 s | **no** |" in text
    assert "| follower-killed | 4.2 | 7.1 |" in text


def test_invalid_runs_alone_are_no_result(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    text = campaign(tmp_path, monkeypatch, 1, *[run(0.6, valid=False)] * gaps.ATTEMPTS)
    assert f"| {FOLLOWER.goal.what} | not measured | ≤ 3 s | - | 0 | 3 |" in text
    assert "all goals met" not in verdict(parse(text)["faults"])


def test_a_failed_run_is_reported_and_not_repeated(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    text = campaign(tmp_path, monkeypatch, 1, LabError("cp1 is not ready"))
    assert "- follower-killed 1: cp1 is not ready" in text
    assert all(scenario.goal.what in text for scenario in faults.SCENARIOS)


WAITED = "during recovery a client waited 3.8 s (expected at most 1 s)"


@pytest.mark.parametrize(
    ("verdict", "reasons", "age", "fails"),
    [
        ("slower", [WAITED], 0, False),
        ("not measured", [f"{WAITED}, but the prober itself paused for 2.0 s"], 0, False),
        ("slower", [WAITED], 600, True),
        ("slower", [WAITED, "not all evicted pods have started on other nodes"], 0, True),
        ("not measured", ["nothing was stopped: a client waited 2.0 s"], 0, True),
        ("failed", ["afterwards verify: failed"], 0, True),
    ],
)
def test_a_drill_fails_the_benchmark_unless_only_its_own_gaps_were_too_long(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, verdict: str, reasons: list[str], age: int, fails: bool
) -> None:
    def play(*_arguments: object) -> None:
        (reports := tmp_path / "inventory" / ".drills").mkdir(parents=True)
        drill = {"at": time.time() - age, "verdict": verdict, "reasons": reasons}
        (reports / "drill.json").write_text(json.dumps({"drill": drill}))
        raise LabError("drill failed")

    monkeypatch.setattr(operations, "play", play)
    (scenario,) = gaps.selected(operations.SCENARIOS, ["worker-lost"])
    cluster: Any = SimpleNamespace(names=operations.ADDED, work=tmp_path)
    with pytest.raises(LabError) if fails else nullcontext():
        scenario.prepare(cluster)()
