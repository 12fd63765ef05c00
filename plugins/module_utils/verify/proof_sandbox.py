# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The temporary namespace of the proofs, the objects they create, and the web server they share."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

from ..errors import ApiError, KubeadmError, UnreachableError
from ..kube import agnhost
from ..kube.client import KubeApi
from ..kube.drain_plan import PROBE_LABEL
from ..kube.pod_templates import field_at
from .checks import SHORT_PATIENCE_SECONDS
from .placement import MAKE_ROOM, kubelet_rejection, lack_of_room
from .probe_errors import missing_image_step
from .probe_limits import create_fitted
from .probe_manifests import NAMESPACES, Object, namespace_object
from .proof_steps import Obstacle

WEB = "web"
# The label of the pods whose proof brings its own NetworkPolicies.
OWN_POLICY = "quorum.kubeadm/own-policy"
PULL_ERRORS = ("ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName")
# The API server reports this for a new Service if it sees the Service before its IPAddress. It would hide other events.
FALSE_ALARM = "ClusterIPNotAllocated"


def manifest(api_version: str, kind: str, name: str, **content: Any) -> Object:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, **content}


def web_service(name: str, **spec: Any) -> Object:
    """A Service in front of the shared web server."""
    ports = [{"port": 80, "targetPort": agnhost.PORT}]
    return manifest("v1", "Service", name, spec={"selector": {PROBE_LABEL: WEB}, "ports": ports, **spec})


@dataclass
class Sandbox:
    """Creates each object once, so steps can be repeated. `close` deletes them all."""

    api: KubeApi
    namespace: str
    image: str
    # The nodes of the inventory. If empty, all nodes count as that.
    nodes: Collection[str] = ()
    # By path, in the order of creation.
    _created: dict[str, Object] = field(default_factory=dict)
    _namespaces: set[str] = field(default_factory=set)

    def path(self, plural: str, name: str, base: str = "/api/v1") -> str:
        return f"{base}/namespaces/{self.namespace}/{plural}/{name}"

    def locate(self, obj: Object, namespace: str = "") -> tuple[str, Object]:
        """Return the object's path, and a copy that has a namespace if it needs one."""
        resource, metadata = self.api.resource(obj), dict(obj["metadata"])
        if resource.namespaced:
            metadata["namespace"] = metadata.get("namespace") or namespace or self.namespace
        placed = {**obj, "metadata": metadata}
        return resource.path(placed), placed

    def create(self, *objects: Object) -> None:
        """An object that already exists is never replaced: the API refuses, and the proof fails."""
        owner = self._namespace(namespace_object(self.namespace))
        # Some clusters add a default-deny policy to every new namespace.
        selector = {"matchExpressions": [{"key": OWN_POLICY, "operator": "DoesNotExist"}]}
        allow = {"podSelector": selector, "policyTypes": ["Ingress", "Egress"], "ingress": [{}], "egress": [{}]}
        for obj in (manifest("networking.k8s.io/v1", "NetworkPolicy", "allow", spec=allow), *objects):
            path, placed = self.locate(obj)
            if path in self._created:
                continue
            if placed["metadata"].get("namespace") != self.namespace:
                # If this run is killed, the garbage collector deletes the object together with the namespace.
                reference = {"apiVersion": "v1", "kind": "Namespace", "name": self.namespace}
                placed["metadata"]["ownerReferences"] = [{**reference, "uid": owner["metadata"]["uid"]}]
            self._created[path] = self._create(path.rpartition("/")[0], placed)

    def _create(self, collection: str, obj: Object) -> Object:
        return create_fitted(self.api, obj["metadata"].get("namespace", ""), collection, obj)

    def admission_namespace(self) -> str:
        """An empty namespace for dry runs. Pod Security would deny a privileged pod before any webhook sees it."""
        namespace = namespace_object(f"{self.namespace}-dry-run")
        namespace["metadata"]["labels"]["pod-security.kubernetes.io/enforce"] = "privileged"
        return str(self._namespace(namespace)["metadata"]["name"])

    def _namespace(self, namespace: Object) -> Object:
        path = f"{NAMESPACES}/{namespace['metadata']['name']}"
        if path not in self._created:
            # Recorded before the request: if the response is lost, the namespace may still exist.
            self._namespaces.add(path)
            self._created[path] = self.api.create(NAMESPACES, namespace)
        return self._created[path]

    def close(self) -> list[str]:
        """Delete everything, and return the namespaces that could not be deleted.

        Deleting a namespace takes seconds, so routes and load balancer addresses are released first.
        """
        with suppress(UnreachableError):
            for path, obj in reversed(self._created.items()):
                if path not in self._namespaces:
                    with suppress(ApiError):
                        self.api.delete(path, obj["metadata"]["uid"])
        left = []
        for path in sorted(self._namespaces):
            try:
                self.api.delete(path)
            except KubeadmError:
                left.append(path.rpartition("/")[2])
        return left

    def pod(self, name: str, args: Sequence[str], **spec: Any) -> Object:
        """A pod that the scheduler places like an application's. Drains know by its label that it is disposable."""
        container = {**agnhost.container("probe", self.image), "args": list(args)}
        container["terminationMessagePolicy"] = "FallbackToLogsOnError"
        pod = manifest("v1", "Pod", name, spec={**agnhost.pod_spec(container), "terminationGracePeriodSeconds": 1})
        pod["spec"] |= spec
        pod["metadata"]["labels"] = {PROBE_LABEL: name}
        return pod

    def start_web_server(self) -> Obstacle | None:
        """It is exposed outside the cluster, so it only responds with its host name, which is unique to this run."""
        pod = self.pod(WEB, ["serve-hostname", f"--port={agnhost.PORT}"], hostname=self.namespace)
        self.create(web_service(WEB), pod)
        found = self.api.get(self.path("pods", WEB))
        return None if _container(found).get("ready") else self.pod_obstacle(found)

    def general_obstacle(self, pod: Object) -> Obstacle | None:
        """A reason why a pod does not run that says nothing about any add-on."""
        node = pod["spec"].get("nodeName")
        if reason := kubelet_rejection(pod) or lack_of_room(pod, trust_selector=True):
            return Obstacle(f"no node has room for the probe pod: {reason}", MAKE_ROOM, SHORT_PATIENCE_SECONDS, "warn")
        if field_at(_container(pod), "state", "waiting", "reason") in PULL_ERRORS:
            step: str = missing_image_step(self.image, node)
            return Obstacle(f"{node} cannot pull the probe image", step, SHORT_PATIENCE_SECONDS, "warn")
        if node and self.nodes and node not in self.nodes and field_at(pod, "status", "phase") == "Pending":
            found = f"the probe pod does not start on {node}, which is not in the inventory"
            return Obstacle(found, f"Taint {node} if it cannot run ordinary pods", SHORT_PATIENCE_SECONDS, "warn")
        return None

    def created_pods_obstacle(self, objects: Sequence[Object]) -> Obstacle | None:
        """The first general obstacle of the pods among these objects."""
        pods = [self.api.find(self.locate(obj)[0]) for obj in objects if obj["kind"] == "Pod"]
        return next(filter(None, (self.general_obstacle(pod) for pod in pods if pod)), None)

    def pod_obstacle(self, pod: Object) -> Obstacle:
        """Explain why a pod is not running."""
        if obstacle := self.general_obstacle(pod):
            return obstacle
        name, node = pod["metadata"]["name"], pod["spec"].get("nodeName")
        waiting = field_at(_container(pod), "state", "waiting") or {}
        conditions = [one.get("message") for one in field_at(pod, "status", "conditions") or () if not node]
        reasons = (waiting.get("message"), *conditions, self.warning("Pod", name), waiting.get("reason"))
        reason = next(filter(None, reasons), field_at(pod, "status", "phase"))
        step = f"Check the kubelet on {node}" if node else "Check that a node can take an ordinary pod"
        return Obstacle(f"the probe pod is not running: {reason}", step)

    def warning(self, kind: str, name: str) -> str:
        """The latest warning event of an object. The user cannot look it up, because it goes with the namespace."""
        selector = f"type=Warning,reason!={FALSE_ALARM},involvedObject.kind={kind},involvedObject.name={name}"
        events = self.api.list(f"{NAMESPACES}/{self.namespace}/events", {"fieldSelector": selector})
        events.sort(key=lambda event: event.get("lastTimestamp") or event.get("eventTime") or "")
        return str(events[-1].get("message", "")) if events else ""


def _container(pod: Object) -> Mapping[str, Any]:
    return next(iter(field_at(pod, "status", "containerStatuses") or ()), {})
