# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The result of every plan: what was found, what will be done, and by which plays. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..common.findings import FATAL, Finding
from ..common.text_tables import failure_text, table


@dataclass(frozen=True)
class PlanTable:
    """A table in a printed plan. It is formatted once the width of the terminal is known."""

    header: Sequence[str]
    rows: Sequence[Sequence[str]]


@dataclass(frozen=True)
class OperationPlan:
    # A fatal finding refuses the run.
    findings: Sequence[Finding] = ()
    # The plan as the operator reads it.
    lines: Sequence[str | PlanTable] = ()
    # The hosts of each later play, in the order in which the play runs on them.
    groups: Mapping[str, Sequence[str]] = field(default_factory=dict)
    # The value of __inputs for each host.
    inputs: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    # Values for the whole run, which the playbook reads from the result's `plan`.
    values: Mapping[str, Any] = field(default_factory=dict)
    # The groups whose plays also run in check mode.
    check_mode_groups: Sequence[str] = ()

    @property
    def is_refused(self) -> bool:
        return any(finding.level == FATAL for finding in self.findings)

    def unless_refused(self) -> OperationPlan:
        """For a plan whose steps would mislead once it is refused: only its findings remain."""
        return OperationPlan(self.findings) if self.is_refused else self

    def text(self, width: int = 120) -> str:
        printed: list[str] = []
        for line in self.lines:
            if isinstance(line, str):
                printed.append(line)
            elif line.rows:
                printed += table(line.header, line.rows, width)
        return "\n".join(printed)

    def verdict(self) -> dict[str, Any]:
        """The part of a task's result that lists the findings, and fails the task if the plan is refused."""
        failure = {"failed": True, "msg": failure_text(self.findings)} if self.is_refused else {}
        return {"findings": [finding.as_dict() for finding in self.findings], **failure}

    def members(self, *, check_mode: bool = False) -> list[dict[str, Any]]:
        """The loop of tasks/schedule.yml. A refused plan has no members."""
        if self.is_refused:
            return []
        groups = {
            name: hosts for name, hosts in self.groups.items() if not check_mode or name in self.check_mode_groups
        }
        return members_of(groups, self.inputs)


def members_of(
    groups: Mapping[str, Sequence[str]], inputs: Mapping[str, Mapping[str, Any]] | None = None
) -> list[dict[str, Any]]:
    """List each host with its groups and inputs.

    A play runs on its hosts in the order in which they joined the group. A host therefore gets a second entry if two
    groups need it in different positions.
    """
    members: list[dict[str, Any]] = []
    positions: dict[str, int] = {}
    for group, names in groups.items():
        previous = -1
        for name in dict.fromkeys(names):
            if positions.get(name, -1) <= previous:
                positions[name] = len(members)
                members.append({"name": name, "groups": [], "inputs": dict((inputs or {}).get(name, {}))})
            previous = positions[name]
            members[previous]["groups"].append(group)
    return members
