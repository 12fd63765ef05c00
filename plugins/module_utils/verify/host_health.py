# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the result of node_info with `health`."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..cluster.facts import FileSystem, NodeInfo, parse_disks, parse_node_info
from ..common import unchecked as read


@dataclass(frozen=True)
class EtcdMetrics:
    """The figures of one member since its start."""

    uptime: float = 0.0
    leader_changes: int = 0
    # The number of syncs of the write-ahead log that took at most this many seconds.
    fsyncs: Mapping[float, int] = field(default_factory=dict)


@dataclass(frozen=True)
class HostHealth:
    facts: NodeInfo
    disks: Mapping[str, FileSystem] = field(default_factory=dict)
    memory_available_mib: int | None = None
    connections: int = 0
    connection_limit: int = 0
    sysctls: Mapping[str, str | None] = field(default_factory=dict)
    kubelet_config: Mapping[str, Any] = field(default_factory=dict)
    # The IDs of processes that a signal has stopped, by name.
    suspended: Mapping[str, int] = field(default_factory=dict)
    # The result of each probe that failed, by daemon. "api" is the kubelet's API endpoint.
    errors: Mapping[str, str] = field(default_factory=dict)
    # How each static pod differs from its manifest, by component.
    outdated_pods: Mapping[str, Sequence[str]] = field(default_factory=dict)
    # The defect of each binary or image, by path or reference.
    damaged_software: Mapping[str, str] = field(default_factory=dict)
    # The fingerprints of the keys in each file that the control planes share.
    key_marks: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    leaked_addresses: int = 0
    # The space that deleting old logs would free.
    old_log_bytes: int = 0
    logs: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    etcd: EtcdMetrics = field(default_factory=EtcdMetrics)

    @property
    def name(self) -> str:
        return self.facts.name

    @property
    def is_node(self) -> bool:
        return self.facts.kubernetes.has_kubelet_conf


def read_log(node: Mapping[str, Any] | None, daemon: str) -> tuple[str, ...]:
    """The daemon's last errors in a result of node_info."""
    logs = read.mapping(read.mapping(read.mapping(node).get("health")).get("logs"))
    return tuple(map(str, read.items(logs.get(daemon))))


def parse_health(name: str, node: Mapping[str, Any]) -> HostHealth:
    health = node["health"]
    metrics = health["etcd_metrics"]
    return HostHealth(
        facts=parse_node_info(name, node),
        disks=parse_disks(health["disks"]),
        memory_available_mib=health.get("memory_available_mib"),
        connections=health["conntrack"][0],
        connection_limit=health["conntrack"][1],
        sysctls=node["kernel"]["sysctls"],
        kubelet_config=health["kubelet_config"],
        suspended=health["suspended"],
        errors=health["errors"],
        outdated_pods=health.get("outdated_pods", {}),
        damaged_software=health.get("damaged_software", {}),
        key_marks={path: tuple(marks) for path, marks in health.get("key_marks", {}).items()},
        leaked_addresses=health.get("leaked_addresses", 0),
        old_log_bytes=health.get("old_log_bytes", 0),
        logs={daemon: read_log(node, daemon) for daemon in health["logs"]},
        etcd=EtcdMetrics(
            metrics.get("uptime", 0.0),
            metrics.get("leader_changes", 0),
            {float(seconds): count for seconds, count in metrics.get("fsyncs", {}).items()},
        ),
    )
