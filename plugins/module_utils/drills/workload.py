# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A small web server that is probed along with the API, so that pods and the pod network are measured too.

The API server proxies each request to one of its pods, which calls the Service by name. A request therefore exercises
node-to-pod traffic, DNS, the Service and pod-to-pod traffic.
"""

from __future__ import annotations

import json
import threading
import time
from typing import Any
from urllib.parse import urlencode

from ..common.next_steps import NextStep, Playbook
from ..errors import UnreachableError
from ..kube import agnhost
from .channel import ApiAccess, Channel, ProbeRequest, ProbeResponse

WORKLOAD = "workload"
NAMESPACE, NAME, PORT = "quorum-kubeadm-workload", "web", agnhost.PORT
# Two replicas remain while a node is drained.
REPLICAS = 3
# Nodes may have to pull the image, and the namespace of an earlier run may still be terminating.
START_SECONDS = 240.0
TIMEOUT, PAUSE = 5.0, 1.0
CREATED, EXISTS = 201, 409
CONTROL_PLANE_TAINT = "node-role.kubernetes.io/control-plane"
_NAMESPACES = "/api/v1/namespaces"
_QUERY = urlencode({"host": NAME, "port": 80, "request": "hostname", "protocol": "http", "tries": 1})
PATH = f"{_NAMESPACES}/{NAMESPACE}/services/http:{NAME}:80/proxy/dial?{_QUERY}"


def _pod(image: str) -> dict[str, Any]:
    labels = {"app": NAME}
    container = {
        **agnhost.container(NAME, image),
        "readinessProbe": {"httpGet": {"path": "/hostname", "port": PORT}, "periodSeconds": 2},
        # Keep serving until the pod has been removed from the Service's endpoints.
        "lifecycle": {"preStop": {"sleep": {"seconds": 5}}},
    }
    spread = {
        "maxSkew": 1,
        "topologyKey": "kubernetes.io/hostname",
        "whenUnsatisfiable": "ScheduleAnyway",
        "labelSelector": {"matchLabels": labels},
    }
    spec = {
        **agnhost.pod_spec(container),
        "terminationGracePeriodSeconds": 10,
        "tolerations": [{"key": CONTROL_PLANE_TAINT, "operator": "Exists", "effect": "NoSchedule"}],
        "topologySpreadConstraints": [spread],
    }
    return {"metadata": {"labels": labels}, "spec": spec}


def workload_objects(image: str) -> list[tuple[str, dict[str, Any]]]:
    """Each object with the path of its collection, in the order in which they are created."""
    selector = {"matchLabels": {"app": NAME}}
    space, meta = f"namespaces/{NAMESPACE}", {"name": NAME}
    labels = {"pod-security.kubernetes.io/enforce": "restricted"}
    budget = {"maxUnavailable": 1, "selector": selector}
    deployment = {"replicas": REPLICAS, "selector": selector, "template": _pod(image)}
    service = {"selector": selector["matchLabels"], "ports": [{"port": 80, "targetPort": PORT}]}
    return [
        (_NAMESPACES, {"kind": "Namespace", "apiVersion": "v1", "metadata": {"name": NAMESPACE, "labels": labels}}),
        agnhost.network_policy(NAMESPACE),
        (f"/api/v1/{space}/services", {"kind": "Service", "apiVersion": "v1", "metadata": meta, "spec": service}),
        (
            f"/apis/policy/v1/{space}/poddisruptionbudgets",
            {"kind": "PodDisruptionBudget", "apiVersion": "policy/v1", "metadata": meta, "spec": budget},
        ),
        (
            f"/apis/apps/v1/{space}/deployments",
            {"kind": "Deployment", "apiVersion": "apps/v1", "metadata": meta, "spec": deployment},
        ),
    ]


def has_served(response: ProbeResponse) -> bool:
    """Check the body, because the pod returns status 200 even if it could not reach the Service."""
    try:
        return response.ok and bool(json.loads(response.body).get("responses"))
    except (ValueError, AttributeError):
        return False


class ProbedWorkload:
    """The test workload. It exists only while the prober runs."""

    def __init__(self, access: ApiAccess, image: str) -> None:
        self._channel = Channel(access.server, access.user, TIMEOUT, kept=False)
        self._image = image

    def start(self, stop: threading.Event) -> None:
        """Create the workload and wait until it serves requests."""
        deadline = time.monotonic() + START_SECONDS
        while not (self._create() and has_served(self._channel.send(ProbeRequest("GET", PATH)))):
            if stop.wait(PAUSE) or time.monotonic() > deadline:
                raise UnreachableError(
                    f"The test workload did not become ready within {START_SECONDS:.0f} s",
                    where=f"namespace {NAMESPACE}",
                    found="its pods did not start or cannot reach each other",
                    next_step=NextStep(f"Check that the nodes can pull {self._image}, then run ", Playbook("verify")),
                )

    def delete(self) -> None:
        self._channel.send(ProbeRequest("DELETE", f"{_NAMESPACES}/{NAMESPACE}"))

    def _create(self) -> bool:
        """Create the objects. Any that already exist were left by a killed run and are reused."""
        return all(
            self._channel.send(ProbeRequest("POST", path, json.dumps(body).encode())).status in (CREATED, EXISTS)
            for path, body in workload_objects(self._image)
        )
