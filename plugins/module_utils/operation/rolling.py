# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan an operation that takes machines out of service in turn and runs one task file on each. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence

from ..common.findings import Finding
from ..common.report_rows import counted
from ..common.text_tables import host_list
from . import checks
from .checks import Snapshot
from .order import ROLL_GROUP, RollOptions, RollOrder, after, roll_order, select
from .plan import OperationPlan, PlanTable
from .snapshot import ETCD, Machine

NOUN = "change"


def plan_roll(
    snapshot: Snapshot,
    options: RollOptions,
    machines: Iterable[Machine],
    *,
    title: str,
    step: str,
    findings: Iterable[Finding] = (),
) -> OperationPlan:
    """Check the cluster, put the machines in order, and describe the run.

        plan_roll(snapshot, options, snapshot.nodes, title="Trim the disks", step="run fstrim")

    machines: those that need the change. The options `nodes`, `roll_only` and `roll_until` narrow them.
    title, step: the operation, and what it does on one machine, for the printed plan.
    findings: the results of the operation's own checks.

    Machines that an interrupted run has left out of service go first, even if they are not selected. Control planes,
    etcd machines, load balancers and monitors follow one at a time, with the etcd leader and the VIP's holder last.
    Then come the workers, in batches and by pool.

    The plan has what phases/roll.yml needs, as described at `ROLL_GROUP`.
    """
    chosen = set(select(list(snapshot.by_name), options.nodes, options.pools))
    selected = {machine.name for machine in machines if machine.name in chosen}
    unfinished = {machine.name for machine in snapshot.machines if snapshot.is_out_of_service(machine)}
    resuming = unfinished | options.pools.pending
    order, later = _order(snapshot, options, selected, resuming)
    changing = [name for name in order.hosts if name in selected]
    common = [
        *_check_hosts(snapshot, options, order.hosts),
        *_check_cluster(snapshot, options, order, changing, unfinished),
    ]
    rows = []
    for name in order.hosts:
        steps = [*snapshot.maintenance(name).steps(), step] if name in selected else []
        rows.append([name, snapshot.by_name[name].title, ", ".join([*steps, "return to service"])])
    lines: list[str | PlanTable] = [
        f"{title}: {counted(len(changing), 'machine')}, {len(order.hosts) - len(changing)} to return to service.",
        PlanTable(["HOST", "ROLES", "STEPS"], rows),
        *options.pools.describe(order.workers, changing),
    ]
    if later:
        lines.append(f"Not in this run (roll_until): {host_list(later)}")
    return OperationPlan(
        findings=sorted([*common, *findings]),
        lines=lines,
        groups={ROLL_GROUP: order.hosts},
        inputs={name: {"changes": name in selected} for name in order.hosts},
        values={"serial": order.serial, "later": later},
    )


def _order(
    snapshot: Snapshot, options: RollOptions, selected: Collection[str], resuming: Collection[str]
) -> tuple[RollOrder, list[str]]:
    """The order of this run, and the machines after the canary."""

    def order_of(names: Collection[str]) -> RollOrder:
        machines = [machine for machine in snapshot.machines if machine.name in names]
        return roll_order(machines, snapshot.etcd, snapshot.vip, options.pools, first=[resuming])

    names = {*selected, *resuming}
    later = [name for name in after(order_of(names).hosts, options.until) if name not in resuming]
    return order_of(names.difference(later)), later


def _check_hosts(snapshot: Snapshot, options: RollOptions, hosts: Collection[str]) -> Iterator[Finding]:
    yield from checks.check_until(options.until, list(snapshot.by_name))
    yield from checks.check_identities(snapshot)
    for machine in snapshot.unreachable:
        if machine.name in hosts or checks.is_essential(snapshot, machine):
            yield checks.unreachable(machine)
        else:
            yield checks.not_needed(machine)
    for machine in (snapshot.by_name[name] for name in hosts):
        yield from checks.check_joined(snapshot, machine)


def _check_cluster(
    snapshot: Snapshot, options: RollOptions, order: RollOrder, changing: Sequence[str], unfinished: Collection[str]
) -> Iterator[Finding]:
    yield from (checks.resumed(name) for name in unfinished)
    # Without the API, a cordon that an interrupted run has left would go unnoticed.
    yield from checks.check_api(snapshot)
    if not changing or snapshot.api.problem:
        return
    # Unreachable machines are reported already.
    yield from checks.check_nodes(snapshot, {*unfinished, *(machine.name for machine in snapshot.unreachable)})
    yield from checks.check_balancers(snapshot, unfinished)
    # The downtime of a small cluster is reported separately.
    yield from checks.check_quorum(snapshot, changing, unfinished=unfinished, allow_downtime=True)
    if not snapshot.having(ETCD):
        yield from checks.check_external_quorum(snapshot)
    yield from checks.check_downtime(snapshot, changing, NOUN, allowed=options.allow_downtime)
    yield from checks.check_evictions(snapshot, changing, unfinished, NOUN)
    batches = [[name for name in batch if name in changing] for batch in order.batches]
    yield from checks.check_capacity(snapshot, batches, unfinished, NOUN)
    if drained := [name for name in changing if snapshot.by_name[name].is_node]:
        yield from checks.check_drains(snapshot, drained, options)
