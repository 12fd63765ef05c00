# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determine which tool set up Kubernetes on a host, and what other tools left behind. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from typing import Any

from .other_tools import ETC, TOOLS, OtherTool
from .systemd import RUNNING

KUBELET_UNIT, ETCD_UNIT = "/etc/systemd/system/kubelet.service", "/etc/systemd/system/etcd.service"
# The record of the adopt playbook, and the file that exists until an adoption or its rollback has finished.
ADOPTION = "/var/lib/quorum-kubeadm/adopted"


# kubeadm run manually, or by a tool that leaves no trace.
KUBEADM = OtherTool("kubeadm", (), "kubeadm reset --force", has_kubeadm_layout=True)


@dataclass(frozen=True)
class HaproxyConfig:
    """What the kube_lb role has configured on a host. HAProxy may be stopped."""

    # The port of the node's own proxy on 127.0.0.1, or 0.
    local_port: int = 0
    serves_vip: bool = False
    # The endpoint for outside clients, if it is known. During change_endpoint, the host serves a second one too.
    vip: str = ""
    vip_port: int = 0
    # HOST:PORT of each API server, by name.
    backends: Mapping[str, str] = field(default_factory=dict)
    # The CAs against which the health checks verify the API servers.
    ca_pem: str = ""


@dataclass(frozen=True)
class SoftwareOrigin:
    """Evidence of which tool set up Kubernetes and etcd on a host."""

    # False if node_info did not collect this, in which case nothing is known about other tools.
    is_known: bool = False
    # Files that carry this collection's marker.
    marked_files: frozenset[str] = frozenset()
    # The traces that were found, by the tool's name.
    tools: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    # The names that Kubernetes and etcd know this host by.
    names: tuple[str, ...] = ()
    # Services that are installed, and those that are running.
    installed: frozenset[str] = frozenset()
    running: frozenset[str] = frozenset()
    # By service: what each load balancer serves from configuration files that this collection does not manage.
    served: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    # The VIPs of a running keepalived that this collection has not configured.
    foreign_vips: tuple[str, ...] = ()
    haproxy: HaproxyConfig = field(default_factory=HaproxyConfig)
    # Names in /etc/cni/net.d.
    cni_files: tuple[str, ...] = ()
    # containerd and Kubernetes packages that are on hold.
    held_packages: tuple[str, ...] = ()
    # Whether an adoption or its rollback has started here, and has not finished.
    is_being_adopted: bool = False

    @property
    def tool(self) -> OtherTool:
        return next((tool for tool in TOOLS if tool.name in self.tools), KUBEADM)


UNKNOWN = SoftwareOrigin()


def parse_origin(raw: Any, units: Any) -> SoftwareOrigin:
    """raw and units: `origin` and `units` of node_info."""
    if not isinstance(raw, Mapping):
        return UNKNOWN
    states = units if isinstance(units, Mapping) else {}
    running = frozenset(name for name, state in states.items() if state.get("active") in RUNNING)
    installed = frozenset(name for name, state in states.items() if state.get("enabled", "not-found") != "not-found")
    return SoftwareOrigin(
        is_known=True,
        marked_files=frozenset(raw.get("marked_files") or ()),
        tools={str(tool): tuple(paths) for tool, paths in (raw.get("tools") or {}).items()},
        names=tuple(raw.get("names") or ()),
        installed=installed | running,
        running=running,
        served={str(service): tuple(names) for service, names in (raw.get("served") or {}).items()},
        foreign_vips=tuple(raw.get("foreign_vips") or ()),
        haproxy=HaproxyConfig(**(raw.get("haproxy") or {})),
        cni_files=tuple(raw.get("cni_files") or ()),
        held_packages=tuple(raw.get("held_packages") or ()),
        is_being_adopted=raw.get("adopting") is True,
    )


def foreign_reason(marked_files: Collection[str], *, kubelet_runs: bool, has_cluster_files: bool) -> str:
    """Why Kubernetes on this host appears to come from another tool, or "" if this collection set it up."""
    if kubelet_runs and KUBELET_UNIT not in marked_files:
        return "kubelet.service is running, and its unit file is not managed by quorum.kubeadm"
    if has_cluster_files and not marked_files:
        return f"{ETC} contains certificates or kubeconfigs, and no file on this host is managed by quorum.kubeadm"
    return ""
