# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait until the gates of the installed add-ons hold, before nodes are taken out of service."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..common import polling
from ..common.findings import Finding, warning
from ..common.next_steps import OR, THEN_RERUN, NextStep, Playbook, Rerun, UnsetVariable, join_steps
from ..common.text_tables import host_list
from ..errors import InputError, RefusedError
from ..kube.client import KubeApi, node_path
from ..kube.drain import set_cordon
from ..kube.drain_plan import is_cordon_owned, is_cordoned
from ..kube.node import is_ready
from .conditions import Unmet, unmet
from .record import REMOVING, AddonRecord

POLL_SECONDS = 5.0
# While a node of an interrupted run is down, a gate may never hold. This leaves time for a backup to finish.
STRANDED_SECONDS = 120.0
CHECK = "add-on-gate"
SECONDS_OPTION, SKIP_OPTION = "addon_gate_seconds", "addon_gates_skip"
Object = Mapping[str, Any]


@dataclass(frozen=True)
class ClosedGate:
    addon: str
    unmet: Unmet

    def __str__(self) -> str:
        return f"add-on {self.addon}: {self.unmet}"


@dataclass(frozen=True)
class GateRequest:
    # The nodes that are about to be drained.
    nodes: Sequence[str]
    seconds: float
    # Nodes that this run keeps cordoned on purpose.
    leaving: Sequence[str] = ()
    # Whether Ready nodes that an interrupted run left cordoned may be uncordoned until their turn.
    resume: bool = False


def gated(records: Mapping[str, AddonRecord], skipped: Collection[str]) -> list[AddonRecord]:
    """The add-ons whose gates apply. The objects of a partly removed add-on may be gone, so its gates do not."""
    return [
        record
        for name, record in sorted(records.items())
        if record.gates and record.state != REMOVING and name not in skipped
    ]


def check_skipped(records: Mapping[str, AddonRecord], skipped: Collection[str]) -> None:
    unknown = sorted(set(skipped) - set(records))
    if unknown:
        known = ", ".join(record.name for record in gated(records, ()))
        raise InputError(
            "No add-on of this name is installed",
            where=SKIP_OPTION,
            found=", ".join(name[:80] for name in unknown),
            next_step=f"Choose from the add-ons that have gates: {known}" if known else "Omit it: no add-on has gates",
        )


def closed_gates(api: KubeApi, addons: Sequence[AddonRecord]) -> list[ClosedGate]:
    return [ClosedGate(record.name, one) for record in addons for one in unmet(api, record.gates)]


def gate_findings(closed: Sequence[ClosedGate], skipped: Collection[str], seconds: float) -> list[Finding]:
    """Warnings for the plan. A gate that is closed now may open before the first drain."""
    waits = f"Each drain waits up to {seconds:g} s for this"
    return [
        *(warning("", CHECK, str(gate), _sentences(gate.unmet.condition.hint, waits)) for gate in closed),
        *(
            warning(
                "",
                CHECK,
                f"drains do not wait for add-on {name}",
                UnsetVariable(SKIP_OPTION).saying(f"If this is not intended, unset {SKIP_OPTION}"),
            )
            for name in sorted(skipped)
        ),
    ]


def is_out_of_service(node: Object) -> bool:
    """Whether an earlier drain has already taken the node out of service."""
    return is_cordon_owned(node) and is_cordoned(node)


def are_dead(nodes: Mapping[str, Object], names: Sequence[str]) -> bool:
    """Whether none of these nodes is Ready. A dead node often closes a gate, and taking it down loses nothing."""
    return not any(name in nodes and is_ready(nodes[name]) for name in names)


def read_nodes(api: KubeApi) -> dict[str, Object]:
    return {node["metadata"]["name"]: node for node in api.list(node_path())}


def wait_for_gates(
    api: KubeApi,
    addons: Sequence[AddonRecord],
    request: GateRequest,
    clock: polling.Clock,
    report: Callable[[Sequence[ClosedGate]], None],
) -> list[str]:
    """Return once all gates hold, with the steps that were taken. `report` is called before each pause."""
    closed = closed_gates(api, addons)
    if not closed:
        return []
    nodes = read_nodes(api)
    cordoned = [name for name, node in nodes.items() if is_out_of_service(node)]
    if are_dead(nodes, [name for name in request.nodes if name not in cordoned]):
        # No further node goes down, and the gate may depend on the return of these very nodes.
        return []
    steps, stranded = _release(api, {name: nodes[name] for name in cordoned if name not in request.leaving}, request)
    seconds = min(request.seconds, STRANDED_SECONDS) if stranded else request.seconds
    deadline = clock.now() + seconds

    def report_and_pause() -> float:
        report(closed)
        return min(POLL_SECONDS, max(deadline - clock.now(), 0))

    for attempt in polling.attempts_until(deadline, report_and_pause, clock):
        if attempt:
            closed = closed_gates(api, addons)
        if not closed:
            return steps
    raise _refusal(closed, request.nodes, stranded, seconds)


def _release(api: KubeApi, interrupted: Mapping[str, Object], request: GateRequest) -> tuple[list[str], list[str]]:
    """Uncordon nodes, so that their storage pods can start. Returns the steps and the nodes that stay out."""
    released = [name for name, node in interrupted.items() if request.resume and is_ready(node)]
    steps = [step for name in released for step in set_cordon(api, name, "uncordoned")["steps"]]
    return steps, [name for name in interrupted if name not in released]


def _refusal(
    closed: Sequence[ClosedGate], nodes: Sequence[str], stranded: Sequence[str], waited: float
) -> RefusedError:
    if stranded:
        advice = NextStep(
            NextStep(
                f"An interrupted run left {host_list(stranded)} out of service, which may be the cause. Finish or "
                "repair that node first (with ",
                Rerun(roll_batch=1),
                OR,
                ", or ",
                Playbook("rolling_restart", nodes=stranded),
                ")",
            ),
            ", ",
            THEN_RERUN,
        )
    else:
        advice = NextStep("Then ", Rerun(), OR, ". To wait longer, add ", Rerun(**{SECONDS_OPTION: "SECONDS"}))
    hints = [gate.unmet.condition.hint or f"Check the add-on {gate.addon}" for gate in closed]
    names = ",".join(dict.fromkeys(gate.addon for gate in closed))
    return RefusedError(
        f"It is not safe to drain {host_list(nodes)} now, after waiting {waited:g} s for the add-ons",
        where="add-on gates",
        found="; ".join(map(str, closed)),
        next_step=NextStep(
            _sentences(*dict.fromkeys(hints), advice), OR, ". To accept the risk, add ", Rerun(**{SKIP_OPTION: names})
        ),
    )


def _sentences(*sentences: str) -> str:
    return join_steps(". ", (text if isinstance(text, NextStep) else text.rstrip(".") for text in sentences if text))
