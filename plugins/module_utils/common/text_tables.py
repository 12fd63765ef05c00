# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Format findings and plans for a terminal, compactly enough for a thousand hosts."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from .findings import FATAL, Finding
from .next_steps import ANY_INVENTORY, alternatives_of
from .report_rows import counted

ACTIONS = {
    "init": "first control plane: starts the cluster",
    "join_control_plane": "joins as a control plane, one at a time",
    "join_worker": "joins as a worker",
    "keep": "is already a node: no change",
    "lb": "load balancer",
    "etcd": "etcd member",
    "etcd_bootstrap": "etcd: starts the new cluster with the other members",
    "etcd_join": "etcd: joins as a member, one at a time",
    "etcd_keep": "etcd: is already a member, no change",
    "etcd_leave": "etcd: the member is removed, its data directory renamed",
    "etcd_gone": "etcd: the member has been removed",
    "unreachable": "does not answer: skipped",
}
NAMES_SHOWN = 8
HOSTS_SHOWN = 30
MIN_WIDTH = 60
COLUMN_LIMIT = 30
REFUSAL = "Preflight found "
# A text from a task's result already has the run's inventory, but its actions do not.
INVENTORY_ARGUMENTS = r"(?: -i (?:'[^']*'|\S*[^\s.,;:]))+"
UNBREAKABLE, LINE_END = "\N{NO-BREAK SPACE}", "\N{LINE SEPARATOR}"


def natural(name: str) -> list[tuple[int, int, str]]:
    """A sort key that puts node2 before node10."""
    return [(0, int(part), "") if part.isdigit() else (1, 0, part) for part in re.split(r"(\d+)", name) if part]


def host_list(names: Iterable[str]) -> str:
    """Join names in natural order. Long lists are truncated."""
    ordered = sorted(names, key=natural)
    shown = ", ".join(ordered[:NAMES_SHOWN])
    return shown if len(ordered) <= NAMES_SHOWN else f"{shown} and {len(ordered) - NAMES_SHOWN} more ({len(ordered)})"


def aligned(rows: Sequence[Sequence[str]], *, numbers: bool = False) -> list[str]:
    """Pad each column to its widest cell. With `numbers`, all columns but the first are aligned to the right."""
    widths = [max(map(len, column)) for column in zip(*rows)]
    pad = str.rjust if numbers else str.ljust
    lines = []
    for first, *others in rows:
        cells = [first.ljust(widths[0]), *map(pad, others, widths[1:])]
        lines.append("  ".join(cells).rstrip())
    return lines


def wrap(text: str, width: int, initial_indent: str = "", subsequent_indent: str = "") -> list[str]:
    """Wrap a text so that the commands of a NextStep can be pasted: each is unbroken, and ends its line."""
    commands = {str(action) for actions in alternatives_of(text) for action in actions if action.IS_COMMAND}
    if commands:
        choices = "|".join(map(re.escape, sorted(commands, key=len, reverse=True)))
        choices = choices.replace(re.escape(f" {ANY_INVENTORY}"), INVENTORY_ARGUMENTS)
        text = re.sub(rf"({choices})([.,;:]?(?: |$))?", _unbroken, text)
    wrapper = textwrap.TextWrapper(
        width, initial_indent, subsequent_indent, break_long_words=False, break_on_hyphens=not commands
    )
    lines = []
    for part in text.split(LINE_END):
        lines += wrapper.wrap(part)
        wrapper.initial_indent = subsequent_indent
    return [line.replace(UNBREAKABLE, " ") for line in lines]


def _unbroken(match: re.Match[str]) -> str:
    """The sentence's punctuation would become part of the last argument."""
    return match[1].replace(" ", UNBREAKABLE) + (LINE_END if match[2] else "")


def table(header: Sequence[str], rows: Sequence[Sequence[str]], width: int) -> list[str]:
    """Format a table. The last two columns share the remaining width and are wrapped."""
    fixed = len(header) - 2
    widths = [max(len(row[i]) for row in [header, *rows]) for i in range(fixed)]
    widths = [min(size, COLUMN_LIMIT) for size in widths]
    left = max(width - sum(widths) - 2 * (fixed + 1), MIN_WIDTH)
    widths += [left // 2, left - left // 2]
    lines: list[str] = []
    for row in [header, ["-" * size for size in widths], *rows]:
        cells = [wrap(text, size) or [""] for text, size in zip(row, widths)]
        for number in range(max(len(cell) for cell in cells)):
            parts = [(cell[number] if number < len(cell) else "").ljust(size) for cell, size in zip(cells, widths)]
            lines.append("  ".join(parts).rstrip())
    return lines


def without_host(message: str, names: Iterable[str]) -> str:
    """Replace a host's name and address with a placeholder, to compare messages. Never print the result."""
    for name in filter(None, names):
        message = re.sub(rf"(?<![\w.-]){re.escape(name)}(?![\w-]|\.\w)", "<host>", message)
    return message


def share_texts(findings: Sequence[Finding], addresses: Mapping[str, str]) -> list[Finding]:
    """Give findings the same text if they differ only in the host's own name or address. Their steps must be equal."""
    texts = [without_host(item.found, (item.host, addresses.get(item.host, ""))) for item in findings]
    keys = [(text, item.level, item.next_step) for text, item in zip(texts, findings)]
    similar: dict[tuple[str, str, str], list[Finding]] = {}
    for key, item in zip(keys, findings):
        similar.setdefault(key, []).append(item)
    shared = {key: _shared_text(group) for key, group in similar.items()}
    return [replace(item, found=shared[key]) for key, item in zip(keys, findings)]


def _shared_text(findings: Sequence[Finding]) -> str:
    """The first host's text stands for the others."""
    first = min(findings, key=lambda finding: natural(finding.host))
    is_identical = all(finding.found == first.found for finding in findings)
    return first.found if is_identical else f"{first.found} (likewise on the other hosts)"


def _rows(findings: Sequence[Finding]) -> list[list[str]]:
    """One row per finding. Hosts with the same finding share a row."""
    groups: dict[tuple[str, str, str], set[str]] = {}
    for item in share_texts(findings, {}):
        groups.setdefault((item.level, item.found, item.next_step), set()).add(item.host)
    return [
        [level.upper() if level == FATAL else level, host_list(filter(None, hosts)) or "cluster", found, step]
        for (level, found, step), hosts in groups.items()
    ]


def _line(row: Sequence[str]) -> str:
    return f"{row[1]}: {row[2]}. Next: {row[3]}"


def finding_lines(findings: Sequence[Finding]) -> list[str]:
    """The rows of the table as lines, which a search in a log can match."""
    return [f"{row[0]} {_line(row)}" for row in _rows(findings)]


def findings_text(findings: Sequence[Finding], hosts: int, width: int | None = 120) -> str:
    """The title counts rows, not hosts. Without a width, each row is one line."""
    rows = _rows(findings)
    bad = sum(row[0] == FATAL.upper() for row in rows)
    title = f"Preflight of {counted(hosts, 'host')}: {bad} fatal, {counted(len(rows) - bad, 'warning')}"
    if not rows or width is None:
        return "\n".join([title, *finding_lines(findings)])
    return "\n".join([title, *table(["LEVEL", "HOST", "FOUND", "WHAT TO DO"], rows, width)])


def plan_text(state: str, contact: str, hosts: Mapping[str, str], width: int = 120) -> str:
    """Describe what will happen on each host. Large inventories are grouped by action."""
    title = (
        f"{contact} starts a new cluster"
        if state == "new"
        else f"The cluster exists. Its API answers on {contact or 'no control plane'}"
    )
    joins = sum(action in ("init", "join_control_plane", "join_worker") for action in hosts.values())
    lines = [f"{title}. {joins} of {len(hosts)} hosts join."]
    if len(hosts) <= HOSTS_SHOWN:
        lines += aligned([(f"  {name}", ACTIONS.get(hosts[name], hosts[name])) for name in sorted(hosts, key=natural)])
        return "\n".join(lines)
    for action, text in ACTIONS.items():
        names = [name for name, chosen in hosts.items() if chosen == action]
        if names:
            lines += textwrap.wrap(f"{text}: {host_list(names)}", width, initial_indent="  ", subsequent_indent="    ")
    return "\n".join(lines)


def failure_text(findings: Sequence[Finding]) -> str:
    """All fatal findings, for the error message."""
    lines = [_line(row) for row in _rows([item for item in findings if item.level == FATAL])]
    return "\n".join([f"{REFUSAL}{len(lines)} reason(s) to stop; nothing was changed.", *lines])
