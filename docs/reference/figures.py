"""Builds docs/measurements.md and the README's figures from the recorded results, as figures.yml specifies."""

from __future__ import annotations

import re
import statistics
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from bench.recorded import BENCH, FAULTS, Row, Section, sections
from bench.report import SECTIONS as BENCHMARKS
from bench.tables import NOT_MEASURED

from .source import load, page, table

Figure = Mapping[str, Any]
SOURCES = {"bench": BENCH, "faults": FAULTS}
INTRO = """\
# Measurements

All machines are containers on one host with two cores, which also runs Ansible and the clients
([how they differ from real machines](../lab/README.md#what-differs-from-machines)). The figures do not predict
those of real hardware. Unless a section says otherwise, the cluster has 2 load balancers, 3 control plane nodes and
2 workers, with flannel.

The results of the [benchmarks](../bench/RESULTS.md) and of the [campaigns](../tests/faults/RESULTS.md) lead to the
date and the versions of each run, and to more figures. A row without a command comes from the one above it.
"""
README_INTRO = """\
These figures describe the topology of the quick start: three control plane nodes with local proxies, and up to two
workers. Each comes from one run in containers that share two {} cores, so real machines will differ.
The clients, the proxies, the API servers and etcd get CPU priority while a wait is measured. The
[measurements](docs/measurements.md) have the methods, the targets, and the figures for a VIP.
"""
# The problems of a row that only miss a target for time or availability. Any other problem is a broken assertion.
MISSED_TARGET = re.compile(r"no|the API's longest gap is [\d.]+ s|[\d.]+% of the probes failed")
README_PART = re.compile(r"(?<=<!-- figures -->\n).*?(?=<!-- end -->)", re.DOTALL)


def topics() -> Mapping[str, Mapping[str, Any]]:
    """Each topic with its introduction and its figures."""
    return dict(load(Path(__file__).with_name("figures.yml")))


def section_of(figure: Figure) -> Section:
    """The recorded results that a figure comes from. A benchmark that has not run yet has a section without text."""
    source, name = figure["from"]
    recorded = sections(SOURCES[source])
    if source == "bench" and name in BENCHMARKS and name not in recorded:
        return Section(name, "", f"python3 -m bench {name}", (), "")
    return recorded[name]


def rows_of(figure: Figure, section: Section) -> list[Row]:
    return [] if "pattern" in figure else section.select(_columns(figure)[0], figure.get("row", ""))


def _columns(figure: Figure) -> list[str]:
    return list(figure.get("take", ["measured"]))


def short(cells: Sequence[str], *, is_ratio: bool) -> str:
    """The median of these cells. Seconds have one decimal, or none from ten up."""
    number = statistics.median(float(cell.removesuffix(" s")) for cell in cells)
    return f"{number:.{2 if is_ratio else 0 if number >= 10 else 1}f}"


def is_broken(row: Row) -> bool:
    """Whether a row reports more than a missed target."""
    problems = [problem for cell in row.values() if cell.startswith("**") for problem in cell.strip("*").split("; ")]
    lost_writes = not row.get("acknowledged writes lost", "0 of").startswith("0 of")
    return lost_writes or not all(map(MISSED_TARGET.fullmatch, problems))


def value(figure: Figure, section: Section) -> str:
    """The result with its unit. **Failed** marks a broken assertion, such as a lost write."""
    show, rows = str(figure.get("show", "{} s")), rows_of(figure, section)
    if not rows:
        return show.format(*section.search(figure["pattern"]))
    first, *others = _columns(figure)
    if rows[0][first] == NOT_MEASURED:
        result = "No valid run"
    else:
        numbers = [short([row[first] for row in rows], is_ratio="times" in show)]
        result = show.format(*numbers, *(short([row[name] for row in rows], is_ratio=False) for name in others))
    return f"**Failed**: {result}" if any(map(is_broken, rows)) else result


def target(figure: Figure, section: Section) -> str:
    """The target in figures.yml, or else the recorded goal without its remark."""
    if "target" in figure:
        return str(figure["target"])
    goal = re.match(r"≤ ([^(]+)", rows_of(figure, section)[0].get("goal", ""))
    if not goal:
        raise LookupError(f"{section.name}: {figure.get('row')!r} has no goal; add its target to figures.yml")
    return goal[1].strip() + (" times" if "times" in figure.get("show", "") else "")


def runs(figure: Figure, section: Section) -> str:
    """How many runs were valid and invalid, if the measurement had a control."""
    row = next(iter(rows_of(figure, section)), {})
    return f"{row['valid runs']}, {row['invalid runs']}" if "valid runs" in row else "-"


def without_repeats(cells: Sequence[str]) -> list[str]:
    """The cells of a column, with an empty one where the previous row has the same text."""
    return ["" if cell == previous else cell for previous, cell in zip(["", *cells], cells, strict=False)]


def render() -> str:
    """The measurements page."""
    lines = []
    for title, topic in topics().items():
        found = [(figure, section_of(figure)) for figure in topic["figures"]]
        columns = {
            "Measurement": [figure["text"] for figure, _section in found],
            "Result": [value(figure, section) if section.text else "Not measured yet" for figure, section in found],
            "Target": [target(*pair) for pair in found],
            "Valid, invalid runs": [runs(figure, section) if section.text else "-" for figure, section in found],
            "CPU": [", ".join(section.processors) or "-" for _figure, section in found],
            "Command": without_repeats([f"`{section.command}`" for _figure, section in found]),
        }
        processors = set(columns["CPU"]) - {"-"}
        cpu = ""
        if len(processors) == 1:
            cpu = f"CPU: {processors.pop()}.\n"
            del columns["CPU"]
        used = {head: cells for head, cells in columns.items() if set(cells) != {"-"}}
        rows = list(zip(*used.values(), strict=True))
        lines += [f"## {title}\n", topic["intro"], "", cpu, *table(tuple(used), rows)]
    return page([INTRO, *lines])


def headline_value(figure: Figure) -> str:
    """The result with its seconds rounded."""
    text = value(figure, section_of(figure))
    return re.sub(r"\d+\.\d{2,}(?= s\b)", lambda seconds: short([seconds[0]], is_ratio=False), text)


def headlines(readme: str) -> str:
    """The README with current figures between its two markers."""
    chosen = [figure for topic in topics().values() for figure in topic["figures"] if "headline" in figure]
    rows = [(one["headline"], headline_value(one)) for one in chosen]
    processors = " or ".join(sorted({name for one in chosen for name in section_of(one).processors}))
    text = "\n".join(["", README_INTRO.format(processors), *table(("Measurement", "Result"), rows), ""])
    return README_PART.sub(lambda _match: text, readme)
