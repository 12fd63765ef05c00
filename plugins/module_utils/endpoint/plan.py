# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the move of a running cluster to another API endpoint, or the retirement of the previous one. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

from ..common.findings import Finding, fatal
from ..common.machine_roles import CONTROL_PLANE, LOAD_BALANCER, WORKER
from ..common.next_steps import Manual, NextStep, Playbook
from ..common.text_tables import host_list
from ..common.urls import host_port, split_endpoint
from ..common.x509 import comparable_name
from ..load_balancer.endpoint_change import Endpoint, EndpointChange
from ..load_balancer.endpoint_record import RETIRING, SWITCHED, SWITCHING
from ..operation.plan import OperationPlan
from . import checks
from .cluster import NETWORKS
from .edits import has_names
from .facts import EndpointFacts, EndpointMachine, EndpointRequest
from .names import ADMIN_CONFS, KUBELET_CONF
from .references import hosts_of, retired_addresses


def _is_previous(target: Endpoint, previous: Endpoint) -> bool:
    """With local proxies, only the names of an endpoint that kube_lb does not serve are known."""
    if previous.proxy_port and not previous.vrid:
        return (target.proxy_port, set(target.hosts)) == (previous.proxy_port, set(previous.hosts))
    return target == previous


def choose_change(facts: EndpointFacts, request: EndpointRequest) -> EndpointChange | None:
    """None if the inventory has a third endpoint. Without anything to change, target and previous are equal."""
    recorded, target = facts.recorded, request.target
    if recorded is None:
        return EndpointChange(target, facts.running(request))
    if target == recorded.target:
        return replace(recorded, target=target, serial=recorded.serial + 1)
    if _is_previous(target, recorded.previous) and recorded.stage != RETIRING:
        return EndpointChange(target, recorded.target, SWITCHING, recorded.serial + 1)
    return None


def _third_endpoint(recorded: EndpointChange) -> Finding:
    found = f"the change from {recorded.previous.shown} to {recorded.target.shown} is not finished"
    retire = Playbook("change_endpoint", endpoint_retire=True)
    step = NextStep(
        Manual(f"Set the inventory to {recorded.target.shown}"),
        ", ",
        Playbook("change_endpoint").saying("run this playbook"),
        ", and finish with: ",
        retire,
    )
    return fatal("", checks.CHECK, found, step)


def _differs(machine: EndpointMachine, kubeconfig: str, target: Endpoint) -> bool:
    return machine.kubeconfigs.get(kubeconfig, target.node_server) not in target.node_servers


def _restarts_kubelet(machine: EndpointMachine, target: Endpoint) -> bool:
    is_outdated = _differs(machine, KUBELET_CONF, target) and not machine.uses_own_api(KUBELET_CONF)
    return is_outdated or machine.restart_due


@dataclass(frozen=True)
class _Work:
    """The places that differ from the target."""

    facts: EndpointFacts
    request: EndpointRequest
    change: EndpointChange

    @cached_property
    def retired(self) -> list[str]:
        return retired_addresses(self.change, self.facts.own_names)

    @property
    def moves_proxies(self) -> bool:
        return self.change.previous.proxy_port != self.change.target.proxy_port

    @property
    def wanted_names(self) -> list[str]:
        target = self.change.target
        return [*hosts_of(self.change)[0], *([target.node_address[0]] if target.proxy_port else [])]

    @property
    def kept_names(self) -> list[str]:
        """Both endpoints' names, so that a control plane that joins in the meantime can serve both."""
        return [*self.wanted_names, *(name for name in hosts_of(self.change)[1] if name in self.retired)]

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
        return [machine.name for machine in nodes if _restarts_kubelet(machine, self.change.target)]

    @property
    def admins(self) -> list[str]:
        target, machines = self.change.target, self.facts.with_role(CONTROL_PLANE)
        return [one.name for one in machines if any(_differs(one, name, target) for name in ADMIN_CONFS)]

    @property
    def missing_proxies(self) -> list[str]:
        port, wanted = self.change.target.proxy_port, set(self.request.local_proxies)
        return [one.name for one in self.facts.nodes if one.name in wanted and port not in one.proxy_ports]

    @property
    def former_balancers(self) -> list[str]:
        """The nodes that serve the previous VIP, and have left kube_lb."""
        served = self.change.previous.interfaces if self.change.target.proxy_port else {}
        return [one.name for one in self.facts.nodes if one.name in served and LOAD_BALANCER not in one.roles]

    @property
    def haproxies(self) -> list[str]:
        """The hosts whose HAProxy is configured. A proxy that has its new file may not have loaded it yet."""
        proxies = set(self.request.local_proxies)
        changed = proxies if self.moves_proxies else proxies & {*self.missing_proxies, *self.former_balancers}
        return [one.name for one in self.facts.machines if LOAD_BALANCER in one.roles or one.name in changed]

    @property
    def unused_haproxies(self) -> list[str]:
        """The nodes that need no HAProxy once the previous endpoint is retired."""
        proxies, former = set(self.request.local_proxies), self.former_balancers
        nodes = [one for one in self.facts.nodes if LOAD_BALANCER not in one.roles and one.name not in proxies]
        return [one.name for one in nodes if one.proxy_ports or one.name in former]

    def steps(self) -> Iterator[str]:
        yield from self._serving_steps()
        yield from self._switching_steps()

    def _serving_steps(self) -> Iterator[str]:
        target = self.change.target
        served = [(one.name, one.balancer) for one in self.facts.with_role(LOAD_BALANCER)]
        if hosts := self.certificates(self.kept_names, ()):
            yield f"Add the new names to the API server certificates, without a restart: {host_list(hosts)}"
        if hosts := [name for name, one in served if (one.get("vip"), one.get("port")) != (target.vip, target.port)]:
            check = "" if target.proxy_port else ", and check that every node reaches it"
            yield f"Serve {target.address} on {host_list(hosts)}{check}"
        if hosts := self.missing_proxies:
            yield f"Serve {target.node_server} on {host_list(hosts)}, and check that every node reaches the API there"

    def _switching_steps(self) -> Iterator[str]:
        cluster, target = self.facts.cluster, self.change.target
        is_stored = has_names(cluster.stored_names, self.stored_names, ())
        if {cluster.stored, cluster.cluster_info} != {target.node_server} or not is_stored:
            yield "Update kubeadm-config and cluster-info, for nodes that join later"
        if self.admins:
            yield f"Update admin.conf on {host_list(self.admins)}, and the kubeconfig on the Ansible host"
        if self.kubelets:
            yield f"Restart the kubelets, without a drain: {host_list(self.kubelets)}"
        if cluster.kube_proxy not in ("", *target.node_servers) or cluster.restart_due:
            yield "Restart kube-proxy"
        if set(cluster.pod_network) - {host_port(*target.node_address)}:
            yield f"Restart the pods of {self.request.provider}"

    @property
    def stored_names(self) -> list[str]:
        """kubeadm adds the name in controlPlaneEndpoint automatically."""
        name = split_endpoint(self.change.target.node_server)[0]
        return [one for one in self.kept_names if one != name or one == self.change.target.vip]

    def groups(self, certificates: Sequence[str]) -> dict[str, Sequence[str]]:
        """The hosts of the plays that both a switch and a retirement run."""
        everything = [machine.name for machine in self.facts.machines]
        return {
            "kube_endpoint_checked": everything[:1],
            "kube_endpoint_all": everything,
            "kube_endpoint_certificate": certificates,
            "kube_endpoint_balancer": self.haproxies,
            "kube_endpoint_api": [machine.name for machine in self.facts.with_role(CONTROL_PLANE)],
        }

    def values(self) -> dict[str, Any]:
        target = self.change.target
        # A kubelet that is about to restart needs the new endpoint in NO_PROXY. Other workers are left alone.
        prepared = [one.name for one in self.facts.machines if self.request.uses_proxy or one.roles != (WORKER,)]
        servers = list(dict.fromkeys([target.node_server, host_port(*target.node_address)]))
        return {"target": target.as_dict(), "node_server": target.node_server, "servers": servers, "prepared": prepared}


def _numbered(title: str, steps: Sequence[str]) -> list[str]:
    return [title, *(f"  {number}. {step}" for number, step in enumerate(steps, 1))]


def _summary(work: _Work) -> Iterator[str]:
    change = work.change
    yield f"The cluster now uses {change.target.shown}."
    if work.retired:
        retire = Playbook("change_endpoint", endpoint_retire=True)
        yield NextStep(f"{change.abandoned} still works. When no client needs it: ", retire)
    if change.target.proxy_port and not change.previous.proxy_port:
        text = "The API servers announce their restarts to the proxies only after their next one: "
        yield NextStep(text, Playbook("rolling_restart"))
    if work.request.provider not in NETWORKS:
        yield "The pod network is not managed by this collection. If it has the endpoint, update it yourself."


def _last_steps(work: _Work) -> Iterator[str]:
    """The steps whose result no fact shows."""
    target, previous = work.change.target, work.change.previous
    if target.proxy_port and target.server != previous.server and not work.admins:
        yield "Update the kubeconfig on the Ansible host"
    if bool(target.proxy_port) != bool(previous.proxy_port):
        yield "Remove the eviction guard" if target.proxy_port else "Install the eviction guard, unless it is disabled"


def _plan_switch(work: _Work) -> OperationPlan:
    facts, request, change = work.facts, work.request, work.change
    steps = list(work.steps())
    if not steps and change.previous == change.target:
        return OperationPlan(lines=[f"The cluster already uses {change.target.shown}."])
    findings = [
        *checks.check_health(facts),
        *checks.check_kubeconfigs(facts, work.kubelets),
        *checks.check_target(change),
        *checks.check_routes(facts, change.target),
        *checks.check_proxy_port(facts, request),
    ]
    summary, is_done = list(_summary(work)), change.stage == SWITCHED and not steps
    steps += _last_steps(work)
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
        "kube_endpoint_node": [machine.name for machine in facts.nodes],
        "kube_endpoint_kubelet": work.kubelets,
        "kube_endpoint_switched": [machine.name for machine in facts.machines],
        "kube_endpoint_guard": [machine.name for machine in facts.with_role(CONTROL_PLANE) if work.moves_proxies],
    }
    title = f"Change the API endpoint from {change.previous.shown} to {change.target.shown}:"
    lines = summary if is_done else _numbered(title, steps or ["Wait for the rollouts of the interrupted run"])
    return OperationPlan(findings, lines, {} if is_done else groups, values=values)


def _closing_steps(work: _Work) -> Iterator[str]:
    target, previous, facts = work.change.target, work.change.previous, work.facts
    is_closed = previous.vrid and previous.address != target.address
    balancers = [*(one.name for one in facts.with_role(LOAD_BALANCER)), *work.former_balancers] if is_closed else []
    if hosts := [*balancers, *(one.name for one in facts.leaving)]:
        yield f"Stop serving {previous.address} on {host_list(hosts)}"
    if work.moves_proxies and (hosts := [one.name for one in facts.nodes if previous.proxy_port in one.proxy_ports]):
        yield f"Stop serving {previous.node_server} on {host_list(hosts)}"


def _plan_retirement(work: _Work) -> OperationPlan:
    facts, request, change = work.facts, work.request, work.change
    findings = [*checks.check_health(facts), *checks.check_leaving(facts, change)]
    if change.stage != RETIRING:
        findings += [*checks.check_references(facts, request, change), *checks.check_clients(facts, request, change)]
    wanted, dropped = work.wanted_names, work.dropped_names
    leaving = [machine.name for machine in facts.leaving if machine.balancer]
    certificates = work.certificates(wanted, dropped)
    groups = {
        **work.groups(certificates),
        "kube_endpoint_stop_keepalived": [*work.former_balancers, *leaving],
        "kube_endpoint_stop_haproxy": [*work.unused_haproxies, *leaving],
    }
    steps = []
    if certificates:
        steps += [f"Remove {', '.join(dropped)} from the API server certificates: {host_list(certificates)}"]
    steps += _closing_steps(work)
    values = {
        **work.values(),
        "searched": [] if change.stage == RETIRING else work.retired,
        "first_record": replace(change, stage=RETIRING).as_dict(),
        "last_record": {},
        "names": wanted,
        "stored_names": [],
        "dropped_names": dropped,
        "summary": [f"{change.abandoned} is retired. The cluster uses {change.target.shown}."],
    }
    title = f"Retire {change.abandoned}. This cannot be rolled back:"
    return OperationPlan(findings, _numbered(title, [*steps, "Delete the record of the change"]), groups, values=values)


def _is_switched(work: _Work) -> bool:
    """The names of the previous endpoint do not count, because they are about to be dropped."""
    without_previous = replace(work, change=replace(work.change, previous=work.change.target))
    return work.change.stage == SWITCHED and not any(without_previous.steps())


def plan_endpoint(facts: EndpointFacts, request: EndpointRequest) -> OperationPlan:
    if findings := [*checks.check_request(facts, request.target), *checks.check_machines(facts)]:
        return OperationPlan(findings)
    change = choose_change(facts, request)
    if change is None:
        return OperationPlan([_third_endpoint(one) for one in filter(None, [facts.recorded])])
    work = _Work(facts, request, change)
    if change.stage == RETIRING or (request.retire and _is_switched(work)):
        return _plan_retirement(work)
    plan = _plan_switch(work)
    if request.retire and plan.groups:
        step = NextStep("Switch to it first: ", Playbook("change_endpoint"))
        return OperationPlan([fatal("", checks.CHECK, f"the cluster does not use {change.target.shown} yet", step)])
    return plan
