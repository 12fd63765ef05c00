# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Socket proxies that expose loopback-only metrics to the monitors and to no other host.

Components keep their listen addresses and are not restarted. TLS and authentication remain end to end.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER
from ..common.urls import host_port
from .jobs import CONTROLLER_MANAGER_PORT, ETCD_PORT, HAPROXY_PORT, SCHEDULER_PORT

UNITS = "/etc/systemd/system"
SOCKET = """\
# Kept by quorum.kubeadm.
[Unit]
Description=Metrics of {name} for the monitors

[Socket]
ListenStream={address}
# At boot the address may come later.
FreeBind=true
IPAddressDeny=any
IPAddressAllow={readers}

[Install]
WantedBy=sockets.target
"""
SERVICE = """\
# Kept by quorum.kubeadm.
[Unit]
Description=Metrics of {name} for the monitors
Requires={unit}.socket
After={unit}.socket

[Service]
Type=notify
ExecStart=/usr/lib/systemd/systemd-socket-proxyd 127.0.0.1:{source}
User=kube-monitor
NoNewPrivileges=true
PrivateDevices=true
PrivateTmp=true
ProtectHome=true
ProtectSystem=strict
"""


@dataclass(frozen=True)
class Relay:
    name: str
    role: str
    port: int
    # The component's port on loopback.
    source: int

    @property
    def unit(self) -> str:
        return f"quorum-kubeadm-metrics-{self.name}"

    @property
    def paths(self) -> list[str]:
        return [f"{UNITS}/{self.unit}.{kind}" for kind in ("socket", "service")]


RELAYS = (
    Relay("etcd", ETCD, ETCD_PORT, 2381),
    Relay("controller-manager", CONTROL_PLANE, CONTROLLER_MANAGER_PORT, 10257),
    Relay("scheduler", CONTROL_PLANE, SCHEDULER_PORT, 10259),
    Relay("haproxy", LOAD_BALANCER, HAPROXY_PORT, 8405),
)


def relay_units(
    roles: Collection[str], address: str, readers: Sequence[str], sources: Mapping[str, int]
) -> dict[str, list[Any]]:
    """Return the options for host_config. Relays for roles that the host no longer has are removed.

    `readers` lists the monitors' addresses. `sources` overrides the loopback port of a relay, by name.
    """
    files, units, absent = [], [], []
    for relay in RELAYS:
        wanted = relay.role in roles
        values = {
            "name": relay.name,
            "unit": relay.unit,
            "address": host_port(address, relay.port),
            "source": sources.get(relay.name, relay.source),
            "readers": " ".join(["localhost", *sorted(readers)]),
        }
        texts = (SOCKET.format(**values), SERVICE.format(**values))
        files += [{"path": path, "content": text} for path, text in zip(relay.paths, texts)] if wanted else []
        absent += [] if wanted else relay.paths
        state = {"enabled": wanted, "state": "started" if wanted else "stopped"}
        units.append({"name": f"{relay.unit}.socket", **state, "reads": relay.paths if wanted else []})
    return {"files": files, "units": units, "absent": absent}
