"""Builds docs/measurements.md and the README's figures from the recorded results, as figures.yml specifies."""

from __future__ import annotations

import re
import statistics
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from bench.recorded import BENCH, FAULTS, Row, Section, has_failed, sections
from bench.report import SUBJECTS as BENCHMARKS

from .source import load, page, table

Figure = Mapping[str, Any]
SOURCES = {"bench": BENCH, "faults": FAULTS}
INTRO = """\
# Measurements

`make docs` generates this page from the latest [benchmarks](../bench/RESULTS.md) and
[fault campaigns](../tests/faults/RESULTS.md), which list the date and CPU of each run.

All machines are containers on one host, which also runs Ansible and the probes
([how they differ from real machines](../lab/README.md#what-differs-from-machines)).
Hardware, depending on the run: {hardware}.
Times vary widely with the host's load, and they do not predict times on real hardware. Repeated runs show the median.

A *gap* is the longest time that a client went without a successful response. Unless noted, clients read and
write through the VIP ten times a second, over new and persistent connections.
A *target* is the goal for a figure, and a result above it is a miss. **Failed** marks a run in which an assertion
broke, such as a lost write or a playbook error.
"""
HEADLINES = {
    "site": "Install and verify a cluster",
    "rerun": "Rerun `site` without changes",
    "upgrade": "Upgrade by one minor version",
    "upgrade-gap": "API availability during an upgrade",
    "balancer-killed": "Lose the active load balancer",
}
# The problems of a row that only miss a target for time or availability. Any other problem is a broken assertion.
MISSED_TARGET = re.compile(
    r"no|the (?:API's longest gap|gap during the work) is [\d.]+ s|[\d.]+% of the probes failed"
    r"|(?:\d+: )?(?:during the failure|when it ended) a client waited [\d.]+ s, and [\d.]+ s was expected"
)
README_PART = re.compile(r"(?<=<!-- figures -->\n).*?(?=<!-- end -->)", re.DOTALL)


def topics() -> Mapping[str, Mapping[str, Any]]:
    """Each topic with its introduction and its figures."""
    return dict(load(Path(__file__).with_name("figures.yml")))


def section_of(figure: Figure) -> Section:
    """The recorded results that a figure comes from."""
    source, name = figure["from"]
    return sections(SOURCES[source])[name]


def is_measured(figure: Figure) -> bool:
    """False for a benchmark that has never run. Any other unknown name is an error in figures.yml."""
    source, name = figure["from"]
    return source != "bench" or name not in BENCHMARKS or name in sections(BENCH)


def short(number: float) -> str:
    """Round to one decimal, or to a whole number from ten up."""
    return str(round(number)) if number >= 10 or number == int(number) else f"{number:.1f}"


def is_broken(row: Row) -> bool:
    """Whether a row reports more than a missed target."""
    problems = [problem for cell in row.values() if cell.startswith("**") for problem in cell.strip("*").split("; ")]
    lost_writes = not row.get("acknowledged writes lost", "0 of").startswith("0 of")
    return lost_writes or not all(map(MISSED_TARGET.fullmatch, problems))


def target(figure: Figure, row: Row) -> str:
    """The target in figures.yml, or else the recorded goal without its remark."""
    goal = re.match(r"≤ ([^(]+)", row.get("goal", ""))
    return str(figure.get("target") or (goal[1].strip() if goal else ""))


def value(figure: Figure, section: Section) -> str:
    """The result with its unit and its target."""
    show, columns = str(figure.get("show", "{} s")), figure.get("take")
    if not columns:
        return show.format(*section.search(figure["pattern"]))
    rows = section.select(columns[0], figure.get("row", ""))
    if "pattern" in figure:
        (values,) = [match.groups() for match in re.finditer(figure["pattern"], rows[0][columns[0]])]
    else:
        values = tuple(short(statistics.median(float(row[column]) for row in rows)) for column in columns)
    result, goal = show.format(*values), target(figure, rows[0])
    if goal:
        result += f" (target: {goal})"
    if any(map(is_broken, rows)):
        return f"**Failed**: {result}"
    if any(map(has_failed, rows)) and not goal:
        raise LookupError(f"{section.name}: {figure.get('row')!r} missed a target; add that target to figures.yml")
    return result


def version(figure: Figure) -> str:
    """The Kubernetes version that a figure was measured with, or both versions of an upgrade."""
    if "column" in figure:
        return section_of(figure).select(figure["column"], figure["row"])[0][figure["column"]]
    current, before = section_of(figure).versions
    if figure.get("upgrade"):
        return f"{before} to {current}"
    return before if figure.get("before") else current


def drills() -> list[str]:
    """The section about drills, with the number of failed runs of each."""
    section = sections(FAULTS)["drills"]
    rows = []
    for row in section.select("times"):
        # A failed row lists its runs as "**19: problem; 24: problem**".
        failed = len(re.findall(r"(?:^\*\*|; )\d+: ", row["result"]))
        verdict = "**Failed**" if is_broken(row) else "Missed a target"
        result = f"{verdict} in {failed} of {row['times']} runs" if has_failed(row) else f"Passed {row['times']} runs"
        gaps = (row[column] for column in ("wait", "expected", "wait at its end", "expected then"))
        rows.append((f"`{row['drill']}`", *gaps, result))
    intro = (
        f"Median and longest gap in seconds for each [drill](drills.md), measured with `{section.command}` on "
        f"Kubernetes {section.versions[0]}.\n"
    )
    head = ("Drill", "During the failure", "Target", "During recovery", "Target", "Result")
    return ["## Drills\n", intro, *table(head, rows)]


def render() -> str:
    """The measurements page."""
    lines, hardware = [], set()
    for title, topic in topics().items():
        rows = []
        for figure in filter(is_measured, topic["figures"].values()):
            section = section_of(figure)
            hardware.update(section.hardware)
            rows.append((figure["text"], value(figure, section), version(figure), f"`{section.command}`"))
        head = ("Measurement", "Result", "Kubernetes", "Command")
        lines += [f"## {title}\n", topic["intro"], "", *table(head, rows)]
    return page([INTRO.format(hardware="; ".join(sorted(hardware))), *lines, *drills()])


def headlines(readme: str) -> str:
    """The README with current figures between its two markers."""
    figures = {name: figure for topic in topics().values() for name, figure in topic["figures"].items()}
    rows = [
        (text, value(figures[name], section_of(figures[name])), version(figures[name]))
        for name, text in HEADLINES.items()
    ]
    text = "\n".join(["", *table(("Operation", "Result", "Kubernetes"), rows), ""])
    return README_PART.sub(lambda _match: text, readme)
