# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse Node objects."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from .workloads import LABEL

FINISHED_PHASES = ("Succeeded", "Failed")
UNINITIALIZED = "node.cloudprovider.kubernetes.io/uninitialized"
ZONE_LABEL = "topology.kubernetes.io/zone"
# This marks nodes that a drain has excluded from load balancers. A label that anyone else has set stays.
EXCLUSION_ANNOTATION = "quorum.kubeadm/excluded-from-load-balancers"


@dataclass(frozen=True)
class Node:
    """The parts of a Node object that this collection needs."""

    name: str
    ready: bool
    # The kubelet's version as it reports it: v1.36.3. Empty when it is not known.
    version: str
    # Why it is not Ready.
    reason: str = ""
    zone: str = ""
    # The first InternalIP.
    address: str = ""
    cordoned: bool = False
    # Time of the kubelet's last report, in the API's format.
    heartbeat: str = ""
    # Whether a drain has excluded it from load balancers.
    excluded: bool = False
    # Whether it waits for a cloud controller manager.
    uninitialized: bool = False


def read_node(raw: Mapping[str, Any]) -> Node:
    """Parse a Node object. Missing values are empty."""
    meta, status = raw.get("metadata") or {}, raw.get("status") or {}
    ready = condition(raw, "Ready")
    addresses = {entry.get("type"): entry.get("address", "") for entry in reversed(status.get("addresses") or [])}
    return Node(
        name=str(meta.get("name", "")),
        ready=is_ready(raw),
        version=str((status.get("nodeInfo") or {}).get("kubeletVersion") or ""),
        reason=str(ready.get("message") or ready.get("reason") or "the kubelet has not reported"),
        zone=str((meta.get("labels") or {}).get(ZONE_LABEL, "")),
        address=str(addresses.get("InternalIP", "")),
        cordoned=bool((raw.get("spec") or {}).get("unschedulable")),
        uninitialized=any(one.get("key") == UNINITIALIZED for one in (raw.get("spec") or {}).get("taints") or ()),
        heartbeat=str(ready.get("lastHeartbeatTime") or ""),
        excluded=EXCLUSION_ANNOTATION in (meta.get("annotations") or {}) and LABEL in (meta.get("labels") or {}),
    )


def condition(raw: Mapping[str, Any], kind: str) -> Mapping[str, Any]:
    """A node's or pod's condition of this type; empty when it has none."""
    found: Mapping[str, Any] = {}
    for entry in (raw.get("status") or {}).get("conditions") or []:
        if entry.get("type") == kind:
            found = entry
    return found


def is_ready(raw: Mapping[str, Any]) -> bool:
    return condition(raw, "Ready").get("status") == "True"


def is_finished(pod: Mapping[str, Any]) -> bool:
    """A graceful node shutdown leaves a Deployment's pods in one of these phases, next to their replacements."""
    return (pod.get("status") or {}).get("phase") in FINISHED_PHASES


def replicas(pods: Iterable[Mapping[str, Any]]) -> list[Mapping[str, Any]]:
    """The pods that their controller counts: neither terminating nor finished."""
    return [pod for pod in pods if not (is_finished(pod) or (pod.get("metadata") or {}).get("deletionTimestamp"))]
