# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the files, units and accounts of backups, monitoring, the packet filter and package logins. Changes nothing.

These files do not prove which tool set up Kubernetes: the roles can also be used on hosts of other clusters.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass

from ..common.paths import PACKET_FILTER, PACKET_FILTER_DROP_IN
from ..host.host import Host
from ..host.source_files import APT_AUTH, APT_SETTINGS, APT_SOURCE, DNF_SOURCE
from ..host.systemd import read_units
from . import owned
from .facts import ServiceFacts

UNIT_DIR, ETC, LIB = "/etc/systemd/system", "/etc/quorum-kubeadm", "/usr/local/lib/quorum-kubeadm"
BACKUP_CONFIG = f"{ETC}/etcd-backup.json"
SSHD_DROP_IN = "/etc/ssh/sshd_config.d/60-quorum-kubeadm-etcd-backup.conf"
SSHD_UNITS = ("ssh.service", "sshd.service")
RECEIVED_BACKUPS = "/var/lib/etcd-backup/sets"
MONITOR_DATA = ("/var/lib/quorum-kubeadm-prometheus", "/var/lib/quorum-kubeadm-alertmanager")
# The comment in /etc/passwd of the accounts that this collection has created.
ACCOUNT_COMMENT = "quorum.kubeadm"
RELAYS = ("etcd", "controller-manager", "scheduler", "haproxy")

PASSWORD = re.compile(r"^(?:proxy_)?password=|://[^/\s]+@", re.MULTILINE)


@dataclass(frozen=True)
class Service:
    # In the order in which they are stopped, without the prefix quorum-kubeadm-.
    units: tuple[str, ...]
    files: tuple[str, ...] = ()
    trees: tuple[str, ...] = ()
    account: str = ""

    @property
    def unit_names(self) -> list[str]:
        return [f"quorum-kubeadm-{name}" for name in self.units]


BACKUPS = Service(
    units=("etcd-backup.timer", "etcd-backup.service"),
    files=(
        f"{ETC}/etcd-backup.keys",
        f"{ETC}/etcd-backup.peers",
        f"{ETC}/etcd-backup-key",
        f"{ETC}/etcd-backup-key.pub",
        BACKUP_CONFIG,
        SSHD_DROP_IN,
        f"{LIB}/etcd-backup.pyz",
        "/var/lib/quorum-kubeadm/etcd-backup.json",
    ),
    account="etcd-backup",
)
MONITOR = Service(
    units=(
        *(f"thanos-{name}.service" for name in ("compact", "query", "store", "sidecar")),
        "prometheus.service",
        "alertmanager.service",
    ),
    files=tuple(f"{UNIT_DIR}/nftables.service.d/quorum-kubeadm-{name}.conf" for name in ("alertmanager", "thanos")),
    trees=(f"{ETC}/monitoring", f"{LIB}/thanos", "/var/cache/quorum-kubeadm-thanos"),
)
EXPORTERS = Service(
    units=(
        "host-metrics.timer",
        "host-metrics.service",
        "addon-metrics.timer",
        "addon-metrics.service",
        "node-exporter.service",
        *(f"metrics-{name}.{kind}" for kind in ("socket", "service") for name in RELAYS),
    ),
    files=(f"{ETC}/host-metrics.json", f"{LIB}/host-metrics.pyz", f"{LIB}/addon-metrics.pyz"),
    trees=("/var/lib/quorum-kubeadm-metrics",),
    account="kube-monitor",
)
FILTER = Service(units=("filter.timer", "filter.service"), files=(PACKET_FILTER_DROP_IN, PACKET_FILTER))
ALL = (BACKUPS, MONITOR, EXPORTERS, FILTER)
# Files that stay on disk and are owned by one of the accounts.
ACCOUNT_DATA = {BACKUPS.account: (RECEIVED_BACKUPS,), EXPORTERS.account: MONITOR_DATA}


def read_services(host: Host, services: Sequence[Service], more_files: Sequence[str] = ()) -> ServiceFacts:
    """The parts of these services that exist on the host."""
    names = [name for service in services for name in service.unit_names]
    installed = [name for name in names if _is_marked(host, f"{UNIT_DIR}/{name}")]
    files = [path for service in services for path in service.files]
    return ServiceFacts(
        units=read_units(host, installed),
        files=tuple(filter(host.exists, (*more_files, *files, *(f"{UNIT_DIR}/{name}" for name in installed)))),
        trees=tuple(path for service in services for path in service.trees if host.exists(path)),
        accounts=tuple(service.account for service in services if service.account in owned_accounts(host)),
    )


def _is_marked(host: Host, path: str) -> bool:
    return owned.is_marked(host.read_text(path, owned.MARK_WITHIN_BYTES))


def owned_accounts(host: Host) -> set[str]:
    entries = [line.split(":") for line in (host.read_text("/etc/passwd") or "").splitlines()]
    return {entry[0] for entry in entries if entry[4:5] == [ACCOUNT_COMMENT]}


def package_logins(host: Host) -> list[str]:
    """Files with a password for the package repository or its proxy.

    The repository is removed with its credentials, because every package index update would fail otherwise.
    """
    apt = host.exists(APT_AUTH) or PASSWORD.search(host.read_text(APT_SOURCE) or "")
    dnf = PASSWORD.search(host.read_text(DNF_SOURCE) or "")
    return [*((APT_SOURCE, APT_SETTINGS, APT_AUTH) if apt else ()), *((DNF_SOURCE,) if dnf else ())]
