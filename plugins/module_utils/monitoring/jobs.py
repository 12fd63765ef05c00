# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prometheus scrape jobs and their targets.

Targets come from the inventory instead of service discovery, so a dead host is reported as down and does not vanish.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER, MONITOR, WORKER
from ..common.urls import host_port
from .thanos import HTTP_PORTS

# Relays expose metrics that components serve only on loopback on these ports. See relays.py.
ETCD_PORT, CONTROLLER_MANAGER_PORT, SCHEDULER_PORT, HAPROXY_PORT = 9356, 9357, 9358, 9359
EXPORTER_PORT, PROMETHEUS_PORT, ALERTMANAGER_PORT = 9100, 9090, 9093
API, VIP, MONITORS = "kube-api", "kube-vip", "kube-monitor"
THANOS = "kube-thanos"

PROCESS = ("process_cpu_seconds_total", "process_resident_memory_bytes")
API_LATENCY, POD_STARTUP = "apiserver_request_duration_seconds_bucket", "kubelet_pod_start_sli_duration_seconds_bucket"
# Of these histograms, only the series whose labels match are kept. Prometheus 3 rewrites le="1" as le="1.0".
KEPT_SERIES = {
    # A fixed list of API groups, because each custom resource would add a histogram for every verb.
    API_LATENCY: {
        "group": "|apps|batch|coordination.k8s.io",
        "resource": "[a-z]+",
        "subresource": "|status",
        "verb": "GET|LIST|POST|PUT|PATCH|APPLY|DELETE",
        "le": r"0\.025|0\.1|0\.4|(1|5|30)(\.0)?|\+Inf",
    },
    POD_STARTUP: {"le": r"(1|2|5|10|30|60|300)(\.0)?|\+Inf"},
}


@dataclass(frozen=True)
class Job:
    """A scrape job for the hosts that have one of `roles`. Jobs without roles build their targets differently."""

    name: str
    roles: tuple[str, ...] = ()
    port: int = 0
    scheme: str = "http"
    path: str = "/metrics"
    # Whether the target's serving certificate is signed by the cluster CA.
    verified: bool = True
    # The metrics to keep, or empty to keep all. An API server exposes megabytes that no rule or panel uses.
    metrics: tuple[str, ...] = ()


JOBS = (
    Job(API, (CONTROL_PLANE,), 6443, "https", metrics=("apiserver_request_total", API_LATENCY, *PROCESS)),
    # This small endpoint tests the whole path through keepalived and HAProxy to an API server.
    Job(VIP, (), 6443, "https", "/metrics/slis", metrics=("kubernetes_healthcheck",)),
    # These two generate a self-signed certificate at each start, so it cannot be verified.
    # Skipping verification does not expose the monitor's client key.
    Job(
        "kube-controller-manager",
        (CONTROL_PLANE,),
        CONTROLLER_MANAGER_PORT,
        "https",
        verified=False,
        metrics=(
            "leader_election_master_status",
            "node_collector_unhealthy_nodes_in_zone",
            "node_collector_zone_size",
            *PROCESS,
        ),
    ),
    Job(
        "kube-scheduler",
        (CONTROL_PLANE,),
        SCHEDULER_PORT,
        "https",
        verified=False,
        metrics=("leader_election_master_status", *PROCESS),
    ),
    Job(
        "kube-etcd",
        (ETCD,),
        ETCD_PORT,
        metrics=(
            "etcd_disk_wal_fsync_duration_seconds_bucket",
            "etcd_mvcc_db_total_size_in_bytes",
            "etcd_network_peer_round_trip_time_seconds_bucket",
            "etcd_server_has_leader",
            "etcd_server_is_learner",
            "etcd_server_leader_changes_seen_total",
            "etcd_server_proposals_failed_total",
            "etcd_server_quota_backend_bytes",
            "process_start_time_seconds",
            *PROCESS,
        ),
    ),
    Job("kube-kubelet", (CONTROL_PLANE, WORKER), 10250, "https", metrics=("kubelet_running_pods", POD_STARTUP)),
    Job("kube-haproxy", (LOAD_BALANCER,), HAPROXY_PORT, metrics=("haproxy_server_status",)),
    Job("kube-machines", (CONTROL_PLANE, WORKER, ETCD, LOAD_BALANCER, MONITOR), EXPORTER_PORT),
    # Prometheus and Alertmanager on the monitor itself.
    Job(MONITORS),
)


@dataclass(frozen=True)
class MonitoredCluster:
    """The cluster settings from which the targets are derived."""

    name: str
    # "" if the cluster has only local proxies.
    vip: str
    # Address and roles of each host.
    hosts: Mapping[str, Mapping[str, Any]]
    api_port: int = 6443
    bind_port: int = 6443
    kubelets_verified: bool = False
    # Prometheus before 2.35 refuses a file with the option enable_http2.
    http2_option: bool = True
    # The Thanos components that this monitor should run.
    thanos: Sequence[str] = ()
    local_proxies: bool = False
    # The user's metric names by job. `*` is a wildcard.
    extra_metrics: Mapping[str, Sequence[str]] = field(default_factory=dict)
    # The paths of the user's rule files on the monitor.
    rule_files: Sequence[str] = ()

    def port(self, job: Job) -> int:
        return {API: self.bind_port, VIP: self.api_port}.get(job.name, job.port)

    def is_verified(self, job: Job) -> bool:
        return self.kubelets_verified if job.name == "kube-kubelet" else job.verified


def monitored_hosts(
    cluster: Mapping[str, Any], addresses: Mapping[str, str], monitors: Sequence[str]
) -> dict[str, dict[str, Any]]:
    """Return the address and roles of every host. `cluster` is the layout. `addresses` includes the monitors."""
    known = cluster["roles"]
    workers = {name: ["worker"] for name in cluster["workers"] if name not in known}
    roles = {name: list(found) for name, found in {**known, **workers}.items()}
    for name in monitors:
        roles[name] = [*roles.get(name, []), MONITOR]
    return {name: {"address": addresses[name], "roles": found} for name, found in roles.items()}


def _target(cluster: MonitoredCluster, where: str, **labels: str) -> dict[str, Any]:
    return {"targets": [where], "labels": {"cluster": cluster.name, **labels}}


def targets(job: Job, cluster: MonitoredCluster) -> list[dict[str, Any]]:
    """Return a job's targets in file_sd format. `instance` is the host's name."""
    port = cluster.port(job)
    if job.name == VIP:
        vip = cluster.vip
        return [_target(cluster, host_port(vip, port), instance=vip, address=vip)] if vip else []
    return [
        _target(cluster, host_port(host["address"], port), instance=name)
        for name, host in cluster.hosts.items()
        if set(job.roles) & set(host["roles"])
    ]


def keep_rule(job: Job, extra_metrics: Sequence[str]) -> dict[str, Any]:
    """Return the relabeling rule that drops all other series. An extra metric keeps all of its series."""
    labels = [label for metric in job.metrics for label in KEPT_SERIES.get(metric, {})]
    selections = [(metric, KEPT_SERIES.get(metric, {})) for metric in job.metrics]
    selections += [(metric.replace("*", "[^;]*"), {}) for metric in extra_metrics]
    patterns = [";".join([name, *(f"({kept.get(label, '.*')})" for label in labels)]) for name, kept in selections]
    return {"source_labels": ["__name__", *labels], "regex": "|".join(patterns), "action": "keep"}


def scrape_configs(cluster: MonitoredCluster, monitor: str) -> Iterator[dict[str, Any]]:
    """Yield the scrape configs for the host `monitor`. File paths are relative to prometheus.yml."""
    for job in JOBS:
        if job.name == MONITORS:
            # Without the `program` label, both would write the same series.
            own = [
                _target(cluster, f"127.0.0.1:{port}", instance=monitor, program=program)
                for program, port in (("prometheus", PROMETHEUS_PORT), ("alertmanager", ALERTMANAGER_PORT))
            ]
            yield {"job_name": job.name, "static_configs": own}
            continue
        config: dict[str, Any] = {"job_name": job.name, "scheme": job.scheme, "metrics_path": job.path}
        if job.scheme == "https":
            # The key and certificate share one file, so that Prometheus never reads a mismatched pair.
            authority = {"ca_file": "ca.crt"} if cluster.is_verified(job) else {"insecure_skip_verify": True}
            config["tls_config"] = {"cert_file": "client.pem", "key_file": "client.pem", **authority}
            if cluster.http2_option:
                # HTTP/1.1 reconnects after a failed scrape. HTTP/2 keeps a dead connection for over a minute, which is
                # long enough to page. This happens when the VIP moves away from a monitor.
                config["enable_http2"] = False
        config["file_sd_configs"] = [{"files": [f"targets/{job.name}.yml"]}]
        if job.metrics:
            config["metric_relabel_configs"] = [keep_rule(job, cluster.extra_metrics.get(job.name, ()))]
        yield config
    if cluster.thanos:
        components = [
            _target(cluster, f"127.0.0.1:{HTTP_PORTS[name]}", instance=monitor, program=name) for name in cluster.thanos
        ]
        yield {"job_name": THANOS, "static_configs": components}
