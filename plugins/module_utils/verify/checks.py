# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of the playbook `verify`, as rows with the status ok, warn or fail.

A check that passes is one row. A check that fails has a row for each subject, so the table stays readable with 1,000
nodes.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any
from urllib.parse import urlsplit

from ..cluster.facts import parse_kubernetes
from ..cluster.host_rules import Offset
from ..common.addresses import LOCAL_HOSTS, UNRESOLVED
from ..common.light_repair import START, LightRepair
from ..common.login_errors import login_step
from ..common.lost_machine import replace_or_remove
from ..common.next_steps import (
    CONTROLLER,
    OR,
    AddHost,
    Manual,
    NextStep,
    Playbook,
    SetVariable,
    Shell,
    Wait,
    join_steps,
    read_step,
)
from ..common.node_result import kubernetes_of
from ..common.report_rows import Row, names
from ..common.reversible import disable_unit
from ..common.units import EVICTION_GUARD
from ..etcd.diagnosis import ALARM_STEPS, QUOTA_PREFIX
from ..host.stopped_pods import StoppedPods
from ..kube import eviction_guard
from ..site.evidence import traces
from .host_health import read_log
from .known_errors import LogSource, repair_for
from .repairs import repair_node

# Description of the bootstrap tokens that this collection creates.
OWN_DESCRIPTION = "quorum.kubeadm"
NODE_UNITS = ("containerd", "kubelet")
LB_UNITS = ("haproxy", "keepalived")
DISABLE_KEEPALIVED = disable_unit("keepalived")[0]
RUNNING = ("active", "reloading", "refreshing")
# How long to wait for a failed check. Components that start after a join get longer than those that should be running.
PATIENCE_SECONDS = 3600.0
SHORT_PATIENCE_SECONDS = 20.0
# The eviction guard checks every few seconds.
GUARD_SILENT_SECONDS = 120
# A saved copy would keep the credential alive.
NO_ROLLBACK = ". This cannot be undone, but each join by a playbook creates a new one"
SITE = Playbook("site")


@dataclass(frozen=True)
class ExpectedCluster:
    """The cluster as the inventory describes it."""

    version: str
    control_planes: tuple[str, ...]
    workers: tuple[str, ...] = ()
    absent: tuple[str, ...] = ()  # machines that were removed
    concerned: tuple[str, ...] = ()  # nodes that this run has changed, besides the control planes; empty for all
    pod_network: bool = True  # False if the user installs the CNI later
    addons: Mapping[str, Sequence[str]] = field(default_factory=dict)  # API paths that must respond
    due: tuple[str, ...] = ()  # machines that await their replacement, and are not among the nodes

    @property
    def nodes(self) -> tuple[str, ...]:
        return tuple(dict.fromkeys((*self.control_planes, *self.workers)))

    @property
    def others(self) -> tuple[str, ...]:
        """Workers that this run has not changed."""
        concerned = {*self.concerned, *self.control_planes}
        return tuple(name for name in self.nodes if name not in concerned) if self.concerned else ()


@dataclass(frozen=True)
class BootstrapTokenStatus:
    """A bootstrap token without its secret."""

    id: str
    description: str = ""
    expires: float | None = None  # seconds since the epoch, None for never


@dataclass(frozen=True)
class ReadyzResponse:
    """The response of an API server to /readyz at one address."""

    subject: str
    url: str
    status: int  # 0 without a response
    found: str


@dataclass(frozen=True)
class HostResults:
    """The results of node_info from the hosts of the inventory."""

    results: Mapping[str, Mapping[str, Any] | None]  # None for a host that could not be reached
    nodes: tuple[str, ...] = ()
    balancers: tuple[str, ...] = ()
    errors: Mapping[str, str] = field(default_factory=dict)
    etcd: tuple[str, ...] = ()
    clocks: Mapping[str, Offset] = field(default_factory=dict)
    wants_eviction_guard: bool = True
    # The nodes whose proxy is checked, and the addresses that it must send to.
    local_proxies: tuple[str, ...] = ()
    control_plane_addresses: Mapping[str, str] = field(default_factory=dict)
    nodes_use_vip: bool = True

    def required_services(self, name: str) -> tuple[str, ...]:
        every = ((self.nodes, NODE_UNITS), (self.balancers, LB_UNITS), (self.etcd, ("etcd",)))
        return tuple(unit for members, units in every if name in members for unit in units)


def has_failed(rows: Iterable[Row]) -> bool:
    return any(row.status == "fail" for row in rows)


def check_tokens(tokens: Sequence[BootstrapTokenStatus], now: float) -> list[Row]:
    """Fail for tokens that this collection left behind. Other valid tokens are a warning."""
    rows = []
    for token in tokens:
        own = token.description == OWN_DESCRIPTION
        if not own and token.expires is not None and token.expires <= now:
            continue
        left = "never expires" if token.expires is None else f"expires in {max(token.expires - now, 0) / 60:.0f} min"
        origin = "left over from a run of this collection" if own else f"not from this collection ({token.description})"
        found = f"bootstrap token {origin}, {left}" if own or token.description else f"bootstrap token, {left}"
        step = NextStep(
            Shell(f"kubectl -n kube-system delete secret bootstrap-token-{token.id}", CONTROLLER), NO_ROLLBACK
        )
        rows.append(Row("tokens", token.id, "fail" if own else "warn", found, step))
    return rows or [Row("tokens", "bootstrap tokens", "ok", "none left")]


def check_certs_secret(exists: bool) -> list[Row]:
    """The private keys of the CAs must not stay in the API after the last join, not even encrypted."""
    if not exists:
        return [Row("kubeadm-certs", "Secret", "ok", "none left")]
    step = NextStep(Shell("kubectl -n kube-system delete secret kubeadm-certs", CONTROLLER), NO_ROLLBACK)
    return [Row("kubeadm-certs", "Secret", "fail", "kube-system/kubeadm-certs still exists", step)]


def check_api_servers(servers: Sequence[ReadyzResponse], vip: ReadyzResponse | None) -> list[Row]:
    """Every API server must respond at its own address, and one of them through the VIP."""
    rows = []
    for server in servers:
        step: str = NextStep(
            f"Check kube-apiserver on {server.subject}: ",
            Shell("journalctl -u kubelet", server.subject),
            ", /var/log/pods",
        )
        rows.append(_api_row(server, server.found, step))
    fine = any(server.status == 200 for server in servers)
    if vip is not None and fine and vip.status != 200 and _is_only_for_nodes(vip):
        step = NextStep("To test it from a node, ", SetVariable("kube_api_via"), " to a control plane node")
        rows.append(Row("api", vip.subject, "warn", f"{vip.url} was not tested from here: {vip.found}", step))
    elif vip is not None:
        found = (
            f"the VIP does not work, but the API servers do: {vip.found}" if fine and vip.status != 200 else vip.found
        )
        step = "Check haproxy and keepalived on the load balancers" if fine else "Check the API servers first"
        rows.append(_api_row(vip, found, step))
    return rows


def _is_only_for_nodes(vip: ReadyzResponse) -> bool:
    """A name from the nodes' /etc/hosts, or a proxy on each node. Nodes that cannot use it are not Ready."""
    return bool(UNRESOLVED.search(vip.found)) or urlsplit(vip.url).hostname in LOCAL_HOSTS


def _api_row(response: ReadyzResponse, found: str, step: str) -> Row:
    if response.status == 200:
        return Row("api", response.subject, "ok", f"{response.url} {found}")
    return Row("api", response.subject, "fail", f"{response.url} {found}", step, SHORT_PATIENCE_SECONDS)


def unreachable_row(name: str, problem: str) -> Row:
    check = Manual(f"Check {name}: power, network, sshd", name)
    replace = NextStep(
        Manual("start a fresh machine in its place", name), " and run ", Playbook("replace_node", nodes=name)
    )
    return Row("hosts", name, "fail", problem, login_step(problem) or NextStep(check, OR, ". If it is lost, ", replace))


def check_stopped_pods(hosts: HostResults) -> list[Row]:
    stopped = {name: StoppedPods.of(kubernetes_of(node)) for name, node in hosts.results.items()}
    return [
        Row("static pods", name, "fail", pods.found, pods.next_step(name))
        for name, pods in stopped.items()
        if pods.components
    ]


def check_hosts(hosts: HostResults) -> list[Row]:
    """Every host must be reachable."""
    unreachable = [name for name, node in hosts.results.items() if node is None]
    rows = [unreachable_row(name, hosts.errors.get(name) or "unreachable") for name in unreachable]
    reached = [name for name, node in hosts.results.items() if node is not None]
    return rows or [Row("hosts", names(reached), "ok", f"{len(reached)} reachable")]


def check_services(hosts: HostResults, registered: Collection[str] = (), etcd_members: Sequence[str] = ()) -> list[Row]:
    """All services that a host needs must be active. registered: the names of the Node objects."""
    rows, checked = [], 0
    for name, node in hosts.results.items():
        units = (node or {}).get("units") or {}
        for unit in () if node is None else hosts.required_services(name):
            checked += 1
            state = str((units.get(unit) or {}).get("active") or "unknown").replace("unknown", "not installed")
            if state not in RUNNING:
                source = LogSource(unit, name, etcd_members, is_unit=True)
                rows.append(service_row(source, node or {}, state, has_joined=name in registered))
    return rows or [Row("services", "hosts", "ok", f"{checked} active")]


def service_row(source: LogSource, node: Mapping[str, Any], state: str, *, has_joined: bool) -> Row:
    name, unit = source.host, source.daemon
    # The errors of a service that was stopped are not why it is down.
    log = () if state == "inactive" else read_log(node, unit)
    row = Row("services", name, "fail", f"{unit} is {state}", evidence=log)
    root = (node.get("health") or {}).get("containerd_root", source.containerd_root)
    if known := repair_for(log[-1:], replace(source, containerd_root=root)):
        return replace(row, next_step=known)
    if state == "not installed" or (unit in NODE_UNITS and _is_fresh(node)):
        step = NextStep("If the machine is new, run ", SITE, OR, ". If it was reinstalled, ", replace_or_remove(name))
        if has_joined and unit in NODE_UNITS and _is_fresh(node):
            step = NextStep("The machine was reinstalled, so ", replace_or_remove(name))
        return replace(row, next_step=step)
    # A disabled unit was stopped on purpose, and an etcd member may have been stopped to end a split brain.
    is_light = unit != "etcd" and node["units"][unit].get("enabled") not in ("disabled", "masked")
    start = f"systemctl start {unit}"
    step = repair_node(name, start) if is_light else NextStep(f"On {name}: ", Shell(start, name))
    if state != "inactive":
        step = NextStep(
            "Read ", Shell(f"journalctl -u {unit}", name), f" on {name}, and ", Manual("fix it"), ". ", step
        )
    if unit in LB_UNITS:
        step = NextStep(step, OR, ". If the machine is new or was reinstalled, run ", SITE)
    return replace(row, next_step=step, repair=LightRepair(START, unit) if is_light else None)


def _is_fresh(node: Mapping[str, Any]) -> bool:
    """A machine that was reset, or made from an image, has the services but nothing to start them for."""
    return "kubernetes" in node and not traces(parse_kubernetes(node["kubernetes"]))


def check_eviction_guard(hosts: HostResults) -> list[Row]:
    """Every control plane should run the guard, because any of them may be the one that is left."""
    facts = {name: node for name, node in hosts.results.items() if node}
    planes = [name for name in facts if "kube-apiserver" in kubernetes_of(facts[name]).get("manifests", ())]
    if not hosts.wants_eviction_guard:
        running = [name for name in planes if eviction_guard.is_running(facts[name])]
        found = f"{EVICTION_GUARD} is running, although the inventory turns it off or has local proxies"
        return [Row("eviction guard", names(running), "warn", found, NextStep(SITE))] if running else []
    unguarded = [name for name in planes if eviction_guard.is_missing(facts[name])]
    found = f"{EVICTION_GUARD} is not running, so an outage of the API endpoint can evict pods"
    rows = [Row("eviction guard", names(unguarded), "warn", found, NextStep(SITE))] if unguarded else []
    statuses = {
        name: (facts[name].get("health") or {}).get("eviction_guard") for name in planes if name not in unguarded
    }
    return rows + [row for name, status in statuses.items() if status for row in _guard_activity(name, status)]


def _guard_activity(host: str, status: Mapping[str, Any]) -> list[Row]:
    step = NextStep("Read its journal: ", Shell(f"journalctl -u {EVICTION_GUARD} -n 20", host))
    if status["age"] > GUARD_SILENT_SECONDS:
        found = f"its last check was {status['age']} s ago"
    elif status["is_failing"]:
        found = f"it cannot prevent evictions: {status['text']}"
    elif status["extended"]:
        found = f"it is extending Leases, so workers look Ready although they are cut off: {status['text']}"
        step = NextStep(Manual("Restore the API endpoint before the guard's time limit expires"))
    else:
        return []
    return [Row("eviction guard", host, "warn", found, step)]


def check_vip(hosts: HostResults, vip: str) -> list[Row]:
    """The VIP must be on exactly one machine. Its absence only counts if all load balancers were checked."""
    holders = {
        name: str(address.get("interface", ""))
        for name, node in hosts.results.items()
        for address in (node or {}).get("addresses") or []
        if address.get("address") == vip
    }
    found = " and ".join(f"{name} ({interface})" for name, interface in sorted(holders.items()))
    # kube-vip in BGP mode and a proxy on the loopback address put it on every node.
    if len(holders) == 1 or set(holders.values()) == {"lo"}:
        return [Row("vip", vip, "ok", f"on {found}")]
    if holders:
        step = "Both are VRRP masters: check that VRRP (IP protocol 112) passes between them, and keepalived's log"
        return [Row("vip", vip, "fail", f"on {found}", step)]
    if not hosts.balancers or not set(hosts.balancers) <= set(hosts.results):
        return []
    unreachable = [name for name in hosts.balancers if hosts.results[name] is None]
    hint = f" ({names(unreachable)} could not be reached)" if unreachable else ""
    step = NextStep(
        Manual("Check keepalived on the load balancers"),
        OR,
        ". If the VIP responds, another machine has it, such as a load balancer that was removed while it was down. "
        "On that machine, run ",
        DISABLE_KEEPALIVED,
    )
    return [Row("vip", vip, "fail", f"not on any host{hint}", step)]


def check_etcd(etcd: Mapping[str, Any], expected: Sequence[str]) -> list[Row]:
    """The members must have exactly the names in the inventory, and all of them must be healthy voters."""
    rows: list[Row] = []
    members = etcd.get("members") or []
    present = {str(member.get("name", "")) for member in members}
    rows += [
        Row(
            "etcd",
            name,
            "fail",
            "not a member",
            NextStep("If it was a member, ", replace_or_remove(name), OR, ". If it has never joined, run ", SITE),
        )
        for name in expected
        if name not in present
    ]
    for member in members:
        rows += _member_rows(member, expected)
    findings = [item for item in etcd.get("findings") or [] if not item.get("member")]
    for item in findings:
        status = "fail" if item.get("level") == "fatal" else "warn"
        rows.append(Row("etcd", "cluster", status, str(item.get("found")), read_step(item)))
    rows += [
        Row("etcd", str(item["member"]).strip('"'), "warn", f"its database {item['found']}", read_step(item))
        for item in etcd.get("findings") or []
        if item.get("member") and str(item.get("found")).startswith(QUOTA_PREFIX)
    ]
    if has_failed(rows):
        return rows
    text = f"{etcd.get('healthy_voters')} of {etcd.get('voters')} voters healthy, {etcd.get('tolerance')} can fail"
    return [Row("etcd", names(sorted(present)), "ok", text), *rows]


def _member_rows(member: Mapping[str, Any], expected: Sequence[str]) -> list[Row]:
    name = str(member.get("name") or "")
    subject = name or str(member.get("id"))
    rows = []
    if not name:
        urls = names(member.get("peer_urls") or [])
        rows.append(
            Row(
                "etcd",
                subject,
                "fail",
                f"never started (peer {urls})",
                NextStep("Start etcd there", OR, ", or run ", SITE),
            )
        )
    elif not member.get("healthy"):
        alarms = names(member.get("alarms") or [])
        found = f"raises the alarm {alarms}" if alarms else f"unhealthy: {member.get('error') or 'too far behind'}"
        steps = [ALARM_STEPS[alarm] for alarm in member.get("alarms") or [] if alarm in ALARM_STEPS]
        replace = NextStep(". If the machine is lost or was reinstalled, run ", Playbook("replace_node", nodes=name))
        check = NextStep(Manual(f"Check etcd on {name}", name), OR, replace)
        rows.append(Row("etcd", subject, "fail", found, join_steps("; ", steps) if steps else check))
    elif member.get("learner"):
        rows.append(
            Row("etcd", subject, "fail", "is a learner and does not vote", NextStep(Wait(), OR, ", or run ", SITE))
        )
    if name and name not in expected:
        step = NextStep(
            AddHost(name).saying("Add it to the inventory"), OR, ", or run ", Playbook("remove_node", nodes=name)
        )
        rows.append(Row("etcd", subject, "warn", "extra: a member, not in the inventory", step))
    return rows
