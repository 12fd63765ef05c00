"""Run test lanes in parallel, show progress, and report the time of each part.

Usage: python3 -m tests.run [SUITE | LANE ...] [--only PART] [--quick] [--list] [--minutes N]
Logs are written to .build/logs. The exit status is 0 only if every part passed.
"""

from __future__ import annotations

import argparse
import contextlib
import math
import os
import re
import resource
import signal
import subprocess
import sys
import time
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path
from types import FrameType
from typing import IO

from tests import lanes, selection
from tests.lanes import LANES, ROOT, SETUP, SLOTS, SUITES, Part, all_parts, select

LOGS = ROOT / ".build" / "logs"
# A part that mostly waits gets an extra slot if the CPUs were IDLE_SHARE idle for WATCHED_SECONDS.
WATCHED_SECONDS = 10.0
IDLE_SHARE = 0.3
# However long the mandatory parts of the gate took, the selected ones get this much time, within the limit.
SELECTION_MINUTES = 8
HEARTBEAT_SECONDS = 30
TAIL_LINES = 60
ERROR_LINES = 20
REASON_LENGTH = 300
SUMMARY = re.compile(r"^=+ short test summary info =+$", re.MULTILINE)
NAMED = re.compile(r"^(?:FAILED|ERROR) \S.*$", re.MULTILINE)
ERROR_LINE = re.compile(r"^E {3}.*\S.*$", re.MULTILINE)
SKIPPED = re.compile(r"^SKIPPED \[\d+\] (.*)$", re.MULTILINE)
CLOSING = re.compile(r"^=*\s*((?:\d+ \w+(?:, )?)+ in [\d.]+s.*?)\s*=*$", re.MULTILINE)


@dataclass
class Run:
    """One execution of a part. `process` is None if a prerequisite failed."""

    part: Part
    started: float
    process: subprocess.Popen[bytes] | None = None
    log: IO[bytes] | None = None
    seconds: float = 0.0
    # CPU time of the process and the children that it waited for. Containers are not included.
    cpu_seconds: float = 0.0
    status: int | None = None
    why: str = ""

    @property
    def ok(self) -> bool:
        return self.status == 0

    @property
    def path(self) -> Path:
        return LOGS / (re.sub("[:/]", "-", self.part.id) + ".log")

    def text(self) -> str:
        return self.path.read_text(errors="replace") if self.path.exists() else ""

    def closing(self) -> str:
        """Return pytest's closing line, if any."""
        found = CLOSING.findall(self.text())
        return str(found[-1]) if found else ""

    def failures(self) -> list[str]:
        """Return the failed tests from pytest's summary, or else the reason why the part failed."""
        if self.ok:
            return []
        summary = SUMMARY.split(self.text())[1:]
        named = [line[:REASON_LENGTH] for line in NAMED.findall(summary[-1])] if summary else []
        # A part that timed out has no summary, or only the summary of a nested pytest run.
        return named if named and not self.why else [*named, f"FAILED {self.why or f'exit {self.status}'}"]

    def errors(self) -> list[str]:
        """Return the end of pytest's explanations. A CI service may keep only the end of the output."""
        return [] if self.ok else [line[:REASON_LENGTH] for line in ERROR_LINE.findall(self.text())[-ERROR_LINES:]]

    def skipped(self) -> list[str]:
        """Return the skipped tests, with their reasons, from pytest's summary."""
        return SKIPPED.findall(SUMMARY.split(self.text())[-1])

    def ended(self) -> bool:
        """Return whether the process has exited."""
        assert self.process is not None
        if self.process.returncode is None:
            before = children_seconds()
            self.process.poll()
            self.cpu_seconds += children_seconds() - before
        return self.process.returncode is not None

    def counts(self) -> tuple[int, int]:
        """Return the numbers of passed and failed tests. A part that does not use pytest counts as one test."""
        closing = self.closing()
        passed = sum(int(n) for n in re.findall(r"(\d+) passed", closing))
        failed = sum(int(n) for n in re.findall(r"(\d+) (?:failed|errors?)", closing))
        if not passed and not failed:
            return (1, 0) if self.ok else (0, 1)
        return passed, failed if self.ok else max(failed, 1)


class Gate:
    """Starts each part once its prerequisites have passed and a slot is free, and records the results."""

    def __init__(self, parts: list[Part]) -> None:
        self.waiting = parts
        self.running: list[Run] = []
        self.done: list[Run] = []
        # A part starts only if it is expected to end by the deadline. Otherwise, it is postponed.
        self.deadline = math.inf
        self.postponed: list[Part] = []
        self.began = time.monotonic()
        self.last_output = self.began
        self.watched = (self.began, processor_times())

    def say(self, text: str) -> None:
        self.last_output = time.monotonic()
        print(f"[{self.last_output - self.began:6.0f} s] {text}", flush=True)

    def run(self) -> None:
        while self.waiting or self.running:
            self._fail_dependents()
            self._postpone()
            while (part := self._next()) is not None:
                self._start(part)
            self._collect()
            self._heartbeat()
            time.sleep(0.1)

    def run_until(self, parts: Sequence[Part], deadline: float) -> None:
        """Run as many more parts as fit before the deadline, and the prerequisites that have not run yet."""
        finished = {run.part.id for run in self.done}
        self.waiting = [part for part in lanes.with_prerequisites(parts) if part.id not in finished]
        self.deadline = deadline
        self.run()

    def _postpone(self) -> None:
        left = self.deadline - time.monotonic()
        late = [part for part in self.waiting if part.lane != SETUP and part.expected_minutes * 60 > left]
        if late:
            self.postponed += late
            kept = [part for part in self.waiting if part not in late]
            needed = {part.id for part in lanes.with_prerequisites(part for part in kept if part.lane != SETUP)}
            self.waiting = [part for part in kept if part.id in needed]

    def _fail_dependents(self) -> None:
        bad = {run.part.id for run in self.done if not run.ok}
        for part in [part for part in self.waiting if bad & set(part.needs)]:
            self.waiting.remove(part)
            why, now = f"not run: {', '.join(sorted(bad & set(part.needs)))} failed", time.monotonic()
            self.done.append(Run(part, now, status=1, why=why))
            self.say(f"{part.id}  {why}")

    def _next(self) -> Part | None:
        good = {run.part.id for run in self.done if run.ok}
        for part in self.waiting:
            if set(part.needs) <= good and self._fits(part):
                return part
        return None

    def _fits(self, part: Part) -> bool:
        """Return whether the part can start now."""
        if self.running and (part.alone or any(run.part.alone for run in self.running)):
            return False
        return len(self.running) < SLOTS or (part.waits and self._idle())

    def _idle(self) -> bool:
        """Return whether the CPUs had spare capacity since the last start or the last check."""
        since, before = self.watched
        if len(self.running) >= 2 * SLOTS or time.monotonic() - since < WATCHED_SECONDS:
            return False
        after = processor_times()
        self.watched = (time.monotonic(), after)
        return after[3] - before[3] >= IDLE_SHARE * max(sum(after) - sum(before), 1)

    def _start(self, part: Part) -> None:
        self.waiting.remove(part)
        self.watched = (time.monotonic(), processor_times())
        now = time.monotonic()
        run = Run(part, now)
        env = {**os.environ, **part.env}
        # Without cached bytecode, thousands of processes would each recompile the plugins and the tests.
        env.pop("PYTHONDONTWRITEBYTECODE", None)
        if part.lab:
            env["LAB_NAME"] = part.lab
            lab_down(part.lab)
        run.log = run.path.open("wb")
        run.process = subprocess.Popen(
            part.argv,
            cwd=ROOT,
            env=env,
            stdin=subprocess.DEVNULL,
            stdout=run.log,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
        self.running.append(run)
        self.say(f"{part.id}  started  {part.reason}".rstrip())

    def _collect(self) -> None:
        now = time.monotonic()
        for run in list(self.running):
            assert run.process is not None
            if not run.ended() and now - run.started > run.part.minutes * 60:
                run.why = f"timed out after {run.part.minutes:g} minutes"
                end(run)
            if run.ended():
                self._finish(run, run.process.returncode)

    def _finish(self, run: Run, status: int) -> None:
        self.running.remove(run)
        self.done.append(run)
        run.status = status or (1 if run.why else 0)
        run.seconds = time.monotonic() - run.started
        if run.log:
            run.log.close()
        if run.part.lab:
            lab_down(run.part.lab)
        word = "passed" if run.ok else f"FAILED (exit {status}) {run.why}".rstrip()
        self.say(f"{run.part.id}  {word}  {run.seconds:.0f} s  {run.closing()}".rstrip())
        if not run.ok:
            tail = run.text().splitlines()[-TAIL_LINES:]
            print("\n".join(f"    | {line}" for line in tail), flush=True)
            print(f"    full log: {os.path.relpath(run.path)}", flush=True)

    def _heartbeat(self) -> None:
        if time.monotonic() - self.last_output < HEARTBEAT_SECONDS:
            return
        for run in self.running:
            last = (run.text().strip().splitlines() or [""])[-1]
            self.say(f"{run.part.id}  {time.monotonic() - run.started:.0f} s so far  {last.strip()[:100]}")

    def stop(self) -> None:
        """Stop the running parts. A second signal must not interrupt the cleanup."""
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        for run in self.running:
            end(run)
            if run.part.lab:
                lab_down(run.part.lab)


def end(run: Run) -> None:
    """Stop the part's process group: SIGTERM first so that it can clean up, then SIGKILL."""
    assert run.process is not None
    for number, patience in ((signal.SIGTERM, 20), (signal.SIGKILL, 5)):
        try:
            os.killpg(run.process.pid, number)
            run.process.wait(timeout=patience)
        except ProcessLookupError:
            return
        except subprocess.TimeoutExpired:
            continue


def lab_down(name: str) -> None:
    """Remove the named lab if it exists."""
    env = {**os.environ, "LAB_NAME": name}
    with (LOGS / "lab-down.log").open("ab") as log, contextlib.suppress(subprocess.TimeoutExpired):
        subprocess.run(
            (sys.executable, "-m", "lab", "down"),
            cwd=ROOT,
            env=env,
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            check=False,
            timeout=120,
        )


def children_seconds() -> float:
    """Return the CPU time of all reaped child processes."""
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def processor_times() -> tuple[int, ...]:
    """Return CPU ticks since boot: user, nice, system, idle, iowait, irq, softirq, steal."""
    return tuple(int(word) for word in Path("/proc/stat").read_text().split("\n", 1)[0].split()[1:9])


def processors(before: tuple[int, ...], after: tuple[int, ...]) -> str:
    """Describe CPU usage between two samples, to distinguish a slow machine from slow tests."""
    spent = [end - start for start, end in zip(before, after, strict=True)]
    every = max(sum(spent), 1)
    return f"CPU {100 * (every - sum(spent[3:5])) / every:.0f} % busy, {100 * spent[7] / every:.0f} % stolen"


def print_failures(runs: list[Run]) -> None:
    for run in runs:
        if run.errors():
            print(f"\nLast errors of {run.part.id}:", *run.errors(), sep="\n  ")
    bad = [f"  {run.part.id}  {line}" for run in runs for line in run.failures()]
    if bad:
        print("\nFailed:", *bad, sep="\n")


def report(runs: list[Run], wall: float, spent: str = "", omissions: Sequence[str] = ()) -> bool:
    """Print the timings, the tests that did not run, the failures and the totals.

    Failures come last because some CI systems keep only the end of the output.
    """
    print(
        f"\nTimings ({wall:.0f} s wall, {sum(run.seconds for run in runs):.0f} s of parts, {SLOTS} slots"
        f"{spent and ', ' + spent})"
    )
    for lane in (SETUP, *LANES):
        mine = [run for run in runs if run.part.lane == lane]
        if mine:
            print(f"  {lane:<36} {sum(run.seconds for run in mine):7.1f} s")
        for run in sorted(mine, key=lambda run: -run.seconds):
            print(
                f"    {run.part.name:<34} {run.seconds:7.1f} s  {run.cpu_seconds:7.1f} s CPU  "
                f"{'passed' if run.ok else 'FAILED'}  {run.why}".rstrip()
            )
    print()
    for run in runs:
        if run.closing():
            print(f"{run.part.id}\n===== {run.closing()} =====")
    omitted = [f"  {run.part.id}  {line}" for run in runs for line in run.skipped()]
    omitted += [f"  {run.part.id}  {run.part.caveat}" for run in runs if run.part.caveat]
    omitted += [f"  {line}" for line in omissions]
    if omitted:
        print("\nNot run:", *omitted, sep="\n")
    print_failures(runs)
    counts = [run.counts() for run in runs if run.part.lane != SETUP or not run.ok]
    failed = sum(count[1] for count in counts)
    print(f"\n{sum(count[0] for count in counts)} passed, {failed} failed", flush=True)
    return failed == 0 and all(run.ok for run in runs)


def interrupted(number: int, _frame: FrameType | None) -> None:
    raise KeyboardInterrupt(signal.Signals(number).name)


def by_hand(parts: Iterable[Part]) -> list[str]:
    return [f"{part.id}  {part.by_hand} (python3 -m tests.run --only {part.id})" for part in parts]


def omitted_by(names: Sequence[str], *, quick: bool) -> list[str]:
    """Describe the parts that these suites and lanes leave out."""
    chosen = {part.id for part in select(names, quick=quick)}
    others = [
        part for part in all_parts(quick=quick) if part.id not in {*chosen, *lanes.SUBSETS} and part.lane != SETUP
    ]
    if "fast" in names:
        return [f"{' '.join(part.id for part in others)} (make test-all)"]
    if "gate" in names:
        return [f"{' '.join(part.id for part in others if part.lane in ('e2e', lanes.NEWEST))} (make test-all)"]
    in_lanes = {part.lane for part in all_parts() if part.id in chosen}
    return by_hand(part for part in others if part.by_hand and part.lane in in_lanes)


def postponed(parts: Sequence[Part], affected: Sequence[Part]) -> list[str]:
    """Describe the candidates that did not run, the affected ones first."""
    first = [part.id for part in affected if part in parts]
    rest = sorted(part.id for part in parts if part not in affected)
    groups = (
        (first, "AFFECTED by the change, but there was no time left (make test-affected)"),
        (rest, "not affected by the change (make test-all)"),
    )
    return [f"{len(ids)} parts {text}: {' '.join(ids)}" for ids, text in groups if ids]


def selection_deadline(began: float, now: float, minutes: float, limit: float) -> float:
    """Return when the selected parts must have ended. A cold cache delays that, but never beyond the limit."""
    return min(max(began + 60 * minutes, now + 60 * SELECTION_MINUTES), began + 60 * limit)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tests.run", description="Run the tests.")
    parser.add_argument("lanes", nargs="*", choices=[*SUITES, *LANES, []], help="default: fast")
    parser.add_argument("--only", default="", metavar="PART", help="one part, for example molecule:containerd")
    parser.add_argument("--quick", action="store_true", help="omit the longest parts of the cluster suite")
    parser.add_argument("--list", action="store_true", help="list the parts and exit")
    parser.add_argument("--minutes", type=float, default=40, help="gate: fill this much time with selected parts")
    parser.add_argument("--limit", type=float, default=math.inf, help="gate: end the selected parts by this minute")
    return parser.parse_args()


def choose(names: Sequence[str]) -> tuple[list[Part], list[Part]]:
    """Return the candidates that the change affects, and the others. Only two suites have candidates."""
    if not {"gate", "affected"} & set(names):
        return [], []
    change = selection.current_change()
    affected, others = selection.by_priority(lanes.candidates(), change)
    since = f"since {change.base[:8]}" if change.base else "(no Git history)"
    print(f"{len(change.files)} changed files {since} affect {len(affected)} of {len(affected + others)} candidates.")
    return affected, others


def main() -> int:
    args = parse_arguments()
    names = [] if args.only else args.lanes or (LANES if args.list else ["fast"])
    parts = select(names, args.only, quick=args.quick)
    if args.only and not parts:
        print(f"There is no part named {args.only}. Use --list to see the names.")
        return 2
    affected, others = choose(names)
    omissions = omitted_by(names, quick=args.quick)
    if args.list:
        print(*(f"{part.id}  {part.reason}".rstrip() for part in (*parts, *affected)), sep="\n")
        print(*(f"Not run: {line}" for line in omissions), sep="\n")
        return 0
    LOGS.mkdir(parents=True, exist_ok=True)
    signal.signal(signal.SIGTERM, interrupted)
    gate, before = Gate(parts), processor_times()
    try:
        gate.run()
        if "gate" in names:
            deadline = selection_deadline(gate.began, time.monotonic(), args.minutes, args.limit)
            gate.run_until([*affected, *others], deadline)
        else:
            gate.run_until(affected, math.inf)
    except KeyboardInterrupt as why:
        gate.say(f"{str(why) or 'SIGINT'}: stopping {', '.join(run.part.id for run in gate.running)}")
        gate.stop()
        return 130
    omissions += postponed(gate.postponed if "gate" in names else others, affected)
    spent = processors(before, processor_times())
    return 0 if report(gate.done, time.monotonic() - gate.began, spent, omissions) else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except selection.UnknownBaseError as error:
        sys.exit(str(error))
