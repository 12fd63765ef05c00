# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the move of one node to the address that the inventory has for it. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ..cluster.facts import NodeInfo
from ..cluster.layout import LOCAL_ETCD
from ..cluster.node_address import lost_addresses
from ..common.findings import FATAL, Finding
from ..common.next_steps import Playbook
from ..common.text_tables import host_list
from ..firewall.openings import owned_openings
from ..kube.drain_findings import blocked
from ..operation.maintenance import API_SERVER, ETCD, PODS, plan_maintenance
from ..operation.proxy_update import ProxyUpdate, plan_proxy_update
from . import checks
from .facts import MoveFacts, MoveRequest, MoveStatus

DRAINED, CORDONED = "drained", "cordoned"


@dataclass(frozen=True)
class MovePlan:
    node: str
    findings: tuple[Finding, ...] = ()
    # False if the node already has its address, or if the plan is refused.
    moves: bool = False
    old: Sequence[str] = ()
    new: Sequence[str] = ()
    resumed: bool = False
    # Whether the machine still has an old address.
    has_old: bool = False
    # Whether the node's files have yet to change, and whether its static pods restart for that.
    switches: bool = False
    restarts: bool = False
    recreates_pods: bool = False
    # The state for kube_drain, or "" to leave the node as it is.
    drain: str = ""
    # Whether a serving control plane is stopped, which needs the safety check.
    takes_down: bool = False
    api_down: bool = False
    has_member: bool = False
    # The parts that tasks/service/leave.yml stops, and the load balancers on which it drains the API server.
    stops: Sequence[str] = ()
    drain_on: Sequence[str] = ()
    # The load balancers whose configuration has the address, and the other hosts with a stacked etcd member.
    balancers: Sequence[str] = ()
    peers: Sequence[str] = ()
    # The other nodes whose local proxy has the address, and the workers that the run leaves out because they are down.
    proxies: Sequence[str] = ()
    missed: Sequence[str] = ()
    # Other workers whose address has changed. site refuses to run until the last one has moved.
    waiting: Sequence[str] = ()

    @property
    def is_refused(self) -> bool:
        return any(one.level == FATAL for one in self.findings)

    def lines(self) -> list[str]:
        if not self.moves:
            return [f"{self.node} already has the address {', '.join(self.new)}. Nothing to do."]
        old = ", ".join(self.old)
        steps = (
            (self.drain == DRAINED, f"drain {self.node}"),
            (self.drain == CORDONED, f"cordon {self.node}; its pods are not evicted, because it is already cut off"),
            (self.drain_on, f"take it out of HAProxy on {', '.join(self.drain_on)}"),
            (self.restarts and self.has_member, "update its etcd member's peer URL; the member keeps its ID and data"),
            (self.restarts, "replace its certificates, kubeconfigs and manifests, and restart its static pods"),
            (self.switches, "restart its kubelet with the new address"),
            (self.balancers, f"reconfigure HAProxy and keepalived on {', '.join(self.balancers)}"),
            (self.proxies, f"reconfigure the local proxy on {host_list(self.proxies)}"),
            (self.recreates_pods, "recreate its host-network pods"),
            (True, "return it to service"),
            (
                not self.waiting,
                Playbook("site").saying("run site without add-ons, for firewalls, backups and monitoring, then verify"),
            ),
        )
        title = f"{'Resume the move of' if self.resumed else 'Move'} {self.node} from {old} to {', '.join(self.new)}"
        chosen = [text for applies, text in steps if applies]
        return [title, *(f"  {number}. {text}" for number, text in enumerate(chosen, 1))]


def etcd_endpoints(name: str, members: Sequence[str], urls: Sequence[str]) -> list[str]:
    """The other members, then the local one, which responds there before and after the move."""
    return [*(url for member, url in zip(members, urls) if member != name), LOCAL_ETCD]


def plan_move(request: MoveRequest, facts: MoveFacts) -> MovePlan:
    name, status = request.name, facts.status
    findings = tuple(checks.check_target(request, facts))
    if findings or status is None:
        return MovePlan(name, findings)
    findings = (
        *checks.check_kubelet(request, facts.hosts[name], status),
        *checks.check_new_address(request, facts, status),
    )
    if findings or not (status.old or status.recorded):
        return MovePlan(name, findings, new=status.new)
    is_down = bool(lost_addresses(facts.hosts[name])) or status.stopped
    plan = _schedule(request, facts, status, is_down=is_down)
    update = _proxy_update(name, facts)
    plan = replace(plan, proxies=update.hosts, missed=update.missed)
    findings = (
        *update.findings,
        *checks.check_old_address(request, status),
        *checks.check_cluster(request, facts, is_down=is_down),
        *(checks.check_control_plane(request, facts, is_down=is_down) if plan.restarts else ()),
        *blocked(facts.blocked, [name] if plan.drain == DRAINED else [], request.drain_policy),
        *(one for one in checks.remaining_preflight(request, facts) if one.host not in update.missed),
    )
    plan = replace(plan, findings=findings)
    return replace(plan, moves=not plan.is_refused)


def _proxy_update(name: str, facts: MoveFacts) -> ProxyUpdate:
    """A load balancer's proxy is reconfigured with its VIP."""
    layout = facts.layout
    nodes = layout.local_proxies if name in layout.control_planes else ()
    return plan_proxy_update((one for one in nodes if one not in layout.load_balancers), facts.hosts)


def _schedule(request: MoveRequest, facts: MoveFacts, status: MoveStatus, *, is_down: bool) -> MovePlan:
    name, layout = request.name, facts.layout
    is_control_plane = name in layout.control_planes
    has_member = is_control_plane and not layout.external_etcd
    takes_down = is_control_plane and status.outdated and not is_down
    # The pods of a node that is down cannot be evicted: its kubelet may be unable to confirm that they have stopped.
    drain = CORDONED if is_down else DRAINED
    drains = status.outdated and facts.nodes is not None
    stops = [part for part, applies in {PODS: drains, API_SERVER: takes_down, ETCD: takes_down}.items() if applies]
    return MovePlan(
        name,
        old=status.old,
        new=status.new,
        resumed=status.recorded,
        has_old=any(map(facts.hosts[name].interface_with, status.old)),
        switches=status.outdated,
        restarts=is_control_plane and status.outdated,
        drain=drain if drains else "",
        recreates_pods=not status.recreated,
        takes_down=takes_down,
        api_down=facts.nodes is None,
        has_member=has_member,
        stops=stops,
        drain_on=plan_maintenance(layout, name, stops, layout.load_balancers).drain_on,
        balancers=layout.load_balancers if is_control_plane or name in layout.load_balancers else (),
        peers=[one for one in layout.control_planes if one != name and has_member],
        waiting=checks.other_moves(request, facts),
    )


def openings_for_both(node: NodeInfo, desired: Sequence[Mapping[str, Any]]) -> list[Mapping[str, Any]]:
    """The rules for the new address, and the existing ones. site removes those of the old address afterwards."""
    existing = [one.as_dict() for one in owned_openings(node.firewall)]
    return [*existing, *(one for one in desired if one not in existing)]
