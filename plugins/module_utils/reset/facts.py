# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a reset needs to know about a host, as values."""

from __future__ import annotations

from dataclasses import dataclass, field

from ..host.systemd import Unit
from .owned import NETWORKS


@dataclass(frozen=True)
class HostIdentity:
    # Files that this collection has marked as its own.
    marked_files: tuple[str, ...] = ()
    # The names that Kubernetes and etcd know this host by.
    names: tuple[str, ...] = ()
    # The cluster's CA certificates, as kubeconfigs have them (base64 of the PEM).
    cluster_cas: tuple[str, ...] = ()


@dataclass(frozen=True)
class RuntimeFacts:
    units: dict[str, Unit] = field(default_factory=dict)
    containers: tuple[str, ...] = ()
    # containerd's namespaces in which other software has containers.
    other_namespaces: tuple[str, ...] = ()
    # Processes in pods, and containerd's shims beside them.
    pod_pids: tuple[int, ...] = ()
    shim_pids: tuple[int, ...] = ()


@dataclass(frozen=True)
class NetworkFacts:
    """What Kubernetes, the pod network and keepalived have added to the kernel's network."""

    vip_address: str = ""
    # (interface, address with prefix) to remove.
    vip: tuple[tuple[str, str], ...] = ()
    links: tuple[str, ...] = ()
    netns: tuple[str, ...] = ()
    # (program, chain).
    chains: tuple[tuple[str, str], ...] = ()
    nft_tables: tuple[str, ...] = ()
    ipvs: tuple[str, ...] = ()
    networks: tuple[str, ...] = NETWORKS
    # What closes the ports in the host's firewall that this collection has opened.
    firewall: tuple[str, ...] = ()


@dataclass(frozen=True)
class DiskFacts:
    """What a reset removes from the disk."""

    mounts: tuple[str, ...] = ()
    etcd_data: str = ""
    # etcd data that earlier resets and removals have renamed.
    archived_etcd: tuple[str, ...] = ()
    kubeconfigs: tuple[str, ...] = ()
    cni: tuple[str, ...] = ()
    files: tuple[str, ...] = ()
    trees: tuple[str, ...] = ()
    configs: tuple[str, ...] = ()
    # Directories that are removed if nothing is left in them.
    removed_if_empty: tuple[str, ...] = ()


@dataclass(frozen=True)
class ServiceFacts:
    """What a reset removes of backups, monitoring and package logins."""

    units: dict[str, Unit] = field(default_factory=dict)
    files: tuple[str, ...] = ()
    trees: tuple[str, ...] = ()
    accounts: tuple[str, ...] = ()


@dataclass(frozen=True)
class ResetFacts:
    identity: HostIdentity = field(default_factory=HostIdentity)
    runtime: RuntimeFacts = field(default_factory=RuntimeFacts)
    network: NetworkFacts = field(default_factory=NetworkFacts)
    disk: DiskFacts = field(default_factory=DiskFacts)
    # What a reset keeps although it looks related, and why.
    left_alone: tuple[str, ...] = ()
    services: ServiceFacts = field(default_factory=ServiceFacts)
    # Keys, credentials and cluster data that a reset keeps, without etcd's renamed data.
    sensitive: tuple[str, ...] = ()
    # Backup directories to record before their configuration is removed.
    backup_dirs: tuple[str, ...] = ()
