# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the `health` facts of node_info on a host: whether its daemons work, and their errors if they do not."""

from __future__ import annotations

import glob
import json
import os
import re
import time
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from typing import Any

from ..common.http_client import Connection, answered, probe, ready_url
from ..common.log_lines import last_errors
from ..common.node_result import NodeResult
from ..common.paths import CONTAINERD_ROOT, HAPROXY_SOCKET, STATIC_PODS
from ..common.units import EVICTION_GUARD_STATUS
from ..errors import UnreachableError
from ..load_balancer.haproxy_socket import AdminSocket
from .component_health import HEALTH_ENDPOINTS, LOG_PATTERN, health_url
from .daemons import read_daemons
from .facts import actual_path, read_disk
from .host import Host
from .kernel import read_sysctl
from .kubelet_dropins import read_effective_config
from .old_logs import old_log_bytes
from .outdated_pods import read_outdated_pods
from .pod_addresses import leaked_reservations

DISKS = ("/etc", "/var/lib/containerd", "/var/lib/etcd", "/var/lib/kubelet", "/var/log")
KUBELET_FIELDS = ("evictionHard", "mergeDefaultEvictionSettings", "failSwapOn")
KUBELET_URL, PROXY_URL = "http://127.0.0.1:10248/healthz", "http://127.0.0.1:10256/livez"
# A daemon on a busy machine can take seconds, so only a long silence counts.
PROBE_SECONDS = 10.0
LOG_BYTES = 1 << 16
# The kubelet also logs the failures of the user's applications.
_POD_ERRORS = re.compile(r'^.*\bpod=".*$', re.MULTILINE)
_ETCD_METRICS = re.compile(
    r"^(etcd_disk_wal_fsync_duration_seconds_bucket\S+|etcd_server_leader_changes_seen_total"
    r"|process_start_time_seconds) (\S+)$",
    re.MULTILINE,
)


def read_health(host: Host, node: NodeResult) -> dict[str, Any]:
    """node: the other facts of node_info."""
    units = {name: unit["active"] for name, unit in node["units"].items() if unit["enabled"] != "not-found"}
    manifests = {name: host.read_text(f"{STATIC_PODS}/{name}.yaml") for name in (*HEALTH_ENDPOINTS, "etcd")}
    static_pods = {name: text for name, text in manifests.items() if text is not None}
    daemons = read_daemons(host, {name: unit["main_pid"] for name, unit in node["units"].items()})
    running = set(daemons)
    probes = _probes(host, node, static_pods, running)
    has_proxy = (node.get("origin", {}).get("haproxy") or {}).get("local_port")
    with ThreadPoolExecutor(max_workers=len(probes) + 2) as pool:
        servers = pool.submit(read_proxy_servers, host) if has_proxy else None
        metrics = pool.submit(read_etcd_metrics, static_pods.get("etcd", "")) if "etcd" in running else None
        errors = dict(zip(probes, pool.map(lambda run: run(), probes.values())))
    errors |= {name: "is not running" for name in static_pods if name not in running}
    errors = {name: error for name, error in errors.items() if error}
    config = read_effective_config(host) or {}
    return {
        "disks": {path: read_disk(host, path) for path in DISKS if host.exists(actual_path(host, path))},
        "containerd_root": actual_path(host, CONTAINERD_ROOT),
        "memory_available_mib": _available_memory(host),
        "conntrack": [int(read_sysctl(host, f"net.netfilter.nf_conntrack_{name}") or 0) for name in ("count", "max")],
        "kubelet_config": {name: config[name] for name in KUBELET_FIELDS if name in config},
        "suspended": {
            name: process.pid for name, found in daemons.items() for process in found if process.state == "T"
        },
        "errors": errors,
        "key_marks": node["kubernetes"].get("key_marks", {}),
        "outdated_pods": read_outdated_pods(host, static_pods, time.time()),
        "leaked_addresses": 0 if "containerd" in errors else len(leaked_reservations(host)),
        "eviction_guard": read_guard_status(host, time.monotonic()),
        "old_log_bytes": old_log_bytes(host),
        "logs": _read_logs(host, units, errors, [name for name in static_pods if name in errors]),
        "etcd_metrics": metrics.result() if metrics else {},
        **({"haproxy_servers": servers.result()} if servers else {}),
    }


def read_proxy_servers(host: Host) -> str:
    """The local proxy's list of API servers, or ""."""
    try:
        return AdminSocket(host.real(HAPROXY_SOCKET), PROBE_SECONDS)("show servers state kube_api")
    except UnreachableError:
        return ""


def _probes(
    host: Host, node: NodeResult, static_pods: Mapping[str, str], running: set[str]
) -> dict[str, Callable[[], str]]:
    """Each probe returns an error, or "" for a daemon that works."""
    probes: dict[str, Callable[[], str]] = {}
    for name, manifest in static_pods.items():
        # These two also report the state of the etcd cluster, which has its own checks.
        check = _silence if name in ("etcd", "kube-apiserver") else _unhealthy
        # A manual edit can leave a port that is not a number. The component then does not run.
        with suppress(ValueError):
            url = health_url(name, manifest)
            # Without quorum, etcd would answer the usual request only after its own timeout.
            probes[name] = partial(check, f"{url}&serializable=true" if name == "etcd" else url)
    if "containerd" in running:
        probes["containerd"] = partial(_runtime_error, host)
    if "kubelet" in running:
        probes["kubelet"] = partial(_unhealthy, KUBELET_URL)
    if "kube-proxy" in running:
        probes["kube-proxy"] = partial(_unhealthy, PROXY_URL)
    if server := (node["kubernetes"]["kubelet_conf"] or {}).get("server"):
        probes["api"] = partial(_silence, f"{server}/livez")
    return probes


def _silence(url: str) -> str:
    status, error = probe(url, PROBE_SECONDS)
    return "" if status else f"does not respond at {url}: {error}"


def _unhealthy(url: str) -> str:
    status, error = probe(url, PROBE_SECONDS)
    if status is None:
        return f"does not respond at {url}: {error}"
    return f"responds with {status} at {url}" if status >= 500 else ""


def _runtime_error(host: Host) -> str:
    result = host.run(["ctr", "version"], timeout=PROBE_SECONDS)
    return "" if result.code in (0, 127) else f"does not respond: {' '.join(result.err.split())[-200:]}"


def read_guard_status(host: Host, now: float) -> dict[str, Any] | None:
    """The outcome of the eviction guard's last check, with its age in seconds. now: the monotonic time."""
    try:
        status = dict(json.loads(host.read_text(EVICTION_GUARD_STATUS) or ""))
        age = now - status.pop("monotonic")
    except (ValueError, TypeError, KeyError):
        return None
    return {**status, "age": round(age)}


def _available_memory(host: Host) -> int | None:
    available = re.search(r"^MemAvailable:\s+(\d+) kB", host.read_text("/proc/meminfo") or "", re.MULTILINE)
    return int(available[1]) // 1024 if available else None


def read_etcd_metrics(manifest: str) -> dict[str, Any]:
    """The figures of the local member since its start. Empty if it does not serve them without a certificate."""
    try:
        address = ready_url(health_url("etcd", manifest))[:2]
        with answered(Connection(address, PROBE_SECONDS), "GET", "/metrics") as response:
            return parse_etcd_metrics(response.read().decode("utf-8", "replace"), time.time())
    except (OSError, ValueError):
        return {}


def parse_etcd_metrics(text: str, now: float) -> dict[str, Any]:
    values = {name: float(value) for name, value in _ETCD_METRICS.findall(text)}
    return {
        "uptime": now - values.get("process_start_time_seconds", now),
        "leader_changes": int(values.get("etcd_server_leader_changes_seen_total", 0)),
        # The number of syncs that took at most this many seconds.
        "fsyncs": {name.split('"')[1]: int(count) for name, count in values.items() if "_bucket{" in name},
    }


def _read_logs(
    host: Host, units: Mapping[str, str], errors: Mapping[str, str], failing_pods: list[str]
) -> dict[str, list[str]]:
    """The kubelet's log is always read, because only the API knows whether its node works."""
    failing = [name for name, state in units.items() if state != "active" or name in errors]
    journals = {name: read_journal(host, name) for name in units if name == "kubelet" or name in failing}
    logs = {
        name: last_errors(without_pod_errors(text), or_last_line=name in failing) for name, text in journals.items()
    }
    for name in failing_pods:
        # Only the kubelet knows about an invalid manifest or a missing image.
        mentions = [line for line in journals.get("kubelet", "").splitlines() if name in line]
        reasons = [line for line in mentions if re.search("manifest|Image|RunContainerError|CreateContainer", line)]
        logs[name] = last_errors(_pod_log(host, name), or_last_line=True) + last_errors("\n".join(reasons))[-1:]
    return logs


def read_journal(host: Host, unit: str) -> str:
    command = ["journalctl", "--no-pager", "--quiet", "--output=cat", "--since=-5min", "--lines=400", "--unit", unit]
    return host.run(command, timeout=PROBE_SECONDS).out


def without_pod_errors(journal: str) -> str:
    return _POD_ERRORS.sub("", journal)


def read_log_end(path: str, size: int = LOG_BYTES) -> tuple[float, str] | None:
    """The modification time and the last bytes. None if the file has just been rotated."""
    with suppress(OSError), open(path, "rb") as stream:
        info = os.fstat(stream.fileno())
        stream.seek(max(0, info.st_size - size))
        return info.st_mtime, stream.read(size).decode("utf-8", "replace")
    return None


def _pod_log(host: Host, component: str) -> str:
    """The ends of the last two containers' logs, because the newest may not have failed yet."""
    ends = filter(None, map(read_log_end, glob.glob(host.real(LOG_PATTERN.format(component=component)))))
    return "\n".join(text for _modified, text in sorted(ends)[-2:])
