"""The fault campaign report includes every result, especially failures."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from bench.store import Results, load
from bench.tables import source_line
from tests.faults.catalog import CAMPAIGNS
from tests.faults.install.sources import imports, is_control_plane_image
from tests.faults.recovery.restore import Timing, comparison
from tests.faults.reports import history, report, summary
from tests.faults.reports.attempts import Attempt
from tests.faults.reports.history import History
from tests.faults.reports.storing import store
from tests.faults.support.campaign import Campaign, Part

MACHINE = {"cores": 2, "processor": "p", "memory_gib": 1.0, "system": "s", "kernel": "k"}
ALL = tuple(range(1, 9))


def step(number: int, problem: str = "", note: str = "") -> dict[str, Any]:
    return {"number": number, "name": "a step", "kubernetes": "1.2.3", "seconds": 60, "problem": problem, "note": note}


def results(*runs: dict[str, Any], **about: Any) -> dict[str, Any]:
    return {"date": "today", "command": "make faults", "machine": MACHINE, "runs": list(runs), **about}


def test_the_pages_show_the_committed_results() -> None:
    assert report.TARGET.read_text() == report.render(report.stored())
    assert report.SUMMARY.read_text() == report.render_summary(report.stored(), history.load(report.RESULTS))


def test_every_result_belongs_to_a_campaign() -> None:
    assert {path.stem for path in report.RESULTS.rglob("*.json")} <= {*CAMPAIGNS, "history"}


def test_a_section_has_each_step_on_one_line_and_names_those_without_a_result() -> None:
    text = report.render({"upgrade": results(step(2, "fatal: [cp1]\nFAIL"), step(101, note="a | b"), step(1))})
    assert "| 1 | a step | 1.2.3 | 60 |  | passed |\n| 2 | a step | 1.2.3 | 60 |  | **fatal: [cp1] FAIL** |\n" in text
    assert "| 101 | a step | 1.2.3 | 60 | a / b | passed |" in text
    assert "Not run yet: steps 3,11-12,21-22,31-34,102-106." in text


PASSED = results(*map(step, ALL), commit="abc")


@pytest.mark.parametrize(
    ("data", "current", "attempts", "cells"),
    [
        (PASSED, "1-8", [Attempt(ALL, "abc", 1, "passed")], "`abc` | 8 | Passed"),
        (PASSED, "", [], "`abc` | 8 | Not run on this code"),
        (results(*map(step, ALL)), "", [], "- | - | Not run on this code"),
        (results(step(1), commit="abc"), "1", [], "`abc` | 1 | 1 of 8 steps passed on this code"),
        (
            {**PASSED, "origins": {"8": "Monday. Commit old."}},
            "1-7",
            [],
            "`abc` and earlier | 8 | 7 of 8 steps passed on this code",
        ),
        (results(step(1), step(2, "members differ"), commit="abc"), "", [], "`abc` | 2 | **Failed** in step 2"),
        (PASSED, "1-8", [Attempt((), "abc", 1, "aborted")], "`abc` | 8 | **Failed** in the last run of a job"),
        (PASSED, "1-8", [Attempt(ALL, "abc", 1, "failed")], "`abc` | 8 | **Failed** in the last run of a job"),
        (PASSED, "1-8", [Attempt(ALL, "abc", 1, "failed"), Attempt((8,), "abc", 1, "passed")], "`abc` | 8 | Passed"),
        (PASSED, "1-8", [Attempt((), "abc", 1, "aborted"), Attempt(ALL, "abc", 1, "passed")], "`abc` | 8 | Passed"),
    ],
)
def test_a_row_claims_a_result_only_for_the_code_that_ran(
    monkeypatch: pytest.MonkeyPatch, data: dict[str, Any], current: str, attempts: list[Attempt], cells: str
) -> None:
    monkeypatch.setitem(CAMPAIGNS, "released", Campaign("A claim", [Part(iter, (), {"1-8": 8}, "")]))
    known = History("head", {"released": current} if current else {})
    page = summary.render({"released": data}, known, {"released": attempts})
    assert f"| `released` | A claim | {cells} |\n" in page
    assert page.count("| - | - | Not run yet") == len(CAMPAIGNS) - 1
    assert page.count("Not in the release set: ") == 2


@pytest.fixture
def directory(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Path:
    monkeypatch.setattr(report, "write", lambda: None)
    return tmp_path


def test_parts_that_run_in_parallel_keep_each_others_rows(directory: Path) -> None:
    one, other = (Results("alerts", "make faults", directory) for _lab in range(2))
    store(one, [step(1)], [2])
    store(other, [step(1, note="other"), step(3)], [3])
    store(one, [step(1), step(2)], [2])
    assert (load("alerts", directory) or {})["runs"] == [step(3), step(1), step(2)]


def test_a_long_campaign_continues_elsewhere_until_the_release_changes(directory: Path) -> None:
    def part(number: int, **about: Any) -> dict[str, Any]:
        made = Results("alerts", "make faults", directory)
        made.data.update(about)
        store(made, [step(number)], [number])
        return load("alerts", directory) or {}

    part(1, date="Monday")
    part(2, date="Tuesday", commit="two")
    data = part(3, date="Friday", commit="three")
    days = [line.partition(",")[0] for line in source_line(data) if line]
    assert days == ["Friday", "Number 1: Monday", "Number 2: Tuesday"]
    assert [history.commit_of(data, number) for number in (1, 2, 3)] == ["", "two", "three"]
    assert part(4, kubernetes=["9.1.0", "9.0.0"])["runs"] == [step(4)]


def test_a_restore_is_compared_by_its_medians() -> None:
    text = comparison([Timing(first, {"Plan": first / 2}) for first in (60, 90, 58)], [Timing(50, {"etcd": 9})])
    assert "took 60 s, 1.20 times as long as the bare commands with 50 s. Medians of 3 and 1." in text
    assert "restore_etcd.yml, until the first write: Plan 30 s." in text


def test_what_the_images_cost_is_taken_from_the_report_of_the_run() -> None:
    def task(name: str) -> dict[str, Any]:
        return {"name": name, "call_seconds": 20.5, "wall": 9.0, "alone": 2.0}

    names = (
        "quorum.kubeadm.kube_bundle : images | Import the release's images",
        "kube_bundle : pull_images | Pull them",
    )
    budget = {"tasks": [*map(task, names), task("quorum.kubeadm.kubelet : Kubelet | images | not this")]}
    assert imports(budget) == {"all hosts": 41.0, "clock": 18.0, "alone": 4.0}


def test_images_that_a_worker_must_not_have() -> None:
    assert is_control_plane_image("registry.k8s.io/kube-apiserver:v1.36.3")
    assert is_control_plane_image("mirror.example/etcd:3.6.16-0")
    assert not is_control_plane_image("registry.k8s.io/kube-proxy:v1.36.3")
    assert not is_control_plane_image("sha256:0123")
