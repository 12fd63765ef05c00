"""The measurements page: every figure once, taken from the pages of results, as figures.yml says."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from .results import sections
from .source import load, page, table

PAGES = {"bench": "bench/RESULTS.md", "faults": "tests/faults/RESULTS.md"}
INTRO = f"""\
# Measurements

Every measured figure of this manual stands here. The machines are containers on one computer, which also runs Ansible
and the clients that measure: [what differs from machines](../lab/README.md#what-differs-from-machines).

A *gap* is the longest time without a successful answer to a client that reads and writes ten times a second through the
virtual address.

`make docs` takes the figures from [{PAGES["bench"]}](../{PAGES["bench"]}) and
[{PAGES["faults"]}](../{PAGES["faults"]}), where every single run is.
"""
# What the README tells, and between which lines.
HEADLINES = {
    "site": "Blank machines to a verified cluster {}",
    "again": "again without changes {}",
    "upgrade": "one minor version up {}",
    "add-worker": "worker added {}",
    "replace-plane": "dead control plane replaced {}",
    "balancer-killed": "active load balancer killed, {}",
}
README_PART = re.compile(r"(?<=<!-- figures -->\n).*?(?=<!-- end -->)", re.DOTALL)

# These campaigns are run in parts, on several machines.
ORIGINS = "Date and hardware of each row are in [the results](../tests/faults/RESULTS.md)."


def figures() -> Mapping[str, Mapping[str, Mapping[str, Any]]]:
    """Topic to name to figure."""
    return dict(load(Path(__file__).with_name("figures.yml")))


def short(number: float) -> str:
    """As precise as it is worth: whole from ten on."""
    return str(round(number)) if number >= 10 or number == int(number) else f"{number:.1f}"


def value(figure: Mapping[str, Any]) -> str:
    """What was measured, with its unit."""
    section = sections(PAGES[figure["from"][0]])[figure["from"][1]]
    if "said" in figure:
        return str(figure.get("show", "{} s")).format(*section.said(figure["said"]))
    taken = [short(section.median(column, figure.get("row", ""))) for column in figure["take"]]
    return str(figure.get("show") or ("{} s", "{} s, gap {} s")[len(taken) - 1]).format(*taken)


def alert_times() -> list[str]:
    """Each fault that was caused, and after how long its alerts fired."""
    section, columns = sections(PAGES["faults"])["alerts"], ("fault", "alert", "waits", "s", "result")
    rows = [[row[name] for name in columns] for row in section.rows if "alert" in row]
    intro = (
        "Seconds from a fault until Alertmanager has its [alert](alerts.md). `waits`: how long the cause has to last;\n"
        f"long times were shortened for the run. `{section.command}`. {ORIGINS}\n"
    )
    return ["## Alerts\n", intro, *table(columns, rows)]


def drill_waits() -> list[str]:
    """What clients noticed of each drill."""
    section = sections(PAGES["faults"])["drills"]
    rows = [row for row in section.rows if "times" in row]
    intro = (
        "Gaps in seconds during each [drill](drills.md) and at its end, median and longest.\n"
        f"`{section.command}`. {ORIGINS}\n"
    )
    return ["## Drills\n", intro, *table(list(rows[0]), [list(row.values()) for row in rows])]


def render() -> str:
    """The whole page."""
    lines = [INTRO]
    for topic, members in figures().items():
        rows = []
        for figure in members.values():
            section = sections(PAGES[figure["from"][0]])[figure["from"][1]]
            rows.append((figure["text"], value(figure), f"`{section.command}`", section.date, section.hardware))
        lines += [f"## {topic}\n", *table(("figure", "value", "command", "date", "hardware"), rows)]
    return page([*lines, *alert_times(), *drill_waits()])


def headlines(readme: str) -> str:
    """The README with the newest figures between its two markers."""
    every = {name: figure for members in figures().values() for name, figure in members.items()}
    items = " · ".join(text.format(value(every[name])) for name, text in HEADLINES.items())
    return README_PART.sub(lambda _match: textwrap.fill(items, 120) + "\n", readme)
