# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the move of a running cluster to another API endpoint, or the retirement of the previous one. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass, replace
from typing import Any

from ..common.findings import Finding, fatal
from ..common.next_steps import Manual, NextStep, Playbook
from ..common.text_tables import host_list
from ..common.urls import host_port, split_endpoint
from ..common.x509 import comparable_name
from ..load_balancer.endpoint_change import RETIRING, SWITCHED, SWITCHING, Endpoint, EndpointChange
from ..operation.plan import OperationPlan
from . import checks
from .cluster import NETWORKS
from .edits import has_names
from .facts import (
    CONTROL_PLANE,
    LOAD_BALANCER,
    WORKER,
    EndpointFacts,
    EndpointMachine,
    EndpointRequest,
)
from .names import ADMIN_CONFS, KUBELET_CONF
from .references import hosts_of, retired_addresses

PREFIX = "kube_endpoint_"


def _shown(endpoint: Endpoint) -> str:
    address = host_port(endpoint.vip, endpoint.port)
    return endpoint.server if endpoint.server == address else f"{endpoint.server} ({address})"


def choose_change(facts: EndpointFacts, target: Endpoint) -> EndpointChange | None:
    """None if the inventory has a third endpoint. Without anything to change, target and previous are equal."""
    recorded = facts.recorded
    if recorded is None:
        return EndpointChange(target, facts.running(target))
    if target == recorded.target:
        return replace(recorded, target=target, serial=recorded.serial + 1)
    if target == recorded.previous and recorded.stage != RETIRING:
        return EndpointChange(target, recorded.target, SWITCHING, recorded.serial + 1)
    return None


def _third_endpoint(recorded: EndpointChange) -> Finding:
    found = f"the change from {_shown(recorded.previous)} to {_shown(recorded.target)} is not finished"
    retire = Playbook("change_endpoint", endpoint_retire=True)
    step = NextStep(
        Manual(f"Set the inventory to {_shown(recorded.target)}"),
        ", ",
        Playbook("change_endpoint").saying("run this playbook"),
        ", and finish with: ",
        retire,
    )
    return fatal("", checks.CHECK, found, step)


def _restarts_kubelet(machine: EndpointMachine, server: str) -> bool:
    is_outdated = machine.kubeconfigs.get(KUBELET_CONF, server) != server and not machine.uses_own_api(KUBELET_CONF)
    return is_outdated or machine.restart_due


@dataclass(frozen=True)
class _Work:
    """The places that differ from the target."""

    facts: EndpointFacts
    request: EndpointRequest
    change: EndpointChange

    @property
    def retired(self) -> list[str]:
        planes = self.facts.with_role(CONTROL_PLANE)
        return retired_addresses(self.change, [own for machine in planes for own in (machine.address, machine.name)])

    @property
    def kept_names(self) -> list[str]:
        """Both endpoints' names, so that a control plane that joins in the meantime can serve both."""
        wanted, previous = hosts_of(self.change)
        return [*wanted, *(name for name in previous if name in self.retired)]

    @property
    def dropped_names(self) -> list[str]:
        asked = set(map(comparable_name, self.request.certificate_names))
        return [
            name for name in hosts_of(self.change)[1] if name in self.retired and comparable_name(name) not in asked
        ]

    def certificates(self, wanted: Sequence[str], dropped: Sequence[str]) -> list[str]:
        machines = self.facts.with_role(CONTROL_PLANE)
        return [one.name for one in machines if not has_names(one.certificate_names, wanted, dropped)]

    @property
    def kubelets(self) -> list[str]:
        """Workers come first, so that a worker is the first to try the new endpoint."""
        nodes = sorted(self.facts.nodes, key=lambda machine: CONTROL_PLANE in machine.roles)
        return [machine.name for machine in nodes if _restarts_kubelet(machine, self.change.target.server)]

    @property
    def admins(self) -> list[str]:
        server, machines = self.change.target.server, self.facts.with_role(CONTROL_PLANE)
        return [
            one.name for one in machines if any(one.kubeconfigs.get(name, server) != server for name in ADMIN_CONFS)
        ]

    def steps(self) -> Iterator[str]:
        cluster, target = self.facts.cluster, self.change.target
        address = host_port(target.vip, target.port)
        served = [(one.name, one.balancer) for one in self.facts.with_role(LOAD_BALANCER)]
        if hosts := self.certificates(self.kept_names, ()):
            yield f"Add the new names to the API server certificates, without a restart: {host_list(hosts)}"
        if hosts := [name for name, one in served if (one.get("vip"), one.get("port")) != (target.vip, target.port)]:
            yield f"Serve {address} on {host_list(hosts)}, and check that every node reaches it"
        is_stored = has_names(cluster.stored_names, self.stored_names, ())
        if {cluster.stored, cluster.cluster_info} != {target.server} or not is_stored:
            yield "Update kubeadm-config and cluster-info, for nodes that join later"
        if self.admins:
            yield f"Update admin.conf on {host_list(self.admins)}, and the kubeconfig on the controller"
        if self.kubelets:
            yield f"Restart the kubelets, without a drain: {host_list(self.kubelets)}"
        if cluster.kube_proxy not in ("", target.server) or cluster.restart_due:
            yield "Restart kube-proxy"
        if set(cluster.pod_network) - {address}:
            yield f"Restart the pods of {self.request.provider}"

    @property
    def stored_names(self) -> list[str]:
        """kubeadm adds the name in controlPlaneEndpoint automatically."""
        name = split_endpoint(self.change.target.server)[0]
        return [one for one in self.kept_names if one != name or one == self.change.target.vip]

    def groups(self, certificates: Sequence[str]) -> dict[str, Sequence[str]]:
        """The hosts of the plays that both a switch and a retirement run."""
        everything = [machine.name for machine in self.facts.machines]
        return {
            "checked": everything[:1],
            "all": everything,
            "certificate": certificates,
            "balancer": [machine.name for machine in self.facts.with_role(LOAD_BALANCER)],
            "api": [machine.name for machine in self.facts.with_role(CONTROL_PLANE)],
        }

    def values(self) -> dict[str, Any]:
        target = self.change.target
        # A kubelet that is about to restart needs the new endpoint in NO_PROXY. Other workers are left alone.
        prepared = [one.name for one in self.facts.machines if self.request.uses_proxy or one.roles != (WORKER,)]
        servers = list(dict.fromkeys([target.server, host_port(target.vip, target.port)]))
        return {"target": asdict(target), "servers": servers, "prepared": prepared}


def _numbered(title: str, steps: Sequence[str]) -> list[str]:
    return [title, *(f"  {number}. {step}" for number, step in enumerate(steps, 1))]


def _plan_switch(work: _Work) -> OperationPlan:
    facts, request, change = work.facts, work.request, work.change
    steps = list(work.steps())
    if not steps and change.previous == change.target:
        return OperationPlan(lines=[f"The cluster already uses {_shown(change.target)}."])
    findings = [
        *checks.check_health(facts),
        *checks.check_kubeconfigs(facts, work.kubelets),
        *checks.check_target(change),
        *checks.check_routes(facts),
    ]
    retire = Playbook("change_endpoint", endpoint_retire=True)
    summary = [f"The cluster now uses {_shown(change.target)}."]
    if work.retired:
        summary += [NextStep(f"{_shown(change.previous)} still works. When no client needs it: ", retire)]
    if request.provider not in NETWORKS:
        summary += ["The pod network is not managed by this collection. If it has the endpoint, update it yourself."]
    is_done = change.stage == SWITCHED and not steps
    switched = replace(change, stage=SWITCHED, serial=change.serial + 1).as_dict() if work.retired else {}
    values = {
        **work.values(),
        "first_record": replace(change, stage=SWITCHING).as_dict(),
        "last_record": switched,
        "names": work.kept_names,
        "stored_names": work.stored_names,
        "dropped_names": [],
        "summary": summary,
    }
    groups = {
        **work.groups(work.certificates(work.kept_names, ())),
        "node": [machine.name for machine in facts.nodes],
        "kubelet": work.kubelets,
        "switched": [machine.name for machine in facts.machines],
    }
    title = f"Change the API endpoint from {_shown(change.previous)} to {_shown(change.target)}:"
    lines = summary if is_done else _numbered(title, steps or ["Wait for the rollouts of the interrupted run"])
    return OperationPlan(findings, lines, {} if is_done else groups, values=values)


def _plan_retirement(work: _Work) -> OperationPlan:
    facts, request, change = work.facts, work.request, work.change
    findings = list(checks.check_health(facts))
    if change.stage != RETIRING:
        findings += [*checks.check_references(facts, request, change), *checks.check_clients(facts, request, change)]
    wanted, dropped = hosts_of(change)[0], work.dropped_names
    groups = work.groups(work.certificates(wanted, dropped))
    certificates, balancers = groups["certificate"], groups["balancer"]
    steps = []
    if certificates:
        steps += [f"Remove {', '.join(dropped)} from the API server certificates: {host_list(certificates)}"]
    if change.previous.vrid and (change.previous.vip, change.previous.port) != (change.target.vip, change.target.port):
        steps += [f"Stop serving {host_port(change.previous.vip, change.previous.port)} on {host_list(balancers)}"]
    values = {
        **work.values(),
        "searched": [] if change.stage == RETIRING else work.retired,
        "first_record": replace(change, stage=RETIRING).as_dict(),
        "last_record": {},
        "names": wanted,
        "stored_names": [],
        "dropped_names": dropped,
        "summary": [f"{_shown(change.previous)} is retired. The cluster uses {_shown(change.target)}."],
    }
    title = f"Retire {_shown(change.previous)}. This cannot be rolled back:"
    return OperationPlan(findings, _numbered(title, [*steps, "Delete the record of the change"]), groups, values=values)


def _is_switched(work: _Work) -> bool:
    """The names of the previous endpoint do not count, because they are about to be dropped."""
    without_previous = replace(work, change=replace(work.change, previous=work.change.target))
    return work.change.stage == SWITCHED and not any(without_previous.steps())


def plan_endpoint(facts: EndpointFacts, request: EndpointRequest) -> OperationPlan:
    """The names of the plan's groups lack PREFIX."""
    if findings := list(checks.check_machines(facts)):
        return OperationPlan(findings)
    change = choose_change(facts, request.target)
    if change is None:
        return OperationPlan([_third_endpoint(one) for one in filter(None, [facts.recorded])])
    work = _Work(facts, request, change)
    if change.stage == RETIRING or (request.retire and _is_switched(work)):
        return _plan_retirement(work)
    plan = _plan_switch(work)
    if request.retire and plan.groups:
        step = NextStep("Switch to it first: ", Playbook("change_endpoint"))
        return OperationPlan([fatal("", checks.CHECK, f"the cluster does not use {_shown(change.target)} yet", step)])
    return plan
