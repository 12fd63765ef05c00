# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that nodes which are Ready also accept pods. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ..common.next_steps import CONTROLLER, OR, Manual, NextStep, Playbook, Shell, Wait
from ..common.report_rows import Row, names
from ..kube.node import is_ready
from .causes import suspect
from .checks import PATIENCE_SECONDS, SHORT_PATIENCE_SECONDS
from .repairs import free_space

Object = Mapping[str, Any]
CHECK = "node conditions"
# The conditions of node-problem-detector. Other tools add conditions that are true on a healthy node.
DETECTED = re.compile("Deadlock|Read[Oo]nly|Unhealthy|Frequent|Corrupt|Problem")
CONTROL_PLANE_TAINT = "node-role.kubernetes.io/control-plane"
CLEARS = NextStep(". The kubelet clears the condition later: ", Wait(seconds=300))


def _pressure_step(kind: str, node: str) -> NextStep:
    if kind == "DiskPressure":
        return NextStep(free_space("/var", node), CLEARS)
    order = "rss" if kind == "MemoryPressure" else "nlwp"
    largest = Shell(f"ps -eo {order},pid,comm --sort=-{order} | head", node)
    return NextStep(f"On {node}, find the largest processes with ", largest, ", and ", Manual("stop them"), CLEARS)


def check_conditions(node: Object) -> Iterator[Row]:
    """Kubernetes taints a node with one of its own conditions, so no new pod is scheduled there."""
    name = node["metadata"]["name"]
    for entry in (node.get("status") or {}).get("conditions") or ():
        if entry.get("status") != "True":
            continue
        kind = entry["type"]
        found = f"{kind}: {entry.get('message') or entry.get('reason')}"
        reboot = Playbook("reboot", nodes=name)
        if kind in ("DiskPressure", "MemoryPressure", "PIDPressure"):
            yield Row(CHECK, name, "fail", found, _pressure_step(kind, name), SHORT_PATIENCE_SECONDS)
        elif kind == "NetworkUnavailable" and is_ready(node):
            step = NextStep(f"Restart the pod network's agent on {name}", OR, ", or run ", reboot)
            yield Row(CHECK, name, "fail", found, step, PATIENCE_SECONDS)
        elif DETECTED.search(kind):
            yield suspect(CHECK, name, found, NextStep("Read ", Shell("journalctl -k", name), ", then run ", reboot))


def check_capacity(nodes: Sequence[Object]) -> Iterator[Row]:
    """A cordoned node is normal during maintenance, unless no other one is left for workloads."""
    workers = [
        node
        for node in nodes
        if not any(taint["key"] == CONTROL_PLANE_TAINT for taint in (node.get("spec") or {}).get("taints") or ())
    ]
    if workers and all((node.get("spec") or {}).get("unschedulable") for node in workers):
        cordoned = [node["metadata"]["name"] for node in workers]
        step = NextStep("When its maintenance is over: ", Shell(f"kubectl uncordon {cordoned[0]}", CONTROLLER))
        yield Row("capacity", names(cordoned), "fail", "every node that runs workloads is cordoned", step)
