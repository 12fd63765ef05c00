# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The planner of every operation that takes machines out of service in turn. Pure."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace

from ..common.findings import Finding
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER
from ..common.report_rows import counted
from ..common.text_tables import host_list
from . import checks
from . import maintenance as parts
from .checks import REDUNDANT, Snapshot
from .duration import describe_duration
from .order import ROLL_GROUP, RollOptions
from .plan import OperationPlan, PlanTable
from .proxy_check import check_proxies
from .schedule import Roll, Work, candidates, schedule
from .snapshot import Machine

DEFAULT_WORK = Work()


@dataclass(frozen=True)
class OwnPlan(OperationPlan):
    """What an operation adds to the shared plan. Its lines, if it has any, replace the title and the table."""

    # Better next steps for common findings, by host and check.
    advice: Mapping[tuple[str, str], str] = field(default_factory=dict)


def plan_roll(
    snapshot: Snapshot,
    options: RollOptions,
    machines: Iterable[Machine],
    *,
    title: str = "Change",
    step: str = "change",
    findings: Iterable[Finding] = (),
    work: Work = DEFAULT_WORK,
    own_plan: Callable[[Roll], OwnPlan] | None = None,
) -> OperationPlan:
    """Select the machines, put them in order, check the cluster, and describe the run.

        plan_roll(snapshot, options, snapshot.nodes, title="Trim the disks", step="run fstrim")

    machines: those that need the change. The options `nodes`, `roll_only` and `roll_until` narrow them.
    title, step: the operation, and what it does on one machine, for the printed plan.
    findings: the results of the operation's own checks.
    work: what the operation stops, and what it knows about earlier runs.
    own_plan: returns the findings, lines, groups, inputs and values that depend on the machines of this run.

    Machines that an interrupted run has left out of service go first, even if they are not selected. Control planes,
    etcd machines, load balancers and monitors follow one at a time, with the etcd leader and the VIP's holder last.
    Then come the workers, in batches and by pool.

    The plan has what phases/roll.yml needs, as described at `ROLL_GROUP`.
    """
    machines = list(machines)
    if any(options.pools.has_drained_tasks(machine.name) for machine in machines):
        work = replace(work, stops=(*work.stops, *parts.DRAINED_TASK_PARTS))
    roll = schedule(snapshot, options, machines, work)
    own = own_plan(roll) if own_plan else OwnPlan()
    common = [
        replace(finding, next_step=own.advice.get((finding.host, finding.check), finding.next_step))
        for finding in common_findings(snapshot, options, work, roll)
    ]
    changing = set(roll.changing)
    inputs = {name: {"changes": name in changing} for name in (*roll.order.hosts, *own.inputs)}
    return OperationPlan(
        findings=sorted({*common, *findings, *own.findings}),
        lines=[*(own.lines or _summary(snapshot, work, roll, title, step)), *_notes(snapshot, work, roll)],
        groups={ROLL_GROUP: list(roll.order.hosts), **own.groups},
        inputs={name: {**shared, **own.inputs.get(name, {})} for name, shared in inputs.items()},
        values={"serial": roll.order.serial, "later": list(roll.later), **own.values},
    )


def headline(title: str, roll: Roll) -> str:
    return f"{title}: {counted(len(roll.changing), 'machine')}, {len(roll.finishing)} to return to service."


def _summary(snapshot: Snapshot, work: Work, roll: Roll, title: str, step: str) -> list[str | PlanTable]:
    rows = [[name, snapshot.by_name[name].title, "return to service"] for name in roll.finishing]
    for name in roll.changing:
        steps = snapshot.maintenance(name, work.stops).steps(evicts=name not in work.keeps_pods)
        rows.append([name, snapshot.by_name[name].title, ", ".join([*steps, step, "return to service"])])
    return [headline(title, roll), PlanTable(["HOST", "ROLES", "STEPS"], rows)]


def _notes(snapshot: Snapshot, work: Work, roll: Roll) -> list[str]:
    order = roll.order
    lines = order.pools.describe(order.workers, roll.changing)
    if roll.later:
        lines.append(f"Not in this run (roll_until): {host_list(roll.later)}")
    if roll.left_out:
        lines.append(f"Not selected: {host_list(roll.left_out)}")
    changing = replace(order, single=order.single[len(roll.finishing) :])
    return [*lines, *describe_duration(changing, snapshot.by_name, work.pace)]


def common_findings(snapshot: Snapshot, options: RollOptions, work: Work, roll: Roll) -> Iterator[Finding]:
    """The checks of every rolling operation. A machine that the run does not need gets warnings, not refusals."""
    involved = {*roll.order.hosts, *work.needs}
    needed = involved | {machine.name for machine in snapshot.machines if checks.is_essential(snapshot, machine)}
    yield from checks.check_until(options.until, candidates(snapshot, work), roll.selected)
    for machine in snapshot.unreachable:
        yield checks.unreachable(machine) if machine.name in needed else checks.not_needed(machine)
    for name in involved:
        yield from checks.check_joined(snapshot, snapshot.by_name[name])
    if roll.order.hosts or roll.later or roll.left_out:
        yield from checks.check_identities(snapshot)
    yield from checks.check_interruptions(snapshot, roll.unfinished, set(roll.order.hosts))
    # Without the API, a cordon that an interrupted run has left would go unnoticed.
    if roll.changing or work.resumes_any_run:
        yield from checks.check_api(snapshot)
    if roll.changing and not snapshot.api.problem:
        yield from _check_health(snapshot, work, roll, needed)
        yield from _check_availability(snapshot, options, work, roll)
        if work.stops_part(parts.PODS):
            yield from _check_workloads(snapshot, options, work, roll)


def _check_health(snapshot: Snapshot, work: Work, roll: Roll, needed: set[str]) -> Iterator[Finding]:
    excused = {*roll.unfinished, *work.repairs}
    # Unreachable machines are reported already.
    yield from checks.check_nodes(snapshot, excused.union(machine.name for machine in snapshot.unreachable), needed)
    restarted = excused if LOAD_BALANCER in work.stopped_roles else ()
    drained = {name for name in snapshot.api.versions if snapshot.drained_on(name)}
    yield from checks.check_balancers(snapshot, excused | drained, restarted)


def _check_availability(snapshot: Snapshot, options: RollOptions, work: Work, roll: Roll) -> Iterator[Finding]:
    changing, members = set(roll.changing), snapshot.names(ETCD)
    restarting = [name for name in roll.changing if name in members] if ETCD in work.stopped_roles else []
    yield from checks.check_quorum(
        snapshot,
        restarting,
        unfinished=roll.unfinished.keys() & roll.finishing,
        repaired={*roll.unfinished, *work.repairs},
        # If the inventory has too few members, check_downtime reports the outage.
        allow_downtime=options.allow_downtime or len(members) < REDUNDANT[ETCD][0],
    )
    if not restarting:
        yield from checks.check_external_quorum(snapshot)
    roles = [role for role in work.stopped_roles if role in REDUNDANT]
    yield from checks.check_downtime(snapshot, changing, work.noun, allowed=options.allow_downtime, roles=roles)
    # An API server also stops serving with its stacked etcd member.
    yield from check_proxies(
        snapshot,
        changing if CONTROL_PLANE in roles else restarting,
        returning={*roll.unfinished, *work.repairs}.intersection(roll.order.hosts),
        allow_downtime=options.allow_downtime,
    )
    if LOAD_BALANCER in roles:
        yield from checks.check_evictions(snapshot, changing, roll.unfinished, work.noun)


def _check_workloads(snapshot: Snapshot, options: RollOptions, work: Work, roll: Roll) -> Iterator[Finding]:
    yield from checks.check_capacity(snapshot, roll.order.batches[len(roll.finishing) :], roll.unfinished, work.noun)
    if drained := {name for name in roll.changing if snapshot.by_name[name].is_node}.difference(work.keeps_pods):
        yield from checks.check_drains(snapshot, drained, options)
