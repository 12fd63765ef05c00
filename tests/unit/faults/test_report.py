"""The fault campaign report includes every result, especially failures."""

from __future__ import annotations

from argparse import Namespace
from pathlib import Path
from typing import Any

import pytest

from bench.document import sections_of
from bench.store import Results, load
from bench.tables import source_line
from tests.faults.__main__ import CAMPAIGNS, run
from tests.faults.install.sources import imports, is_control_plane_image
from tests.faults.reports import history, report, summary
from tests.faults.reports.report import SECTIONS, TARGET, render
from tests.faults.reports.storing import store

MACHINE = {"cores": 2, "processor": "p", "memory_gib": 1.0, "system": "s", "kernel": "k"}


def results(*runs: dict[str, Any]) -> dict[str, Any]:
    return {"date": "today", "command": "make faults", "machine": MACHINE, "runs": list(runs)}


def test_every_campaign_has_its_section() -> None:
    assert set(CAMPAIGNS) == set(SECTIONS)
    assert "Not run yet: " + ", ".join(SECTIONS) in render({})


def test_the_document_in_the_tree_has_every_section_that_it_is_not_said_to_lack() -> None:
    """A new clone has no results, so the report must stay as it is."""
    text = TARGET.read_text()
    assert render({}, text) == text
    assert "Not run yet" in text or set(sections_of(text)) == set(SECTIONS)


def test_the_summary_is_fresh_and_has_one_row_for_each_campaign() -> None:
    text = report.SUMMARY.read_text()
    assert text == report.render_summary(TARGET.read_text(), history.load(report.RESULTS))
    rows = text.partition("## The release set")[0].splitlines()
    assert [line.split("`")[1] for line in rows if line.startswith("| `")] == list(SECTIONS)


@pytest.mark.parametrize(
    ("problems", "verdict"),
    [
        (["", ""], "Passed"),
        (["", "members differ"], "**Failed** in 1 case"),
        (["", "the point was not reached"], "Passed; 1 inconclusive"),
    ],
)
def test_the_summary_reports_failures(problems: list[str], verdict: str) -> None:
    steps = [{"name": "a step", "seconds": 1.0, "problem": problem} for problem in problems]
    text = summary.render(
        render({"reset": {**results(*steps), "commit": "abc"}}), history.History("abc", {"abc": 0}), {}
    )
    assert f"| `reset` | {summary.SUBJECTS['reset']} | - | today | p | `abc` | {verdict} |" in text
    assert text.count("| Not run |") == len(SECTIONS) - 1


def test_some_points_are_a_part_until_all_were_run(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    rows = [{"number": 1, "problem": ""}, {"number": 2, "problem": ""}]
    monkeypatch.setattr(report, "RESULTS", tmp_path)
    monkeypatch.setattr(report, "write", lambda: None)

    def found(points: range | None) -> dict[str, Any]:
        args = Namespace(points=points, point=None, focus="", before_each="", seed=1)
        wanted = [row for row in rows if not points or row["number"] in points]
        monkeypatch.setitem(CAMPAIGNS, "restore", lambda *_: iter(wanted))
        assert run(None, ["restore"], args)
        return load("restore", tmp_path) or {}

    assert found(range(1, 2))["partial"]
    both = found(range(2, 3))
    assert both["partial"]
    assert both["runs"] == rows
    assert not found(None).get("partial")
    assert not found(range(1, 2))["partial"], "the others' figures are there"


def test_parts_that_run_side_by_side_keep_each_others_rows(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(report, "RESULTS", tmp_path)
    monkeypatch.setattr(report, "write", lambda: None)
    one, other = (Results("alerts", "make faults", tmp_path) for _lab in range(2))
    built, calm = {"number": 1}, {"walls": (1, 2)}
    store(one, [built, calm], [2])
    store(other, [{**built, "seconds": 5}, {"number": 3}], [3])
    store(one, [built, calm, {"number": 2}], [2])
    assert (load("alerts", tmp_path) or {})["runs"] == [{"number": 3}, built, {"walls": [1, 2]}, {"number": 2}]


def test_a_long_campaign_goes_on_elsewhere_until_the_release_changes(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(report, "RESULTS", tmp_path)
    monkeypatch.setattr(report, "write", lambda: None)

    monkeypatch.setattr(report, "is_written", lambda _name: False)

    def part(number: int, **about: Any) -> dict[str, Any]:
        made = Results("alerts", "make faults", tmp_path)
        made.data.update(about)
        store(made, [{"number": number}], [number])
        return load("alerts", tmp_path) or {}

    assert not part(1, date="Monday")["partial"]
    part(2, date="Tuesday")
    lines = source_line(part(3, date="Friday"))
    assert [line.partition(",")[0] for line in lines if line] == ["Friday", "Number 1: Monday", "Number 2: Tuesday"]
    assert part(4, kubernetes=["9.1.0", "9.0.0"])["runs"] == [{"number": 4}]


def test_the_document_shows_the_committed_figures() -> None:
    text = TARGET.read_text()
    assert render({name: load(name, report.RESULTS) for name in SECTIONS}, text) == text


def test_a_campaign_without_a_section_gets_one_that_grows_with_each_row(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    target = tmp_path / "RESULTS.md"
    assert not report.is_written("networks", target)
    row = {"number": 4, "cluster": "c", "seconds": 1.0, "problem": "", "gap": None, "lacks": []}
    for names in (["site"], ["site", "second run"]):
        data = {**results(*({**row, "name": name} for name in names)), "partial": report.is_written("nothing", target)}
        target.write_text(render({"networks": data}, target.read_text() if target.exists() else ""))
    assert "| site | second run |" in target.read_text()
    assert report.is_written("networks", target)


def test_each_kind_of_drill_has_its_median_and_its_longest_wait() -> None:
    drill = {"number": 1, "drill": "api_server", "what": "", "host": "cp2", "gap": 0.7, "expected": 1.5,
             "gap_at_end": 0.2, "expected_at_end": 2.9, "verdict": "well", "seconds": 90.0, "problem": ""}  # fmt: skip
    slow = {**drill, "number": 2, "gap": 1.9, "problem": "a client waited 1.9 s"}
    alone = {**drill, "number": 3, "what": "its controller is killed", "verdict": "ended by itself", "seconds": 71.0}
    text = render({"drills": results(drill, {**drill, "number": 4}, slow, alone)})
    assert "| api_server | 3 | 0.7 / 1.9 | 1.5 | 0.2 / 0.2 | 2.9 | **2: a client waited 1.9 s** |" in text
    assert "| api_server | its controller is killed | cp2 | 71 | ended by itself |" in text


def test_failures_are_on_one_line() -> None:
    good = {"point": "in kubeadm init", "killed_after": 43.0, "again": 80.4, "problem": ""}
    text = render({"interrupted": results(good, {**good, "problem": "fatal: [cp1]\nFAIL"})})
    assert "| in kubeadm init | 43 s | 80 s | verified |" in text
    assert "| in kubeadm init | 43 s | 80 s | **fatal: [cp1] FAIL** |" in text
    assert "1 of 2 ended with a verified cluster." in text


def test_a_restore_has_its_first_write_and_the_ratio() -> None:
    row = {"name": "restore_etcd.yml", "seconds": 70.2, "first": 60.0, "before": 160, "given_up": 90, "problem": ""}
    bare = {**row, "name": "the bare commands, restore.sh", "first": 50.0, "problem": "members differ"}
    built = {**row, "name": "a cluster", "first": 0.0, "before": 0}
    slow = {**row, "name": "restore_etcd.yml, the second time", "first": 90.0}
    slower = {**row, "name": "restore_etcd.yml, the third time", "first": 58.0}
    text = render({"restore": results(built, row, bare, slow, slower)})
    assert "| restore_etcd.yml | 70 | 60 | 160 | 90 | passed |" in text
    assert "**members differ**" in text
    assert "| a cluster | 70 |  |  |  | passed |" in text
    assert "took 60 s, 1.20 times as long as the bare commands with 50 s. Medians of 3 and 1." in text


def test_colocated() -> None:
    step = {"name": "`site` again", "seconds": 14.2, "problem": ""}
    assert "| `site` again | 14 | passed |" in render({"colocated": results(step)})


def test_rotated_keys() -> None:
    step = {
        "name": "a rotation, undisturbed", "seconds": 300.4, "gap": 0.41, "acknowledged": 5000,
        "stored": "301 k8s:enc:secretbox:v1:key2", "problem": "",
    }  # fmt: skip
    text = render({"rotate-key": results(step, {**step, "acknowledged": 0, "problem": "cp2 reads 3 of 300 Secrets"})})
    assert "| a rotation, undisturbed | 300 | 0.41 | 5000 | 301 k8s:enc:secretbox:v1:key2 | passed |" in text
    assert "| 300 |  |  | 301 k8s:enc:secretbox:v1:key2 | **cp2 reads 3 of 300 Secrets** |" in text


def test_external_etcd() -> None:
    step = {"name": "`scale_etcd` to 4: refused", "seconds": 20.2, "problem": "status 0"}
    assert "| `scale_etcd` to 4: refused | 20 | **status 0** |" in render({"external-etcd": results(step)})


def test_sources() -> None:
    run = {
        "suite": "trixie",
        "source": "public",
        "first": 130.2,
        "second": 12.6,
        "fetched": {"cp2": 300.4},
        "problem": "",
    }
    text = render({"sources-trixie": results(run), "sources-broken": results({"broken": "a portal", "problem": "no"})})
    assert "Where the software comes from: trixie" in text
    assert "| public | 130 | 13 | 300 | - | verified, then unchanged; nothing left the lab |" in text
    assert "| a portal | **no** |" in text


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


def test_etcd_truth() -> None:
    row = {
        "action": "add a learner", "voters": 5, "lost": 2, "ways": "frozen, killed", "wanted": True, "said": "yes",
        "done": "added", "seconds": 3.1, "acknowledged": 200, "gap": 0.41, "problem": "", "cluster": "5-2",
        "checked": 900, "missing": 0,
    }  # fmt: skip
    text = render({"etcd-truth": results(row, {**row, "wanted": False, "said": "x is down", "done": "refused"})})
    assert "| add a learner | 5 | 2 | frozen, killed | yes | 3 | 200 | 0.4 | added |" in text
    assert "| no | 3 | 200 | 0.4 | refused: x is down |" in text
    assert "1 clusters" in text
    assert "1800 of them, 0 lost" in text
    assert "**x**" in render({"etcd-truth": results({**row, "problem": "x"})})


def test_damaged_snapshots() -> None:
    row = {"kind": "one bit flipped", "tried": 200, "refused": 200, "seconds": 21.5, "size": 1234567, "problem": ""}
    text = render({"snapshot-flips": results(row, {**row, "refused": 199, "problem": "bit 7: taken by etcd_restore"})})
    assert "1,234,567 bytes" in text
    assert "| one bit flipped | 200 | 200 | passed |" in text
    assert "| one bit flipped | 200 | 199 | **bit 7: taken by etcd_restore** |" in text


def test_killed_anywhere() -> None:
    calm = {
        "kind": "undisturbed",
        "operation": "remove w2",
        "seconds": 12.4,
        "walls": [0.3] * 40,
        "problem": "",
        "same": {"nodes": {}, "machines": {}},
    }
    point = {
        "kind": "point", "number": 1, "seed": 7, "operation": "remove w2", "killed": "3.0 s after its start",
        "reached": True, "during": "kube_lb | drain", "ran": 3.1, "seen": "etcd 3 of 3, 3 API servers", "unsafe": [],
        "refused": 0, "again": 12.6, "orphans": 0, "problem": "",
    }  # fmt: skip
    bad = {**point, "number": 2, "unsafe": ["etcd"], "problem": "unsafe: etcd", "orphans": 1, "refused": 2}
    late = {**point, "number": 3, "reached": False}
    sick = {"nodes": {}, "machines": {"lb1": {"backends": ["cp1 DOWN"], "busy": False}}}
    other = {**calm, "operation": "add w2", "same": sick}
    text = render({"anywhere-remove": {**results(calm, other, point, bad, late), "name": "anywhere-remove"}})
    assert "| remove w2 | 12 | 40 | verified |" in text
    assert "| add w2 | 12 | 40 | **lb1: cp1 DOWN** |" in text
    assert "| 1 | remove w2 | 3.0 s after its start | kube_lb: drain | etcd 3 of 3, 3 API servers | 13 | as " in text
    assert "| 2 | remove w2 | 3.0 s after its start | kube_lb: drain | etcd 3 of 3, 3 API servers | 13 | **uns" in text
    assert "| 3 | remove w2 | not: it ended in 3.1 s |" in text
    assert "2 of 48 planned points (seed 7): 1 ended like an undisturbed run, 1 unsafe states, 1 orphan mem" in text


def test_worker() -> None:
    run = {"what": "added", "names": 7, "seconds": 24.0, "controller": 9.1, "calls": {"w2": 8, "cp1": 1}, "problem": ""}
    slow = {**run, "names": 507, "seconds": 31.0}
    failed = {**run, "seconds": 99.0, "problem": "fatal: [w2]"}
    text = render({"worker": results(run, {**run, "seconds": 22.0}, failed, slow)})
    assert "| added | 7 | 24.0 | 9.1 | cp1 1, w2 8 | verified |" in text
    assert "| added | 7 | 99.0 | 9.1 | cp1 1, w2 8 | **fatal: [w2]** |" in text
    assert "| added | 7 | 23.0 | 25 | yes |\n" in text
    assert "| added | 507 | 31.0 | 25 | **no** |\n" in text


def test_pairs() -> None:
    run = {"kind": "one controller", "seconds": 3.14, "problem": ""}
    text = render({"pairs": results(run, {**run, "seconds": 4.0}, {**run, "seconds": 6.1, "problem": "too late"})})
    assert "| one controller | 3 | 3.1 | 4.0 | 6.1 | **too late** |" in text


def test_campaigns_of_steps() -> None:
    step = {"name": "`reset` of all hosts: blank", "seconds": 14.2, "problem": ""}
    bad = results({**step, "problem": "members: []"})
    text = render({"reset": results(step), "partition": results(step), "recover-other": bad})
    assert "## A control plane is cut off" in text
    assert "| `reset` of all hosts: blank | 14 | passed |" in text
    assert "| `reset` of all hosts: blank | 14 | **members: []** |" in text
