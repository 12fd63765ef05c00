# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A drill's verdict, its report document, and an HTML page that escapes all user-supplied text."""

from __future__ import annotations

import json
import re
from html.parser import HTMLParser
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.report import (
    DrillResult,
    document,
    evaluate,
    history_entry,
    parse_alerts,
    report_text,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.last_drill import (
    DAY,
    KEPT,
    check_last_drill,
    history_object,
    parse_history,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.pages.drill_report import report_page

PLAN: dict[str, Any] = {
    "drill": "control_plane",
    "host": "cp2",
    "roles": ["etcd leader"],
    "seconds": 60,
    "expected": {"failure": 3.5, "end": 4.8, "limit": 10.5, "reason": "HAProxy"},
    "drained": False,
    "failure": "pods are killed",
    "end": "they are put back",
    "checks": [{"check": "etcd", "subject": "members", "status": "ok", "found": "3 of 3", "next_step": ""}],
}
ABOUT = {"cluster": "prod", "version": "1.36.3", "by": "me@here"}


def phase(gap: float, pause: float = 0.1) -> dict[str, Any]:
    return {"gap": gap, "gap_at": 31.0, "gap_of": "write/new", "pause": pause}


def result(
    failure: float = 1.5, end: float = 0.8, *, pause: float = 0.1, before: float = 0.2, **changed: Any
) -> DrillResult:
    writes = {"acknowledged": 812, "unknown": 1, "problems": changed.pop("lost", [])}
    found = {
        "wall": 1.8e9,
        "seconds": 110.0,
        "marks": {"baseline": 0.0, "failure": 30.0, "end": 90.0},
        "phases": {"baseline": phase(before), "failure": phase(failure, pause), "end": phase(end)},
        "gaps": {"write/new": [[31.0, failure]], "read/kept": []},
        "events": [[31.0, "cp2", "API server: refused"]],
        "pods_started_after": None,
        "writes": writes,
        "problem": "",
    }
    verified = changed.pop("verify_failed", False)
    plan = {**PLAN, **changed.pop("plan", {})}
    return DrillResult(plan, {**found, **changed}, "verify: passed", verified, changed.get("error", ""))


@pytest.mark.parametrize(
    ("found", "verdict", "reason"),
    [
        (result(), "as expected", ""),
        (result(3.5, 4.8), "as expected", ""),
        (result(3.6), "slower", "during the failure a client waited 3.6 s (expected at most 3.5 s)"),
        (result(1.0, 5.0), "slower", "during recovery a client waited 5.0 s"),
        (result(5.0, pause=4.9), "not measured", "the prober itself paused for 4.9 s"),
        (result(5.0, before=5.1), "not measured", "a client also waited 5.1 s before anything was stopped"),
        (result(5.0, before=4.9), "slower", "during the failure a client waited 5.0 s (expected at most 3.5 s)"),
        (result(problem="w1 is not Ready, too"), "ended early", "w1 is not Ready, too"),
        (result(lost=["new: 1 acknowledged writes are lost: 7"]), "failed", "are lost: 7"),
        (result(problem="late", verify_failed=True), "failed", "afterwards verify"),
        (result(error="cp2 did not confirm the end"), "failed", "did not confirm"),
        (result(marks={"baseline": 0.0}, problem="clients wait"), "not measured", "nothing was stopped: clients wait"),
        (result(plan={"drained": True}), "slower", "not all evicted pods"),
        (result(plan={"drained": True}, pods_started_after=4.0), "as expected", ""),
    ],
)
def test_the_worst_reason_decides(found: DrillResult, verdict: str, reason: str) -> None:
    judged, reasons = evaluate(found)
    assert judged == verdict
    assert reason in "; ".join(reasons)


def test_alerts_count_from_the_failure() -> None:
    def series(name: str, began: float, **labels: str) -> dict[str, Any]:
        return {"metric": {"alertname": name, "severity": "page", **labels}, "values": [[began, "1"], [began + 5, "1"]]}

    first = [series("ApiServerDown", 170, instance="cp2"), series("Old", 20, instance="w1")]
    second = [series("ApiServerDown", 165, instance="cp2"), series("Watchdog", 130, severity="none")]
    responses = [{"json": {"data": {"result": first}}}, {"json": {"data": {"result": second}}}, {"json": None}, {}]
    assert parse_alerts(responses, 100.0) == [{"alert": "ApiServerDown", "about": "cp2", "after": 65}]


def test_the_terminal_ends_with_the_verdict() -> None:
    earlier = [{"at": 1.7e9, "drill": "control_plane", "host": "cp1", "gap": 1.0, "expected": 3.5, "verdict": "slower"}]
    alerts = [{"alert": "ApiServerDown", "about": "cp2", "after": 65}]
    lines = report_text(document(result(), ABOUT, alerts, earlier)["drill"], ["a.html"]).splitlines()
    assert lines[-1] == "drill control_plane on cp2: as expected"
    assert re.search(r"longest wait during the failure +1\.5 s \(write/new\) +3\.5 s", lines[1])
    assert "previous run of this drill: 2023-11-14 22:13 UTC" in lines
    assert any("ApiServerDown (cp2) after 65 s" in line for line in lines)


class Elements(HTMLParser):
    """Collects all elements with their attributes, and tracks whether each is closed."""

    VOID = ("meta",)

    def __init__(self) -> None:
        super().__init__()
        self.open: list[str] = []
        self.found: list[tuple[str, dict[str, str | None]]] = []

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.found.append((tag, dict(attrs)))
        if tag not in self.VOID:
            self.open.append(tag)

    def handle_startendtag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.found.append((tag, dict(attrs)))

    def handle_endtag(self, tag: str) -> None:
        assert self.open.pop() == tag


HOSTILE = "<script>alert(1)</script><img src=x onerror=alert(1)>\"'&"


def hostile(value: Any) -> Any:
    """Replace every string in the document with hostile text."""
    if isinstance(value, dict):
        return {key: hostile(entry) for key, entry in value.items()}
    if isinstance(value, list):
        return [hostile(entry) for entry in value]
    return HOSTILE if isinstance(value, str) else value


@pytest.mark.parametrize("change", [lambda drill: drill, hostile])
def test_the_page_needs_nothing_and_runs_nothing(change: Any) -> None:
    earlier = [history_entry(result(), "as expected")] * 3
    alerts = [{"alert": "ApiServerDown", "about": "cp2", "after": 65}]
    page = report_page(change(document(result(9.0), ABOUT, alerts, earlier)["drill"]))
    parser = Elements()
    parser.feed(page)
    assert parser.open == []
    tags = {tag for tag, _attributes in parser.found}
    assert not tags & {"script", "img", "link", "iframe", "a", "object"}
    names = {name for _tag, attributes in parser.found for name in attributes}
    assert not [name for name in names if name.startswith("on") or name in ("src", "href")]
    assert "url(" not in page
    assert "http" not in page
    assert "prefers-color-scheme: dark" in page


def test_hostile_text_is_shown_and_never_evaluated() -> None:
    about = {**ABOUT, "cluster": f"{HOSTILE} [[ 7 * 7 ]] {{{{ 7 * 7 }}}}"}
    page = report_page(document(result(), about, [], [])["drill"])
    assert "&lt;script&gt;alert(1)&lt;/script&gt;" in page
    assert "&#34;&#39;&amp; [[ 7 * 7 ]] {{ 7 * 7 }}" in page


def test_a_drill_in_which_nothing_happened_has_a_page() -> None:
    phases = {"baseline": phase(3.0), "end": phase(2.0)}
    found = result(marks={"baseline": 0.0, "end": 90.0}, phases=phases, gaps={}, problem="clients wait")
    page = report_page(document(found, ABOUT, [], [])["drill"])
    assert "not measured" in page
    assert "during recovery" not in page, "no failure has ended"


def test_the_cluster_keeps_the_last_drills() -> None:
    entry = history_entry(result(), "as expected")
    kept: list[dict[str, Any]] = []
    for _number in range(KEPT + 3):
        kept = parse_history(history_object(kept, entry))
    assert len(kept) == KEPT
    assert kept[0] == entry


@pytest.mark.parametrize("text", [None, "", "not json", "{}", '[1, {"at": "x"}]', json.dumps([{"at": 1}])])
def test_a_damaged_record_is_no_record(text: str | None) -> None:
    assert parse_history({"data": {"drills": text}}) == []
    assert parse_history(None) == []


@pytest.mark.parametrize(("days", "when"), [(0.5, "today"), (1.5, "yesterday"), (94.2, "94 days ago"), (-1.0, "today")])
def test_verify_tells_of_the_last_drill(days: float, when: str) -> None:
    old = {**history_entry(result(), "slower"), "at": 0.0}
    last = history_entry(result(), "as expected")
    (row,) = check_last_drill([last, old], last["at"] + days * DAY)
    assert (row.status, row.found) == ("ok", f"control_plane on cp2 {when}: as expected, clients waited 1.5 s")


def test_verify_warns_of_a_drill_that_did_not_go_well() -> None:
    (row,) = check_last_drill([history_entry(result(9.0), "slower")], 1.8e9)
    assert row.status == "warn"
    assert row.next_step.endswith("ansible-playbook quorum.kubeadm.drill -i INVENTORY -e drill=control_plane")
    assert check_last_drill([], 0.0) == []
