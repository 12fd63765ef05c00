# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Predict the facts that preflight will see once replace_node has removed a machine that will rejoin. Pure.

This lets the join be checked while the machine is still in service. Facts that a reset does not affect are kept: the
operating system, packages, disks and other processes.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..common.etcd_result import etcd_of
from ..common.unchecked import mapping, rows
from ..reset.owned import LINKS

Facts = Mapping[str, Any]
_STOPPED = ("etcd", "haproxy", "kube-apiserver", "kube-controller-manager", "kube-proxy", "kube-scheduler", "kubelet")
# Linux shortens process names to 15 characters.
_PROCESSES = {*_STOPPED, *(name[:15] for name in _STOPPED)}
_REMOVED = ("backups", "etcd", "receipts", "running", "units")
_KEPT_OF_KUBERNETES = ("api", "busy", "containerd_version", "kubelet_version", "runc_version")


def after_removal(nodes: Mapping[str, Facts], name: str) -> dict[str, Facts]:
    """nodes: `node` of node_info by host. name: the machine that leaves etcd and is reset."""
    return {host: _reset(facts) if host == name else _without_member(facts, name) for host, facts in nodes.items()}


def _reset(facts: Facts) -> Facts:
    kubernetes = mapping(facts.get("kubernetes"))
    return {
        **{key: value for key, value in facts.items() if key not in _REMOVED},
        "kubernetes": {key: kubernetes[key] for key in _KEPT_OF_KUBERNETES if key in kubernetes},
        "listening": [row for row in rows(facts.get("listening")) if row.get("process") not in _PROCESSES],
        "addresses": [row for row in rows(facts.get("addresses")) if row.get("interface") not in LINKS],
        "delivered": {**mapping(facts.get("delivered")), "kubelet_args": {}},
    }


def _without_member(facts: Facts, name: str) -> Facts:
    status = etcd_of(facts.get("etcd"))
    if not status:
        return facts
    members = [member for member in rows(status.get("members")) if member.get("name") != name]
    return {**facts, "etcd": {"etcd": {**status, "members": members}}}
