# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check whether the cluster's DNS would survive the loss of a node."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..common.next_steps import CONTROLLER, NextStep, Shell
from ..common.report_rows import Row
from ..kube.node import Node
from ..kube.spread import has_other, replicas, single_node

PODS = "/api/v1/namespaces/kube-system/pods?labelSelector=k8s-app%3Dkube-dns"
RESTART = NextStep(Shell("kubectl -n kube-system rollout restart deployment coredns", CONTROLLER))


def check_dns(pods: Sequence[Mapping[str, Any]], nodes: Sequence[Node]) -> list[Row]:
    """Warn if all CoreDNS pods share one node although another is available."""
    node = single_node(pods)
    if not node or not has_other(nodes, node):
        return []
    found = f"all {len(replicas(pods))} pods run on {node}: if this node fails, DNS is down for minutes"
    return [Row("dns", "CoreDNS", "warn", found, NextStep("Spread them: ", RESTART))]
