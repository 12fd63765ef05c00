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

# How a value is displayed: as up (1) or down, as a number, as a percentage, or as a duration.
STATE, COUNT, PERCENT, SECONDS = "state", "count", "percent", "seconds"
GRAFANA_UNITS = {STATE: "none", COUNT: "none", PERCENT: "percent", SECONDS: "s"}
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
    # VIP or PROXIES, if only clusters that have them show this panel.
    needs: str = ""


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
            "type": "stat" if panel.kind in (STATE, COUNT) else "timeseries",
            "datasource": source,
            "gridPos": {"x": number % 3 * 8, "y": number // 3 * 6, "w": 8, "h": 6},
            "targets": [{"refId": "A", "expr": panel.expression, "legendFormat": f"{{{{{panel.label}}}}}"}],
            "fieldConfig": {
                "defaults": {
                    "unit": GRAFANA_UNITS[panel.kind],
                    "noValue": panel.none or "no data",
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
