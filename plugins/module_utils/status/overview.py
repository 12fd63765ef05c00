# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The facts that `status` shows, and their layout on one screen. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..common.node_result import kubernetes_of
from ..common.report_rows import names
from ..common.text_tables import aligned, natural, wrap
from ..common.unchecked import mapping, rows
from ..host.unfinished import find_unfinished

Facts = Mapping[str, Any]
MIB = 1 << 20
HOSTS_SHOWN = 12
WIDTH = 104
UNKNOWN = "unknown"
UNREACHABLE = "unreachable"


@dataclass(frozen=True)
class HostOverview:
    """One row of the host table. None and "" mean that the value is unknown or does not apply."""

    name: str
    roles: list[str]
    reachable: bool
    # As the API reports it.
    ready: bool | None
    kubelet: str
    containerd: str
    # The fullest of the file systems that the cluster uses.
    disk_mount: str
    disk_used_percent: int | None
    memory_available_mib: int | None
    etcd_bytes: int | None
    etcd_leader: bool


def _used_percent(disk: Facts) -> int:
    return round(100 * (1 - int(disk["free_bytes"]) / int(disk["total_bytes"])))


def describe_host(name: str, roles: Sequence[str], node: Facts | None, api_node: Facts, etcd: Facts) -> HostOverview:
    """node: from node_info. api_node: its entry in `nodes` of cluster_verify. etcd: as etcd_info returns it."""
    kubernetes, health = (mapping(mapping(node).get(key)) for key in ("kubernetes", "health"))
    disks = [disk for disk in mapping(health.get("disks")).values() if mapping(disk).get("total_bytes")]
    fullest = max(disks, key=_used_percent, default=None)
    member = mapping(next((member for member in rows(etcd.get("members")) if member.get("name") == name), None))
    return HostOverview(
        name=name,
        roles=list(roles),
        reachable=node is not None,
        ready=api_node.get("ready"),
        kubelet=str(api_node.get("kubelet_version") or kubernetes.get("kubelet_version") or "").removeprefix("v"),
        containerd=str(kubernetes.get("containerd_version") or ""),
        disk_mount=str(fullest["mount"]) if fullest else "",
        disk_used_percent=_used_percent(fullest) if fullest else None,
        memory_available_mib=health.get("memory_available_mib"),
        etcd_bytes=member.get("db_size"),
        etcd_leader=bool(member.get("leader")),
    )


def _versions(versions: Iterable[str]) -> str:
    counts = Counter(filter(None, versions))
    if len(counts) == 1:
        return next(iter(counts))
    return " and ".join(f"{version} ({count})" for version, count in counts.most_common()) or UNKNOWN


def _etcd(etcd: Facts) -> str:
    members = rows(etcd.get("members"))
    if not members:
        return "no member responds"
    leader = next((f"leader {member['name']}" for member in members if member.get("leader")), "no leader")
    largest = max(members, key=lambda member: member.get("db_size") or 0)
    quota = f" of {largest['db_quota'] / MIB:.0f}" if largest.get("db_quota") else ""
    size = f", {largest['db_size'] / MIB:.0f}{quota} MiB" if largest.get("db_size") else ""
    return f"{etcd.get('healthy_voters')} of {etcd.get('voters')} voters healthy, {leader}{size}"


def _found(checked: Sequence[Facts], check: str) -> list[Facts]:
    return [row for row in checked if row["check"] == check]


def _api(checked: Sequence[Facts]) -> str:
    ready = [row["subject"] for row in _found(checked, "api") if row["status"] == "ok"]
    return f"ready at {names(ready)}" if ready else "not ready"


def summarize(
    hosts: Sequence[HostOverview],
    nodes: Mapping[str, Facts | None],
    etcd: Facts,
    checked: Sequence[Facts],
    *,
    expiry: str,
    backup: str,
) -> dict[str, str]:
    """nodes: from node_info. checked: all rows of the diagnosis. expiry: the certificate that expires first."""
    images = (mapping(kubernetes_of(node).get("manifests")) for node in nodes.values())
    servers = _versions(
        str(image.get("kube-apiserver") or "").partition("@")[0].rpartition(":v")[2] for image in images
    )
    etcd_versions = _versions(str(member.get("version") or "") for member in rows(etcd.get("members")))
    known = [host.ready for host in hosts if host.ready is not None]
    vips = [f"{row['subject']} {row['found']}" for row in _found(checked, "vip")]
    return {
        "Versions": f"Kubernetes {servers}, etcd {etcd_versions}",
        "API": _api(checked),
        "Nodes": f"{sum(known)} of {len(known)} Ready" if known else UNKNOWN,
        "etcd": _etcd(etcd),
        "VIP": next(iter(vips), "not on a host of this run"),
        "Certificates": expiry or UNKNOWN,
        "Last backup": backup,
        "Unfinished": "; ".join(entry.found for entry in find_unfinished(nodes)) or "nothing",
    }


def with_proxy_line(summary: Mapping[str, str], checked: Sequence[Facts], *, has_vip: bool) -> dict[str, str]:
    """The summary of a cluster with local proxies. Their line follows that of the VIP, or takes its place."""
    proxies = _found(checked, "local proxy")
    troubled = [row["subject"] for row in proxies if row["status"] != "ok"]
    line = f"problems on {names(troubled)}" if troubled else next((row["found"] for row in proxies), UNKNOWN)
    lines = list(summary.items())
    place = list(summary).index("VIP")
    return dict([*lines[: place + 1 if has_vip else place], ("Proxies", line), *lines[place + 1 :]])


def _host_row(host: Facts) -> list[str]:
    ready = {True: "Ready", False: "NotReady"}.get(host["ready"], "")
    etcd = f"{host['etcd_bytes'] / MIB:.0f} MiB" if host["etcd_bytes"] else ""
    cells = [
        host["name"],
        ",".join(host["roles"]),
        ", ".join(filter(None, ("" if host["reachable"] else UNREACHABLE, ready))) or "up",
        host["kubelet"],
        host["containerd"],
        f"{host['disk_used_percent']}% {host['disk_mount']}" if host["disk_mount"] else "",
        "" if host["memory_available_mib"] is None else f"{host['memory_available_mib'] / 1024:.1f} GiB",
        f"{etcd}, leader" if host["etcd_leader"] else etcd,
    ]
    return [cell or "-" for cell in cells]


def host_table(hosts: Sequence[Facts]) -> list[list[str]]:
    """hosts: HostOverview as dictionaries, as in the JSON document."""
    header = ["HOST", "ROLES", "STATE", "KUBELET", "CONTAINERD", "FULLEST DISK", "FREE MEMORY", "ETCD"]
    return [header, *map(_host_row, hosts)]


def _importance(host: Facts) -> tuple[bool, bool, int]:
    is_well = host["reachable"] and host["ready"] is not False
    return is_well, host["roles"] == ["worker"], -(host["disk_used_percent"] or 0)


def screen(status: Facts) -> list[str]:
    """Of a large cluster, it shows the hosts that are down, those that are not just workers, and the fullest disks."""
    lines = [f"Cluster {status['cluster']} at {status['time']} (quorum.kubeadm {status['collection_version']})"]
    for name, text in status["summary"].items():
        lines += wrap(text, WIDTH, initial_indent=f"  {name:<14}", subsequent_indent=" " * 16)
    shown = sorted(sorted(status["hosts"], key=_importance)[:HOSTS_SHOWN], key=lambda host: natural(host["name"]))
    hidden = len(status["hosts"]) - len(shown)
    return [*lines, *aligned(host_table(shown)), *([f"{hidden} more hosts are in the JSON output"] if hidden else [])]
