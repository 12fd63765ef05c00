# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a cluster can be adopted or rolled back, with which inventory, and in which order. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

from ..cluster.endpoint_host import endpoint_host
from ..cluster.foreign_vip import serving_hosts
from ..cluster.scope import BALANCERS, PLANES, WORKERS
from ..common.addresses import LOCAL_HOSTS, first, split
from ..common.findings import Finding, fatal
from ..common.input_types import as_dict, as_list
from ..common.login_errors import login_step
from ..common.lost_machine import leave_out
from ..common.next_steps import CONTROLLER, OR, AddHost, Manual, NextStep, Playbook, RemoveHost, Shell
from ..common.reversible import save_and_delete
from ..common.urls import host_port, split_endpoint
from ..common.version import known_version
from ..kubeadm.patches import VARIABLE as PATCHES
from ..operation.plan import OperationPlan
from ..releases.versions import RELEASES, supported
from . import proxies
from .etcd_plan import EtcdConversion
from .group_variables import group_of
from .stored import EDIT
from .survey import ADOPTED, FOREIGN, MANAGED, NOT_A_NODE, STARTED, TAKEN, Survey

CHECK = "adoption"
MEMBERS = "etcd"
ADOPT, ROLLBACK, NOTHING = "adopt", "rollback", "nothing"
TOOLS = ("kubernetes", "kubelet", "kubeadm")
Variables = Mapping[str, Any]
# The inventory must not set these to anything else, unless adopt derives them.
NOT_DERIVED = {"kube_vip": "", "kube_local_proxy": False}


@dataclass(frozen=True)
class AdoptionRequest:
    # The hosts that were read, and why the others were not.
    surveys: Mapping[str, Survey]
    unread: Mapping[str, str] = field(default_factory=dict)
    groups: Mapping[str, Sequence[str]] = field(default_factory=dict)
    # By host, the inventory's values of the variables that adopt derives.
    given: Mapping[str, Variables] = field(default_factory=dict)
    rollback: bool = False
    allow_downtime: bool = False

    @cached_property
    def etcd(self) -> EtcdConversion:
        return EtcdConversion(self.surveys, self.allow_downtime)

    @property
    def host_groups(self) -> dict[str, str]:
        """The inventory group of each node, and of each dedicated etcd machine."""
        nodes = {name: PLANES if survey.is_control_plane else WORKERS for name, survey in self.nodes.items()}
        return nodes | dict.fromkeys(self.etcd.machines, MEMBERS)

    @property
    def nodes(self) -> dict[str, Survey]:
        """Workers first: as long as no control plane has changed, the cluster is clearly still the operator's."""
        nodes = [(name, one) for name, one in self.surveys.items() if one.state != NOT_A_NODE]
        return dict(sorted(nodes, key=lambda entry: entry[1].is_control_plane))

    @property
    def control_planes(self) -> list[str]:
        return [name for name, one in self.nodes.items() if one.is_control_plane]

    @property
    def vip_hosts(self) -> list[str]:
        """The hosts whose own keepalived serves the endpoint."""
        planes = [self.surveys[name].cluster for name in self.control_planes]
        resolved = [address for cluster in planes for address in cluster.get("endpoint_addresses", ())]
        endpoint = split_endpoint(self.seed.cluster.get("endpoint", ""))[0]
        return serving_hosts({name: one.foreign_vips for name, one in self.surveys.items()}, [endpoint, *resolved])

    @property
    def seed(self) -> Survey:
        """The first control plane that could read the cluster, or an empty survey."""
        return next((one for one in self.nodes.values() if one.cluster), Survey())

    @property
    def has_own_endpoint(self) -> bool:
        """Whether the stored endpoint is one control plane's name or address."""
        planes = {name: self.surveys[name].cluster for name in self.control_planes}
        addresses = {name: cluster.get("advertise_address", "") for name, cluster in planes.items()}
        resolved = [address for cluster in planes.values() for address in cluster.get("endpoint_addresses", ())]
        return bool(endpoint_host(split_endpoint(self.seed.cluster["endpoint"])[0], addresses, resolved))

    @cached_property
    def proxy_port(self) -> int:
        """The port of the local proxies that kube_lb takes over, or 0."""
        return proxies.proxy_port(self.nodes.values()) if self.seed.cluster_variables else 0

    @cached_property
    def cluster_variables(self) -> dict[str, Any]:
        variables = self.seed.cluster_variables
        if not self.proxy_port:
            return dict(variables)
        has_balancer = variables["kube_vip"] not in LOCAL_HOSTS and not self.has_own_endpoint
        return proxies.with_proxies(variables, self.proxy_port, has_balancer=has_balancer)


@dataclass(frozen=True)
class AdoptionPlan:
    action: str
    refusals: Sequence[Finding] = ()
    # The nodes whose files are still to be replaced or restored, in order.
    pending: Sequence[str] = ()
    # The variables and groups that the inventory does not have yet.
    missing: Sequence[str] = ()


def _node_ip(listed: str, advertised: str) -> str:
    """A cloud provider lists all of a Node's addresses, or none. kube_node_ip takes one of each IP family."""
    by_family: dict[bool, str] = {}
    for address in sorted(split(listed), key=lambda address: address != advertised):
        by_family.setdefault(":" in address, address)
    return ",".join(by_family.values()) or advertised


def host_variables(request: AdoptionRequest, name: str) -> dict[str, Any]:
    survey = request.surveys[name]
    node = request.seed.cluster.get("nodes", {}).get(survey.node, {})
    address = _node_ip(node.get("address", ""), survey.cluster.get("advertise_address", ""))
    variables: dict[str, Any] = {"kube_node_ip": address} if address else {}
    if survey.is_control_plane and node:
        variables["kube_control_plane_schedulable"] = not node["is_tainted"]
    own = survey.cluster_variables.get(PATCHES, {})
    if survey.cluster_variables and own != request.seed.cluster_variables.get(PATCHES, {}):
        variables[PATCHES] = own
    return {**variables, **survey.host_variables}


def derived_variables(request: AdoptionRequest, name: str) -> dict[str, Any]:
    return {**request.cluster_variables, **host_variables(request, name)}


def expected_variables(request: AdoptionRequest, name: str) -> dict[str, Any]:
    """What the inventory must not contradict."""
    return {**(NOT_DERIVED if request.cluster_variables else {}), **derived_variables(request, name)}


def covers(given: Any, derived: Any) -> bool:
    """Whether the inventory's value keeps everything that the cluster has. It may add entries."""
    try:
        if isinstance(derived, Mapping):
            entries = as_dict(given)
            return all(name in entries and covers(entries[name], value) for name, value in derived.items())
        if isinstance(derived, list):
            return all(any(covers(one, value) for one in as_list(given)) for value in derived)
    except (TypeError, ValueError):
        return False
    return _text(given) == _text(derived)


def _text(value: Any) -> str:
    return str(value).lower() if str(value) in ("True", "False") else str(value)


def _unread_step(name: str) -> NextStep:
    """remove_node and replace_node refuse a cluster that is not adopted yet."""
    return NextStep(
        Manual("Make sure that Ansible can log in as root", name),
        OR,
        ". If the machine is lost, delete its Node, which cannot be undone: ",
        Shell(f"kubectl delete node {name}", CONTROLLER),
        "; ",
        leave_out(name, join="replace_node"),
    )


def _check_hosts(request: AdoptionRequest) -> Iterator[Finding]:
    listed = {*request.groups.get(PLANES, ()), *request.groups.get(WORKERS, ())}
    for name, problem in request.unread.items():
        yield fatal(name, CHECK, f"it could not be read: {problem}", login_step(problem) or _unread_step(name))
    for name, survey in request.surveys.items():
        if survey.state == NOT_A_NODE and name in listed and not request.rollback:
            yield fatal(
                name,
                CHECK,
                "it is not a node",
                NextStep(RemoveHost(name).saying("Remove it from the inventory"), ", and add it after the adoption"),
            )
        if survey.node not in ("", name):
            yield fatal(name, CHECK, f"it is the node {survey.node}", f"Call it {survey.node}, and set ansible_host")
    if not request.control_planes and not request.unread:
        yield fatal(
            "", CHECK, "no host is a kubeadm control plane node", "List every node of the cluster in the inventory"
        )


def _check_members(request: AdoptionRequest) -> Iterator[Finding]:
    members, known = request.seed.cluster["nodes"], {one.node for one in request.nodes.values()}
    for name in sorted(set(members) - known - set(request.unread)):
        found = f"the node {name} ({members[name]['address']}) is not in the inventory"
        yield fatal(
            "",
            CHECK,
            found,
            NextStep(
                AddHost(name).saying("Add it"),
                OR,
                ". If the machine no longer exists: ",
                save_and_delete({"kind": "Node", "metadata": {"name": name}}),
            ),
        )
    for name, survey in request.nodes.items():
        if survey.node not in members:
            yield fatal(
                name, CHECK, "it is not a node of this cluster", RemoveHost(name).saying("Remove it from the inventory")
            )
        elif survey.state == FOREIGN and not members[survey.node]["ready"] and not request.rollback:
            yield fatal(
                name,
                CHECK,
                "the node is not Ready",
                NextStep("Find the reason: ", Shell(f"kubectl describe node {survey.node}", CONTROLLER)),
            )


def _check_groups(request: AdoptionRequest) -> Iterator[Finding]:
    for name, survey in request.nodes.items():
        right, wrong = (PLANES, WORKERS) if survey.is_control_plane else (WORKERS, PLANES)
        if name in request.groups.get(wrong, ()):
            yield fatal(name, CHECK, f"it is in the group {wrong}", f"List it only in {right}")
    for name in request.groups.get(MEMBERS, ()):
        is_stacked = name in request.control_planes and not request.etcd.machines
        if name in request.surveys and name not in request.etcd.hosts and not is_stacked and request.etcd.is_complete:
            yield fatal(name, CHECK, "it runs no member of this cluster's etcd", f"Remove it from the group {MEMBERS}")
    if request.groups.get(BALANCERS):
        found = f"{BALANCERS} is not empty, but adopt leaves the endpoint and its load balancers as they are"
        yield fatal("", CHECK, found, "Empty the group until the adoption has finished")


def _check_versions(request: AdoptionRequest) -> Iterator[Finding]:
    running = request.seed.versions["kubernetes"]
    version = known_version(running)
    if version is None or version.series not in RELEASES:
        found = f"Kubernetes {running} is not supported: this release of the collection has {', '.join(supported())}"
        yield fatal(
            "", CHECK, found, "Upgrade an older cluster with kubeadm first. For a newer one, update the collection"
        )
    for name, survey in request.nodes.items():
        others = [
            f"{tool} {survey.versions[tool]}" for tool in TOOLS if survey.versions.get(tool) not in (running, "", None)
        ]
        if others:
            found = f"it has {' and '.join(others)}, but the cluster runs {running}"
            yield fatal(name, CHECK, found, _align_step(request, running))


def _align_step(request: AdoptionRequest, running: str) -> str:
    """A package update may have installed a newer version than the control plane runs. Never advise a downgrade."""
    installed = (survey.versions.get(tool) for survey in request.nodes.values() for tool in TOOLS)
    newest = max(filter(None, (known_version(version or "") for version in installed)), default=None)
    if newest is None or newest == known_version(running):
        return f"Finish the upgrade with kubeadm, so that every node has {running}"
    return NextStep(
        Manual(f"Install kubeadm {newest} on every node"),
        ", and run ",
        Shell(f"kubeadm upgrade apply v{newest}", request.seed.node),
        f" on {request.seed.node}, then ",
        Manual(f"kubeadm upgrade node on the others. Last, upgrade the remaining kubelets to {newest}"),
    )


def _check_control_planes(request: AdoptionRequest) -> Iterator[Finding]:
    seed = request.seed.cluster_variables
    for name in request.control_planes:
        survey = request.surveys[name]
        own, address = survey.cluster_variables, first(host_variables(request, name).get("kube_node_ip", ""))
        for variable in sorted(key for key in {*seed, *own} - {PATCHES} if own and seed.get(key) != own.get(key)):
            found = f"it needs another {variable} than {request.seed.node}, but all control plane nodes share one value"
            yield fatal(name, CHECK, found, "Give the control plane nodes the same manifests and certificate names")
        if own and address != survey.cluster["advertise_address"]:
            found = f"its API server advertises {survey.cluster['advertise_address']}, but its Node has {address}"
            yield fatal(name, CHECK, found, "Give the kubelet the API server's address with --node-ip, and restart it")


def _check_loopback(request: AdoptionRequest) -> Iterator[Finding]:
    """An adoption that has started is finished with the endpoint that it has."""
    is_new = all(one.state == FOREIGN for one in request.nodes.values())
    if is_new and request.cluster_variables.get("kube_vip") in LOCAL_HOSTS:
        seed = request.seed.cluster
        found = f"the endpoint {seed['endpoint']} is a proxy on each node, which adopt cannot take over"
        step = NextStep(
            f"Set controlPlaneEndpoint to {host_port(seed['advertise_address'], seed['bind_port'])}: ",
            EDIT,
            ". The nodes keep their proxies. After the adoption, ",
            Manual("move them to kube_local_proxy with change_endpoint"),
        )
        yield fatal("", CHECK, found, step)


def _check_inventory(request: AdoptionRequest) -> Iterator[Finding]:
    for name in request.host_groups:
        given = request.given.get(name, {})
        for variable, value in expected_variables(request, name).items():
            if variable in given and not covers(given[variable], value):
                shown = "none" if value == "" else value
                found = f"the inventory's {variable} does not describe the cluster, which has {shown}"
                yield fatal(
                    name, CHECK, found, "Remove the variable, or give it this value. Change it after the adoption"
                )


def _missing(request: AdoptionRequest) -> list[str]:
    missing: list[str] = []
    for name, group in request.host_groups.items():
        missing += [] if name in request.groups.get(group, ()) else [group]
        missing += missing_variables(request, name)
    return list(dict.fromkeys(missing))


def _check_saved_balancers(request: AdoptionRequest) -> Iterator[Finding]:
    step = NextStep("Roll that back first: ", Playbook("adopt", adopt_vip_rollback=True))
    for name in (name for name, survey in request.surveys.items() if survey.has_saved_balancer):
        yield fatal(name, CHECK, f"{BALANCERS} has taken over its keepalived and HAProxy", step)


def _plan_rollback(request: AdoptionRequest, refusals: list[Finding]) -> AdoptionPlan:
    step = "Keep the cluster with this collection. To leave it, manage the nodes with kubeadm from here on"
    for name, survey in request.nodes.items():
        reasons = ["it has no saved files, because adopt did not take it over"] if survey.state == MANAGED else []
        refusals += [
            fatal(name, CHECK, found, step) for found in reasons or survey.irreversible * (survey.state != FOREIGN)
        ]
        if survey.is_partial:
            refusals += [fatal(name, CHECK, *one) for one in survey.refusals]
    pending = [name for name, one in request.nodes.items() if one.state in (STARTED, TAKEN, ADOPTED)]
    refusals += request.etcd.rollback_refusals() if pending else ()
    refusals += _check_saved_balancers(request)
    if pending and not NOT_DERIVED.keys().isdisjoint(_missing(request)):
        step = NextStep("Run ", Playbook("adopt", adopt_rollback=True), " with the inventory that adopt has written")
        refusals.append(fatal("", CHECK, "the inventory does not describe the cluster", step))
    return AdoptionPlan(ROLLBACK if pending else NOTHING, refusals, pending)


def is_finished(request: AdoptionRequest) -> bool:
    states = {one.state for one in request.nodes.values()}
    return bool(request.seed.cluster.get("is_stored")) and states <= {ADOPTED, MANAGED}


def plan_adoption(request: AdoptionRequest) -> AdoptionPlan:
    if is_finished(request) and not request.rollback:
        return AdoptionPlan(NOTHING)
    refusals = [*_check_hosts(request), *(_check_members(request) if request.seed.cluster else ())]
    if request.rollback:
        return _plan_rollback(request, refusals)
    for name, survey in request.surveys.items():
        refusals += [fatal(name, CHECK, *one) for one in survey.refusals]
        if survey.state == MANAGED:
            found = "it has this collection's files, but the rest of the cluster was not adopted"
            remove = Manual("Remove the node from the cluster", name)
            step = NextStep(remove, ", and ", Playbook("add_nodes", nodes=name).saying("add it again afterwards"))
            refusals.append(fatal(name, CHECK, found, step))
    for check in (_check_groups, _check_versions, _check_control_planes, _check_loopback, _check_inventory):
        refusals += check(request) if request.seed.cluster else ()
    refusals += request.etcd.refusals(request.seed.versions.get("kubernetes", ""))
    pending = [name for name, one in request.nodes.items() if one.state in (FOREIGN, STARTED)]
    return AdoptionPlan(ADOPT, refusals, pending, _missing(request))


def inventory_of(request: AdoptionRequest, addresses: Mapping[str, str]) -> dict[str, Any]:
    """The cluster as a YAML inventory. addresses: the ansible_host of the hosts that have one."""
    children: dict[str, Any] = {PLANES: {"hosts": {}}, WORKERS: {"hosts": {}}}
    for name, group in request.host_groups.items():
        address = {"ansible_host": addresses[name]} if name in addresses else {}
        children.setdefault(group, {"hosts": {}})["hosts"][name] = address | host_variables(request, name)
    groups = {name: group_of(children[name]["hosts"], children[PLANES]["hosts"]) for name in (PLANES, WORKERS)}
    return {"all": {"vars": dict(request.cluster_variables), "children": children | groups}}


def missing_variables(request: AdoptionRequest, name: str) -> dict[str, Any]:
    """What the host would get from the inventory file that adopt writes."""
    given = request.given.get(name, {})
    return {variable: value for variable, value in derived_variables(request, name).items() if variable not in given}


def node_settings(request: AdoptionRequest) -> dict[str, dict[str, bool]]:
    """What site records on the Node of a control plane without kubeadm's taint. Existing records stay as they are."""
    nodes = request.seed.cluster.get("nodes", {})
    untainted = [name for name in request.control_planes if not nodes.get(name, {}).get("is_tainted", True)]
    return {name: {"schedulable": True} for name in untainted if not nodes[name].get("has_managed_settings")}


def operation_plan(
    request: AdoptionRequest, plan: AdoptionPlan, lines: Sequence[str] = (), warnings: Sequence[Finding] = ()
) -> OperationPlan:
    """Check mode stops after preflight. The inventory may lack the groups of the roles, so the plan has them too."""
    nodes, planes = list(request.nodes), request.control_planes
    groups: dict[str, Sequence[str]] = {
        WORKERS: [name for name in nodes if name not in planes],
        PLANES: planes,
        "kube_adopt_locked": nodes if plan.action != NOTHING else [],
        "kube_adopt_checked": list(request.host_groups) if plan.action == ADOPT else [],
        "kube_adopt_converting": list(request.etcd.hosts) if request.etcd.pending(rollback=False) else [],
        MEMBERS: request.etcd.machines,
    }
    check_mode_groups = list(groups)
    if plan.action == ADOPT:
        groups |= {"kube_adopt_nodes": nodes, "kube_adopt_pending": plan.pending, "kube_adopt_seed": planes[:1]}
        groups |= {"kube_adopt_backup": [*planes[:1], *request.etcd.machines[:1]]}
        groups |= {"kube_adopt_endpoint": planes} if request.proxy_port else {}
    if plan.action != NOTHING:
        groups |= request.etcd.groups(rollback=plan.action == ROLLBACK)
    if plan.action == ROLLBACK:
        pending_planes = [name for name in planes if name in plan.pending]
        groups |= {"kube_adopt_rollback": plan.pending, "kube_adopt_rollback_seed": pending_planes[:1]}
    values = {"node_settings": node_settings(request)}
    return OperationPlan([*plan.refusals, *warnings], lines, groups, request.etcd.inputs(), values, check_mode_groups)
