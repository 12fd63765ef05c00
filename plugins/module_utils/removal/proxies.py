# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the removal of a control plane takes in a cluster with local proxies. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any

from ..cluster.facts import NodeInfo
from ..common.machine_roles import CONTROL_PLANE, LOAD_BALANCER
from ..operation.plan import OperationPlan
from ..operation.proxy_update import plan_proxy_update
from .machines import ALIVE, STAYING
from .request import RemovalRequest, joins_first, reachable_hosts
from .steps import MIDDLE, TURN_GROUPS

READ_GROUP = "kube_removal_proxy_nodes"


def proxy_inputs(request: RemovalRequest, turn: str, proxies: Sequence[str]) -> dict[str, Any]:
    """The arguments of `plan_proxies`, and in `read` the hosts of its play. Empty if no proxy is affected.

    A load balancer's proxy is reconfigured with its VIP, and site adds a replacement to all proxies.
    """
    leaving = request.leaving(CONTROL_PLANE)
    planners = list(reachable_hosts(request))
    if joins_first(request):
        planners.append(request.replacement)
    if not (leaving and proxies and planners):
        return {}
    others = {*request.names, request.replacement, *request.staying(LOAD_BALANCER), *request.due}
    nodes = [name for name in proxies if name not in others]
    responding = [name for name in nodes if not _has_failed(request, name)]
    # site has planned the join by then, with these backends. The machine is dead, so it gets no connections anyway.
    keeps_backend = request.replaces_itself and turn == MIDDLE
    all_stay = all(machine.state in STAYING for machine in leaving)
    alive = [machine.name for machine in leaving if machine.state == ALIVE]
    return {
        # The first host has the plan of the removal. Hosts that did not respond to it are not tried again.
        "read": list(dict.fromkeys([planners[0], *responding])),
        "nodes": nodes,
        "turn": "" if keeps_backend or all_stay else turn,
        "changed": [name for name in (*request.names, request.replacement) if name],
        "serving": [name for name in alive if name in request.cluster.live_apis],
    }


def _has_failed(request: RemovalRequest, name: str) -> bool:
    return name in request.cluster.hosts and request.host(name).facts is None


def plan_proxies(
    facts: Mapping[str, NodeInfo],
    nodes: Sequence[str],
    *,
    turn: str,
    serving: Collection[str],
    changed: Sequence[str] = (),
) -> OperationPlan:
    """turn: when the control plane is removed, or "" if its backend stays. serving: those whose API server is up.

    changed: the machines that leave or join.
    """
    update = plan_proxy_update(nodes, facts)
    groups: dict[str, Sequence[str]] = {}
    if turn:
        groups[TURN_GROUPS[turn]["proxies"]] = update.hosts
        groups[TURN_GROUPS[turn]["api_server"]] = list(serving)
    lines = [f"Local proxies to update: {len(update.hosts)} of {len(nodes)}."]
    values = {
        "missed": list(update.missed),
        "stopping": list(serving) if turn else [],
        "exempt": [*changed, *update.hosts],
    }
    return OperationPlan(update.findings, lines, groups, values=values).unless_refused()
