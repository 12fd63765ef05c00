"""The gate's runner: what is needed comes first, a failure fails the whole, nothing outlives it."""

from __future__ import annotations

import itertools
import os
import subprocess
import sys
import time
from dataclasses import replace
from pathlib import Path

import pytest

from tests import lanes, leftovers, run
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


def test_what_is_needed_comes_first(capsys: pytest.CaptureFixture[str]) -> None:
    gate, ok = outcome(script("second", "", "first"), script("first", ""))
    assert [done.part.name for done in gate.done] == ["first", "second"]
    assert ok
    assert capsys.readouterr().out.splitlines()[-1] == "2 passed, 0 failed"


def test_a_failure_fails_the_whole_and_what_needs_it(capsys: pytest.CaptureFixture[str]) -> None:
    _gate, ok = outcome(script("bad", "print('the reason'); exit(3)"), script("after", "", "bad"), script("other", ""))
    assert not ok
    printed = capsys.readouterr().out
    assert "    | the reason" in printed
    assert "unit:after  not run: unit:bad failed" in printed
    assert printed.splitlines()[-1] == "1 passed, 2 failed"


@pytest.mark.parametrize(("minutes", "more"), [(0, True), (24, True), (26, False)])
def test_a_part_does_more_if_the_gate_is_quick(capsys: pytest.CaptureFixture[str], minutes: int, more: bool) -> None:
    part = replace(script("long", "import sys; print('did', *sys.argv[1:])"), early=("also this",))
    gate = run.Gate([part])
    gate.began -= minutes * 60
    gate.run()
    assert gate.done[0].text() == ("did also this\n" if more else "did\n")
    assert ("without also this" in capsys.readouterr().out) != more


def test_pytest_s_count_is_taken_over(capsys: pytest.CaptureFixture[str]) -> None:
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
    end = last[last.index("Failed:") :]
    assert "  unit:after  FAILED not run: unit:bad failed" in end[1:5]
    assert "  unit:bad  FAILED exit 3" in end[1:5]
    (broken, failed) = sorted(line for line in end[1:5] if line.startswith("  unit:real  "))
    assert failed.startswith("  unit:real  FAILED ")
    assert f"::{name} - AssertionError: the reason" in failed
    assert broken.startswith("  unit:real  ERROR ")
    assert "::test_of_it - OSError: no server" in broken
    assert end[5:] == ["", "1 passed, 4 failed"]


def test_of_what_passed_nothing_is_named(capsys: pytest.CaptureFixture[str]) -> None:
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
    assert "its limit" in capsys.readouterr().out


@pytest.mark.parametrize(("idle", "together"), [(30, 3), (20, 2)])
def test_what_mostly_waits_is_started_beside_a_full_house_when_the_processors_are_idle(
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
    worked = {done.part.name: done.worked for done in gate.done}
    assert worked["works"] >= 1
    assert worked["sleeps"] < 1
    assert "s of processors" in capsys.readouterr().out


def test_what_is_selected_brings_what_it_needs() -> None:
    ids = [part.id for part in select(["integration"])]
    assert ids == ["setup:deps", "setup:artifacts", "integration:pytest"]
    assert [part.id for part in select(["unit"])] == ["unit:pytest"]


def test_what_is_run_by_hand_runs_only_by_its_name() -> None:
    by_hand = [part.id for part in lanes.all_parts() if part.by_hand]
    assert by_hand
    assert not {part.id for part in select(list(lanes.LANES))} & set(by_hand)
    assert all(part in {chosen.id for chosen in select(list(lanes.LANES), part)} for part in by_hand)


def test_no_other_lab_runs_beside_a_whole_cluster_in_the_gate() -> None:
    clusters = [part for part in select(["e2e"]) if part.lab]
    assert clusters
    assert all(part.alone for part in clusters)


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
        f"run.select = lambda *_: [lanes.Part('unit', 'x', (sys.executable, '-c', {child!r}))]; sys.argv = ['x']; "
        "sys.exit(run.main())"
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
    assert run.processors(before, after) == "processors 70 % busy, 10 % stolen"
    assert len(run.processor_times()) == len(before)


def test_what_only_computes_runs_beside_one_that_is_to_be_alone_and_the_others_do_not(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(leftovers, "make", lambda: tmp_path)
    held, beside = [], set()
    monkeypatch.setattr(leftovers, "add", lambda _group, pid: held.append(pid))

    class Watching(run.Gate):
        def _collect(self) -> None:
            names = {one.part.name for one in self.running}
            if "alone" in names:
                beside.update(names - {"alone"})
            super()._collect()

    wait = "import time; time.sleep(0.5)"
    alone = replace(script("alone", "import time; time.sleep(2)"), alone=True)
    computing = [replace(script(f"computes{number}", wait), computes=True) for number in range(3)]
    gate = Watching([script("other", wait), alone, *computing, script("last", wait)])
    gate.run()
    assert all(done.ok for done in gate.done)
    assert beside
    assert beside <= {part.name for part in computing}
    assert len(held) == len(computing)


def test_the_limit_of_what_gives_way_begins_when_the_others_have_ended(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(leftovers, "make", lambda: tmp_path)
    monkeypatch.setattr(leftovers, "add", lambda _group, _pid: None)
    other = script("other", "import time; time.sleep(4)")
    held = replace(script("held", "import time; time.sleep(4.2)", minutes=0.05), computes=True)
    assert outcome(other, held)[1]
    hanging = replace(script("hangs", "import time; time.sleep(60)", minutes=0.02), computes=True)
    assert not outcome(other, hanging)[1]
    assert "its limit" in capsys.readouterr().out


def test_the_leftovers_are_little_where_another_wants_the_whole_processor() -> None:
    group = leftovers.make()
    if group is None:
        pytest.skip("this machine gives no control groups")
    code = f"import os\nos.sched_setaffinity(0, {{{min(os.sched_getaffinity(0))}}})\nwhile True: pass"
    held, free = (subprocess.Popen([PYTHON, "-c", code]) for _number in range(2))
    try:
        leftovers.add(group, held.pid)
        # This test may run in the group itself.
        leftovers.add(group.parent, free.pid)
        assert leftovers.holds(held.pid)
        assert not leftovers.holds(free.pid)
        time.sleep(2)
        assert 0 < 3 * seconds(held.pid) < seconds(free.pid)
    finally:
        for process in (held, free):
            process.kill()
            process.wait()


def seconds(pid: int) -> int:
    """Processor time, in ticks."""
    words = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return int(words[11]) + int(words[12])
