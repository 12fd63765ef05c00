# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The dashboard's panels, shared by the Prometheus console and Grafana."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

# These fragments also appear in the alerts of rules.yml. A test keeps both in step.
CERTIFICATE_LEFT = (
    'quorum_kubeadm_certificate_not_after_seconds{kind!="memory",name!="kubelet-serving-self-signed"} - time()'
)
CERTIFICATE_YOUNG = f"{CERTIFICATE_LEFT} >= quorum_kubeadm_certificate_lifetime_seconds / 10"
ETCD_USED = 'etcd_mvcc_db_total_size_in_bytes{job="kube-etcd"} / etcd_server_quota_backend_bytes{job="kube-etcd"}'
ADDON_CHECKS = (
    "max by (cluster, name, check) (quorum_kubeadm_addon_check_passed"
    " and on (cluster, instance) time() - quorum_kubeadm_addons_checked_timestamp_seconds < 300)"
)
DISKS = 'fstype!~"tmpfs|ramfs|squashfs|iso9660|vfat|nfs.*|fuse.*"'
API_LATENCY = (
    "histogram_quantile(0.99, sum by (cluster, instance, le) (rate(apiserver_request_duration_seconds_bucket"
    '{verb=~"GET|POST|PUT|PATCH|APPLY|DELETE",subresource=~"|status"}[2m])))'
)
PEER_ROUND_TRIP = (
    "max by (cluster, instance) (histogram_quantile(0.5, rate(etcd_network_peer_round_trip_time_seconds_bucket[5m])))"
)
POD_STARTS = "sum by (cluster, le) (rate(kubelet_pod_start_sli_duration_seconds_bucket[10m]))"
MEMORY_USED = "1 - node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes"

COMPONENTS = 'job=~"kube-api|kube-etcd|kube-controller-manager|kube-scheduler"'

# How a value is displayed: as up (1) or down, as a number, as a percentage, as a duration, or as a size.
STATE, COUNT, PERCENT, SECONDS, BYTES = "state", "count", "percent", "seconds", "bytes"
GRAFANA_UNITS = {STATE: "none", COUNT: "none", PERCENT: "percent", SECONDS: "s", BYTES: "bytes"}
DAY = 86400.0


VIP, PROXIES = "vip", "proxies"


@dataclass(frozen=True)
class Panel:
    title: str
    expression: str
    kind: str = STATE
    # A value is bad at or above these thresholds, or below them if `low` is set.
    warn: float = 1.0
    fail: float = 1.0
    low: bool = True
    label: str = "instance"
    # The text for an empty result, if an empty result is healthy.
    none: str = ""
    # The text for an empty result that is normal, but says nothing about health.
    empty: str = ""
    # VIP or PROXIES, if only clusters that have them show this panel.
    needs: str = ""
    # False for a value that is neither good nor bad.
    rated: bool = True
    # For a count or a percentage. By default, they have 0 and 1.
    decimals: int | None = None
    note: str = ""


PANELS = (
    Panel("API on the VIP", 'up{job="kube-vip"}', label="cluster", needs=VIP),
    # The value is the number of hosts that hold it.
    Panel(
        "Hosts holding the VIP",
        'node_network_address_info{job="kube-machines"} * on (cluster, address) group_left ()'
        " quorum_kubeadm:vip_machines",
        COUNT,
        warn=2.0,
        fail=2.0,
        low=False,
        needs=VIP,
    ),
    Panel("API servers", 'up{job="kube-api"}'),
    Panel("etcd members", 'up{job="kube-etcd"}'),
    Panel("etcd failure tolerance", "quorum_kubeadm:etcd_tolerance", COUNT, warn=1.0, fail=0.0, label="cluster"),
    Panel("Load balancers", 'up{job="kube-haproxy"}', needs=VIP),
    # Healthy hosts are not listed, because there may be a thousand workers.
    Panel("Hosts down", 'up{job="kube-machines"} == 0', none="none"),
    Panel("Broken local proxies", "(quorum_kubeadm:local_proxy_faults > 0) * 0", none="none", needs=PROXIES),
    Panel("Kubelets down", 'up{job="kube-kubelet"} == 0', none="none"),
    Panel(
        "Unhealthy add-ons",
        f"min by (cluster, name) ({ADDON_CHECKS}) == 0",
        label="name",
        none="none",
    ),
    Panel(
        "Disks over 70 %",
        f"100 * (1 - min by (cluster, instance) (node_filesystem_avail_bytes{{{DISKS}}}"
        f" / node_filesystem_size_bytes{{{DISKS}}})) > 70",
        PERCENT,
        warn=85.0,
        fail=90.0,
        low=False,
        none="none",
    ),
    Panel("etcd quota used", f"100 * {ETCD_USED}", PERCENT, warn=80.0, fail=95.0, low=False),
    Panel(
        "etcd fsync latency (p99)",
        "histogram_quantile(0.99, sum by (cluster, instance, le)"
        " (rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])))",
        SECONDS,
        warn=0.1,
        fail=0.5,
        low=False,
    ),
    # The quantile of no observations is NaN, which `>= 0` removes.
    Panel(
        "etcd peer round trip (median)",
        f"{PEER_ROUND_TRIP} >= 0",
        SECONDS,
        warn=0.1,
        fail=0.5,
        low=False,
        empty="no peer has been measured",
    ),
    Panel(
        "etcd leader changes (30 min)",
        "round(max by (cluster) (increase(etcd_server_leader_changes_seen_total[30m])))",
        COUNT,
        label="cluster",
        rated=False,
        note="Includes planned restarts.",
    ),
    Panel(
        "etcd failed proposals (30 min)", "round(increase(etcd_server_proposals_failed_total[30m]))", COUNT, rated=False
    ),
    # It is rounded down, so that a missed target never shows as 99.990.
    Panel(
        "API availability",
        "floor(100000 * quorum_kubeadm:api_availability_30d) / 1000",
        PERCENT,
        warn=99.99,
        fail=99.9,
        label="cluster",
        decimals=3,
        note="Target: 99.99 % of the observed time. A probe every 15 s can miss shorter outages.",
    ),
    Panel(
        "API availability: observed time",
        "quorum_kubeadm:api_observed_seconds_30d",
        SECONDS,
        label="cluster",
        rated=False,
        note="Within the last 30 days. It takes 42 hours to resolve 0.01 %.",
    ),
    Panel("API latency (p99)", f"{API_LATENCY} >= 0", SECONDS, warn=1.0, fail=5.0, low=False),
    Panel(
        "API list latency (p99)",
        "histogram_quantile(0.99, sum by (cluster, le)"
        ' (rate(apiserver_request_duration_seconds_bucket{verb="LIST"}[10m]))) >= 0',
        SECONDS,
        warn=5.0,
        fail=30.0,
        low=False,
        label="cluster",
        empty="no lists in 10 minutes",
    ),
    Panel(
        "API error rate",
        '100 * sum by (cluster) (rate(apiserver_request_total{code=~"5.."}[5m]))'
        " / sum by (cluster) (rate(apiserver_request_total[5m]))",
        PERCENT,
        warn=3.0,
        fail=10.0,
        low=False,
        label="cluster",
        none="none",
    ),
    Panel(
        "Pod startup time (p99)",
        f"histogram_quantile(0.99, {POD_STARTS}) >= 0",
        SECONDS,
        warn=30.0,
        fail=60.0,
        low=False,
        label="cluster",
        empty="no starts in 10 minutes",
    ),
    Panel(
        "CPU used (top 3 hosts)",
        "topk by (cluster) (3, 100 * quorum_kubeadm:cpu_used_ratio)",
        PERCENT,
        warn=90.0,
        fail=98.0,
        low=False,
    ),
    Panel(
        "Memory used (top 3 hosts)",
        f"topk by (cluster) (3, 100 * ({MEMORY_USED}))",
        PERCENT,
        warn=90.0,
        fail=95.0,
        low=False,
    ),
    Panel(
        "CPU cores (busiest instance)",
        f"max by (cluster, job) (rate(process_cpu_seconds_total{{{COMPONENTS}}}[5m]))",
        COUNT,
        label="job",
        rated=False,
        decimals=2,
    ),
    Panel(
        "Memory (largest instance)",
        f"max by (cluster, job) (process_resident_memory_bytes{{{COMPONENTS}}})",
        BYTES,
        label="job",
        rated=False,
    ),
    Panel(
        "Age of the newest backup",
        "time() - max by (cluster, kind) (quorum_kubeadm_etcd_backup_newest_timestamp_seconds > 0)",
        SECONDS,
        warn=DAY / 2,
        fail=DAY,
        low=False,
        label="kind",
    ),
    # Short-lived certificates are left out while the kubelet still has time to renew them.
    Panel(
        "Next certificate expiry",
        f"min by (cluster) ({CERTIFICATE_LEFT} unless ({CERTIFICATE_LEFT} < {30 * DAY:.0f} and {CERTIFICATE_YOUNG}))",
        SECONDS,
        warn=30 * DAY,
        fail=7 * DAY,
        label="cluster",
    ),
)


def _thresholds(panel: Panel) -> Iterator[dict[str, Any]]:
    """Yield Grafana's threshold steps in ascending order."""
    if not panel.rated:
        yield {"color": "text", "value": None}
        return
    levels = ("red", "orange", "green") if panel.low else ("green", "orange", "red")
    first, second = (panel.fail, panel.warn) if panel.low else (panel.warn, panel.fail)
    yield {"color": levels[0], "value": None}
    if first != second:
        yield {"color": levels[1], "value": first}
    yield {"color": levels[2], "value": second}


def panels_for(*, vip: bool, local_proxies: bool) -> list[Panel]:
    has = {"": True, VIP: vip, PROXIES: local_proxies}
    return [panel for panel in PANELS if has[panel.needs]]


def grafana_dashboard(panels: Sequence[Panel] = PANELS) -> dict[str, Any]:
    """Return the panels as a Grafana dashboard. Grafana prompts for the data source on import."""
    source = {"type": "prometheus", "uid": "${datasource}"}
    shown = [
        {
            "id": number + 1,
            "title": panel.title,
            "description": panel.note,
            "type": "stat" if panel.kind in (STATE, COUNT) else "timeseries",
            "datasource": source,
            "gridPos": {"x": number % 3 * 8, "y": number // 3 * 6, "w": 8, "h": 6},
            "targets": [{"refId": "A", "expr": panel.expression, "legendFormat": f"{{{{{panel.label}}}}}"}],
            "fieldConfig": {
                "defaults": {
                    "unit": GRAFANA_UNITS[panel.kind],
                    "noValue": panel.none or panel.empty or "no data",
                    "decimals": panel.decimals,
                    "thresholds": {"mode": "absolute", "steps": list(_thresholds(panel))},
                },
                "overrides": [],
            },
        }
        for number, panel in enumerate(panels)
    ]
    variable = {"name": "datasource", "type": "datasource", "query": "prometheus"}
    return {
        "title": "Kubernetes cluster health",
        "uid": "quorum-kubeadm",
        "schemaVersion": 39,
        "refresh": "15s",
        "time": {"from": "now-6h", "to": "now"},
        "templating": {"list": [variable]},
        "panels": shown,
    }
