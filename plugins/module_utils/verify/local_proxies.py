# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the proxy on each node, and mark the failures of a VIP that the nodes do not use. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from ..cluster.scope import PLANES
from ..common.addresses import is_address, parse_address
from ..common.next_steps import OR, Manual, NextStep, Playbook, Shell
from ..common.node_result import kubernetes_of
from ..common.report_rows import Row, names
from ..common.unchecked import mapping
from ..common.urls import split_endpoint
from ..load_balancer.haproxy_servers import RunningServer, parse_running_servers
from .causes import NO_API_SERVER, ONLY_OUTSIDE, suspect
from .checks import RUNNING, HostResults, service_row
from .known_errors import LogSource
from .leftovers import RELOAD_HAPROXY

CHECK = "local proxy"
Facts = Mapping[str, Any]


def _site(host: str) -> Playbook:
    """The control planes supply the CA."""
    return Playbook("site", limit=f"{host},{PLANES}")


def _canonical(address: str) -> str:
    return str(parse_address(address)) if is_address(address) else address


def _differences(backends: Mapping[str, str], control_planes: Mapping[str, str]) -> str:
    """Both map names to addresses. "" if they are the same."""
    shared = sorted(backends.keys() & control_planes.keys())
    moved = [name for name in shared if _canonical(backends[name]) != _canonical(control_planes[name])]
    kinds = (
        ("lacks", sorted(control_planes.keys() - backends.keys())),
        ("still has", sorted(backends.keys() - control_planes.keys())),
        ("has the old address of", moved),
    )
    return " and ".join(f"{verb} {names(found)}" for verb, found in kinds if found)


def _running_servers(node: Facts) -> dict[str, RunningServer] | None:
    """None if HAProxy was not queried."""
    response = mapping(node.get("health")).get("haproxy_servers")
    return None if response is None else parse_running_servers(response)


def _check_setup(name: str, node: Facts, control_planes: Mapping[str, str]) -> Row | None:
    config = mapping(mapping(node.get("origin")).get("haproxy"))
    if not config.get("local_port"):
        step = NextStep(
            "If you have just set kube_local_proxy, run ",
            Playbook("change_endpoint"),
            OR,
            ". Otherwise run ",
            _site(name),
        )
        # The node may still work through its previous endpoint.
        return suspect(CHECK, name, "HAProxy is not configured as this node's proxy", step)
    configured = {server: split_endpoint(endpoint)[0] for server, endpoint in config["backends"].items()}
    if stale := _differences(configured, control_planes):
        found = f"it has missed a change of the control plane nodes: HAProxy {stale}"
        return Row(CHECK, name, "fail", found, NextStep("Run ", _site(name)))
    state = str(mapping(node["units"].get("haproxy")).get("active") or "unknown").replace("unknown", "not installed")
    if state not in RUNNING:
        return replace(
            service_row(LogSource("haproxy", name, (), is_unit=True), node, state, has_joined=True), check=CHECK
        )
    return None


def _check_process(name: str, servers: Mapping[str, RunningServer], control_planes: Mapping[str, str]) -> Row | None:
    if not servers:
        step = NextStep(f"On {name}: ", Shell("systemctl restart haproxy", name))
        return suspect(CHECK, name, "HAProxy does not respond on its admin socket", step)
    if stale := _differences({server: state.address for server, state in servers.items()}, control_planes):
        found = f"HAProxy has not loaded its configuration: it {stale}"
        return Row(CHECK, name, "fail", found, NextStep(f"On {name}: ", Shell(RELOAD_HAPROXY, name)))
    if not any(state.up for state in servers.values()):
        network = Manual(f"Check the routes and firewalls from {name} to the control plane nodes", name)
        step = NextStep(network, OR, ". If the CA has changed, run ", _site(name))
        return Row(CHECK, name, "fail", f"HAProxy has {NO_API_SERVER} in service", step)
    return None


def _check_proxy(name: str, node: Facts, control_planes: Mapping[str, str]) -> Row:
    servers = _running_servers(node)
    problem = _check_setup(name, node, control_planes)
    if problem or (servers is not None and (problem := _check_process(name, servers, control_planes))):
        return problem
    if down := sorted(server for server, state in (servers or {}).items() if not state.up):
        step = "Check those API servers, and the routes and firewalls to them"
        return Row(CHECK, name, "warn", f"HAProxy has {names(down)} out of service", step)
    return Row(CHECK, name, "ok", f"each sends to {names(sorted(control_planes))}")


def check_local_proxies(hosts: HostResults) -> list[Row]:
    """Other checks report the nodes that are unreachable or have not joined."""
    facts = {name: mapping(hosts.results.get(name)) for name in hosts.local_proxies}
    joined = {name: node for name, node in facts.items() if kubernetes_of(node).get("kubelet_conf")}
    rows = [_check_proxy(name, node, hosts.control_plane_addresses) for name, node in joined.items()]
    problems = [row for row in rows if row.status == "fail" or row.suspect]
    warnings = [row for row in rows if row.status == "warn" and not row.suspect]
    return problems + _merged(warnings) or _merged(rows)


def _merged(rows: Sequence[Row]) -> list[Row]:
    """A control plane that is down gives every node the same row."""
    alike: dict[str, list[Row]] = {}
    for row in rows:
        alike.setdefault(row.found, []).append(row)
    return [replace(same[0], subject=names(row.subject for row in same)) for same in alike.values()]


def mark_outside_failures(rows: Sequence[Facts]) -> list[dict[str, Any]]:
    """With local proxies, a broken VIP explains no failure of a node."""

    def is_about_vip(row: Facts) -> bool:
        return bool(row["check"] == "vip" or (row["check"] == "api" and "the VIP does not work" in row["found"]))

    return [
        {**row, "found": f"{row['found']}; {ONLY_OUTSIDE}"}
        if row["status"] == "fail" and is_about_vip(row)
        else dict(row)
        for row in rows
    ]
