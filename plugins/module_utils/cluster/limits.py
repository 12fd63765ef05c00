# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight's thresholds and exceptions, with a parser for each value."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ..common import validators as read
from ..common.kubelet_values import kubelet_config


@dataclass(frozen=True)
class PreflightRules:
    """The defaults are those of the kube_preflight role."""

    min_memory_control_plane: int = 1700
    min_memory_worker: int = 700
    min_memory_etcd: int = 500
    min_cpus_control_plane: int = 2
    min_free: Mapping[str, int] = field(default_factory=dict)
    kubelet_config: Mapping[str, Any] = field(default_factory=lambda: kubelet_config({}))
    controller_manager_args: Mapping[str, str] = field(default_factory=dict)
    max_clock_skew: float = 2.0
    swap: str = "off"
    allow_cgroup_v1: bool = False
    allow_even: bool = False
    allow_no_lb: bool = False
    allow_unsupported_os: bool = False
    # Machines to remove from an external etcd.
    etcd_remove: list[str] = field(default_factory=list)
    # After the loss of all control planes: the one on which the cluster is restored first.
    restores: str = ""
    # The certificate of that cluster's CA, which is not on the host yet.
    restore_ca: str = ""
    # The Kubernetes version of its backup.
    restore_version: str = ""
    # Machines outside the run that await their replacement, which will configure them.
    due: list[str] = field(default_factory=list)
    # A machine that will be removed and reset before it joins again. The checks assume that this has happened.
    replaced: str = ""
    # True for change_endpoint, which applies a new endpoint instead of refusing it.
    changes_endpoint: bool = False
    # True for a switch of flannel's backend, whose tunnel is new to all nodes.
    switches_backend: bool = False


RULES: dict[str, read.Reader] = {
    "min_memory_control_plane": read.whole(1, 10**9),
    "min_memory_worker": read.whole(1, 10**9),
    "min_memory_etcd": read.whole(1, 10**9),
    "min_cpus_control_plane": read.whole(1, 10**4),
    "min_free": read.sizes,
    "kubelet_config": kubelet_config,
    "controller_manager_args": read.flags,
    "max_clock_skew": read.seconds,
    "swap": read.choice("off", "keep"),
    "allow_cgroup_v1": read.truth,
    "allow_even": read.truth,
    "allow_no_lb": read.truth,
    "allow_unsupported_os": read.truth,
    "etcd_remove": read.names,
    "restores": read.optional(read.text(read.DNS, "a host of kube_control_plane")),
    "restore_ca": str,
    "restore_version": str,
    "replaced": str,
    "due": read.names,
    "changes_endpoint": read.truth,
    "switches_backend": read.truth,
}
