"""The test runner: prerequisites run first, any failure fails the run, and no process outlives it."""

from __future__ import annotations

import itertools
import os
import re
import subprocess
import sys
import time
from dataclasses import replace
from pathlib import Path

import pytest

from lab.releases import RELINKED
from tests import lanes, run
from tests.e2e.support import run_in_time
from tests.lanes import ROOT, Part, select

PYTHON = sys.executable


@pytest.fixture(autouse=True)
def logs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(run, "LOGS", tmp_path)
    return tmp_path


def script(name: str, code: str, *needs: str, minutes: float = 1) -> Part:
    return Part("unit", name, (PYTHON, "-c", code), needs=tuple(f"unit:{need}" for need in needs), minutes=minutes)


def outcome(*parts: Part) -> tuple[run.Gate, bool]:
    gate = run.Gate(list(parts))
    gate.run()
    return gate, run.report(gate.done, 1.0)


def test_prerequisites_run_first(capsys: pytest.CaptureFixture[str]) -> None:
    gate, ok = outcome(script("second", "", "first"), script("first", ""))
    assert [done.part.name for done in gate.done] == ["first", "second"]
    assert ok
    assert capsys.readouterr().out.splitlines()[-1] == "2 passed, 0 failed"


def test_a_failure_fails_the_run_and_its_dependents(capsys: pytest.CaptureFixture[str]) -> None:
    _gate, ok = outcome(script("bad", "print('the reason'); exit(3)"), script("after", "", "bad"), script("other", ""))
    assert not ok
    printed = capsys.readouterr().out
    assert "    | the reason" in printed
    assert "unit:after  not run: unit:bad failed" in printed
    assert printed.splitlines()[-1] == "1 passed, 2 failed"


def test_totals_include_the_pytest_counts(capsys: pytest.CaptureFixture[str]) -> None:
    _gate, ok = outcome(script("tests", "print('..F\\n1 failed, 7 passed, 1 skipped in 0.10s'); exit(1)"))
    assert not ok
    last = capsys.readouterr().out.splitlines()
    assert last[-1] == "7 passed, 1 failed"
    assert "===== 1 failed, 7 passed, 1 skipped in 0.10s =====" in last


def test_the_end_names_every_test_that_failed_with_its_reason(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    name = "test_" + "that_says_a_lot_" * 8
    path = tmp_path / "test_real.py"
    path.write_text(
        "import logging, pytest\n"
        f"def {name}(): logging.error('noise'); assert 1 == 2, 'the reason'\n"
        "@pytest.fixture\ndef broken(): raise OSError('no server')\n"
        "def test_of_it(broken): pass\ndef test_good(): pass\n"
    )
    argv = (*lanes.pytest("-p", "no:cacheprovider", "--rootdir", str(tmp_path), "-c", os.devnull), str(path))
    real = Part("unit", "real", argv, env=lanes.WIDE)
    _gate, ok = outcome(real, script("bad", "print('ERROR no summary'); exit(3)"), script("after", "", "bad"))
    assert not ok
    last = capsys.readouterr().out.splitlines()
    assert "  E   AssertionError: the reason" in last[last.index("Last errors of unit:real:") :]
    end = last[last.index("Failed:") :]
    assert "  unit:after  FAILED not run: unit:bad failed" in end[1:5]
    assert "  unit:bad  FAILED exit 3" in end[1:5]
    (broken, failed) = sorted(line for line in end[1:5] if line.startswith("  unit:real  "))
    assert failed.startswith("  unit:real  FAILED ")
    assert f"::{name} - AssertionError: the reason" in failed
    assert broken.startswith("  unit:real  ERROR ")
    assert "::test_of_it - OSError: no server" in broken
    assert end[5:] == ["", "1 passed, 4 failed"]


def test_a_passing_part_lists_no_failures(capsys: pytest.CaptureFixture[str]) -> None:
    code = "print('===== short test summary info =====\\nFAILED a test in a test'); print('1 passed in 0.10s')"
    _gate, ok = outcome(script("tests", code))
    assert ok
    assert "Failed:" not in capsys.readouterr().out


def test_a_green_count_with_a_red_exit_is_red(capsys: pytest.CaptureFixture[str]) -> None:
    _gate, ok = outcome(script("tests", "print('7 passed in 0.10s'); exit(1)"))
    assert not ok
    assert capsys.readouterr().out.splitlines()[-1] == "7 passed, 1 failed"


def test_a_part_that_hangs_is_ended(capsys: pytest.CaptureFixture[str]) -> None:
    _gate, ok = outcome(script("hangs", "import time; time.sleep(60)", minutes=0.01))
    assert not ok
    assert "timed out" in capsys.readouterr().out


@pytest.mark.slow
@pytest.mark.parametrize(("idle", "together"), [(30, 3), (20, 2)])
def test_a_waiting_part_gets_an_extra_slot_when_the_cpus_are_idle(
    monkeypatch: pytest.MonkeyPatch, idle: int, together: int
) -> None:
    looks = itertools.count()

    def times() -> tuple[int, ...]:
        number = next(looks)
        return ((100 - idle) * number, 0, 0, idle * number, 0, 0, 0, 0)

    monkeypatch.setattr(run, "processor_times", times)
    monkeypatch.setattr(run, "SLOTS", 2)
    monkeypatch.setattr(run, "WATCHED_SECONDS", 0.0)
    most = 0

    class Counting(run.Gate):
        def _collect(self) -> None:
            nonlocal most
            most = max(most, len(self.running))
            super()._collect()

    parts = [script(str(number), "import time; time.sleep(1)") for number in range(4)]
    gate = Counting([*parts, replace(script("waits", "import time; time.sleep(1)"), waits=True)])
    gate.run()
    assert most == together
    assert all(done.ok for done in gate.done)


def test_the_processor_time_of_a_part_is_its_own(capsys: pytest.CaptureFixture[str]) -> None:
    works = "import time\nwhile time.process_time() < 1: pass"
    gate, _ok = outcome(script("works", works), script("sleeps", "import time; time.sleep(1)"))
    worked = {done.part.name: done.cpu_seconds for done in gate.done}
    assert worked["works"] >= 1
    assert worked["sleeps"] < 1
    assert "s CPU" in capsys.readouterr().out


def test_a_selection_includes_its_prerequisites() -> None:
    ids = [part.id for part in select(["integration"])]
    assert ids == ["setup:deps", "setup:artifacts", "integration:pytest", "integration:slow"]
    assert {part.lane for part in select(["unit"])} == {"unit"}


def test_by_hand_parts_run_only_when_named() -> None:
    by_hand = [part.id for part in lanes.all_parts() if part.by_hand]
    assert by_hand
    assert not {part.id for part in select(list(lanes.LANES))} & set(by_hand)
    assert all(part in {chosen.id for chosen in select(list(lanes.LANES), part)} for part in by_hand)


def test_no_other_lab_runs_beside_a_whole_cluster_in_the_gate() -> None:
    clusters = [part for part in select(["e2e"]) if part.lab]
    assert clusters
    assert all(part.alone for part in clusters)


@pytest.mark.slow
def test_a_playbook_that_takes_too_long_says_where_it_stood() -> None:
    code = "import time; print('TASK [First] ***\\nok\\nTASK [role : Second] ***', flush=True); time.sleep(60)"
    with pytest.raises(TimeoutError, match=r"not ended after 5 s.*last task: role : Second\n"):
        run_in_time([PYTHON, "-I", "-S", "-c", code], {}, 5)


def test_a_signal_ends_the_children_too(tmp_path: Path) -> None:
    mark = tmp_path / "pid"
    child = f"import os, time; open({str(mark)!r}, 'w').write(str(os.getpid())); time.sleep(60)"
    code = (
        "import sys; from tests import run, lanes; from pathlib import Path; "
        f"run.LOGS = Path({str(tmp_path)!r}); "
        f"run.select = lambda *_, **__: [lanes.Part('unit', 'x', (sys.executable, '-c', {child!r}))]; "
        "sys.argv = ['x']; sys.exit(run.main())"
    )
    process = subprocess.Popen([PYTHON, "-c", code], cwd=ROOT, stdout=subprocess.DEVNULL)
    deadline = time.monotonic() + 60
    while not (mark.exists() and mark.read_text()) and time.monotonic() < deadline:
        time.sleep(0.1)
    process.terminate()
    assert process.wait(timeout=60) == 130
    with pytest.raises(ProcessLookupError):
        os.kill(int(mark.read_text()), 0)


def test_a_slow_machine_is_told_from_slow_tests() -> None:
    before = (100, 0, 100, 100, 0, 0, 0, 0)
    after = (150, 0, 110, 125, 5, 0, 0, 10)
    assert run.processors(before, after) == "CPU 70 % busy, 10 % stolen"
    assert len(run.processor_times()) == len(before)


def test_nothing_overlaps_a_part_that_runs_alone() -> None:
    wait = "import time; time.sleep(0.3)"
    gate, ok = outcome(script("first", wait), replace(script("alone", wait), alone=True), script("last", wait))
    assert ok
    (alone,) = [done for done in gate.done if done.part.alone]
    for other in (done for done in gate.done if done is not alone):
        assert other.started + other.seconds <= alone.started or alone.started + alone.seconds <= other.started


@pytest.mark.parametrize("is_cached", [False, True])
def test_the_gate_always_upgrades_and_compiles_kubernetes_once(
    is_cached: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    if is_cached:
        (tmp_path / "quorum-kubeadm" / "bundles" / lanes.KUBE_VERSION_BEFORE).mkdir(parents=True)
    parts = select(["gate"])
    (e2e,) = (part for part in parts if part.lane == "e2e")
    assert {f"tests/e2e/test_{name}.py" for name in ("site", "upgrade", "replace")} <= set(e2e.argv)
    older = lanes.KUBE_VERSION_BEFORE if is_cached else RELINKED
    assert {part.argv[-1] for part in parts if "--kube-version" in part.argv} == {lanes.KUBE_VERSION, older}
    assert e2e.env.get("UPGRADE_FROM", lanes.KUBE_VERSION_BEFORE) == older
    assert ("relinked" in e2e.caveat) != is_cached


@pytest.mark.parametrize("quick", [False, True])
def test_the_cluster_suite_upgrades_and_replaces_a_node(quick: bool) -> None:
    arguments = {word for part in select(["cluster"], quick=quick) for word in part.argv}
    for name in ("tests/e2e/test_upgrade.py", "tests/e2e/test_replace.py"):
        assert name in arguments
        assert not re.search(r"^pytestmark.*by_hand", (ROOT / name).read_text(), re.MULTILINE)


def test_only_the_parts_that_fit_start_and_the_others_are_named() -> None:
    def part(name: str, minutes: float, *needs: str) -> Part:
        return replace(script(name, ""), expected_minutes=minutes, needs=needs)

    long, short, other = part("long", 9, "setup:chart"), part("short", 1), part("other", 9)
    gate = run.Gate([])
    gate.run_until([long, short, other], time.monotonic() + 5 * 60)
    assert [done.part.id for done in gate.done] == ["unit:short"], "nothing is built for a postponed part"
    assert run.postponed(gate.postponed, [long, short]) == [
        "1 parts AFFECTED by the change, but there was no time left (make test-affected): unit:long",
        "1 parts not affected by the change (make test-all): unit:other",
    ]


@pytest.mark.parametrize(("mandatory", "end"), [(20, 40), (35, 43), (75, 80), (85, 80)])
def test_the_selection_fills_the_time_and_survives_a_cold_cache(mandatory: int, end: int) -> None:
    assert run.selection_deadline(0, mandatory * 60, minutes=40, limit=80) == end * 60


def test_the_quick_suite_omits_only_the_long_parts() -> None:
    full, quick = ({part.id: part for part in select(list(lanes.CLUSTER), quick=quick)} for quick in (False, True))
    assert full.keys() - quick.keys() == set(lanes.LONG)
    assert all(part == full[name] for name, part in quick.items())
    assert set(lanes.LONG) <= {part.id for part in lanes.all_parts(quick=True) if part.by_hand}


def test_every_e2e_file_belongs_to_a_part() -> None:
    arguments = {word for part in lanes.all_parts() for word in part.argv}
    assert {str(path.relative_to(ROOT)) for path in ROOT.glob("tests/e2e/test_*.py")} <= arguments


def test_the_fast_suite_needs_no_setup_and_no_lab() -> None:
    assert not [part.id for part in select(["fast"]) if part.lane == lanes.SETUP or part.lab]


@pytest.mark.slow
@pytest.mark.parametrize(("flags", "passed"), [((), 1), (("--by-hand",), 2)])
def test_the_report_names_everything_that_did_not_run(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], flags: tuple[str, ...], passed: int
) -> None:
    path = tmp_path / "test_real.py"
    path.write_text("import pytest\n@pytest.mark.by_hand(reason='slow')\ndef test_long(): pass\ndef test_short(): pass")
    argv = lanes.pytest("-p", "tests.conftest", "-c", str(ROOT / "pyproject.toml"), *flags, str(path))
    gate = run.Gate([Part("unit", "real", argv, env=lanes.WIDE)])
    gate.run()
    assert run.report(gate.done, 1.0, omissions=run.by_hand([replace(script("manual", ""), by_hand="a long campaign")]))
    omitted = capsys.readouterr().out.partition("Not run:")[2]
    assert ("test_long runs with --by-hand: slow" in omitted) == (not flags)
    assert "unit:manual  a long campaign (python3 -m tests.run --only unit:manual)" in omitted
    assert omitted.endswith(f"{passed} passed, 0 failed\n")
