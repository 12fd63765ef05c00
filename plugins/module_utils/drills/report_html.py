# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The report of a drill as one HTML file: no script, nothing to load, readable in ten years. Pure.

Bars and times are SVG without text, so that they can be stretched; text is HTML, so that it stays readable on a phone.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from html import escape
from typing import Any

from ..verify.last_drill import AS_EXPECTED
from .recording import END, FAILURE
from .report import EXPECTED, day, figures, judged_phases, summary

STYLE = """
:root { color-scheme: light dark; --ground: #f4f5f7; --card: #fff; --text: #1b1f24; --soft: #5c6570; --line: #d5dae0;
  --ok: #1a7f4b; --fail: #c62828; --shade: #f3d9a4; }
@media (prefers-color-scheme: dark) { :root { --ground: #14171b; --card: #1f2429; --text: #e8eaed; --soft: #a0a8b1;
  --line: #3a414a; --ok: #57c78c; --fail: #ff7b72; --shade: #5a4620; } }
* { box-sizing: border-box; }
body { margin: 0 auto; max-width: 70rem; padding: 1rem; background: var(--ground); color: var(--text);
  font: 1rem/1.45 system-ui, sans-serif; overflow-wrap: anywhere; }
h1 { margin: 0; font-size: 1.25rem; } h2 { margin: 0 0 .5rem; font-size: 1rem; }
section { margin: .75rem 0; padding: .75rem 1rem; border-radius: .5rem; background: var(--card); overflow-x: auto; }
.verdict { border-left: .375rem solid var(--fail); } .verdict.ok { border-color: var(--ok); }
p { margin: .25rem 0; } .soft { color: var(--soft); }
table { width: 100%; border-collapse: collapse; } th { text-align: left; color: var(--soft); font-weight: 600; }
th, td { padding: .25rem .75rem .25rem 0; vertical-align: top; border-top: 1px solid var(--line);
  overflow-wrap: normal; }
td:last-child { overflow-wrap: anywhere; }
tr:first-child > * { border-top: 0; }
.row { display: grid; grid-template-columns: 7rem 1fr; gap: 0 .75rem; align-items: center; }
.row svg { display: block; width: 100%; height: 1.25rem; }
.axis { position: relative; height: 1.5rem; white-space: nowrap; }
.axis span { position: absolute; transform: translateX(-50%); }
.axis span:first-child { transform: none; } .axis .last { transform: translateX(-100%); }
.shade { fill: var(--shade); } .good { fill: var(--ok); } .bad { fill: var(--fail); } .mark { fill: var(--text); }
.columns { width: 100%; height: 5rem; }
@media (max-width: 30rem) { .row { grid-template-columns: 1fr; margin-bottom: .25rem; }
  table { font-size: .8125rem; } th, td { padding-right: .5rem; } }
"""
TICKS = (1, 2, 5, 10, 20, 30, 60, 120, 300)
MOST_TICKS = 8
Drill = Mapping[str, Any]


def text(value: object) -> str:
    return escape(str(value), quote=True)


def _section(title: str, *parts: str) -> str:
    return f"<section><h2>{text(title)}</h2>\n{''.join(parts)}</section>\n"


def _table(head: Sequence[str], rows: Iterable[Sequence[object]]) -> str:
    cells = "".join(f"<th>{text(one)}</th>" for one in head)
    body = "".join("<tr>" + "".join(f"<td>{text(one)}</td>" for one in row) + "</tr>\n" for row in rows)
    return f"<table><tr>{cells}</tr>\n{body}</table>\n"


def _drawing(width: float, height: float, *shapes: str, kind: str = "") -> str:
    name = f' class="{kind}"' if kind else ""
    return (
        f'<svg{name} viewBox="0 0 {width:g} {height:g}" preserveAspectRatio="none" aria-hidden="true">'
        f"{''.join(shapes)}</svg>"
    )


def _box(kind: str, left: float, top: float, width: float, height: float) -> str:
    return f'<rect class="{kind}" x="{left:g}" y="{top:g}" width="{max(width, 0):g}" height="{height:g}"/>'


def _waits(drill: Drill) -> str:
    """What was measured as a bar, what was expected as a line across it."""
    found, plan = drill["measurement"]["phases"], drill["plan"]
    rows = [(name, float(found[phase]["gap"]), float(plan["expected"][EXPECTED[phase]]))
            for phase, name in judged_phases(drill).items()]  # fmt: skip
    most = max((value for row in rows for value in row[1:]), default=1.0) * 1.05
    parts = []
    for name, gap, expected in rows:
        measured = _box("bad" if gap > expected else "good", 0, 3, 100 * gap / most, 4)
        line = _box("mark", 100 * expected / most - 0.2, 0, 0.4, 10)
        parts.append(
            f'<div class="row"><span>{text(name)}</span><div>{_drawing(100, 10, measured, line)}'
            f'<span class="soft">{gap:.1f} s, expected at most {expected:g} s</span></div></div>\n'
        )
    return _section("Longest wait of a client", *parts)


def _requests(drill: Drill) -> str:
    """A row for each kind of request over time."""
    found = drill["measurement"]
    seconds, marks = max(float(found["seconds"]), 1.0), found["marks"]
    shade = ""
    if FAILURE in marks:
        shade = _box("shade", marks[FAILURE], 0, marks.get(END, seconds) - marks[FAILURE], 10)
    rows = []
    for name, gaps in found["gaps"].items():
        blocks = [_box("bad", begin, 0, length, 10) for begin, length in gaps]
        drawn = _drawing(seconds, 10, shade, _box("good", 0, 4, seconds, 2), *blocks)
        rows.append(f'<div class="row"><span>{text(name)}</span>{drawn}</div>\n')
    note = (
        '<p class="soft">Seconds. Shaded: the failure. Blocks: no request of this kind succeeded, on a new connection '
        "or on a kept one.</p>\n"
    )
    return _section("Requests", *rows, _axis(seconds), note)


def _axis(seconds: float) -> str:
    step = next((tick for tick in TICKS if seconds / tick <= MOST_TICKS), TICKS[-1])
    ticks = [number * step for number in range(int(seconds // step) + 1)]
    labels = "".join(
        f'<span{" class=last" if tick > 0.97 * seconds else ""} style="left:{100 * tick / seconds:.1f}%">{tick}</span>'
        for tick in ticks
    )
    return f'<div class="row"><span></span><div class="axis soft">{labels}</div></div>\n'


def _earlier(drill: Drill) -> str:
    """One column for each drill of this kind, this one last."""
    found, plan = drill["measurement"], drill["plan"]
    now = (drill["at"], float((found["phases"].get(FAILURE) or {}).get("gap") or 0), float(plan["expected"]["failure"]))
    drills = [(one["at"], float(one["gap"]), float(one["expected"])) for one in drill["earlier"]] + [now]
    most = max(value for one in drills for value in one[1:]) * 1.1 or 1.0
    shapes = []
    for number, (_at, gap, expected) in enumerate(drills):
        shapes.append(_box("bad" if gap > expected else "good", number + 0.15, 10 - 10 * gap / most, 0.7, 10))
        shapes.append(_box("mark", number, 10 - 10 * expected / most, 1, 0.15))
    label = (
        f"{len(drills)} drills, {day(drills[0][0])} to {day(now[0])}" if drill["earlier"] else "This is the first one"
    )
    drawn = _drawing(max(len(drills), 5), 10, *shapes, kind="columns")
    note = f'<p class="soft">{text(label)}. Columns: the longest wait. Lines: what was expected.</p>\n'
    return _section("The same drill before", drawn, note)


def report_page(drill: Drill) -> str:
    """drill: the inner part of the document. Every text in it may be a user's."""
    plan, good = drill["plan"], drill["verdict"] == AS_EXPECTED
    title = text(summary(drill))
    facts = [drill["cluster"], drill["version"], day(drill["at"]), f"by {drill['by']}", *plan["roles"]]
    lines = [*drill["reasons"], drill["next_step"]]
    verdict = (
        f'<section class="verdict{" ok" if good else ""}"><h1>{title}</h1>\n'
        f'<p class="soft">{text(" · ".join(str(fact) for fact in facts if fact))}</p>\n'
        + "".join(f"<p>{text(line)}</p>\n" for line in lines if line)
        + f"<p>Failure: {text(plan['failure'])}. End: {text(plan['end'])}.</p></section>\n"
    )
    events = [(f"{at:g} s", name, what) for at, name, what in drill["measurement"]["events"]]
    checks = [(one["status"], one["check"], one["subject"], one["found"]) for one in plan["checks"]]
    return (
        '<!DOCTYPE html>\n<html lang="en"><head><meta charset="utf-8">'
        f'<title>{title}</title>\n<meta name="viewport" content="width=device-width, initial-scale=1">\n'
        f"<style>{STYLE}</style></head><body>\n{verdict}{_waits(drill)}{_requests(drill)}"
        + _section("Figures", _table(("what", "measured", "expected"), figures(drill)))
        + (_section("Machines", _table(("after", "machine", "what happened"), events)) if events else "")
        + _earlier(drill)
        + _section("Checks before", _table(("", "check", "of", "found"), checks))
        + "</body></html>\n"
    )
