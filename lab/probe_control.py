# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The control of a probe run, which shows whether the host stalled instead of the cluster.

All nodes share this host's processors and disk, so they stall in ways that separate machines would not. In each tick,
the control makes a synced write, and reads how long each serving process has waited for a processor. It does not use
the cluster.
"""

from __future__ import annotations

import collections
import itertools
import json
import math
import os
import re
import threading
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills import probe_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.prober import ticks
from lab import serving
from lab.background import in_background

CONTROL = "control.jsonl"
RATE = 10.0
# Half of the smallest target for a gap.
STALL_SECONDS = 0.5
# The unified hierarchy, which has the kernel's pressure stall information, with cgroup v1 and v2.
HIERARCHIES = (Path("/sys/fs/cgroup/unified"), Path("/sys/fs/cgroup"))
# The microseconds in which a cgroup had work to do, but none of it ran.
STARVED = re.compile(r"^full .*total=(\d+)", re.MULTILINE)
Tick = Mapping[str, Any]


@contextmanager
def controlled(directory: Path) -> Iterator[None]:
    """Run the control for the duration of the block. It runs in the prober's process, so it stalls with the prober."""
    directory.mkdir(parents=True, exist_ok=True)
    with in_background(partial(_record, directory / CONTROL)):
        yield


def _record(path: Path, stop: threading.Event) -> None:
    files: dict[str, Path] = {}

    def scan() -> None:
        nonlocal files
        files = pressure_files()

    with serving.rescanning(scan), path.open("w", encoding="utf-8") as stream:
        for _tick in ticks(stop, time.monotonic(), RATE, 0):
            stream.write(json.dumps({"at": round(time.monotonic(), 3), "starved": starved_seconds(files)}) + "\n")
            stream.flush()
            os.fdatasync(stream.fileno())


def pressure_files() -> dict[str, Path]:
    """The pressure file of each serving process, by its PID."""
    return {
        str(process.pid): path
        for process in serving.processes()
        for root in HIERARCHIES
        if (path := root / process.cgroup / "cpu.pressure").exists()
    }


def starved_seconds(files: Mapping[str, Path]) -> dict[str, float]:
    """How long each process's cgroup has waited for a processor since it was created."""
    found = {}
    for name, path in files.items():
        with suppress(OSError):  # the process has just exited
            if match := STARVED.search(path.read_text(encoding="ascii")):
                found[name] = int(match[1]) / 1e6
    return found


def stall_during(recorded: Sequence[Tick], begin: float, end: float) -> float:
    """The longest delay of a tick in this period, or the longest that one process was starved in it, in seconds.

    Short waits are normal on shared processors, and their sum would invalidate every long gap. So a process counts
    as starved only for the time by which, in each tick, it has waited more than it has not.
    """
    delays, starved = [0.0], collections.defaultdict[str, float](float)
    for before, after in itertools.pairwise(recorded):
        if before["at"] < end and after["at"] > begin:
            seconds = after["at"] - before["at"]
            delays.append(seconds - 1 / RATE)
            for name in before["starved"].keys() & after["starved"].keys():
                waited = after["starved"][name] - before["starved"][name]
                starved[name] += max(0.0, waited - (seconds - waited))
    return round(max([*delays, *starved.values()]), 3)


def longest_outage(directory: Path, answered: Iterable[float]) -> float:
    """The longest time between two of these monotonic times, less the time for which the host stalled in it."""
    recorded = probe_files.load_lines(directory / CONTROL)
    return max(
        (
            end - begin - (stall_during(recorded, begin, end) if end - begin > STALL_SECONDS else 0.0)
            for begin, end in itertools.pairwise(sorted(answered))
        ),
        default=math.inf,
    )


def patient_streams(report: Mapping[str, Any], kind: str) -> list[dict[str, Any]]:
    """The summaries of the patient clients that read or write."""
    return [stream for name, stream in report.get("patient_probes", {}).items() if name.startswith(f"{kind}/")]


def with_control(directory: Path, report: Mapping[str, Any]) -> dict[str, Any]:
    """Add the control to the prober's report. The run is invalid if the host stalled during its longest gap.

    The longest gap of the patient readers counts too.
    """
    path = directory / CONTROL
    if not path.exists() or not report["probes"]:
        return {**report, "host_stall": None, "valid": False}
    started, recorded = probe_files.load(directory / probe_files.META)["started"], probe_files.load_lines(path)
    stall = 0.0
    for streams in filter(None, (list(report["probes"].values()), patient_streams(report, "read"))):
        worst = max(streams, key=lambda stream: stream["longest_gap"])
        begin = started + worst["longest_gap_after"]
        stall = max(stall, stall_during(recorded, begin, begin + worst["longest_gap"]))
    return {**report, "host_stall": stall, "valid": stall < STALL_SECONDS}


def text(report: Mapping[str, Any]) -> str:
    """The control's line of the report."""
    if report["host_stall"] is None:
        return "invalid run: it has no control"
    verdict = "valid run" if report["valid"] else "invalid run, repeat it"
    return f"{verdict}: the host stalled for {report['host_stall']:.1f} s during the longest gap"
