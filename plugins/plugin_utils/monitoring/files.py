# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Assembles the files that a monitor needs."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.config import prometheus_config
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.jobs import (
    JOBS,
    MONITORS,
    MonitoredCluster,
    targets,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.monitoring.panels import grafana_dashboard, panels_for
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.monitoring.rules import rules
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.pages.dashboard import console_page


def monitor_files(cluster: MonitoredCluster, monitor: str) -> Iterator[tuple[str, Any]]:
    """Yield the name and content of each file. The content is text, or data to serialize as YAML or JSON."""
    yield "prometheus.yml", prometheus_config(cluster, monitor)
    # The rules are parsed instead of copied, so that a new comment in the source does not restart Prometheus.
    yield "rules.yml", rules()
    for job in JOBS:
        if job.name != MONITORS:
            yield f"targets/{job.name}.yml", targets(job, cluster)
    panels = panels_for(vip=bool(cluster.vip), local_proxies=cluster.local_proxies)
    yield "consoles/index.html", console_page(panels)
    yield "grafana.json", grafana_dashboard(panels)
