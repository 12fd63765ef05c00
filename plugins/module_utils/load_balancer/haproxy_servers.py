# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the state of HAProxy's backend servers, and drain a server or return it to service. Pure."""

from __future__ import annotations

import csv
from collections.abc import Callable, Mapping
from dataclasses import asdict, dataclass, replace
from typing import Any

from ..common import polling
from ..common.next_steps import OR, NextStep, Playbook
from ..errors import KubeadmError, RefusedError

# Bits of HAProxy's srv_admin_state. Maintenance: forced, inherited, or because the name did not resolve.
MAINTENANCE_BITS, DRAIN_BITS = 0x01 | 0x02 | 0x20 | 0x40, 0x08 | 0x10
# Value of srv_op_state for a server whose health check passes.
OPERATIONAL = "2"
POLL_SECONDS = 0.2
# The backend that takes the connections while another has no server in service. Earlier releases have none.
FALLBACK = "{}_fallback"
# Sends one command to HAProxy and returns the response.
SendCommand = Callable[[str], str]


@dataclass(frozen=True)
class BackendServer:
    """One server of a backend."""

    name: str
    status: str
    admin: str  # ready, drain or maint
    up: bool  # whether the health check passes, whatever the admin state
    sessions: int
    check: str
    fallback_sessions: int = 0  # those of `sessions` that belong to the fallback

    @property
    def in_service(self) -> bool:
        """Whether it receives new connections."""
        return self.up and self.admin == "ready"

    def as_dict(self) -> dict[str, Any]:
        return {key: value for key, value in asdict(self).items() if key not in ("name", "fallback_sessions")}


@dataclass(frozen=True)
class RunningServer:
    """Where a running HAProxy sends the connections of one server, and whether its health check passes."""

    address: str
    up: bool


def parse_running_servers(response: str) -> dict[str, RunningServer]:
    """Parse the response to `show servers state BACKEND`. Empty if HAProxy has not listed any."""
    try:
        states = _states(response, "")
    except RefusedError:
        return {}
    return {
        name: RunningServer(
            state["srv_addr"] if state["srv_fqdn"] == "-" else state["srv_fqdn"], state["srv_op_state"] == OPERATIONAL
        )
        for name, state in states.items()
    }


def read_servers(send: SendCommand, backend: str) -> dict[str, BackendServer]:
    """All servers of this backend, by name."""
    states = _states(send(f"show servers state {backend}"), backend)
    found = {}
    stats = csv.DictReader(send("show stat").removeprefix("# ").splitlines())
    rows = {f"{row['pxname']}/{row['svname']}": row for row in stats}
    for row in rows.values():
        name = row["svname"]
        if row["pxname"] == backend and name in states:
            state = states[name]
            fallback_sessions = int(rows.get(f"{FALLBACK.format(backend)}/{name}", {}).get("scur") or 0)
            found[name] = BackendServer(
                name=name,
                status=row["status"],
                admin=_admin(int(state["srv_admin_state"])),
                up=state["srv_op_state"] == OPERATIONAL,
                sessions=int(row["scur"] or 0) + fallback_sessions,
                check=_last_check(rows.get(row.get("tracked") or "", row)),
                fallback_sessions=fallback_sessions,
            )
    return found


def _last_check(row: Mapping[str, str]) -> str:
    """HAProxy prefixes the last result with an asterisk while the next check is running."""
    parts = (row["check_status"].lstrip("* "), row.get("last_chk") or row.get("check_desc") or "")
    return " ".join(part for part in parts if part)


def _states(response: str, backend: str) -> dict[str, dict[str, str]]:
    lines = [line for line in response.splitlines() if line]
    header = next((line[2:].split() for line in lines if line.startswith("# ")), None)
    if header is None:
        raise RefusedError(
            "HAProxy does not list the servers of this backend",
            where=f"backend {backend}",
            found=response.strip() or "an empty response",
            next_step="Check the backend name, and set `level admin` on the stats socket in haproxy.cfg",
        )
    rows = [dict(zip(header, line.split())) for line in lines if len(line.split()) == len(header)]
    return {row["srv_name"]: row for row in rows}


def _admin(bits: int) -> str:
    return "maint" if bits & MAINTENANCE_BITS else "drain" if bits & DRAIN_BITS else "ready"


def backends_up(servers: Mapping[str, BackendServer]) -> int:
    """How many servers receive new connections."""
    return sum(server.in_service for server in servers.values())


def find_server(servers: Mapping[str, BackendServer], name: str, backend: str) -> BackendServer:
    """The server with exactly this name."""
    if name not in servers:
        names = ", ".join(sorted(servers)) or "none"
        step = NextStep(
            "Use the name of a control plane", OR, ". To add a new one to the load balancers, run ", Playbook("site")
        )
        raise RefusedError(
            f"The load balancer has no server named {name}",
            where=f"backend {backend}",
            found=f"servers: {names}",
            next_step=step,
        )
    return servers[name]


@dataclass(frozen=True)
class ServerRequest:
    """A server and its desired state."""

    server: str
    state: str  # drained or ready
    backend: str = "kube_api"
    wait: float = 5.0
    close_sessions: bool = False  # those that remain after a drain

    @property
    def admin(self) -> str:
        """The state in HAProxy's terms."""
        return "ready" if self.state == "ready" else "drain"

    def find(self, servers: Mapping[str, BackendServer]) -> BackendServer:
        return find_server(servers, self.server, self.backend)

    def is_set(self, server: BackendServer) -> bool:
        """Whether the server is already in this state. A server in maintenance counts as drained."""
        return (server.admin == "ready") == (self.admin == "ready")

    def is_finished(self, server: BackendServer) -> bool:
        """Whether the wait is over: the server has no sessions left (drained) or is back in service (ready)."""
        return server.in_service if self.state == "ready" else not server.sessions


def set_state(send: SendCommand, request: ServerRequest, clock: polling.Clock, *, check_mode: bool) -> dict[str, Any]:
    """Set the state and wait for it to take effect. In check mode, only predict the result."""
    servers = read_servers(send, request.backend)
    server = request.find(servers)
    changes = not request.is_set(server)
    if not check_mode:
        if changes:
            run_command(send, f"set server {request.backend}/{server.name} state {request.admin}", request.backend)
        servers = _wait_for_state(send, request, clock)
    elif changes:
        servers[server.name] = replace(server, admin=request.admin)
    closes = request.close_sessions and request.state == "drained" and servers[server.name].sessions > 0
    if closes:
        if not check_mode:
            _close_sessions(send, request.backend, servers[server.name])
        servers[server.name] = replace(servers[server.name], sessions=0)
    return report(servers, server.name, changes or closes)


def _close_sessions(send: SendCommand, backend: str, server: BackendServer) -> None:
    for name in (backend, FALLBACK.format(backend)) if server.fallback_sessions else (backend,):
        run_command(send, f"shutdown sessions server {name}/{server.name}", name)


def run_command(send: SendCommand, command: str, backend: str) -> None:
    """Run a command that changes state. HAProxy responds with text only on error."""
    refusal = send(command).strip()
    if refusal:
        step = "Set `level admin` on the stats socket in haproxy.cfg"
        raise KubeadmError(f"HAProxy refused: {command}", where=f"backend {backend}", found=refusal, next_step=step)


def _wait_for_state(send: SendCommand, request: ServerRequest, clock: polling.Clock) -> dict[str, BackendServer]:
    for _attempt in polling.attempts(request.wait, POLL_SECONDS, clock):
        servers = read_servers(send, request.backend)
        server = request.find(servers)
        if request.is_finished(server):
            break
    if request.state == "ready" and request.wait and not server.in_service:
        raise KubeadmError(
            f"{server.name} is not back in service after {request.wait:g} s: its health check is failing",
            where=f"backend {request.backend}",
            found=f"{server.status}, last check: {server.check or 'none yet'}",
            next_step=f"Request /readyz?verbose from the API server on {server.name}, and check that server's log",
        )
    return servers


def report(servers: Mapping[str, BackendServer], name: str = "", changed: bool = False) -> dict[str, Any]:
    """Build the module result. If `name` is given, include that server's remaining sessions."""
    found: dict[str, Any] = {
        "changed": changed,
        "answered": True,
        "servers": {server.name: server.as_dict() for server in servers.values()},
        "backends_up": backends_up(servers),
    }
    return {**found, "sessions": servers[name].sessions} if name else found
