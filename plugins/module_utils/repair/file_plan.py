# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the restore of the files that the option repair_files names. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..common.findings import Finding, fatal
from ..common.machine_roles import CONTROL_PLANE
from ..common.next_steps import NextStep, Playbook, Rerun
from ..common.paths import REPLACED, STATIC_PODS
from ..common.report_rows import counted, names
from ..host import config_catalog as catalog
from ..host.damaged_files import ENCRYPTION_KEYS
from ..host.kubeadm_files import COMPONENTS
from ..host.shared_keys import split_by_majority
from ..host.unfinished import find_unfinished
from ..operation import checks
from ..operation.checks import Snapshot
from ..operation.maintenance import KUBELET
from ..operation.order import ROLL_GROUP, RollOptions, roll_order, select
from ..operation.plan import OperationPlan, PlanTable
from ..verify.agreement import loses_encryption_key, marks_of, merge_keys_step
from ..verify.host_health import parse_health
from ..verify.repairs import restart_agent
from .plan import VERIFIED_GROUP

CHECK = "input"
FROM_VERIFY = NextStep("Use the command that this prints: ", Playbook("verify"))


@dataclass(frozen=True)
class FileRequest:
    paths: Sequence[str]
    # The host to copy them from, or "" to write them as a playbook or kubeadm did.
    source: str = ""


def _check_request(snapshot: Snapshot, request: FileRequest, selected: Sequence[str]) -> Iterator[Finding]:
    if not request.paths:
        yield fatal("", CHECK, "repair_files names no file", NextStep(Rerun(repair_files="PATH")))
    if not selected:
        yield fatal("", CHECK, "repair_files needs the machines to repair", NextStep(Rerun(nodes="NAME")))
    if request.source and (request.source in selected or request.source not in snapshot.by_name):
        found = f"repair_source is {request.source}, which is not another machine of the inventory"
        yield fatal("", CHECK, found, FROM_VERIFY)
    yield from (
        checks.unreachable(machine) for machine in snapshot.unreachable if machine.name in (*selected, request.source)
    )


def _check_path(snapshot: Snapshot, path: str, source: str, selected: Sequence[str]) -> Iterator[Finding]:
    entry = catalog.entry_of(path)
    if entry is None or entry.style == catalog.BINARY:
        yield fatal(
            "", CHECK, f"repair_files has {path}, which is not a configuration file of the cluster", FROM_VERIFY
        )
    elif path == catalog.CALICO_CONFIG:
        for name in selected:
            step = NextStep("Have Calico write it again: ", restart_agent("calico-node", name))
            yield fatal(name, CHECK, f"{path} contains the node's name, and no playbook writes it", step)
    elif source and not entry.is_shared:
        yield fatal("", CHECK, f"{path} is different on each machine, so it cannot be copied", FROM_VERIFY)
    elif not source and entry.style in (catalog.OPAQUE, catalog.KUBECONFIG, catalog.FLAGS):
        yield fatal("", CHECK, f"{path} cannot be written from the inventory", FROM_VERIFY)
    elif entry.component in COMPONENTS:
        is_etcd = entry.component == catalog.ETCD
        planes, members = set(snapshot.names(CONTROL_PLANE)), set(snapshot.etcd_hosts)
        owners = planes if not is_etcd else planes & members if path.startswith(STATIC_PODS) else planes | members
        yield from (
            fatal(name, CHECK, f"it does not use {path}", FROM_VERIFY) for name in selected if name not in owners
        )


def _check_keys(request: FileRequest, selected: Sequence[str], reports: Mapping[str, Any]) -> Iterator[Finding]:
    """Swapping the two host names must not spread the wrong key."""
    hosts = {name: parse_health(name, node) for name, node in reports.items() if node and node.get("health")}
    for path in request.paths if request.source in hosts else ():
        if damage := hosts[request.source].facts.kubernetes.damaged.get(path):
            yield fatal(request.source, "keys", f"its {path} is {damage}", FROM_VERIFY)
        majority, others = split_by_majority(marks_of(list(hosts.values()), path))
        if majority and request.source in others:
            yield fatal(request.source, "keys", f"its {path} differs from {names(majority)}", FROM_VERIFY)
        for name in selected if path == ENCRYPTION_KEYS else ():
            if name in hosts and loses_encryption_key(hosts[name], hosts[request.source]):
                yield fatal(name, "keys", f"{path} has a key that {request.source} lacks", merge_keys_step(name))


def _check_unfinished(paths: Sequence[str], selected: Sequence[str], reports: Mapping[str, Any]) -> Iterator[Finding]:
    """While an operation edits a file in place, neither a receipt nor a peer has the right content."""
    for entry in find_unfinished(reports):
        is_edited = any(path.startswith(entry.operation.edits) for path in paths)
        for name in (name for name in selected if is_edited and name in entry.stages):
            found = f"an unfinished operation ({entry.operation.name}) may have changed its files on purpose"
            yield fatal(name, "unfinished", found, entry.operation.resume_step(name))


def _describe(path: str, source: str) -> str:
    entry = catalog.entry_of(path)
    origin = f"copy it from {source}" if source else "write it again"
    if entry and path.startswith(STATIC_PODS):
        return f"{origin}, which restarts {entry.component}"
    commands = catalog.reload_commands(path, entry.component) if entry else []
    return f"{origin}, then {' '.join(commands[-1])}" if commands else origin


def plan_files(
    snapshot: Snapshot, options: RollOptions, request: FileRequest, reports: Mapping[str, Any]
) -> OperationPlan:
    selected = select(list(snapshot.by_name), options.nodes, options.pools) if options.nodes else []
    findings = [*_check_request(snapshot, request, selected), *checks.check_identities(snapshot)]
    findings += [finding for path in request.paths for finding in _check_path(snapshot, path, request.source, selected)]
    findings += [*_check_keys(request, selected, reports), *_check_unfinished(request.paths, selected, reports)]
    machines = [machine for machine in snapshot.responding if machine.name in selected]
    order = roll_order(machines, snapshot.etcd, snapshot.vip, options.pools)
    components = {entry.component for entry in map(catalog.entry_of, request.paths) if entry}
    awaits_node = bool(components & {catalog.KUBELET, catalog.RUNTIME, catalog.CNI})
    inputs = {"changes": True, "files": list(request.paths), "source": request.source}
    essential = [machine.name for machine in snapshot.responding if checks.is_essential(snapshot, machine)]
    rows = [[name, path, _describe(path, request.source)] for name in order.hosts for path in request.paths]
    return OperationPlan(
        findings=sorted(findings),
        lines=[
            f"Repair: {counted(len(machines), 'machine')}. The previous files are kept in {REPLACED}.",
            PlanTable(["HOST", "FILE", "REPAIR"], rows),
        ],
        groups={ROLL_GROUP: order.hosts, VERIFIED_GROUP: [*order.hosts, *essential]},
        inputs={
            machine.name: {**inputs, "stops": [KUBELET] if awaits_node and machine.node else []} for machine in machines
        },
        values={"serial": order.serial},
    )
