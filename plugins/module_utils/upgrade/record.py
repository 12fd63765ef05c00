# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The record of an upgrade: what was planned, what was done when, and the result. Pure.

Each event is stored as one line, so the record of an interrupted run has every node that it finished.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from operator import itemgetter
from typing import Any

from ..common.times import format_time

Event = Mapping[str, Any]


def record(events: Sequence[Event]) -> dict[str, Any]:
    """Build the record from its events. A step's duration counts from the previous step on the same node."""
    start = next((event for event in events if event["event"] == "started"), {})
    end = next((event for event in reversed(events) if event["event"] in ("done", "failed")), {})
    snapshot_summary = next((event["summary"] for event in events if _is_snapshot(event)), "")
    plan = start.get("plan") or {}
    started = float(start.get("at") or 0.0)
    ended, seconds = None, None
    if end:
        ended = format_time(float(end["at"]))
        seconds = round(float(end["at"]) - started, 1)
    return {
        "cluster": start.get("cluster", ""),
        "operation": plan.get("operation", "upgrade"),
        "from": plan.get("running", []),
        "to": plan.get("target", ""),
        "began": format_time(started),
        "ended": ended,
        "seconds": seconds,
        "result": str(end.get("event", "unfinished")),
        "problem": end.get("problem", ""),
        "left": list(end.get("left") or []),
        "before": plan.get("before", {}),
        "after": end.get("after", {}),
        "done_before": plan.get("done", []),
        "findings": start.get("findings", []),
        "snapshot": snapshot_summary,
        "steps": _steps(events, started),
        "availability": end.get("availability"),
    }


def _is_snapshot(event: Event) -> bool:
    return bool(event["event"] == "step" and event["step"] == "snapshot")


def running(after: Mapping[str, Any]) -> dict[str, dict[str, str]]:
    """The running versions by node, from the `kubernetes` facts of node_info."""
    return {
        node: {"kubelet": str(facts.get("kubelet_version") or ""), **(facts.get("manifests") or {})}
        for node, facts in after.items()
    }


def node_events(node: str, since: float, results: Iterable[tuple[str, Mapping[str, Any]]]) -> list[dict[str, Any]]:
    """The start of a node, and the steps that it has completed. `results` pairs each step with its task's result.

    A result from before `since` belongs to an earlier playbook of the same run.
    """
    steps = [
        {"event": "step", "at": result["finished_at"], "node": node, "step": step, "summary": _summary(step, result)}
        for step, result in results
        if result.get("finished_at", 0) >= since and not result.get("failed") and not result.get("unreachable")
    ]
    return [{"event": "node", "at": since, "node": node}, *sorted(steps, key=itemgetter("at"))]


def _summary(step: str, result: Mapping[str, Any]) -> str:
    if step == "drained":
        return f"{len(result.get('evicted', []))} pods evicted"
    if step == "static pods":
        return f"{'; '.join(result.get('steps', []))} {result.get('seconds') or ''}".strip()
    if step == "kubelet, settled":
        return f"{result.get('seconds', 0)} s until stable"
    return str(result.get("arithmetic", ""))


def _steps(events: Sequence[Event], started: float) -> list[dict[str, Any]]:
    last: dict[str, float] = {}
    steps = []
    for event in events:
        if event["event"] == "node":
            last[event["node"]] = float(event["at"])
        if event["event"] == "step":
            node, at = str(event["node"]), float(event["at"])
            seconds = round(at - last.get(node, started), 1)
            summary = event["summary"]
            # `told` is the old name of `summary`.
            steps.append(
                {
                    "at": format_time(at),
                    "node": node,
                    "step": event["step"],
                    "summary": summary,
                    "told": summary,
                    "seconds": seconds,
                }
            )
            last[node] = at
    return steps


def left(events: Sequence[Event]) -> list[str]:
    """The nodes that were planned and are not finished, in order."""
    start = next((event for event in events if event["event"] == "started"), {})
    plan = start.get("plan") or {}
    finished = {event["node"] for event in events if event["event"] == "step" and event["step"] == "finished"}
    planned = [*plan.get("finishing", []), *plan.get("control_planes", []), *plan.get("workers", [])]
    return [name for name in planned if name not in finished]


def _title(document: Mapping[str, Any]) -> str:
    names = {"restart": "Rolling restart", "containerd": "containerd upgrade"}
    if document.get("operation") in names:
        return f"{names[document['operation']]} of {document['cluster']}: Kubernetes {document['to']}"
    return f"Upgrade of {document['cluster']}: {', '.join(document['from']) or 'unknown'} to {document['to']}"


def markdown(document: Mapping[str, Any]) -> str:
    """Format the record as Markdown."""
    lines = [
        f"# {_title(document)}",
        "",
        f"- Result: {document['result']}" + (f": {document['problem']}" if document["problem"] else ""),
        f"- Started {document['began']}, ended {document['ended'] or '-'}, {document['seconds']} s",
        f"- Done before this run: {', '.join(document['done_before']) or 'none'}",
        f"- Not finished: {', '.join(document['left']) or 'none'}",
        f"- Snapshot: {document['snapshot'] or 'none'}",
        *_availability(document["availability"]),
        "",
        "## Steps",
        "",
        *_table(
            ["Time", "Node", "Step", "Seconds", "Result"],
            [[s["at"], s["node"], s["step"], str(s["seconds"]), s["summary"]] for s in document["steps"]],
        ),
        "",
        "## Versions",
        "",
        *_table(["Node", "Component", "Before", "After"], _versions(document["before"], document["after"])),
        "",
        "## Findings",
        "",
        *_table(
            ["Level", "Host", "Found", "What to do"],
            [[f["level"], f["host"], f["found"], f["next_step"]] for f in document["findings"]],
        ),
    ]
    return "\n".join(lines) + "\n"


def _availability(measured: Any) -> list[str]:
    if not isinstance(measured, Mapping):
        return ["- Availability: not measured"]
    return [f"- Availability: {', '.join(f'{name} {value}' for name, value in measured.items())}"]


def _versions(before: Mapping[str, Any], after: Mapping[str, Any]) -> list[list[str]]:
    rows = []
    for node in sorted({*before, *after}):
        old, new = before.get(node) or {}, after.get(node) or {}
        rows += [[node, part, str(old.get(part, "-")), str(new.get(part, "-"))] for part in sorted({*old, *new})]
    return rows


def _table(header: Sequence[str], rows: Sequence[Sequence[str]]) -> list[str]:
    def line(cells: Sequence[str]) -> str:
        return "| " + " | ".join(" ".join(str(cell).replace("|", "\\|").split()) for cell in cells) + " |"

    return [line(header), line(["---"] * len(header)), *map(line, rows)] if rows else ["None."]
