# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Spread pods that all run on one node, which makes that node a single point of failure.

Kubernetes never moves a running pod, so pods that started on a single-node cluster stay there when other nodes join.
"""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ..common import polling
from .client import KubeApi, node_path
from .drain_plan import Pod
from .eviction import evict_pod
from .node import Node, read_node, replicas
from .pod_templates import label_selector

Object = Mapping[str, Any]
POLL_SECONDS = 1.0


def single_node(pods: Sequence[Object]) -> str:
    """Return the node that runs all of these pods, or "" if there are several nodes or fewer than two pods."""
    nodes = [str((pod.get("spec") or {}).get("nodeName") or "") for pod in replicas(pods)]
    return nodes[0] if len(nodes) > 1 and len(set(nodes)) == 1 else ""


def has_other(nodes: Sequence[Node], than: str) -> bool:
    """Whether another node can take pods."""
    return any(node.ready and not node.cordoned and node.name != than for node in nodes)


def half(pods: Sequence[Object]) -> list[Pod]:
    """Pick at most half of the pods, so that the rest keep serving."""
    running = sorted((Pod.parse(pod) for pod in replicas(pods)), key=lambda pod: pod.name)
    return running[: len(running) // 2]


def spread(
    api: KubeApi,
    namespace: str,
    labels: Mapping[str, str],
    seconds: float,
    sleep: Callable[[float], None] = time.sleep,
) -> dict[str, Any]:
    """Evict half of the pods if all are on one node. Waits up to `seconds` for another node that can take them."""
    for _attempt in polling.attempts_with_pauses([POLL_SECONDS] * math.ceil(seconds / POLL_SECONDS), sleep):
        pods = api.list(f"/api/v1/namespaces/{namespace}/pods", {"labelSelector": label_selector(labels)})
        node = single_node(pods)
        found = bool(node) and has_other([read_node(raw) for raw in api.list(node_path())], node)
        if found or not node:
            break
    moved: list[str] = []
    refused: list[str] = []
    for pod in half(pods) if found else []:
        (refused if evict_pod(api, pod, None) else moved).append(pod.title)
    return {"changed": bool(moved), "node": node, "evicted": moved, "refused": refused}
