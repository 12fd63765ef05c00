# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make a healthy cluster awkward to test, and undo that."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from datetime import UTC, datetime
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.kubelet_fields import quantity
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import agnhost
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi, node_path, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.drain_plan import PROBE_LABEL
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import replicas
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.probe_manifests import NAMESPACES, PROBE_SELECTOR
from lab.errors import LabError
from lab.releases import release
from tests.e2e.support import Site
from tests.faults.support.objects import Object, api_object
from tests.faults.support.prober import admin_conf

NAME = "awkward"
FULL, CORDONED, TAINTED = "w1", "cp3", ("w1", "cp2")
# These are only Node objects, so their DaemonSet pods never start.
READY_OUTSIDER, DEAD_OUTSIDER = "virtual-ready", "virtual-dead"
LIMITS = {"type": "Container", "min": {"cpu": "50m", "memory": "32Mi"}, "maxLimitRequestRatio": {"memory": "2"}}
POLICIES = (
    api_object("v1", "LimitRange", NAME, spec={"limits": [LIMITS]}),
    api_object(
        "networking.k8s.io/v1", "NetworkPolicy", NAME, spec={"podSelector": {}, "policyTypes": ["Ingress", "Egress"]}
    ),
)
# No request matches it during the campaign, so it needs no server.
WEBHOOK = {
    "name": "policy.awkward.test",
    "clientConfig": {"service": {"namespace": NAME, "name": "policy"}},
    "rules": [{"apiGroups": ["apps"], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["deployments"]}],
    "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "default"}},
    "admissionReviewVersions": ["v1"],
    "sideEffects": "None",
}


def in_namespace(obj: Object, namespace: str) -> Object:
    return {**obj, "metadata": {**obj["metadata"], "namespace": namespace}}


def requested_millicores(pod: Any) -> int:
    requests = [container["resources"].get("requests", {}) for container in pod["spec"]["containers"]]
    return round(1000 * sum(quantity(request.get("cpu")) or 0 for request in requests))


def await_no_probes(site: Site) -> None:
    """The probe pods of the previous run would leave their room and their addresses to the next ones."""
    if left := polling.wait(lambda: site.kubectl("get", "pods", "-A", "-l", PROBE_LABEL, "-o", "name").split(), 60):
        raise LabError(f"The probe pods of the previous run were not deleted: {left}")


class AwkwardCluster:
    def __init__(self, site: Site) -> None:
        self.site = site
        self.kubeconfig = admin_conf(site)
        self.api = self.connect()
        # The namespaces that have the policies, and the probe pods that were seen to obey the LimitRange.
        self.stamped: set[str] = set()
        self.fitted: set[str] = set()
        self._undo = ExitStack()
        self._stop = threading.Event()

    def connect(self) -> KubeApi:
        return open_api({"kubeconfig": str(self.kubeconfig), "endpoints": [], "timeout": 30}, dry_run=False)

    @contextmanager
    def arranged(self) -> Iterator[None]:
        with self._undo:
            self._create(api_object("v1", "Namespace", NAME))
            self._arrange_nodes()
            self._arrange_pods()
            for policy in POLICIES:
                self._create(in_namespace(policy, NAME))
                self._create(in_namespace(policy, "default"))
            external = {"type": "ExternalName", "externalName": "policy.awkward.invalid"}
            self._create(api_object("v1", "Service", "policy", NAME, spec=external))
            self._create(
                api_object(
                    "admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", NAME, webhooks=[WEBHOOK]
                )
            )
            pool = self._undo.enter_context(ThreadPoolExecutor())
            for task in (self._stamp_new_namespaces, self._keep_outsider_ready):
                self._undo.callback(pool.submit(task).result)
            self._undo.callback(self._stop.set)
            yield

    def _create(self, obj: Object) -> str:
        """A new namespace rejects pods until it has its service account."""
        path: str = self.api.resource(obj).path(obj)
        polling.retry(lambda: self.api.create(path.rpartition("/")[0], obj), ApiError, 10)
        self._undo.callback(self._delete, path)
        return path

    def _delete(self, path: str) -> None:
        """The next step creates the object again, so it must be gone."""
        self.api.delete(path)
        if polling.wait(lambda: self.api.find(path), 120):
            raise LabError(f"{path} was not deleted")

    def _arrange_nodes(self) -> None:
        kubectl = self.site.kubectl
        kubectl("cordon", CORDONED)
        self._undo.callback(kubectl, "uncordon", CORDONED)
        kubectl("taint", "nodes", *TAINTED, f"{NAME}:NoSchedule")
        self._undo.callback(kubectl, "taint", "nodes", *TAINTED, f"{NAME}:NoSchedule-")
        template = self.api.get(node_path(FULL))["status"]
        for name in (READY_OUTSIDER, DEAD_OUTSIDER):
            self._undo.callback(kubectl, "delete", "pods", "-A", "--force", f"--field-selector=spec.nodeName={name}")
            status = {key: template[key] for key in ("capacity", "allocatable", "nodeInfo")}
            node = api_object(
                "v1", "Node", name, spec={"taints": [{"key": "virtual", "effect": "NoSchedule"}]}, status=status
            )
            node["metadata"]["labels"] = {"kubernetes.io/os": "linux"}
            self._create(node)

    def _arrange_pods(self) -> None:
        await_no_probes(self.site)
        running = replicas(self.api.list("/api/v1/pods", {"fieldSelector": f"spec.nodeName={FULL}"}))
        allocatable = quantity(self.api.get(node_path(FULL))["status"]["allocatable"]["cpu"]) or 0
        free = round(1000 * allocatable) - sum(map(requested_millicores, running))
        coredns = in_namespace(self._pod("coredns-awkward", CORDONED, "mounttest"), "kube-system")
        coredns["metadata"]["labels"] = {"k8s-app": "kube-dns"}
        phases = {
            self._create(self._pod("filler", FULL, "pause", free)): "Running",
            self._create(self._pod("succeeded", "w2", "mounttest")): "Succeeded",
            self._create(self._pod("failed", "w2", "no-such-command")): "Failed",
            self._create(coredns): "Succeeded",
        }

        def late_pods() -> list[str]:
            return [path for path, phase in phases.items() if self.api.get(path)["status"]["phase"] != phase]

        if late := polling.wait(late_pods, 60):
            raise LabError(f"These pods have not reached their phase: {late}")

    def _pod(self, name: str, node: str, command: str, millicores: int = 10) -> Object:
        image = release(self.site.version).test_image
        resources = {"requests": {"cpu": f"{millicores}m"}}
        spec = agnhost.pod_spec({**agnhost.container(name, image), "args": [command], "resources": resources})
        return api_object("v1", "Pod", name, NAME, spec={**spec, "nodeName": node, "restartPolicy": "Never"})

    def _stamp_new_namespaces(self) -> None:
        """Imitate a policy engine such as Kyverno."""
        api = self.connect()
        old = {namespace["metadata"]["name"] for namespace in api.list(NAMESPACES)}
        while not self._stop.wait(0.2):
            with suppress(ApiError, UnreachableError):
                for name in {namespace["metadata"]["name"] for namespace in api.list(NAMESPACES)} - old - self.stamped:
                    for policy in POLICIES:
                        api.apply(in_namespace(policy, name))
                    self.stamped.add(name)
                probes = api.list(f"/api/v1/pods?{PROBE_SELECTOR}")
                self.fitted |= {pod["metadata"]["uid"] for pod in probes if requested_millicores(pod) >= 50}

    def _keep_outsider_ready(self) -> None:
        api = self.connect()
        while not self._stop.is_set():
            ready = {"type": "Ready", "status": "True", "lastHeartbeatTime": datetime.now(UTC).isoformat()}
            api.patch(f"{node_path(READY_OUTSIDER)}/status", {"status": {"conditions": [ready]}})
            self._stop.wait(10)
