# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the Prometheus and Alertmanager configuration for a monitor."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ..errors import InputError
from .jobs import ALERTMANAGER_PORT, MonitoredCluster, scrape_configs
from .thanos import REPLICA_LABEL

SCRAPE_SECONDS = 15
# This receiver notifies no one. Its alerts appear only on the dashboard.
DEFAULT_RECEIVER = "dashboard"
# The values of the `severity` label in rules.yml.
PAGE, TICKET, NONE = "page", "ticket", "none"
SEVERITIES = (PAGE, TICKET, NONE)
SAME_CLUSTER, SAME_HOST = ("cluster",), ("cluster", "instance")
# Each entry names a cause, the alerts that it suppresses, and the labels that both must share.
# A ticket never suppresses a page, because tickets are not read at night.
INHIBITIONS = (
    ("MachineDown", f'severity="{TICKET}"', SAME_HOST),
    ("EtcdQuorumLost", 'alertname=~"Api.*|EtcdNoToleranceLeft|NobodyLeads|.*NotReady"', SAME_CLUSTER),
    ("EtcdQuorumLost", 'alertname="EtcdProposalsFailing"', SAME_CLUSTER),
    # Kubelets and controllers authorize scrapes through the API. On a control plane they use the local API server.
    ("EtcdQuorumLost|ApiUnavailable", 'alertname=~"KubeletDown|ControllerDown"', SAME_CLUSTER),
    ("ApiServerDown", 'alertname=~"KubeletDown|ControllerDown"', SAME_HOST),
    # With stacked etcd, an API server uses only the member on its own host.
    ("EtcdMemberDown", 'alertname=~"ApiServerOutOfService|KubeletDown|ControllerDown"', SAME_HOST),
    ("EtcdMemberDown", 'alertname=~"ApiSlow|EtcdProposalsFailing"', SAME_HOST),
    ("ManyNodesNotReady", 'alertname="NodesNotReady"', SAME_CLUSTER),
    ("EtcdAlmostFull", 'alertname="EtcdSpace"', SAME_HOST),
    ("CertificateEndsSoon", 'alertname="CertificateEnds"', (*SAME_HOST, "name")),
)


def prometheus_config(cluster: MonitoredCluster, monitor: str) -> dict[str, Any]:
    """Return prometheus.yml. Both monitors use the same labels, so Alertmanager deduplicates their alerts."""
    local = {"targets": [f"127.0.0.1:{ALERTMANAGER_PORT}"]}
    config: dict[str, Any] = {
        "global": {"scrape_interval": f"{SCRAPE_SECONDS}s", "evaluation_interval": f"{SCRAPE_SECONDS}s"},
        "rule_files": ["rules.yml", *cluster.rule_files],
        "alerting": {"alertmanagers": [{"static_configs": [local]}]},
        "scrape_configs": list(scrape_configs(cluster, monitor)),
    }
    if cluster.thanos:
        # Thanos tells the monitors apart by this label. Alertmanager must not, or it would send every alert twice.
        config["global"]["external_labels"] = {"cluster": cluster.name, REPLICA_LABEL: monitor}
        config["alerting"]["alert_relabel_configs"] = [{"action": "labeldrop", "regex": REPLICA_LABEL}]
    return config


def check_receivers(receivers: Mapping[str, Any]) -> None:
    """Refuse receivers that no alert would reach. They contain passwords, so only short plain keys are quoted."""
    for key, receiver in receivers.items():
        if key not in SEVERITIES:
            shown = key if re.fullmatch(r"[A-Za-z_-]{1,20}", str(key)) else "one of its keys"
            raise InputError(
                f"No alert has the severity {shown}, so this receiver would never be notified",
                where="kube_monitor_receivers",
                next_step=f"Use the keys {', '.join(SEVERITIES)}",
            )
        parts = {name: one for name, one in receiver.items() if name != "name"} if isinstance(receiver, Mapping) else {}
        is_valid = parts and all(
            str(name).endswith("_configs") and isinstance(one, list) for name, one in parts.items()
        )
        if receiver and not is_valid:
            raise InputError(
                f"{key} is not an Alertmanager receiver",
                where="kube_monitor_receivers",
                next_step="Write it like {webhook_configs: [{url: 'https://example.org/page'}]}",
            )


def alertmanager_config(receivers: Mapping[str, Mapping[str, Any]]) -> dict[str, Any]:
    """Return alertmanager.yml. `receivers` maps a severity to an Alertmanager receiver."""
    check_receivers(receivers)
    chosen = [severity for severity in SEVERITIES if receivers.get(severity)]
    quick = {"group_wait": "0s", "group_interval": "1m", "repeat_interval": "5m"}
    # Only a monitor's own Prometheus sees its programs. In one group, the two monitors' different alerts would replace
    # each other in the shared notification log, and be sent again every group_interval.
    separate = {"routes": [{"matchers": ['program!=""'], "group_by": [*SAME_HOST, "alertname"]}]}
    routes = [
        {"matchers": [f'severity="{severity}"'], "receiver": severity, **(quick if severity == NONE else separate)}
        for severity in chosen
    ]
    return {
        "route": {
            "receiver": DEFAULT_RECEIVER,
            "group_by": ["cluster", "alertname"],
            "group_wait": "30s",
            "group_interval": "5m",
            "repeat_interval": "12h",
            "routes": routes,
        },
        "receivers": [{"name": DEFAULT_RECEIVER}, *({**receivers[severity], "name": severity} for severity in chosen)],
        "inhibit_rules": [_inhibit(*rule) for rule in INHIBITIONS],
    }


def _inhibit(causes: str, target: str, equal: tuple[str, ...]) -> dict[str, Any]:
    return {"source_matchers": [f'alertname=~"{causes}"'], "target_matchers": [target], "equal": list(equal)}
