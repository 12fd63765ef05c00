# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A request to remove or replace machines, and its effect on etcd membership. Pure."""

from __future__ import annotations

from dataclasses import dataclass
from functools import cached_property

from ..common.host_choice import best_host
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER
from ..etcd.cluster_status import peer_url
from ..etcd.membership_plan import MembershipPlan, plan_steps, refused_plan, removal_steps
from ..etcd.quorum import Cluster, Member
from ..etcd.quorum_checks import check_add_learner
from .machines import ALIVE, SERVING, ClusterFacts, HostStatus, MachineToRemove, awaits_replacement, member_of


@dataclass(frozen=True)
class RemovalRequest:
    cluster: ClusterFacts
    machines: tuple[MachineToRemove, ...]
    # The new machine, or "" for a plain removal.
    replacement: str = ""
    ca_pem: str = ""
    api_via: str = "localhost"
    confirm_even: bool = False
    confirm_no_tolerance: bool = False

    @property
    def names(self) -> tuple[str, ...]:
        return tuple(machine.name for machine in self.machines)

    @property
    def replaces_itself(self) -> bool:
        """Whether the new machine has the name of the old one, or is the same machine."""
        return self.replacement in self.names

    @property
    def is_done(self) -> bool:
        """Whether a machine that keeps its name is already back in service."""
        return [machine.state for machine in self.machines] == [SERVING]

    @cached_property
    def due(self) -> tuple[str, ...]:
        """The other machines that await their replacement. This run neither needs nor changes them."""
        others = (name for name in self.cluster.hosts if name not in {*self.names, self.replacement})
        return tuple(name for name in others if awaits_replacement(self.cluster, name))

    def staying(self, role: str) -> tuple[str, ...]:
        """The remaining hosts with this role. The replacement has not joined yet, so it is not included."""
        excluded = {*self.names, self.replacement}
        return tuple(name for name in self.cluster.hosts_with(role) if name not in excluded)

    def leaving(self, role: str) -> list[MachineToRemove]:
        return [machine for machine in self.machines if role in machine.roles]

    def host(self, name: str) -> HostStatus:
        return self.cluster.hosts.get(name, HostStatus(name))


def plan_etcd_removal(request: RemovalRequest) -> MembershipPlan:
    """Dead members are removed first, the leader last. Each step is checked against the result of earlier ones."""
    current = _with_replacement(request) if joins_first(request) else request.cluster.etcd
    leaving = [machine.member for machine in request.machines if machine.member]
    order = sorted(leaving, key=lambda member: (member.healthy, member.leader, member.name))
    confirmed = bool(request.replacement) or request.confirm_no_tolerance
    state, steps, warnings = current, [], []
    for member in order:
        now = state.find(member.id) or member
        more = removal_steps(state, now, confirmed, [other.id for other in leaving])
        plan = plan_steps(state, more)
        if not plan.allowed:
            return refused_plan(current, *plan.reasons)
        state = plan.after
        steps += more
        warnings += [text for text in plan.warnings if text not in warnings]
    return MembershipPlan(current, state, tuple(steps), (), tuple(warnings))


def joins_first(request: RemovalRequest) -> bool:
    """Whether the replacement can join while the old machine is still in service."""
    if not request.replacement or request.replaces_itself or len(request.machines) != 1:
        return False
    (machine,) = request.machines
    if machine.state != ALIVE or machine.member is None:
        return machine.state == ALIVE
    etcd, address = request.cluster.etcd, _replacement_address(request)
    if etcd.has_quorum and member_of(request.cluster.etcd_status, request.replacement, address):
        return True  # an earlier run was interrupted after the join
    return check_add_learner(etcd, request.replacement, [peer_url(address)]).allowed


def _replacement_address(request: RemovalRequest) -> str:
    return request.host(request.replacement).address


def _with_replacement(request: RemovalRequest) -> Cluster:
    """The members after the replacement has joined. It gets a member if the old machine has one."""
    current, address = request.cluster.etcd, _replacement_address(request)
    if not request.machines[0].member or member_of(request.cluster.etcd_status, request.replacement, address):
        return current
    new = Member("new", request.replacement, (peer_url(address),), healthy=True)
    return Cluster((*current.members, new))


def etcd_reader(request: RemovalRequest) -> str:
    """The remaining host that changes etcd membership. Its member must respond, and should have quorum.

    If there is no such host, the replacement is used, provided that it has joined by then.
    """
    role = ETCD if request.cluster.has_external_etcd else CONTROL_PLANE
    views = {name: facts.etcd for name in request.staying(role) if (facts := request.host(name).facts) and facts.etcd}
    with_quorum = {name for name, view in views.items() if view.linearizable}
    joined = request.replacement if joins_first(request) else ""
    return best_host(sorted(views), with_quorum) or joined


def reachable_hosts(request: RemovalRequest) -> list[str]:
    """The remaining hosts that respond. Control planes come first, because the first host runs cluster-wide tasks."""
    staying = [name for role in (CONTROL_PLANE, LOAD_BALANCER, ETCD) for name in request.staying(role)]
    return [name for name in staying if request.host(name).facts and name not in request.due]
