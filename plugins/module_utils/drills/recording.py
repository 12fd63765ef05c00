# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The prober's recording of a drill, and the figures derived from it.

All times are in seconds on the prober's clock.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ..common.report_rows import counted
from .catalog import INGRESS
from .probe_report import longest_gap, quantile

# The phases of a drill. Each starts with its mark and ends with the next one.
BASELINE, FAILURE, END = "baseline", "failure", "end"
PHASES = (BASELINE, FAILURE, END)
# A gap is drawn in the report if at least this many requests were due during it.
VISIBLE_REQUESTS = 3
# A request through the ingress that takes this long has probably tried a dead pod first.
SLOW_SECONDS = 0.4
Probe = Mapping[str, Any]


@dataclass(frozen=True)
class HealthSample:
    """The health of API servers, nodes and pods at one moment. None means that the value could not be read."""

    at: float
    servers: Mapping[str, str] = field(default_factory=dict)  # API server -> its problem; empty when it is ready
    nodes: tuple[str, ...] | None = None  # nodes that are not Ready
    pending: int | None = None  # pods that have not started
    restarting: Mapping[str, int] = field(default_factory=dict)  # node -> pods that were killed and are not ready yet

    @property
    def problems(self) -> dict[str, str]:
        """Return each host's problem. An API server problem takes precedence over a node that is not Ready."""
        found = {name: f"has {counted(count, 'unready pod')}" for name, count in self.restarting.items()}
        found |= dict.fromkeys(self.nodes or (), "is not Ready")
        return {**found, **{name: f"API server: {problem}" for name, problem in self.servers.items() if problem}}


def parse_health(raw: Mapping[str, Any]) -> HealthSample:
    nodes = None if raw.get("nodes") is None else tuple(raw["nodes"])
    return HealthSample(raw["at"], raw["servers"], nodes, raw.get("pending"), raw.get("restarting") or {})


@dataclass(frozen=True)
class Recording:
    """`marks` holds the start time of each phase. `rate` is the number of requests of each type per second."""

    began: float
    now: float
    marks: Mapping[str, float]
    probes: Sequence[Probe]
    health: Sequence[HealthSample]
    rate: float = 10.0

    def bounds(self, phase: str) -> tuple[float, float] | None:
        """Return the start and end of a phase, or None if it has not started."""
        if phase not in self.marks:
            return None
        later = [self.marks[name] for name in PHASES[PHASES.index(phase) + 1 :] if name in self.marks]
        return self.marks[phase], min(later, default=self.now)

    def last(self, phase: str, seconds: float) -> Recording:
        """Return a view in which the current phase covers only its last `seconds`."""
        since = max(self.now - seconds, self.marks[phase])
        return replace(self, marks={phase: since}, health=[sample for sample in self.health if sample.at >= since])

    def streams(self) -> dict[str, list[Probe]]:
        """Group the probes by request type and connection type."""
        found: dict[str, list[Probe]] = {}
        for probe in self.probes:
            found.setdefault(f"{probe['kind']}/{probe['connection']}", []).append(probe)
        return dict(sorted(found.items()))


@dataclass(frozen=True)
class PhaseFigures:
    """`gap` is the longest time in which one request type had no success.

    `pause` is the longest time in which no request was sent on a new connection. If the two are similar, the prober was
    too slow and the cluster may have been available.
    """

    gap: float = 0.0
    gap_at: float = 0.0
    gap_of: str = ""
    pause: float = 0.0

    @property
    def is_own(self) -> bool:
        """Whether the prober itself caused the gap."""
        return self.pause > self.gap / 2

    def text(self) -> str:
        cause = "but the prober itself was too slow" if self.is_own else self.gap_of
        return f"a client waited {self.gap:.1f} s ({cause})"


def phase_figures(recording: Recording, phase: str) -> PhaseFigures:
    bounds = recording.bounds(phase)
    if bounds is None:
        return PhaseFigures()
    worst, pause = PhaseFigures(gap=-1.0), 0.0
    for name, probes in recording.streams().items():
        gap = longest_gap(_successes(probes), *bounds)
        if gap.seconds > worst.gap:
            worst = PhaseFigures(gap.seconds, gap.begin, name)
        if name.endswith("/new"):
            pause = max(pause, longest_gap((probe["start"] for probe in probes), *bounds).seconds)
    if worst.gap < 0:
        return PhaseFigures(bounds[1] - bounds[0], bounds[0], "all", bounds[1] - bounds[0])
    return PhaseFigures(round(worst.gap, 2), worst.gap_at, worst.gap_of, round(pause, 2))


def _successes(probes: Iterable[Probe]) -> list[float]:
    return [float(probe["end"]) for probe in probes if probe["outcome"] == "ok"]


def visible_gaps(recording: Recording) -> dict[str, list[list[float]]]:
    """Return the start and length of every noticeable gap by request type, relative to the start of the run."""
    found = {}
    for name, probes in recording.streams().items():
        moments = [recording.began, *sorted(_successes(probes)), recording.now]
        found[name] = [
            [round(before - recording.began, 2), round(after - before, 2)]
            for before, after in zip(moments, moments[1:])
            if after - before >= VISIBLE_REQUESTS / recording.rate
        ]
    return found


def latencies(recording: Recording) -> dict[str, list[float]]:
    """Median and 99th percentile of the successful requests in each phase, in milliseconds."""
    found = {}
    for phase in recording.marks:
        bounds = recording.bounds(phase)
        if bounds is None:
            continue
        begin, end = bounds
        times = [float(one["end"]) - float(one["start"]) for one in recording.probes
                 if one["outcome"] == "ok" and begin <= one["start"] < end]  # fmt: skip
        found[phase] = [round(1000 * quantile(times, share), 1) for share in (0.5, 0.99)]
    return found


def health_events(recording: Recording) -> list[list[Any]]:
    """List when each host became unhealthy and when it recovered, as seconds from the start, host and event."""
    events: list[list[Any]] = []
    before: dict[str, str] = {}
    for sample in recording.health:
        problems = sample.problems
        at = round(sample.at - recording.began, 1)
        events += [[at, name, problem] for name, problem in problems.items() if name not in before]
        events += [[at, name, "is healthy again"] for name in before if name not in problems]
        before = problems
    return events


def unready_periods(recording: Recording) -> dict[str, list[list[float]]]:
    """List when each API server stopped being ready and when it was ready again, in seconds from the start."""
    periods: dict[str, list[list[float]]] = {}
    unready: set[str] = set()
    for sample in recording.health:
        at = round(sample.at - recording.began, 1)
        for name in unready:
            periods[name][-1][1] = at
        before, unready = unready, {name for name, problem in sample.servers.items() if problem}
        for name in sorted(unready - before):
            periods.setdefault(name, []).append([at, at])
    return periods


def pods_started_after(recording: Recording) -> float | None:
    """Return the seconds until the number of pending pods was back to its baseline, or None if unknown."""
    bounds = recording.bounds(FAILURE)
    counted = [sample for sample in recording.health if sample.pending is not None]
    if bounds is None or not counted:
        return None
    before = max((sample.pending or 0 for sample in counted if sample.at < bounds[0]), default=0)
    waiting = [sample.at for sample in counted if sample.at >= bounds[0] and (sample.pending or 0) > before]
    last = max(waiting, default=bounds[0])
    settled = any(sample.at > last for sample in counted)
    return round(last - bounds[0], 1) if settled else None


def ingress_requests(recording: Recording) -> dict[str, dict[str, Any]]:
    """Count the requests through the ingress in each phase, on new connections, which are sent at a fixed rate.

    A short gap can hide many failures: after the address has moved, every other request may still go to a dead pod.
    """
    probes, found = recording.streams().get(f"{INGRESS}/new"), {}
    for phase in recording.marks if probes else ():
        begin, end = recording.bounds(phase) or (0.0, 0.0)
        sent = [one for one in probes or () if begin <= one["start"] < end]
        gap = longest_gap(_successes(probes or ()), begin, end)
        failed = [one for one in sent if one["outcome"] != "ok"]
        found[phase] = {
            "gap": round(gap.seconds, 2),
            "sent": len(sent),
            "failed": len(failed),
            "failed_after_gap": sum(one["start"] >= gap.begin + gap.seconds for one in failed),
            "slow": sum(one["outcome"] == "ok" and one["end"] - one["start"] > SLOW_SECONDS for one in sent),
        }
    return found


def measurement(recording: Recording, report: Mapping[str, Any]) -> dict[str, Any]:
    """Collect the data for the drill report, in seconds from the start. `report` is the prober's summary."""
    phases = {phase: phase_figures(recording, phase) for phase in recording.marks}
    return {
        "wall": report["started_wall"],
        "seconds": round(recording.now - recording.began, 1),
        "marks": {phase: round(at - recording.began, 2) for phase, at in recording.marks.items()},
        "phases": {
            phase: {
                "gap": found.gap,
                "gap_at": round(found.gap_at - recording.began, 2),
                "gap_of": found.gap_of,
                "pause": found.pause,
            }
            for phase, found in phases.items()
        },
        "gaps": visible_gaps(recording),
        "latencies": latencies(recording),
        "events": health_events(recording),
        "unready": unready_periods(recording),
        "pods_started_after": pods_started_after(recording),
        "ingress": ingress_requests(recording),
        "requests": {name: [one["count"], one["ok"]] for name, one in report["probes"].items()},
        "writes": report["ledger"],
    }
