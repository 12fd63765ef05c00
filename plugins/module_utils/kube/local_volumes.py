# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the bound PersistentVolumes whose data is stored only on certain nodes."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any

from ..common.cluster_result import ClusterResult
from .label_selectors import satisfies

Object = Mapping[str, Any]
Labels = Mapping[str, str]
# Takes an API path and a query, and returns the objects.
ListObjects = Callable[[str, Mapping[str, str]], Sequence[Object]]
# A network disk is tied to its zone. It survives the node, even if no other node is in that zone.
FAILURE_DOMAIN = re.compile(r"zone|region", re.IGNORECASE)
HOSTNAME = "kubernetes.io/hostname"


def read_local_volumes(
    list_objects: ListObjects, nodes: Mapping[str, Labels], names: Collection[str]
) -> list[dict[str, Any]]:
    """List the volumes that would be lost with the named nodes. `nodes` holds the labels of every node."""
    volumes = list_objects("/api/v1/persistentvolumes", {})
    bound = [volume for volume in volumes if (volume.get("status") or {}).get("phase") == "Bound"]
    # A hostPath volume needs no node affinity. Its data is then wherever its pod runs.
    floating = [volume for volume in bound if "hostPath" in volume["spec"] and not _terms(volume)]
    claims_by_node = {}
    if floating:
        for name in names:
            pods = list_objects("/api/v1/pods", {"fieldSelector": f"spec.nodeName={name}"})
            claims_by_node[name] = _claims(pods)
    lost = []
    for volume in floating:
        if holders := [name for name in names if _claim(volume) in claims_by_node[name]]:
            lost.append(_describe(volume, holders))
    for volume in bound:
        if holders := pinned_to(volume, nodes, names):
            lost.append(_describe(volume, holders))
    return sorted(lost, key=lambda volume: volume["claim"])


def read_ceph_osds(list_objects: ListObjects, nodes: Mapping[str, Labels], names: Collection[str]) -> ClusterResult:
    """Find Rook's OSDs on the nodes' disks, which have no PersistentVolume. Returns two results of cluster_info."""
    by_hostname = {labels.get(HOSTNAME, name): name for name, labels in nodes.items()}
    osds: dict[str, list[str]] = {}
    ready: dict[str, bool] = {}
    for osd in list_objects("/apis/apps/v1/deployments", {"labelSelector": "app=rook-ceph-osd"}):
        if hostname := (osd["spec"]["template"]["spec"].get("nodeSelector") or {}).get(HOSTNAME):
            node = by_hostname.get(hostname, hostname)
            osds.setdefault(node, []).append(f"{osd['metadata']['namespace']}/{osd['metadata']['name']}")
            ready[node] = ready.get(node, True) and bool((osd.get("status") or {}).get("readyReplicas"))
    return {"ceph_osds": {name: osds[name] for name in names if name in osds}, "ceph_nodes": ready}


def pinned_to(volume: Object, nodes: Mapping[str, Labels], names: Collection[str]) -> list[str]:
    """Return the named nodes that hold the volume's data, or none if a remaining node has it too."""
    terms = _terms(volume)
    is_on_host = "local" in volume["spec"] or "hostPath" in volume["spec"]
    if not is_on_host and all(_is_zonal(term) for term in terms):
        return []
    holders = {name for name, labels in nodes.items() if any(_admits(term, name, labels) for term in terms)}
    if not holders <= set(names):
        return []
    # A deleted Node has no labels, and a dead or rebuilt one may lack its CSI driver's, so also compare by name.
    return sorted(holders | {name for name in names if any(_mentions(term, name) for term in terms)})


def _terms(volume: Object) -> list[Object]:
    return list(((volume["spec"].get("nodeAffinity") or {}).get("required") or {}).get("nodeSelectorTerms") or [])


def _rules(term: Object) -> list[Object]:
    return [*(term.get("matchExpressions") or []), *(term.get("matchFields") or [])]


def _is_zonal(term: Object) -> bool:
    return all(rule["operator"] != "In" or FAILURE_DOMAIN.search(rule["key"]) for rule in _rules(term))


def _admits(term: Object, name: str, labels: Labels) -> bool:
    rules = _rules(term)
    return bool(rules) and all(satisfies(rule, {**labels, "metadata.name": name}) for rule in rules)


def _mentions(term: Object, name: str) -> bool:
    return any(rule["operator"] == "In" and name in rule["values"] for rule in _rules(term))


def _claim(volume: Object) -> str:
    claim = volume["spec"].get("claimRef") or {}
    return f"{claim.get('namespace')}/{claim.get('name')}"


def _claims(pods: Sequence[Object]) -> set[str]:
    return {
        f"{pod['metadata']['namespace']}/{volume['persistentVolumeClaim']['claimName']}"
        for pod in pods
        for volume in pod["spec"].get("volumes") or []
        if "persistentVolumeClaim" in volume
    }


def _describe(volume: Object, holders: list[str]) -> dict[str, Any]:
    spec = volume["spec"]
    sources = [f"{kind} {spec[kind]['path']}" for kind in ("local", "hostPath") if kind in spec]
    sources += [f"CSI driver {spec['csi']['driver']}"] if "csi" in spec else []
    return {
        "name": volume["metadata"]["name"],
        "claim": _claim(volume),
        "capacity": (spec.get("capacity") or {}).get("storage", ""),
        "source": sources[0] if sources else "node affinity",
        "nodes": holders,
    }
