# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""At the end of another playbook, a failure that it cannot have caused is only a warning. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import paths
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import OR, Manual, NextStep, Playbook
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.cluster_status import client_url
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.unfinished import Unfinished
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.etcd_actions import JOIN, UNREACHABLE

Result = Mapping[str, Any]
DUE = "still due"
# upgrade is responsible for the versions, and a drill needs a cluster without any failure.
STRICT = ("verify", "upgrade", "drill")
# An operation with one of these records has taken its host out of service.
OUT_OF_SERVICE = (paths.MARKER, paths.MOVE_RECORD)
# A join deletes these only at its end.
JOIN_SECRETS = ("tokens", "kubeadm-certs")
# adopt changes none of these, and the playbooks that repair them need an adopted cluster.
LEFT_BY_ADOPT = ("certificates", "serving-certificates", "backups", "add-ons")


@dataclass(frozen=True)
class ClosingRun:
    playbook: str
    # The hosts that the run reports on, and those among them that it has joined.
    hosts: Collection[str]
    joined: Collection[str] = ()

    def may_have_changed(self, host: str) -> bool:
        """remove_node reports on the machines that stay, but restarts none of their components."""
        return self.playbook != "remove_node" and host in self.hosts


def _is(row: Result, check: str, found: str) -> bool:
    return bool(row["check"] == check and row["found"].startswith(found))


def excuse_unfinished(
    rows: Sequence[Result], run: ClosingRun, unfinished: Sequence[Unfinished]
) -> list[dict[str, Any]]:
    """The rows themselves show two operations: an upgrade has no record, and a joining host may not have been read."""
    unjoined = {row["subject"] for row in rows if row["status"] == "fail" and _is(row, "nodes", "not in the cluster")}
    recorded = {host for entry in unfinished if entry.operation.path in OUT_OF_SERVICE for host in entry.stages}
    waiting = {host for host in unjoined | recorded if not run.may_have_changed(host)}
    recorded_joins = {host for entry in unfinished if entry.operation.name == "join" for host in entry.stages}
    has_waiting_join = not waiting.isdisjoint(unjoined | recorded_joins)

    def is_excused(row: Result) -> bool:
        if _is(row, "nodes", "runs "):
            return row["subject"] not in run.joined
        if row["subject"] in waiting:
            return True
        # A run that has joined a node may have left these itself.
        is_join_secret = row["check"] in JOIN_SECRETS and not run.joined
        # An etcd member has no name until it has started.
        return has_waiting_join and (is_join_secret or _is(row, "etcd", "never started"))

    results = []
    for row in rows:
        may_be_excused = run.playbook not in STRICT and row["status"] == "fail"
        status = "warn" if may_be_excused and is_excused(row) else row["status"]
        results.append({**row, "status": status})
    return results


def due_after_site(playbook: str, plan: Result, layout: Result) -> list[str]:
    """The machines that were already down when restore_cluster began, or when scale_etcd began to add members.

    plan: the result of site_plan. A host whose etcd member or API server exists is not among them.
    """
    if playbook not in ("restore_cluster", "scale_etcd") or not plan:
        return []
    members = {name for name in layout["etcd_hosts"] if client_url(layout["addresses"][name]) in plan["etcd_endpoints"]}
    is_growing = JOIN in plan["etcd"].values() or not members.issuperset(layout["etcd_machines"])
    if playbook == "scale_etcd" and (layout["etcd_leaving"] or not is_growing):
        return []
    needed = {*members, *plan["live"], *([] if layout["external_etcd"] else layout["control_planes"])}
    return [name for name, action in plan["hosts"].items() if action == UNREACHABLE and name not in needed]


def vip_to_check(layout: Result, due: Collection[str]) -> str:
    """The VIP's URL, unless the nodes can do without it and all its load balancers await their replacement."""
    balancers = set(layout["load_balancers"])
    return "" if layout["local_proxy_url"] and balancers and balancers.issubset(due) else str(layout["vip_url"])


def _due_row(name: str, *, is_etcd_machine: bool) -> Row:
    command = Playbook("scale_etcd") if is_etcd_machine else Playbook("replace_node", nodes=name)
    step = NextStep(Manual("Once a machine is running in its place", name), ": ", command)
    if not is_etcd_machine:
        step = NextStep(step, OR, ". If it was never lost, ", Manual("start it", name), " and run ", Playbook("site"))
    return Row(DUE, name, "warn", "it is out of service, and was not checked", step)


def excuse_due(rows: Sequence[Result], due: Collection[str], etcd_machines: Collection[str]) -> list[dict[str, Any]]:
    """Replace all rows about a machine that awaits its replacement with one that names the command."""
    others = [dict(row) for row in rows if row["subject"] not in due]
    return others + [_due_row(name, is_etcd_machine=name in etcd_machines).result() for name in due]


def excuse_unmanaged(rows: Sequence[Result], playbook: str, *, has_balancers: bool) -> list[dict[str, Any]]:
    """An external load balancer may admit only the nodes, whose readiness shows whether it works."""

    def is_excused(row: Result) -> bool:
        is_endpoint = row["check"] == "api" and "the VIP does not work" in row["found"]
        if (is_endpoint and not has_balancers) or row["check"] == "endpoint name":
            return playbook not in ("verify", "drill")
        return playbook == "adopt" and row["check"] in LEFT_BY_ADOPT

    return [{**row, "status": "warn"} if row["status"] == "fail" and is_excused(row) else dict(row) for row in rows]
