# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes this host's metrics. It runs every few minutes, so they reflect a renewal by any tool."""

from __future__ import annotations

import argparse
import sys
from collections.abc import Mapping, Sequence

from ..backup.status import FILE as BACKUP_STATUS
from ..backup.status import METRICS as BACKUP_METRICS
from ..backup.status import metrics as backup_metrics
from ..backup.status import parse_status
from ..certificates.certificate import metrics as certificate_metrics
from ..certificates.inventory import certificate_locations
from ..certificates.read import read_certificates
from ..certificates.timer_report import REPORT_METRICS
from ..common.http_client import probe
from ..common.machine_roles import MONITOR
from ..common.paths import HAPROXY_SOCKET
from ..errors import KubeadmError
from ..host.host import Host
from ..host.kubernetes import read_ca_rotation
from ..host.systemd import read_units
from ..kubeadm.host import KubeadmHost
from ..kubeadm.run import read_marker
from ..kubeadm.static_pod_host import StaticPodHost
from ..kubeadm.static_pods_hold import StaticPodStatus
from ..load_balancer.haproxy_servers import BackendServer, read_servers
from ..load_balancer.haproxy_socket import AdminSocket
from ..reset.origin import read_haproxy
from .host_status import (
    CONFIG_PATH,
    FILE,
    HostMetricsConfig,
    certificate_statuses,
    host_metrics,
    parse_config,
    prometheus_metric,
    proxy_metrics,
    rotation_metric,
)
from .jobs import PROMETHEUS_PORT

STATE_DIR = "/var/lib/quorum-kubeadm"
UNITS = ["quorum-kubeadm-certificates.service"]
PORT_SECONDS = 3.0
PROMETHEUS_UNIT = "quorum-kubeadm-prometheus.service"


def prometheus_ready(host: KubeadmHost, roles: Sequence[str], port: int = PROMETHEUS_PORT) -> bool | None:
    """None unless this host is a monitor on which the collection runs Prometheus."""
    if MONITOR not in roles or read_units(host, [PROMETHEUS_UNIT])[PROMETHEUS_UNIT].enabled != "enabled":
        return None
    return probe(f"http://127.0.0.1:{port}/-/ready", PORT_SECONDS)[0] == 200


def proxy_servers(host: Host) -> dict[str, BackendServer] | None:
    """None unless this host has a local proxy. Empty if that does not respond."""
    if not (read_haproxy(host) or {}).get("local_port"):
        return None
    try:
        return read_servers(AdminSocket(host.real(HAPROXY_SOCKET)), "kube_api")
    except KubeadmError:
        return {}


def collect(host: KubeadmHost, config: HostMetricsConfig) -> Mapping[str, str]:
    """The files for node_exporter, by name."""
    locations = certificate_locations(config.roles, config.api_port)
    certificates = certificate_statuses(locations, read_certificates(host, locations, config.address, PORT_SECONDS))
    pods = StaticPodHost()
    stopped = StaticPodStatus(pods.manifests(), pods.saved_manifests(), ()).stopped
    units = {unit.name: unit.active == "failed" for unit in read_units(host, UNITS).values() if unit.load == "loaded"}
    backups = parse_status(host.read_text(f"{STATE_DIR}/{BACKUP_STATUS}"))
    return {
        REPORT_METRICS: certificate_metrics(certificates),
        FILE: host_metrics(certificates, read_marker(host), stopped, units)
        + rotation_metric(read_ca_rotation(host))
        + proxy_metrics(proxy_servers(host))
        + prometheus_metric(prometheus_ready(host, config.roles)),
        **({BACKUP_METRICS: backup_metrics(backups)} if backups else {}),
    }


def main(argv: Sequence[str] | None = None) -> int:
    parser = argparse.ArgumentParser(prog="quorum-kubeadm-host-metrics", description=__doc__)
    parser.add_argument("--config", default=CONFIG_PATH, help="the host's configuration")
    args = parser.parse_args(argv)
    host = KubeadmHost()
    try:
        config = parse_config(host.read_text(args.config), args.config)
        for name, text in collect(host, config).items():
            # The files are world-readable because node_exporter runs as its own user.
            host.write(f"{config.directory}/{name}", text, 0o644)
    except (KubeadmError, OSError) as exc:
        sys.stderr.write(f"{exc}\n")
        return 1
    return 0


if __name__ == "__main__":
    raise SystemExit(main())
