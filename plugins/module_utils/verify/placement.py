# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize pods that do not run only because no node has a place for them. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ..common.next_steps import CONTROLLER, Manual, NextStep, Shell
from ..kube.node import condition

Object = Mapping[str, Any]
CHECK = "capacity"
MAKE_ROOM = NextStep(
    "See the nodes' taints and allocated resources with ",
    Shell("kubectl describe nodes", CONTROLLER),
    ", and ",
    Manual("make room for the pod"),
)
# For example: "0/5 nodes are available: 2 Too many pods, 3 node(s) had untolerated taint(s). preemption: ...".
_REASONS = re.compile(r"0/\d+ nodes are available: (.*?)(?:\. |\.?$)")
# The last one is given for all other nodes if a pod names its node, as a DaemonSet's pod does.
_GENERAL = re.compile(r"untolerated taint|were unschedulable|Too many pods|Insufficient |plugin\(s\) \[NodeAffinity\]")
_SELECTOR = "Pod's node affinity/selector"


def kubelet_rejection(pod: Object) -> str:
    """Why a healthy kubelet has refused the pod, or "". A policy can give every pod a node selector."""
    status = pod.get("status") or {}
    reason = str(status.get("reason") or "")
    if reason.startswith("OutOf"):
        return f"the node is full ({reason})"
    return "the pod's node selector excludes the node" if reason == "NodeAffinity" else ""


def lack_of_room(pod: Object, *, trust_selector: bool = False) -> str:
    """The scheduler's reasons if every node is tainted, cordoned or full, and otherwise "".

    trust_selector: the pod's node selector is known to be right, so the nodes that it excludes do not count.
    """
    match = _REASONS.match(condition(pod, "PodScheduled").get("message") or "")
    if not match:
        return ""
    reasons = [reason for reason in match[1].split(", ") if not (trust_selector and _SELECTOR in reason)]
    return match[1] if all(_GENERAL.search(reason) for reason in reasons) else ""
