# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The host groups that the plays of `site` run on. Pure.

Each host in a group costs time on the controller, so workers with nothing to do are in none.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from .etcd_actions import BOOTSTRAP, JOIN, LEAVE
from .etcd_plan import SWEEP_GROUP
from .node_actions import INIT, JOIN_CONTROL_PLANE, JOIN_WORKER
from .plan import JOINING, UNREACHABLE

ETCD_CHANGES = (BOOTSTRAP, JOIN, LEAVE)
INIT_GROUP = "kube_site_init"
JOIN_CONTROL_PLANE_GROUP = "kube_site_join_control_plane"
JOIN_WORKER_GROUP = "kube_site_join_worker"
BEGIN_GROUP = "kube_site_begin"
PREPARE_GROUP = "kube_site_prepare"
PRESENT_GROUP = "kube_site_present"
SHARE_GROUP = "kube_site_share"


@dataclass(frozen=True)
class SoftwareDelivery:
    # False if the hosts already have the software.
    fetched: bool = True
    # Whether one host downloads it and passes it on to the others.
    shared: bool = False


def run_groups(
    plan: Mapping[str, Any], layout: Mapping[str, Any], new: Collection[str] | None, software: SoftwareDelivery
) -> dict[str, list[str]]:
    """The groups of each host. new: prepare only these machines, and any that join. With None, all."""
    actions = {name: action for name, action in plan["hosts"].items() if action != UNREACHABLE}
    planes, machines = set(layout["control_planes"]), set(layout["etcd_machines"])
    nodes = planes | set(layout["workers"])
    prepare = set(actions) - set(plan["prepared"])
    if new is not None:
        # Another host of the run may turn out to be wiped, and cannot join without its software.
        prepare &= {*new, *(name for name in actions if actions[name] in JOINING)}
    fetch = prepare & (nodes | machines) if software.fetched else set()

    def hosts_that(action: str) -> set[str]:
        return {name for name in actions if actions[name] == action}

    members = {
        INIT_GROUP: hosts_that(INIT),
        JOIN_CONTROL_PLANE_GROUP: hosts_that(JOIN_CONTROL_PLANE),
        JOIN_WORKER_GROUP: hosts_that(JOIN_WORKER),
        BEGIN_GROUP: (prepare & nodes) | hosts_that(INIT),
        PREPARE_GROUP: prepare,
        # If all hosts are workers with nothing to do, one of them still has to check the cluster.
        PRESENT_GROUP: set(actions) - set(plan["idle"]) or set(plan["idle"][:1]),
        # Includes machines with nothing else to do, because they must admit the new ones.
        "kube_site_firewall": set(plan.get("openings") or {}),
        "kube_site_fetch": fetch,
        SHARE_GROUP: _sharing_host(fetch, planes) if software.shared else set(),
    }
    found = {name: [group for group, names in members.items() if name in names] for name in actions}
    # A group keeps the order in which its hosts were added. Machines that leave etcd come first, and then those whose
    # join is resumed, because etcd accepts no member while it has a learner.
    ordered = dict.fromkeys([*plan["etcd_leave"], *plan.get("etcd_joining", ()), *plan["hosts"]])
    every = {name: [*found.get(name, []), *plan["etcd_groups"].get(name, [])] for name in ordered}
    return {name: groups for name, groups in every.items() if groups}


def _sharing_host(fetch: set[str], planes: set[str]) -> set[str]:
    """The host that passes the bundle on, if there are others. A control plane needs nearly all of it anyway."""
    return {min(fetch, key=lambda name: (name not in planes, name))} if len(fetch) > 1 else set()


def is_changed(name: str, plan: Mapping[str, Any], results: Iterable[Mapping[str, Any]]) -> bool:
    """results: the results of the tasks that prepare the host, if they ran."""
    joined = name in plan["joined"] or name in plan["etcd_outdated"] or plan["etcd"].get(name) in ETCD_CHANGES
    cleans_up = SWEEP_GROUP in plan.get("etcd_groups", {}).get(name, ())
    return joined or cleans_up or any(result.get("changed") for result in results)
