# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The configuration of Prometheus and Alertmanager on a monitor, as files. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from .alerts import NONE, PAGE, TICKET, rules
from .console import console_page
from .jobs import ALERTMANAGER_PORT, JOBS, MONITORS, MonitoredCluster, scrape_configs, targets
from .panels import grafana_dashboard

SCRAPE_SECONDS = 15
# Alerts stay on the dashboard if nobody is told.
NOBODY = "dashboard"
SEVERITIES = (PAGE, TICKET, NONE)
SAME_CLUSTER, SAME_HOST = ("cluster",), ("cluster", "instance")
# What follows from another alert is not sent: the cause, what follows, and the labels that both share.
# A ticket never hides a page, because nobody reads it at night.
INHIBITIONS = (
    ("MachineDown", f'severity="{TICKET}"', SAME_HOST),
    ("EtcdQuorumLost", 'alertname=~"Api.*|EtcdNoToleranceLeft|NobodyLeads|.*NotReady"', SAME_CLUSTER),
    # Kubelets and controllers ask the API whether the monitor may read them; on a control plane, its own server.
    ("EtcdQuorumLost|ApiUnavailable", 'alertname=~"KubeletDown|ControllerDown"', SAME_CLUSTER),
    ("ApiServerDown", 'alertname=~"KubeletDown|ControllerDown"', SAME_HOST),
    # The API server of a control plane has no other etcd than the member beside it.
    ("EtcdMemberDown", 'alertname=~"ApiServerOutOfService|KubeletDown|ControllerDown"', SAME_HOST),
    ("ManyNodesNotReady", 'alertname="NodesNotReady"', SAME_CLUSTER),
    ("EtcdAlmostFull", 'alertname="EtcdSpace"', SAME_HOST),
    ("CertificateEndsSoon", 'alertname="CertificateEnds"', (*SAME_HOST, "name")),
)


def prometheus_config(cluster: MonitoredCluster, monitor: str) -> dict[str, Any]:
    """Names are relative to the file. Both monitors have the same labels, so their alerts are the same."""
    local = {"targets": [f"127.0.0.1:{ALERTMANAGER_PORT}"]}
    return {
        "global": {"scrape_interval": f"{SCRAPE_SECONDS}s", "evaluation_interval": f"{SCRAPE_SECONDS}s"},
        "rule_files": ["rules.yml"],
        "alerting": {"alertmanagers": [{"static_configs": [local]}]},
        "scrape_configs": list(scrape_configs(cluster, monitor)),
    }


def alertmanager_config(receivers: Mapping[str, Mapping[str, Any]]) -> dict[str, Any]:
    """receivers: those of Alertmanager, by severity."""
    chosen = [severity for severity in SEVERITIES if receivers.get(severity)]
    quick = {"group_wait": "0s", "group_interval": "1m", "repeat_interval": "5m"}
    routes = [
        {"matchers": [f'severity="{severity}"'], "receiver": severity, **(quick if severity == NONE else {})}
        for severity in chosen
    ]
    return {
        "route": {
            "receiver": NOBODY,
            "group_by": ["cluster", "alertname"],
            "group_wait": "30s",
            "group_interval": "5m",
            "repeat_interval": "12h",
            "routes": routes,
        },
        "receivers": [{"name": NOBODY}, *({**receivers[severity], "name": severity} for severity in chosen)],
        "inhibit_rules": [_inhibit(*rule) for rule in INHIBITIONS],
    }


def _inhibit(causes: str, target: str, equal: tuple[str, ...]) -> dict[str, Any]:
    return {"source_matchers": [f'alertname=~"{causes}"'], "target_matchers": [target], "equal": list(equal)}


def monitor_files(cluster: MonitoredCluster, monitor: str) -> Iterator[tuple[str, Any]]:
    """Name and content of every file: text, or data for YAML and JSON. A Prometheus of others can use them as well."""
    yield "prometheus.yml", prometheus_config(cluster, monitor)
    yield "rules.yml", rules()
    for job in JOBS:
        if job.name != MONITORS:
            yield f"targets/{job.name}.yml", targets(job, cluster)
    yield "consoles/index.html", console_page()
    yield "grafana.json", grafana_dashboard()
