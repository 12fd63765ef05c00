# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Convert the API's objects to the plain values that cluster_info returns."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from datetime import datetime
from typing import Any

from ..common.cluster_result import ApiNodeResult
from ..common.times import format_time
from ..common.yaml_source import load_yaml
from ..errors import InputError
from . import bootstrap_tokens as tokens
from .drain_plan import CORDON_ANNOTATION, Pod
from .node import EXCLUSION_ANNOTATION, read_node

Object = Mapping[str, Any]
KUBEADM_CONFIG = "/api/v1/namespaces/kube-system/configmaps/kubeadm-config"
_CONTROL_PLANE = "node-role.kubernetes.io/control-plane"


def node(obj: Object) -> ApiNodeResult:
    parsed = read_node(obj)
    metadata, spec, status = obj["metadata"], obj.get("spec") or {}, obj.get("status") or {}
    labels = metadata.get("labels") or {}
    return {
        "name": parsed.name,
        "role": "control_plane" if _CONTROL_PLANE in labels else "worker",
        "ready": parsed.ready,
        "created": str(metadata.get("creationTimestamp") or ""),
        "kubelet_version": parsed.version.lstrip("v"),
        "runtime": str((status.get("nodeInfo") or {}).get("containerRuntimeVersion") or ""),
        "addresses": [{"type": entry["type"], "address": entry["address"]} for entry in status.get("addresses") or []],
        "zone": parsed.zone,
        "labels": dict(labels),
        "taints": [
            {"key": taint["key"], "value": taint.get("value", ""), "effect": taint["effect"]}
            for taint in spec.get("taints") or []
        ],
        "unschedulable": parsed.cordoned,
        "cordoned": not {CORDON_ANNOTATION, EXCLUSION_ANNOTATION}.isdisjoint(metadata.get("annotations") or {}),
        "conditions": {entry["type"]: _condition(entry) for entry in status.get("conditions") or []},
    }


def _condition(entry: Object) -> dict[str, str]:
    keys = {"status": "status", "reason": "reason", "message": "message", "since": "lastTransitionTime"}
    return {key: str(entry.get(field) or "") for key, field in keys.items()}


def unmanaged_pods(objects: Iterable[Object]) -> list[str]:
    """The pods on nodes that nothing would recreate."""
    pods = (Pod.parse(obj) for obj in objects if obj["spec"].get("nodeName"))
    return sorted(pod.title for pod in pods if not (pod.controller or pod.mirror or pod.finished or pod.terminating))


def bootstrap_tokens(secrets: Iterable[Object], now: datetime) -> list[dict[str, Any]]:
    """List token IDs and expiry times, never the secrets. Like the API server, this skips malformed Secrets."""
    found = []
    for secret in secrets:
        try:
            token = tokens.from_secret(secret)
        except InputError:
            continue
        expires = format_time(token.expires) if token.expires else ""
        public = {"token_id": token.token_id, "expires": expires, "description": token.description}
        found.append({**public, "expired": token.expired(now), "usages": list(token.usages)})
    return sorted(found, key=lambda entry: str(entry["token_id"]))


def cluster_configuration(config_map: Object | None) -> dict[str, Any] | None:
    """Parse the ClusterConfiguration in the kubeadm-config ConfigMap. Returns None if it is missing or unreadable."""
    text = ((config_map or {}).get("data") or {}).get("ClusterConfiguration")
    try:
        value = load_yaml(text) if text else None
    except ValueError:
        return None
    return value if isinstance(value, dict) else None
