# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out which tool set up Kubernetes on a host, and what other software has left there. Changes nothing."""

from __future__ import annotations

import re
from typing import Any

from ..common import pem
from ..common.paths import HAPROXY_CA_FILE
from ..host import served_endpoints
from ..host.facts import read_held_packages, read_version_locks
from ..host.host import Host
from ..host.other_tools import RUNTIME_PACKAGES, TOOLS, UNFINISHED_ADOPTION
from ..host.source_files import APT_PREFERENCES
from . import owned

KUBERNETES_PACKAGES = ("kubeadm", "kubelet", "kubectl")
HELD_PACKAGES = [*RUNTIME_PACKAGES, *KUBERNETES_PACKAGES]
PACKAGED_UNITS = ("/usr/lib/systemd/system/containerd.service", "/usr/lib/systemd/system/kubelet.service")
NODE_NAME = re.compile(r"system:node:([A-Za-z0-9.-]+)")
ETCD_NAME = re.compile(r'^ETCD_NAME="?([A-Za-z0-9.-]+)"?\s*$', re.MULTILINE)
# Patterns for the services that a load balancer's configuration defines.
SERVED = {
    "haproxy": (owned.UNIT_FILES[owned.HAPROXY], re.compile(r"^\s*((?:frontend|listen)\s+\S+)", re.MULTILINE)),
    "keepalived": (owned.UNIT_FILES[owned.KEEPALIVED], re.compile(r"^\s*(vrrp_instance\s+[^\s{]+)", re.MULTILINE)),
}
BACKEND = re.compile(r"^\s+server (\S+) (\S+) track ", re.MULTILINE)


def read_marked_files(host: Host) -> list[str]:
    """The files that this collection has marked as its own."""
    return [path for path in owned.MARKED if owned.is_marked(host.read_text(path, owned.MARK_WITHIN_BYTES))]


def read_names(host: Host) -> list[str]:
    """The names that Kubernetes and etcd know this host by."""
    kubelet = host.read_text(owned.KUBELET_CONF) or ""
    environment = host.read_text("/etc/etcd/etcd.env") or ""
    return sorted({*NODE_NAME.findall(kubelet), *ETCD_NAME.findall(environment)})


def read_served(host: Host) -> dict[str, list[str]]:
    """The services defined in configuration files that this collection did not write."""
    texts = {service: host.read_text(path) or "" for service, (path, _pattern) in SERVED.items()}
    return {name: SERVED[name][1].findall(text) for name, text in texts.items() if not owned.is_marked(text)}


def read_haproxy(host: Host) -> dict[str, Any] | None:
    """The configuration that the kube_lb role has written, if any."""
    text = host.read_text(owned.UNIT_FILES[owned.HAPROXY]) or ""
    if not owned.is_marked(text):
        return None
    serves_vip = served_endpoints.serves_vip(text)
    endpoint = served_endpoints.read_served(host) if serves_vip else {}
    return {
        "local_port": next(iter(served_endpoints.proxy_ports(text)), 0),
        "serves_vip": serves_vip,
        "vip": endpoint.get("vip", ""),
        "vip_port": endpoint.get("port", 0),
        "backends": dict(BACKEND.findall(text)),
        "ca_pem": pem.only_certificates(host.read_text(HAPROXY_CA_FILE)),
    }


def read_held(host: Host) -> list[str]:
    """The containerd and Kubernetes packages that are on hold. The long dpkg list is read only if there may be any."""
    if not any(host.exists(path) for path in PACKAGED_UNITS):
        return []
    held = read_held_packages(host, HELD_PACKAGES) or read_version_locks(host, HELD_PACKAGES)
    # The collection's preference holds them too. It stays when a node stops using the repository.
    return sorted({*held, *KUBERNETES_PACKAGES}) if host.exists(APT_PREFERENCES) else held


def read_foreign_vips(host: Host, pid: int) -> list[str]:
    """The VIPs of a running keepalived that this collection has not configured. pid: 0 if none is running."""
    if not pid or owned.is_marked(host.read_text(owned.UNIT_FILES[owned.KEEPALIVED], owned.MARK_WITHIN_BYTES)):
        return []
    from ..host.keepalived_config import read_vips  # noqa: PLC0415 - most hosts have no such keepalived

    return read_vips(host, pid)


def read_origin(host: Host, keepalived_pid: int = 0) -> dict[str, Any]:
    """The facts for node_info, in the format that parse_origin expects."""
    traces = {tool.name: [path for path in tool.traces if host.exists(path)] for tool in TOOLS}
    return {
        "marked_files": read_marked_files(host),
        "tools": {name: paths for name, paths in traces.items() if paths},
        "names": read_names(host),
        "served": read_served(host),
        "foreign_vips": read_foreign_vips(host, keepalived_pid),
        "haproxy": read_haproxy(host),
        "cni_files": host.names(owned.CNI_DIR),
        "held_packages": read_held(host),
        **({"adopting": True} if host.exists(UNFINISHED_ADOPTION) else {}),
    }
