# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluates a drill and builds its stored report and its terminal table."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..common.next_steps import OR, NextStep, Playbook, Rerun
from ..common.text_tables import aligned
from ..common.times import format_minute
from ..verify.last_drill import AS_EXPECTED
from .catalog import PARTITION
from .recording import BASELINE, END, FAILURE, SLOW_SECONDS

SLOWER, ABORTED, NOT_MEASURED, FAILED = "slower", "ended early", "not measured", "failed"
# The phases that count toward the verdict, with their names in the report.
RATED_PHASES = {FAILURE: "during the failure", END: "during recovery"}
# The key of each phase in the plan's `expected` values.
EXPECTED = {FAILURE: "failure", END: "end"}
# Severity of the alert that always fires.
ALWAYS = "none"
STEPS = {
    AS_EXPECTED: "",
    SLOWER: "Check the API server and load balancer logs for the time when requests stalled, then repeat the drill",
    ABORTED: NextStep("Find out what else failed: ", Playbook("verify")),
    NOT_MEASURED: NextStep(
        "Repeat the drill when the hosts are less busy", OR, ", or lower the request rate: ", Rerun(drill_rate="3")
    ),
    FAILED: NextStep("Repair the cluster: ", Playbook("verify")),
}
INGRESS_STEP = (
    "Check how fast the load balancer detects a dead node, and that the ingress controller has a short dial timeout "
    "and retries on another pod. Then repeat the drill"
)
NOT_ISOLATED = "the partition did not hold: the target's API server was ready before it ended"
PARTITION_STEP = (
    "Check whether a firewall reload removed the drill's nftables table, or the host has another path to etcd. "
    "Then repeat the drill, for longer if the host is slow"
)
# A shorter time without readiness could be one slow response.
ISOLATED_SECONDS = 3.0
# Once the address has moved, this share of the requests through the ingress may still fail.
FAILED_SHARE = 0.05
Plan = Mapping[str, Any]


@dataclass(frozen=True)
class DrillResult:
    """The outcome of a drill. `verified` is verify's verdict afterwards. `error` says why the rollback failed."""

    plan: Plan
    measurement: Mapping[str, Any]
    verified: str
    verify_failed: bool
    error: str = ""

    @property
    def happened(self) -> bool:
        """Whether anything was stopped."""
        return FAILURE in self.measurement["marks"]

    def gap(self, phase: str) -> float:
        return float((self.measurement["phases"].get(phase) or {}).get("gap") or 0.0)

    def expected(self, phase: str) -> float:
        return float(self.plan["expected"][EXPECTED[phase]])


def evaluate(result: DrillResult) -> tuple[str, list[str]]:
    """Return the worst verdict that applies, with its reasons."""
    problem = str(result.measurement["problem"])
    if not result.happened:
        return NOT_MEASURED, [f"nothing was stopped: {problem}"]
    broken = [*result.measurement["writes"]["problems"], *([result.error] if result.error else [])]
    broken += [f"afterwards {result.verified}"] if result.verify_failed else []
    if broken:
        return FAILED, [*broken, *([problem] if problem else [])]
    if problem:
        return ABORTED, [problem]
    if result.plan["drill"] == PARTITION and not isolated_seconds(result.plan, result.measurement):
        return NOT_MEASURED, [NOT_ISOLATED]
    late = list(_late(result))
    if late:
        return (SLOWER if any(not own for own, _reason in late) else NOT_MEASURED), [reason for _own, reason in late]
    return AS_EXPECTED, []


def isolated_seconds(plan: Plan, measurement: Mapping[str, Any]) -> float:
    """How long the target's API server had been unready when the failure ended. 0 if that proves no partition."""
    marks = measurement["marks"]
    # A slow controller records the end after the host has rolled back.
    end = min(marks[FAILURE] + plan["seconds"], marks.get(END, measurement["seconds"]))
    for since, until in measurement["unready"].get(plan["host"], ()):
        if since + ISOLATED_SECONDS <= end <= until:
            return float(end - max(since, marks[FAILURE]))
    return 0.0


def _late(result: DrillResult) -> Iterator[tuple[bool, str]]:
    """Yield each missed expectation, and whether something other than the drill may have caused it."""
    for phase, name in RATED_PHASES.items():
        gap, expected = result.gap(phase), result.expected(phase)
        if gap > expected:
            other = _other_cause(result, phase)
            yield bool(other), f"{name} a client waited {gap:.1f} s (expected at most {expected:g} s){other}"
    for phase, one in (result.measurement.get("ingress") or {}).items():
        if phase in RATED_PHASES and one["failed_after_gap"] > FAILED_SHARE * one["sent"]:
            late = f"{one['failed_after_gap']} of {one['sent']} requests through the ingress failed after the gap"
            yield False, f"{RATED_PHASES[phase]} {late} (expected at most {FAILED_SHARE:.0%})"
    if result.plan["drained"] and result.measurement["pods_started_after"] is None:
        yield False, "not all evicted pods have started on other nodes"


def _other_cause(result: DrillResult, phase: str) -> str:
    """Look for signs that overloaded hosts, not the failure, delayed the clients."""
    gap, before = result.gap(phase), result.gap(BASELINE)
    pause = float(result.measurement["phases"][phase]["pause"])
    if pause > gap / 2:
        return f", but the prober itself paused for {pause:.1f} s"
    return f", but a client also waited {before:.1f} s before anything was stopped" if before >= gap else ""


def parse_alerts(responses: Sequence[Mapping[str, Any]], failed_at: float) -> list[dict[str, Any]]:
    """Return the alerts that started firing after the failure, from each monitor's range query of ALERTS."""
    found: dict[tuple[str, str], float] = {}
    for response in responses:
        for series in ((response.get("json") or {}).get("data") or {}).get("result") or []:
            labels, values = series.get("metric") or {}, series.get("values") or []
            if labels.get("severity") == ALWAYS or not values:
                continue
            key = (str(labels.get("alertname") or ""), str(labels.get("instance") or labels.get("cluster") or ""))
            after = float(values[0][0]) - failed_at
            if after >= 0:
                found[key] = min(found.get(key, after), after)
    return [{"alert": alert, "about": about, "after": round(after)} for (alert, about), after in found.items()]


def document(
    result: DrillResult, about: Mapping[str, Any], alerts: Sequence[Mapping[str, Any]], earlier: Sequence[Plan]
) -> dict[str, Any]:
    """Build the JSON report. `about` has the keys cluster, version and by."""
    verdict, reasons = evaluate(result)
    own = [entry for entry in earlier if entry["drill"] == result.plan["drill"]]
    return {
        "drill": {
            **about,
            "at": result.measurement["wall"],
            "plan": dict(result.plan),
            "verdict": verdict,
            "reasons": reasons,
            "next_step": _next_step(result.plan, verdict, reasons),
            "verified": result.verified,
            "alerts": list(alerts),
            "measurement": dict(result.measurement),
            "earlier": own,
        }
    }


def _next_step(plan: Plan, verdict: str, reasons: Sequence[str]) -> str:
    if NOT_ISOLATED in reasons:
        return PARTITION_STEP
    return INGRESS_STEP if verdict == SLOWER and plan.get("ingress") else STEPS[verdict]


def history_entry(result: DrillResult, verdict: str) -> dict[str, Any]:
    """Build the entry for the drill history that is stored in the cluster."""
    plan = result.plan
    return {
        "at": round(float(result.measurement["wall"])),
        "drill": plan["drill"],
        "host": plan["host"],
        "gap": result.gap(FAILURE),
        "expected": result.expected(FAILURE),
        "gap_at_end": result.gap(END),
        "verdict": verdict,
    }


def measured_phases(drill: Mapping[str, Any]) -> dict[str, str]:
    """Return the measured phases with their names, or no phases if nothing was stopped."""
    found = drill["measurement"]["phases"]
    return {phase: name for phase, name in RATED_PHASES.items() if phase in found and FAILURE in found}


def figures(drill: Mapping[str, Any]) -> list[tuple[str, str, str]]:
    """Return rows of metric, measured value and expected value. `drill` is the report's `drill` key."""
    plan, found = drill["plan"], drill["measurement"]
    rows = []
    for phase, name in measured_phases(drill).items():
        one = found["phases"][phase]
        waited = f"{one['gap']:.1f} s ({one['gap_of']})"
        rows.append((f"longest wait {name}", waited, f"{plan['expected'][EXPECTED[phase]]:g} s"))
        if requests := (found.get("ingress") or {}).get(phase):
            rows.append(
                (f"ingress requests {name}", _requests_text(requests), f"{FAILED_SHARE:.0%} fail after the gap")
            )
    if plan["drill"] == PARTITION and FAILURE in found["marks"]:
        seconds = isolated_seconds(plan, found)
        observed = f"not ready for the last {seconds:.0f} s" if seconds else "ready"
        rows.append(("partitioned API server", observed, "not ready"))
    writes = found["writes"]
    lost = "; ".join(writes["problems"]) or "none lost"
    rows.append(("acknowledged writes", f"{writes['acknowledged']}, {lost}", "none lost"))
    if plan["drained"]:
        after = found["pods_started_after"]
        rows.append(("evicted pods", "not all started" if after is None else f"started after {after:g} s", "all start"))
    rows += [("alert", f"{one['alert']} ({one['about']}) after {one['after']} s", "") for one in drill["alerts"]]
    rows.append(("afterwards", drill["verified"], "passed"))
    return rows


def _requests_text(requests: Mapping[str, Any]) -> str:
    def share(name: str) -> str:
        return f"{requests[name] / max(requests['sent'], 1):.1%}"

    return (
        f"{requests['sent']} sent, gap {requests['gap']:.1f} s, {share('failed')} failed "
        f"({share('failed_after_gap')} after the gap), {share('slow')} slower than {SLOW_SECONDS:g} s"
    )


def report_text(drill: Mapping[str, Any], files: Sequence[str]) -> str:
    """Format the results for a terminal, with the verdict on the last line."""
    rows = [("WHAT", "MEASURED", "EXPECTED"), *figures(drill)]
    lines = aligned(rows)
    lines += [f"report: {path}" for path in files]
    last = max((float(entry["at"]) for entry in drill["earlier"]), default=0.0)
    lines += [f"previous run of this drill: {format_minute(last)}"] if last else []
    return "\n".join([*lines, *drill["reasons"], summary(drill)])


def summary(drill: Mapping[str, Any]) -> str:
    return f"drill {drill['plan']['drill']} on {drill['plan']['host']}: {drill['verdict']}"
