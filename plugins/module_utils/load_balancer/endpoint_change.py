# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The API endpoint, and the record that the hosts keep while a cluster moves from one endpoint to another. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import asdict, dataclass, field
from typing import Any

from ..common.addresses import LOOPBACKS
from ..common.findings import Finding, fatal
from ..common.next_steps import THEN_RERUN, NextStep, Playbook
from ..common.urls import host_port, split_endpoint
from ..errors import InputError
from .endpoint_record import RECORD, RETIRING, SWITCHING


@dataclass(frozen=True)
class Endpoint:
    """Without local proxies, the nodes use the same endpoint as outside clients. With them, those may have none."""

    # kube_vip and kube_api_port. Without a VIP, they are "" and the port of `server`, or 0.
    vip: str
    port: int
    # The HOST:PORT in the kubeconfigs of outside clients, or "".
    server: str
    # The VRRP router ID, or 0 if keepalived does not serve this endpoint.
    vrid: int = field(default=0, compare=False)
    # The interface that carries the VIP, by load balancer.
    interfaces: Mapping[str, str] = field(default_factory=dict, compare=False)
    # The port of the local proxies, or 0.
    proxy_port: int = 0

    @property
    def address(self) -> str:
        """The VIP as HOST:PORT, or ""."""
        return host_port(self.vip, self.port) if self.vip else ""

    @property
    def hosts(self) -> list[str]:
        """The address and the name that outside clients use."""
        return list(dict.fromkeys(filter(None, [self.vip, split_endpoint(self.server)[0]])))

    @property
    def node_address(self) -> tuple[str, int]:
        """Where the pod network connects."""
        return (LOOPBACKS[0], self.proxy_port) if self.proxy_port else (self.vip, self.port)

    @property
    def node_server(self) -> str:
        """kubeadm's controlPlaneEndpoint, which the kubeconfigs on the nodes have."""
        return host_port(*self.node_address) if self.proxy_port else self.server

    @property
    def node_servers(self) -> tuple[str, ...]:
        """Every spelling of `node_server`. kubespray writes localhost."""
        return (self.node_server, f"localhost:{self.proxy_port}") if self.proxy_port else (self.server,)

    @property
    def for_clients(self) -> str:
        """The endpoint of outside clients in words, or ""."""
        return self.server if self.address in ("", self.server) else f"{self.server} ({self.address})"

    @property
    def shown(self) -> str:
        proxies = f"local proxies on port {self.proxy_port}" if self.proxy_port else ""
        return " and ".join(filter(None, (proxies, self.for_clients)))

    def as_dict(self) -> dict[str, Any]:
        """Without local proxies, earlier releases can read it too."""
        return {name: value for name, value in asdict(self).items() if value or name != "proxy_port"}


@dataclass(frozen=True)
class EndpointChange:
    target: Endpoint
    previous: Endpoint
    stage: str = SWITCHING
    # Increases with each write, because an interrupted run may have updated only some hosts.
    serial: int = 1

    def as_dict(self) -> dict[str, Any]:
        return {**asdict(self), "target": self.target.as_dict(), "previous": self.previous.as_dict()}

    @property
    def abandoned(self) -> str:
        """The parts of the previous endpoint that the target lacks, in words."""
        target, previous = self.target, self.previous
        proxy = previous.node_server if previous.proxy_port not in (0, target.proxy_port) else ""
        clients = previous.for_clients if previous.for_clients != target.for_clients else ""
        return " and ".join(filter(None, (clients, proxy))) or previous.shown

    @property
    def served(self) -> tuple[Endpoint, ...]:
        return (self.target,) if self.stage == RETIRING else (self.previous, self.target)

    def also_served(self, vip: str, port: int) -> Endpoint | None:
        """The endpoint that the load balancers must serve in addition to the inventory's."""
        return next((one for one in self.served if one.vrid and (one.vip, one.port) != (vip, port)), None)


def check_handover(change: EndpointChange | None, balancers: Iterable[str]) -> Iterator[Finding]:
    """These load balancers would hand over the inventory's VIP, which the others may not serve yet."""
    if not change or change.stage != SWITCHING:
        return
    if (change.target.vip, change.target.port) != (change.previous.vip, change.previous.port):
        found = "a change of the API endpoint is unfinished, and the other load balancers might not serve it yet"
        step = NextStep("Finish it: ", Playbook("change_endpoint"), ", ", THEN_RERUN)
        yield from (fatal(name, "vip", found, step) for name in balancers)


def parse_change(raw: Mapping[str, Any]) -> EndpointChange:
    try:
        return EndpointChange(Endpoint(**raw["target"]), Endpoint(**raw["previous"]), raw["stage"], int(raw["serial"]))
    except (KeyError, TypeError, ValueError):
        raise InputError(
            "The record of an endpoint change cannot be read",
            where=RECORD,
            found=repr(raw)[:200],
            next_step="Copy the file from another machine of the cluster",
        ) from None


def latest_change(records: Iterable[Mapping[str, Any] | None]) -> EndpointChange | None:
    return max((parse_change(raw) for raw in records if raw), key=lambda change: change.serial, default=None)


def second_endpoint(change: EndpointChange | None, vip: str, port: int) -> dict[str, Any]:
    """The value of kube_lb_second_endpoint: the other VIP, and the `local_ports` on which the proxies listen."""
    if change is None:
        return {}
    endpoint = change.also_served(vip, port)
    ports = sorted({one.proxy_port for one in change.served} - {0})
    return (endpoint.as_dict() if endpoint else {}) | ({"local_ports": ports} if ports else {})
