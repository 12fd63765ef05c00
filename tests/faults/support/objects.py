# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the Kubernetes objects that campaigns apply."""

from __future__ import annotations

from typing import Any

Object = dict[str, Any]


def api_object(api_version: str, kind: str, name: str, namespace: str = "", **fields: Any) -> Object:
    metadata = {"name": name, **({"namespace": namespace} if namespace else {})}
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, **fields}


def pod_controller(kind: str, name: str, pod: Object, namespace: str = "", **spec: Any) -> Object:
    """A Deployment or a DaemonSet whose pods have this spec, and its name in the label `app`."""
    labels = {"app": name}
    spec |= {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
    return api_object("apps/v1", kind, name, namespace, spec=spec)


def autoscaled(name: str, container: Object, metric: Object, most: int, namespace: str = "") -> list[Object]:
    """A Deployment, and an autoscaler that also scales it down without a delay."""
    pod = {"containers": [container], "terminationGracePeriodSeconds": 1}
    spec = {
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": name},
        "maxReplicas": most,
        "metrics": [metric],
        "behavior": {"scaleDown": {"stabilizationWindowSeconds": 0}},
    }
    scaler = api_object("autoscaling/v2", "HorizontalPodAutoscaler", name, namespace, spec=spec)
    return [pod_controller("Deployment", name, pod, namespace), scaler]
