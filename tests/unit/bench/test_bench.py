# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The benchmark's arithmetic and its report: a failure or a missed goal must never look like a success."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from bench import reruns, stats, store, vrrp
from bench.cluster import MeasuredRun, error_lines, parse_phases
from bench.document import sections_of
from bench.goals import Goal
from bench.recorded import parse
from bench.report import SECTIONS, SUMMARY, TARGET, render, summary, write
from bench.tables import figure_row
from docs.reference import figures
from lab.errors import LabError
from tests.unit.doubles.clock import FakeClock

MACHINE = {"cores": 2, "memory_gib": 24, "processor": "p", "kernel": "6.1", "system": "Debian", "python": "3.11"}


def results(name: str, *runs: dict[str, Any]) -> dict[str, Any]:
    return {"name": name, "command": "python3 -m bench", "date": "2026-01-01", "machine": MACHINE, "runs": list(runs)}


def site(pair: int, wall: float, **more: Any) -> dict[str, Any]:
    return {
        "kind": "site",
        "pair": pair,
        "wall": wall,
        "failed": False,
        "calls": {"worker": 24},
        "skip_share": 0.05,
        **more,
    }


def second(pair: int, wall: float, changed: int = 0, restarted: tuple[str, ...] = ()) -> dict[str, Any]:
    run = site(pair, wall, totals={"changed": changed}, restarted=list(restarted))
    return {**run, "kind": "second", "calls": {"worker": 9}}


def baseline(pair: int, wall: float) -> dict[str, Any]:
    return {"kind": "baseline", "pair": pair, "wall": wall, "failed": False, "phases": {"verified": wall}}


def test_ratio_is_the_median_of_the_pairs() -> None:
    assert stats.ratio([(120, 100), (300, 100), (110, 100)]) == 1.2
    assert stats.ratio([]) is None
    assert stats.median([]) is None


def test_restarted_names_each_process_that_changed() -> None:
    before = {"cp1": {"etcd": [(5, 100)], "kubelet": [(7, 90)], "haproxy": [(1, 1), (2, 2)]}}
    assert stats.restarted(before, before) == []
    after = {"cp1": {"etcd": [(5, 101)], "kubelet": [(7, 90)], "haproxy": [(2, 2), (1, 1)]}}
    assert stats.restarted(before, after) == ["cp1: etcd"]
    assert stats.restarted(before, {"cp1": {"kubelet": [(7, 90)], "haproxy": [(1, 1)]}}) == [
        "cp1: etcd",
        "cp1: haproxy",
    ]
    assert stats.restarted({}, {"w1": {"kubelet": [(1, 1)]}}) == ["w1: kubelet"]


def test_processes_are_the_same_after_a_round_through_json() -> None:
    found = stats.parse_processes("kubelet 30 400\nhaproxy 9 80\nhaproxy 8 79\n")
    assert found == {"haproxy": [(8, 79), (9, 80)], "kubelet": [(30, 400)]}


def test_most_calls_takes_the_worst_host_of_a_group() -> None:
    report = {"hosts": {"w1": {"remote_calls": 9}, "w2": {"remote_calls": 12}, "w10": {"remote_calls": 99}}}
    assert stats.most_calls(report, {"worker": ["w1", "w2"], "lb": ["lb1"]}) == {"worker": 12, "lb": 0}


def test_changed_tasks_are_named() -> None:
    tasks = [
        {"role": "containerd", "name": "Configure", "changed": 2},
        {"role": "kubelet", "name": "Same", "changed": 0},
    ]
    assert stats.changed_tasks({"tasks": tasks}) == ["containerd: Configure"]


def test_phases_are_read_from_the_baseline_output() -> None:
    assert parse_phases("noise\nphase   12.5 machines prepared\nphase  100.0 verified\n") == {
        "machines prepared": 12.5,
        "verified": 100.0,
    }


def test_last_words_begin_with_what_went_wrong() -> None:
    text = "\n".join(["TASK [x]", "fatal: [cp2]: FAILED!", *(f"line {number}" for number in range(40)), "", "  "])
    assert error_lines(text)[0] == "fatal: [cp2]: FAILED!"
    assert error_lines(text)[-1] == "line 39"


@pytest.mark.parametrize(("value", "met"), [(1.3, "yes"), (1.31, "**no**"), (0, "yes"), (None, "-")])
def test_a_goal_is_met_up_to_its_value(value: float | None, met: str) -> None:
    assert figure_row(Goal("ratio", 1.3), value)[-1] == met


def test_report_of_good_runs() -> None:
    runs = [run for pair in range(3) for run in (site(pair, 40.0), baseline(pair, 50.0), second(pair, 8.0))]
    runs[0]["cpu_seconds"] = 70
    text = render({"site": results("site", *runs)})
    assert "| site.yml / baseline.sh, median of the pairs | 0.8 | - | - |" in text
    assert "| site.yml | 70 | 35 |" in text
    assert "| second run, tasks that changed something, most | 0 | ≤ 0 | yes |" in text
    assert "Failed runs: none of 9." in text
    assert (
        "Not measured yet: small, scale, reruns, rolling, pod-startup, join, sources, upgrades, faults, operations, "
        "cilium, failover, vrrp, pods." in text
    )


def test_a_part_without_raw_figures_keeps_its_section() -> None:
    text = TARGET.read_text()
    assert render({}, text) == text, "the document in the tree is the one that a clone writes"
    old = render({"site": results("site", site(0, 60.0), baseline(0, 50.0)), "vrrp": results("vrrp")})
    new = render({"site": results("site", site(0, 90.0), baseline(0, 50.0))}, old)
    assert sections_of(new)["vrrp"] == sections_of(old)["vrrp"]
    assert "| 1 | 60.0 | 50.0 | 1.20 |" in old
    assert "| 1 | 90.0 | 50.0 | 1.80 |" in new
    assert "60.0" not in new
    unmeasured = (
        "small, scale, reruns, rolling, pod-startup, join, sources, upgrades, faults, operations, cilium, "
        "failover, pods"
    )
    assert f"Not measured yet: {unmeasured}." in new


def test_the_slowest_failover_decides_its_goal() -> None:
    run = {"node": "w1", "toleration": 45, "noticed": 50.0, "failed": False}
    runs = [{**run, "number": number, "seconds": seconds} for number, seconds in enumerate((98.0, 99.0, 121.0))]
    text = render({"failover": results("failover", *runs)})
    assert "elsewhere, median | 99 s | ≤ 120 s | yes |" in text
    assert "elsewhere, most | 121 s | ≤ 120 s | **no** |" in text


def test_the_join_rate_is_compared_with_the_limit_of_the_cores() -> None:
    run = {"kind": "join", "failed": False, "workers": 20, "wall": 400.0, "cpu_seconds": 600, "roles": {"kubelet": 9.6}}
    text = render({"join": results("join", run)})
    assert "| 20 | 400.0 | 3.0 | 30 | 4.0 |" in text
    assert "| 400 s | ≤ 24 s (50 workers per minute) | **no** |" in text


def rerun(kind: str, wall: float, controller: float = 4.0) -> dict[str, Any]:
    return {"kind": kind, "failed": False, "wall": wall, "controller_seconds": controller, "cpu_seconds": 9}


def test_reruns_are_compared_with_the_last_release_and_with_the_current_site() -> None:
    runs = [rerun("older site", 10.0), *(rerun("site", wall, 5.0) for wall in (7.0, 7.5, 30.0)), rerun("reboot", 12.0)]
    runs += [rerun("older status", 5.0), rerun("status", 5.5, 2.0)]
    runs.append({"kind": "site", "failed": True, "wall": 60.0, "error": "the run changed something"})
    text = render({"reruns": {**results("reruns", *runs), "old": "b23d1f26"}})
    assert "| site, wall time / b23d1f26 | 0.75 | ≤ 1 | yes |" in text
    assert "| status, wall time / b23d1f26 | 1.1 | ≤ 1 | **no** |" in text
    assert "| reboot --check / site | 1.6 | ≤ 1.5 | **no** |" in text
    assert "| upgrade --check / site | not measured |" in text
    assert "Failed runs: 1 of 8" in text
    published = [one for topic in figures.topics().values() for one in topic["figures"] if one["from"][1] == "reruns"]
    shown = [figures.value(figure, parse(text)["reruns"]).split()[0] for figure in published]
    assert shown == ["0.75", "1.25", "1.10", "0.50"]


def fake_reruns(folder: Path, monkeypatch: pytest.MonkeyPatch, old_status: int) -> list[tuple[str, str]]:
    """Make `folder` an older checkout whose runs exit with this status. Returns the list that records all runs."""
    runs = []

    def timed(argv: list[str], log: Path, _environment: object, cwd: Path, idle: float) -> MeasuredRun:
        is_old = cwd == folder.resolve()
        runs.append(("old" if is_old else "new", Path(argv[1]).stem))
        log.parent.mkdir(exist_ok=True)
        log.write_text("Finished: 7 hosts; no changes")
        return MeasuredRun(1.0, old_status if is_old else 0, ["the last line"], idle)

    (folder / ".venv/bin/ansible-playbook").mkdir(parents=True)
    monkeypatch.setattr(reruns, "timed", timed)
    monkeypatch.setattr(reruns, "idle_share", lambda _seconds: 0.7)
    monkeypatch.setattr(reruns, "output", lambda _argv: "bb5b03f8\n")
    monkeypatch.setattr(reruns, "WORK", folder)
    monkeypatch.setattr(reruns, "Results", lambda name, command: store.Results(name, command, folder))
    return runs


def test_reruns_alternate_and_settle_after_each_switch(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    runs = fake_reruns(tmp_path, monkeypatch, old_status=0)
    reruns.compare(tmp_path, tmp_path, times=2)
    old, new = ([(which, name) for name in ("site", "site", "status")] for which in ("old", "new"))
    assert runs[:12] == [*old, *new, *new[1:], *old, ("new", "site")]
    assert runs[12:] == [("new", name) for name in (*reruns.CHECKS, *reruns.REPEATED)]
    stored = store.load("reruns", tmp_path) or {}
    assert [run["kind"] for run in stored["runs"][:4]] == ["older site", "older status", "site", "status"]
    assert "Failed runs: none of 18." in render({"reruns": stored})


def test_reruns_restore_the_cluster_if_the_older_site_fails(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    runs = fake_reruns(tmp_path, monkeypatch, old_status=2)
    with pytest.raises(LabError, match="the last line"):
        reruns.compare(tmp_path, tmp_path, times=1)
    assert runs == [("old", "site"), ("new", "site")]


@pytest.mark.parametrize(
    ("summary_line", "changed"),
    [
        (" 0:08 Finished: 7 hosts; no changes", False),
        (" 0:08 Finished: 7 hosts; changed lb1", True),
        (" 0:08 Finished (check mode): 7 hosts; would change cp1", False),
        ("cp1 : ok=12   changed=0    unreachable=0", False),
        ("cp1 : ok=12   changed=10   unreachable=0", True),
    ],
)
def test_a_rerun_that_changes_something_is_recognized(summary_line: str, changed: bool) -> None:
    assert bool(reruns.CHANGED.search(summary_line)) == changed


def test_the_summary_is_fresh_and_has_one_row_for_each_part() -> None:
    text = SUMMARY.read_text()
    assert text == summary(TARGET.read_text())
    assert [line.split("`")[1] for line in text.splitlines() if line.startswith("| `")] == list(SECTIONS)


def test_the_summary_reports_missed_goals() -> None:
    assert "**missed 1 of " in summary(render({"site": results("site", site(0, 90.0), second(0, 30.0))}))


def test_some_rows_alone_do_not_replace_a_whole_section() -> None:
    few = {**results("site", site(0, 90.0)), "partial": True}
    assert "90.0" in render({"site": few}), "better than nothing"
    old = render({"site": results("site", site(0, 60.0), site(1, 61.0))})
    assert render({"site": few}, old) == old


def test_report_tells_what_went_wrong() -> None:
    bad = {
        "kind": "site",
        "pair": 1,
        "wall": 9.0,
        "failed": True,
        "status": 2,
        "tail": ["fatal: cp2 is gone", "PLAY RECAP"],
    }
    runs = [site(0, 90.0), baseline(0, 50.0), second(0, 30.0, 2, ("cp1: etcd",)), bad]
    text = render({"site": results("site", *runs)})
    assert "| site.yml / baseline.sh, median of the pairs | 1.8 | - | - |" in text
    assert "| second run, tasks that changed something, most | 2 | ≤ 0 | **no** |" in text
    assert "| second run, processes restarted, most | 1 | ≤ 0 | **no** |" in text
    assert "| second run, wall, median | 30 s | ≤ 12 s (5 % of the first run or 12 s) | **no** |" in text
    assert "Failed runs: 1 of 4." in text
    assert "- site 2: fatal: cp2 is gone" in text


def test_a_failed_pair_is_not_a_pair() -> None:
    bad = {**baseline(0, 1.0), "failed": True, "tail": []}
    text = render({"site": results("site", site(0, 60.0), bad)})
    assert "| site.yml / baseline.sh, median of the pairs | not measured |" in text


def unchanged(hosts: int, cpu: float, **more: Any) -> dict[str, Any]:
    run = {"kind": "unchanged", "hosts": hosts, "unreachable": 0, "wall": 150.0, "cpu": cpu, "memory_mib": 700}
    return {**run, "failed": False, **more}


def test_scale_is_judged_by_its_largest_runs() -> None:
    lab = {"kind": "lab", "wall": 9.5, "failed": False}
    text = render({"scale": results("scale", unchanged(10, 9.0), unchanged(1000, 40.0), lab)})
    assert "| 10 | 150.0 | 9.0 | 0.900 | 700 |" in text
    assert "| controller's processor time for each host, most | 0.04 s | ≤ 0.05 s | yes |" in text
    assert "| the lab's seven machines, wall, median | 9.5 s | ≤ 8 s | **no** |" in text
    missed = render({"scale": results("scale", unchanged(1000, 120.0), unchanged(1000, 70.0, unreachable=10))})
    assert "| 0.12 s | ≤ 0.05 s | **no** |" in missed
    assert "| 1,000, 10 of them unreachable | 150.0 | 70.0 | 0.070 | 700 |" in missed


def test_each_result_is_on_disk_at_once(tmp_path: Path) -> None:
    kept = store.Results("site", "python3 -m bench site", tmp_path)
    assert store.load("site", tmp_path) is None
    kept.add(site(0, 40.0))
    first = store.load("site", tmp_path)
    kept.add(baseline(0, 50.0))
    again = store.load("site", tmp_path)
    assert first is not None
    assert again is not None
    assert [len(first["runs"]), len(again["runs"])] == [1, 2]
    write(tmp_path, tmp_path / "details.md", tmp_path / "RESULTS.md")
    assert "| 0.8 |" in (tmp_path / "details.md").read_text()
    assert "| 2 runs completed; 6 not measured |" in (tmp_path / "RESULTS.md").read_text()


def test_the_curve_of_the_advert_interval_tells_gaps_moves_and_failures() -> None:
    shared = {"processes": 16, "stress_seconds": 60.0}
    good = {**shared, "interval": 0.2, "gaps": [0.7, 0.9, 0.8], "false_failovers": 2, "failed": False}
    bad = {**shared, "interval": 0.5, "failed": True, "error": "nobody took over"}
    text = render({"vrrp": results("vrrp", good, bad)})
    assert "| 0.2 | 0.8 | 0.9 | 0.70, 0.90, 0.80 | 2 |" in text
    assert "Failed runs: 1 of 2." in text
    assert "adverts every 0.5 s" in text
    assert "nobody took over" in text


def test_sources_are_compared_by_their_medians() -> None:
    def of(kind: str, first: float, problem: str = "") -> dict[str, Any]:
        fetched = {"cp1": 500.0, "cp2": 326.4, "cp3": 326.0, "w1": 215.2}
        spent = {"all hosts": 60.0, "clock": 25.0, "alone": 3.4}
        more = {"failed": bool(problem), "error": problem} if problem else {"failed": False}
        return {"kind": kind, "number": 0, "first": first, "second": 15.0, "fetched": fetched, "imports": spent, **more}

    runs = [of("bundle", 140.0), of("bundle", 150.0), of("public", 9.0, "packets tried to leave the lab")]
    text = render({"sources": results("sources", *runs)})
    assert "| bundle | 2 | 145 | 15 | 500, 326, 326 | 215 | 60 | 25 | 3 |" in text
    assert "- public 1: packets tried to leave the lab" in text


class Balancers:
    """Two load balancers. The second starts responding some time after the first is killed."""

    settings = None

    def __init__(self, clock: FakeClock, after: float) -> None:
        self.clock = clock
        self.after = after
        self.killed = 0.0

    def wait_for_holder(self) -> str:
        return "lb1"

    def answers(self, _timeout: float) -> bool:
        return self.clock.time - self.killed > self.after


def test_a_takeover_lasts_until_somebody_answers(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = FakeClock(100.0)
    monkeypatch.setattr(vrrp, "time", SimpleNamespace(monotonic=clock.now, sleep=clock.sleep))
    started: list[list[str]] = []
    pair: Any = Balancers(clock, 0.25)
    monkeypatch.setattr(vrrp.faults, "kill", lambda _settings, _names: setattr(pair, "killed", clock.time))

    def start(_settings: Any, names: list[str]) -> None:
        # Booting a machine takes longer than any takeover.
        clock.sleep(30)
        started.append(names)

    monkeypatch.setattr(vrrp.faults, "start", start)
    assert vrrp.takeover(pair) == pytest.approx(0.25, abs=0.02)
    pair.after = 60.0
    with pytest.raises(LabError, match="Nothing answered at the VIP"):
        vrrp.takeover(pair)
    assert started == [["lb1"], ["lb1"]], "the machine is put right in any case"
