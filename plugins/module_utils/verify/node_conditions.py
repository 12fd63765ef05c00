# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that nodes which are Ready also accept pods. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from ..common.next_steps import CONTROLLER, OR, Manual, NextStep, Playbook, SetVariable, Shell, Wait
from ..common.report_rows import NAMES_SHOWN, Row, names
from ..common.reversible import with_rollback
from ..kube.node import is_ready, read_node
from ..kube.node_labels import managed_settings
from .causes import suspect
from .checks import PATIENCE_SECONDS, SHORT_PATIENCE_SECONDS, SITE
from .placement import CHECK as CAPACITY
from .repairs import free_space

Object = Mapping[str, Any]
CHECK = "node conditions"
# The conditions of node-problem-detector. Other tools add conditions that are true on a healthy node.
DETECTED = re.compile("Deadlock|Read[Oo]nly|Unhealthy|Frequent|Corrupt|Problem")
CONTROL_PLANE_TAINT = "node-role.kubernetes.io/control-plane"
# Kubernetes and the pod networks set these for a condition that another check reports.
AUTOMATIC_TAINTS = ("node.kubernetes.io/", "node.cloudprovider.kubernetes.io/", "node.cilium.io/")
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


def _taints(node: Object) -> set[tuple[str, str]]:
    """The key and effect of each taint that keeps ordinary pods away."""
    return {
        (taint["key"], taint.get("effect"))
        for taint in (node.get("spec") or {}).get("taints") or ()
        if taint.get("effect") != "PreferNoSchedule" and not taint["key"].startswith(AUTOMATIC_TAINTS)
    }


def check_capacity(nodes: Sequence[Object], inventory: Collection[str]) -> Iterator[Row]:
    """A cordoned or tainted node is normal, unless no other one is left for workloads.

    The inventory's taints are intended: in a cluster of dedicated pools, every workload tolerates one.
    """
    workers = {node["metadata"]["name"]: node for node in nodes if CONTROL_PLANE_TAINT not in dict(_taints(node))}
    workers = {name: node for name, node in workers.items() if is_ready(node)} or workers
    if not all(read_node(node).cordoned or _taints(node) for node in workers.values()):
        return
    workers = {name: node for name, node in workers.items() if name in inventory}
    cordoned = [name for name, node in workers.items() if read_node(node).cordoned]
    others = {name: node for name, node in workers.items() if name not in cordoned}
    manual = {name: _taints(node) - managed_settings(node).taints for name, node in others.items()}
    found = "every node that runs workloads is cordoned"
    if cordoned:
        step = NextStep("When its maintenance is over: ", Shell(f"kubectl uncordon {cordoned[0]}", CONTROLLER))
        if others:
            yield suspect(CAPACITY, names(workers), f"{found} or tainted", step)
        else:
            yield Row(CAPACITY, names(cordoned), "fail", found, step)
    elif any(manual.values()):
        yield _tainted_row(manual, workers)


def _taint_command(node: Object, key: str, effect: str) -> str:
    taint = next(taint for taint in node["spec"]["taints"] if (taint["key"], taint.get("effect")) == (key, effect))
    value = f"={taint['value']}" if taint.get("value") else ""
    return f"kubectl taint nodes {node['metadata']['name']} {key}{value}:{effect}"


def _tainted_row(manual: Mapping[str, set[tuple[str, str]]], nodes: Mapping[str, Object]) -> Row:
    """manual: each node's taints that the inventory lacks. Different ones may be pools that were set up by hand."""
    shared = set.intersection(*manual.values())
    key, effect = min(shared or set.union(*manual.values()))
    tainted = [name for name, taints in manual.items() if (key, effect) in taints]
    remove = Shell(f"kubectl taint nodes {' '.join(tainted[:NAMES_SHOWN])} {key}:{effect}-", CONTROLLER)
    restore = Shell(" && ".join(_taint_command(nodes[name], key, effect) for name in tainted[:NAMES_SHOWN]), CONTROLLER)
    declare = SetVariable("kube_node_taints").saying("add it to kube_node_taints")
    step = NextStep(
        with_rollback(NextStep("Remove it: ", remove), restore), OR, ". If it is intended, ", declare, " and run ", SITE
    )
    found = f"every node that runs workloads is tainted, and {key}:{effect} is not from the inventory"
    return Row(CAPACITY, names(tainted), "fail" if shared else "warn", found, step, suspect=not shared)
