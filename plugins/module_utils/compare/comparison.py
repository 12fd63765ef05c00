# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect the differences, changes and errors of all compared hosts and of the API's objects. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import groupby
from typing import Any

from ..common.log_lines import signature
from ..common.report_rows import names
from ..drift.difference import Difference
from ..host import config_catalog as catalog
from .deviation import Deviation, RecentChange, read_deviation
from .file_deviations import compare_files
from .filter_deviations import compare_filters
from .peers import ComparedHost
from .setting_deviations import Networks, compare_settings
from .symptoms import Symptom

# Packages that changed within this time count as one update.
UPDATE_SECONDS = 600


def host_changes(host: ComparedHost) -> Iterator[RecentChange]:
    profile = host.profile
    if profile["boot"] is not None:
        yield RecentChange(host.name, catalog.MACHINE, f"{host.name} booted", profile["boot"])
    for _period, group in groupby(profile["packages"], key=lambda package: package[0] // UPDATE_SECONDS):
        ages, packages = zip(*group)
        yield RecentChange(host.name, catalog.MACHINE, f"packages on {host.name}: {names(packages)}", ages[0])
    for path, file in profile["files"].items():
        if entry := catalog.entry_of(path):
            yield RecentChange(host.name, entry.component, f"{path} on {host.name}", file["age"])


@dataclass
class Comparison:
    hosts: Sequence[ComparedHost]
    deviations: list[Deviation] = field(default_factory=list)
    changes: list[RecentChange] = field(default_factory=list)
    # See ObjectReader.
    errors: dict[str, list[str]] = field(default_factory=dict)
    onsets: dict[str, float] = field(default_factory=dict)

    def add_hosts(self, drift: Mapping[str, Sequence[Difference]], networks: Networks) -> None:
        for host in self.hosts:
            self.deviations += compare_files(host, self.hosts, drift.get(host.name, ()))
            self.deviations += compare_settings(host, self.hosts, networks)
            self.deviations += compare_filters(host, self.hosts, networks)
            self.changes += host_changes(host)

    def add_objects(self, result: Mapping[str, Any]) -> None:
        self.deviations += map(read_deviation, result["deviations"])
        self.changes += (RecentChange(**change) for change in result["changes"])
        self.errors |= result["errors"]
        self.onsets |= result["onsets"]

    def suspects(self, symptom: Symptom) -> list[Deviation]:
        """A difference that a healthy host shares cannot be the cause."""
        working = {host.name for host in self.hosts if host.is_healthy} if symptom.hosts else set()
        harmless = {(entry.place, entry.found) for entry in self.deviations if entry.host in working}
        return [
            entry for entry in self.deviations if entry.host in working or (entry.place, entry.found) not in harmless
        ]

    def with_copies(self, causes: Sequence[Deviation]) -> list[Deviation]:
        """The same change on other failing hosts is part of the same cause."""
        failing = {host.name for host in self.hosts if not host.is_healthy}
        same = {(cause.place, cause.found) for cause in causes}
        return [
            entry
            for entry in self.deviations
            if entry in causes or (entry.host in failing and (entry.place, entry.found) in same)
        ]

    def _usual_errors(self) -> set[str]:
        """Components also log errors on the hosts where they work."""
        summaries = (summary for host in self.hosts if host.is_healthy for summary in host.profile["logs"].values())
        return {signature(error) for summary in summaries if not summary["repeats"] for error in summary["errors"]}

    def logs(self, symptom: Symptom, components: Sequence[str]) -> list[Mapping[str, Any]]:
        """The summaries of these components' logs on the failing hosts, those of a crash loop first."""
        logs = [host.profile["logs"] for host in self.hosts if not symptom.hosts or host.name in symptom.hosts]
        summaries = [{"errors": self.errors[name], "repeats": False} for name in components if name in self.errors]
        usual = self._usual_errors() if symptom.hosts else set()
        for summary in (log[name] for name in components for log in logs if name in log):
            if errors := [error for error in summary["errors"] if signature(error) not in usual]:
                summaries.append({**summary, "errors": errors})
        return sorted(summaries, key=lambda summary: not summary["repeats"])

    def last_words(self, symptom: Symptom, component: str) -> list[str]:
        logs = (host.profile["logs"] for host in self.hosts if host.name in symptom.hosts)
        return next((list(log[component]["last"]) for log in logs if component in log), [])

    def onset(self, symptom: Symptom) -> float | None:
        return max(
            (age for host, age in self.onsets.items() if not symptom.hosts or host in symptom.hosts), default=None
        )
