# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks whether it is safe to run a drill now. Every check reports its numbers, even when it passes.

A drill is refused while any host is down. It would not measure a single failure, and one more real failure could take
the cluster down.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from ..common.machine_roles import CONTROL_PLANE, LOAD_BALANCER, WORKER
from ..common.next_steps import CONTROLLER, OR, Manual, NextStep, Playbook, SetVariable, Shell, Wait
from ..common.report_rows import Row, names
from ..etcd.control_plane_check import MIN_BACKENDS, ControlPlane, check_take_down
from ..etcd.quorum import Cluster
from ..etcd.quorum_checks import check_restart, voter_counts
from .catalog import NODE, Drill
from .ingress import IngressFacts
from .partition import PartitionFacts

VERIFY = Playbook("verify")


@dataclass(frozen=True)
class BalancerFacts:
    """A load balancer. `in_service` counts the API servers that get new connections; None if HAProxy is down."""

    name: str
    in_service: int | None = None
    has_address: bool = False  # whether it holds the VIP


@dataclass(frozen=True)
class MachineFacts:
    """Unfinished operations and disk problems on the target host."""

    reached: bool = False
    running_drill: str = ""
    operation: str = ""  # an interrupted operation
    stopped_pods: tuple[str, ...] = ()
    disk_problems: tuple[str, ...] = ()


@dataclass(frozen=True)
class Evictions:
    """The dry run of a drain."""

    moved: int = 0
    blocked: tuple[str, ...] = ()
    cordoned: bool = False  # the node was already cordoned
    error: str = ""


@dataclass(frozen=True)
class DrillFacts:
    verified: str  # the verdict of verify
    verify_failed: bool
    etcd: Cluster
    control_planes: Sequence[ControlPlane]
    balancers: Sequence[BalancerFacts]
    ready_workers: Sequence[str]
    machines: Mapping[str, MachineFacts]
    evictions: Evictions | None = None
    has_backups: bool = True
    ingress: IngressFacts | None = None
    # The `closed` result of addon_gate.
    closed_gates: Sequence[Mapping[str, str]] = ()
    partition: PartitionFacts | None = None

    @property
    def etcd_leader(self) -> str:
        return next((member.name for member in self.etcd.members if member.leader), "")


def check_cluster(drill: Drill, host: str, facts: DrillFacts) -> list[Row]:
    """Run all checks. Each reason to refuse the drill is a row with the status `fail`."""
    on_control_plane = any(plane.name == host for plane in facts.control_planes)
    gates = _gates(facts) if drill.role in (WORKER, NODE) or drill.partitioned else []
    if drill.role == NODE and on_control_plane:
        drill = replace(drill, role=CONTROL_PLANE)
    rows = [_verification(facts), _etcd(drill, host, facts), _control_planes(drill, host, facts)]
    rows += _balancers(drill, facts)
    rows += _workers(drill, host, facts) if drill.role == WORKER else []
    rows += _machine(host, facts.machines.get(host, MachineFacts()))
    if drill.stops_etcd and on_control_plane and not facts.has_backups:
        step = NextStep(SetVariable("etcd_backup_enabled"), ", unless another tool backs up this cluster")
        rows.append(Row("backups", "etcd", "warn", "not enabled in this collection", step))
    return rows + gates


def _gates(facts: DrillFacts) -> list[Row]:
    """A drill does not wait for a gate: the operator can repeat it later."""
    return [
        Row("add-ons", gate["addon"], "fail", gate["found"], gate["hint"] or "Repeat the drill when this holds")
        for gate in facts.closed_gates
    ]


def _verification(facts: DrillFacts) -> Row:
    step = "Fix the failures in the verify report first" if facts.verify_failed else ""
    return Row("verify", "cluster", "fail" if facts.verify_failed else "ok", facts.verified, step)


def _etcd(drill: Drill, host: str, facts: DrillFacts) -> Row:
    """Require that all voters are healthy and that quorum survives the drill."""
    etcd = facts.etcd
    voters = len(etcd.voters)
    text = voter_counts(etcd.healthy(), voters)
    unhealthy = [str(member) for member in etcd.voters if not member.healthy]
    stacked = next((member for member in etcd.members if member.name == host), None)
    reasons = [f"{names(unhealthy)} not healthy"] if unhealthy else [] if voters else ["etcd did not respond"]
    if drill.stops_etcd and stacked:
        left = etcd.healthy(without=stacked.id)
        text = f"{text}; without {host} {left} {'is' if left == 1 else 'are'} left"
        # The drill does not transfer leadership first, because a real failure would not either.
        reasons += check_restart(etcd.without_leader(), stacked.id).reasons
    found = f"{text} ({'; '.join(reasons)})" if reasons else text
    return Row("etcd", "members", "fail" if reasons else "ok", found, NextStep("Run ", VERIFY) if reasons else "")


def _control_planes(drill: Drill, host: str, facts: DrillFacts) -> Row:
    working = [plane for plane in facts.control_planes if not plane.unreachable]
    text = f"{len(working)} of {len(facts.control_planes)} healthy"
    reasons = [f"{plane.name}: no response from {names(plane.unreachable)}" for plane in facts.control_planes
               if plane.unreachable]  # fmt: skip
    if drill.role == CONTROL_PLANE:
        text += f", {len([plane for plane in working if plane.name != host])} without {host}"
        served = [balancer.in_service or 0 for balancer in facts.balancers]
        # With an external load balancer, every API server that responds counts.
        in_service = min(served, default=len([plane for plane in facts.control_planes if plane.api]))
        reasons += [one for one in check_take_down(host, facts.control_planes, in_service).reasons
                    if not (reasons and one.startswith("no other"))]  # fmt: skip
    found = f"{text}: {'; '.join(reasons)}" if reasons else text
    return Row(
        "control planes", "cluster", "fail" if reasons else "ok", found, NextStep("Run ", VERIFY) if reasons else ""
    )


def _balancers(drill: Drill, facts: DrillFacts) -> list[Row]:
    if not facts.balancers and drill.role != LOAD_BALANCER:
        return []
    silent = [one.name for one in facts.balancers if one.in_service is None]
    fewer = [
        one for one in facts.balancers if one.in_service is not None and one.in_service < len(facts.control_planes)
    ]
    text = f"{len(facts.balancers) - len(silent)} of {len(facts.balancers)} healthy"
    reasons = [f"HAProxy does not respond on {names(silent)}"] if silent else []
    reasons += [
        f"{one.name} has {one.in_service} of {len(facts.control_planes)} API servers in service" for one in fewer
    ]
    if drill.role == LOAD_BALANCER and len(facts.balancers) < MIN_BACKENDS:
        reasons.append("2 are needed so that one can take over")
    found = f"{text}: {'; '.join(reasons)}" if reasons else text
    return [
        Row(
            "load balancers", "cluster", "fail" if reasons else "ok", found, NextStep("Run ", VERIFY) if reasons else ""
        )
    ]


def _workers(drill: Drill, host: str, facts: DrillFacts) -> list[Row]:
    others = [name for name in facts.ready_workers if name != host]
    rows = [
        Row("workers", "cluster", "ok", f"{len(facts.ready_workers)} are Ready, {len(others)} without {host}")
        if others
        else Row("workers", "cluster", "fail", f"{host} is the only Ready worker", "Add a worker for its pods")
    ]
    evictions = facts.evictions
    if not drill.drained or evictions is None:
        return rows
    text = f"{evictions.moved} would move to other nodes"
    reasons = [evictions.error] if evictions.error else list(evictions.blocked)
    if evictions.cordoned:
        reasons.append("the node is already cordoned")
    found = f"{text}; {'; '.join(reasons)}" if reasons else text
    step = (
        NextStep(
            "Check ", Shell(f"kubectl describe node {host}", CONTROLLER), " and the PodDisruptionBudgets of these pods"
        )
        if reasons
        else ""
    )
    return [*rows, Row("pods", host, "fail" if reasons else "ok", found, step)]


def _machine(host: str, facts: MachineFacts) -> list[Row]:
    """Check that the host has no unfinished operation and that stopped services could start again."""
    if not facts.reached:
        return [Row("machine", host, "fail", "could not be read", f"Check {host}: power, network, sshd")]
    rows = []
    if facts.running_drill:
        step: str = NextStep(
            Wait().saying("Wait for it to finish"),
            OR,
            ", or end it now: ",
            Shell("systemctl start quorum-kubeadm-drill", host),
            f" on {host}",
        )
        rows.append(
            Row("machine", host, "fail", f"the drill {facts.running_drill} is still running on this host", step)
        )
    if facts.operation or facts.stopped_pods:
        found = f"the operation {facts.operation or 'unknown'} was interrupted on this host"
        stopped = f", and {names(facts.stopped_pods)} stopped" if facts.stopped_pods else ""
        rows.append(
            Row("machine", host, "fail", found + stopped, NextStep(Manual("Run the interrupted playbook again")))
        )
    step = "Fix this first. Otherwise the stopped services could not start again"
    rows += [Row("machine", host, "fail", problem, step) for problem in facts.disk_problems]
    return rows or [Row("machine", host, "ok", "no unfinished operations")]
