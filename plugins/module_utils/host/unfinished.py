# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply the table of operations to the records that the hosts have. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..common.lost_machine import remove_first
from ..common.next_steps import OR, NextStep, Playbook
from ..common.node_result import kubernetes_of
from ..common.report_rows import Row, names
from ..common.unchecked import mapping
from ..errors import RefusedError
from .operations import OPERATIONS, Operation

CHECK = "unfinished"


@dataclass(frozen=True)
class Unfinished:
    operation: Operation
    # The stage on each host that has the record.
    stages: Mapping[str, str]

    @property
    def found(self) -> str:
        text = f"{self.operation.title} is unfinished"
        # The title of an operation with fixed stages already says which it is.
        stages = [] if self.operation.stages else sorted(set(self.stages.values()) - {""})
        return f"{text}, in stage {', '.join(stages)}" if stages else text

    def resume_step(self) -> str:
        return self.operation.resume_step(next(iter(self.stages)))

    @property
    def refusing_hosts(self) -> list[str]:
        return [host for host, stage in self.stages.items() if self.operation.refusing_stage in ("", stage)]

    def refuses(self, playbook: str, targets: Collection[str]) -> bool:
        if self.operation.allows(playbook) or not self.refusing_hosts:
            return False
        return playbook not in self.operation.permits_elsewhere or any(host in targets for host in self.stages)


def find_unfinished(nodes: Mapping[str, Mapping[str, Any] | None]) -> list[Unfinished]:
    """nodes: what node_info has returned for each host, or None if the host was not read."""
    records = {name: mapping(kubernetes_of(node).get("unfinished")) for name, node in nodes.items()}
    unfinished = []
    for operation in OPERATIONS:
        stages = {host: str(stages[operation.name]) for host, stages in records.items() if operation.name in stages}
        if stages:
            unfinished.append(Unfinished(operation, stages))
    return unfinished


def _refusal(playbook: str, where: str, found: str, next_step: str) -> RefusedError:
    what = f"{playbook or 'This playbook'} cannot run until another operation is finished. Nothing was changed"
    return RefusedError(what, where=where, found=found, next_step=next_step)


def _way_on(playbook: str, entry: Unfinished, lost: str) -> str:
    """The operation may need the machine that replace_node was asked to replace."""
    if playbook != "replace_node" or not lost or not entry.operation.allows("remove_node"):
        return entry.resume_step()
    resume = NextStep("resume the operation: ", entry.operation.command(next(iter(entry.stages))))
    return NextStep("First ", remove_first(lost, resume))


def require_permitted(
    playbook: str, unfinished: Sequence[Unfinished], targets: Collection[str] = (), lost: str = ""
) -> None:
    """Raise for the first operation that refuses this playbook.

    targets: the hosts that the playbook acts on. lost: a node that it replaces, and that no longer works.
    """
    for entry in unfinished:
        operation = entry.operation
        # Otherwise two operations could each refuse the playbook that resumes the other.
        if playbook in operation.resumed_by:
            return
        if entry.refuses(playbook, targets):
            step = NextStep(
                _way_on(playbook, entry, lost),
                OR,
                f". If {operation.stale_if}, the file is stale, and you can delete it",
            )
            raise _refusal(playbook, f"{operation.path} on {names(entry.refusing_hosts)}", entry.found, step)


def config_map_refusal(playbook: str, operation: Operation, config_map: Mapping[str, Any]) -> RefusedError:
    data = mapping(config_map.get("data"))
    started, stage = data.get("started", "an unknown time"), data.get("stage", "unknown")
    return _refusal(
        playbook,
        f"ConfigMap kube-system/{operation.config_map}",
        f"{operation.title} started at {started}, stage {stage}",
        NextStep(
            operation.resume_step(), OR, f". If {operation.stale_if}, the ConfigMap is stale: ", Playbook("reconcile")
        ),
    )


def warning_rows(playbook: str, unfinished: Sequence[Unfinished]) -> list[Row]:
    """The rows for verify. A playbook that imports verify may not have deleted its own record yet."""
    return [
        Row(CHECK, names(list(entry.stages)), "warn", entry.found, entry.resume_step())
        for entry in unfinished
        if playbook not in entry.operation.resumed_by
    ]
