# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read which endpoints a load balancer or a local proxy is configured to serve."""

from __future__ import annotations

import re
from typing import Any

from ..common.addresses import is_address, parse_address
from .host import Host

KEEPALIVED, HAPROXY = "/etc/keepalived/keepalived.conf", "/etc/haproxy/haproxy.cfg"
MARK = "# Kept by quorum.kubeadm."
_INSTANCE = re.compile(
    r"^vrrp_instance kube_api \{.*?interface (\S+).*?virtual_router_id (\d+).*?virtual_ipaddress \{\s+([^/\s]+)",
    re.MULTILINE | re.DOTALL,
)
# Until 0.5.0 the frontend had the name of the backend, which HAProxy 3.3 rejects.
_PORT = re.compile(r"^frontend kube_api(?:_vip)?\n\s+bind \S+:(\d+)", re.MULTILINE)
_LOCAL_BINDS = re.compile(r"^frontend kube_api_local\n((?:\s+bind .*\n)+)", re.MULTILINE)


def read_served(host: Host) -> dict[str, Any]:
    """The first endpoint in the files of the kube_lb role. Empty on a machine that it has not configured."""
    keepalived, haproxy = (host.read_text(path) or "" for path in (KEEPALIVED, HAPROXY))
    instance, port = _INSTANCE.search(keepalived), _PORT.search(haproxy)
    if not (keepalived.startswith(MARK) and instance and port and is_address(instance[3])):
        return {}
    vip = str(parse_address(instance[3]))
    return {"vip": vip, "port": int(port[1]), "vrid": int(instance[2]), "interface": instance[1]}


def serves_vip(haproxy: str) -> bool:
    return bool(_PORT.search(haproxy))


def proxy_ports(haproxy: str) -> list[int]:
    """The ports of the local proxy in haproxy.cfg. It has two until the previous one is retired."""
    binds = _LOCAL_BINDS.search(haproxy)
    return [int(port) for port in re.findall(r":(\d+)\n", binds[1])] if binds else []


def read_proxy_ports(host: Host) -> list[int]:
    text = host.read_text(HAPROXY) or ""
    return proxy_ports(text) if text.startswith(MARK) else []
