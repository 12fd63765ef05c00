# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds a RESULTS.md from recorded results: one row for each benchmark."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from bench.recorded import VERSIONS, Section, parse
from bench.tables import table


def _origin(section: Section) -> list[str | None]:
    versions = VERSIONS.search(section.text)
    return [versions[1] if versions else None, section.date, ", ".join(section.processors)]


def summarize(
    intro: str,
    subjects: Mapping[str, str],
    details: str,
    columns: Mapping[str, Callable[[str, Section | None], str | None]],
) -> str:
    """The whole page. `subjects` describes each name. `columns` get the name, and its section if it has run."""
    recorded = parse(details)
    rows = []
    for name, subject in subjects.items():
        section = recorded.get(name)
        origin = _origin(section) if section else [None, None, None]
        rows.append([f"`{name}`", subject, *origin, *(cell(name, section) for cell in columns.values())])
    return "\n".join([intro, *table(["Name", "Subject", "Kubernetes", "Date", "CPU", *columns], rows)])
