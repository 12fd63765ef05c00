# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report nodes that wait for a cloud controller manager. Until it removes their taint, almost no pod is scheduled."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..common.next_steps import OR, NextStep, SetVariable
from ..common.report_rows import Row, names
from ..kube.node import UNINITIALIZED, Node, replicas
from .checks import SHORT_PATIENCE_SECONDS

CLOUD_CHECK = "cloud provider"
STEP = NextStep(
    SetVariable("kube_addons").saying(
        "Install your provider's cloud controller manager, as an entry of kube_addons with provides: [cloud-provider]"
    ),
    OR,
    ". If it is installed, read its log",
)


def blocks_dns(nodes: Sequence[Node], dns_pods: Sequence[Mapping[str, Any]]) -> bool:
    """Whether the taint is why no CoreDNS pod has a node."""
    is_scheduled = any((pod.get("spec") or {}).get("nodeName") for pod in replicas(dns_pods))
    return any(node.uninitialized for node in nodes) and not is_scheduled


def check_cloud_provider(nodes: Sequence[Node], dns_pods: Sequence[Mapping[str, Any]]) -> list[Row]:
    """Only a warning, because a later play may install the controller. One that has just started needs a moment."""
    waiting = [node.name for node in nodes if node.uninitialized]
    if not waiting:
        return []
    found = f"no cloud controller manager has removed the taint {UNINITIALIZED}"
    if blocks_dns(nodes, dns_pods):
        found += ", so CoreDNS cannot start, and DNS and the pod network were not tested"
    return [Row(CLOUD_CHECK, names(waiting), "warn", found, STEP, SHORT_PATIENCE_SECONDS)]
