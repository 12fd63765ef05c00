# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The facts that a reset needs about a host."""

from __future__ import annotations

from dataclasses import dataclass, field

from ..host.systemd import Unit
from .datapath import Datapath, NetworkTraces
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
    # Processes in pods, and their containerd shims.
    pod_pids: tuple[int, ...] = ()
    shim_pids: tuple[int, ...] = ()


@dataclass(frozen=True)
class NetworkFacts:
    """The network state that Kubernetes, the pod network and keepalived have created."""

    vip_address: str = ""
    # (interface, address with prefix) to remove.
    vip: tuple[tuple[str, str], ...] = ()
    links: tuple[str, ...] = ()
    netns: tuple[str, ...] = ()
    # (iptables binary, chain).
    chains: tuple[tuple[str, str], ...] = ()
    nft_tables: tuple[str, ...] = ()
    ipvs: tuple[str, ...] = ()
    networks: tuple[str, ...] = NETWORKS
    # The steps that close the firewall ports that this collection opened.
    firewall: tuple[str, ...] = ()
    evidence: NetworkTraces = field(default_factory=NetworkTraces)
    datapath: Datapath = field(default_factory=Datapath)


@dataclass(frozen=True)
class DiskFacts:
    """The files and mounts that a reset removes."""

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
    """The parts of backups, monitoring and package credentials that a reset removes."""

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
    # Items that look related but are kept, each with the reason.
    left_alone: tuple[str, ...] = ()
    services: ServiceFacts = field(default_factory=ServiceFacts)
    # Keys, credentials and cluster data that a reset keeps, apart from renamed etcd data.
    sensitive: tuple[str, ...] = ()
    # Backup directories to record before their configuration is removed.
    backup_dirs: tuple[str, ...] = ()
