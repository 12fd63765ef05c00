# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Add-ons for tests, and the controllers that an API server without a controller manager lacks."""

from __future__ import annotations

import itertools
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.installation import Installation
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.names import LABEL, RECORD_LABEL, RECORDS
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.record import AddonRecord, read_records
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.removal_plan import AddonRemoval
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.removal_run import AddonRemovalRequest, remove_addon
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.rendered import RenderedAddon, RenderedStep
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.waiting import Waiter
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import MERGE, KubeApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import (
    HttpsTransport,
    Request,
    Response,
    tls_context,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.kubeconfig import load
from tests.unit.doubles.killed import Killed

Object = dict[str, Any]
NUMBERS = itertools.count()
VERSIONS = {
    "Deployment": "apps/v1",
    "DaemonSet": "apps/v1",
    "StatefulSet": "apps/v1",
    "Job": "batch/v1",
    "HorizontalPodAutoscaler": "autoscaling/v2",
    "ClusterRole": "rbac.authorization.k8s.io/v1",
    "StorageClass": "storage.k8s.io/v1",
    "IngressClass": "networking.k8s.io/v1",
    "Ingress": "networking.k8s.io/v1",
    "CustomResourceDefinition": "apiextensions.k8s.io/v1",
    "ValidatingWebhookConfiguration": "admissionregistration.k8s.io/v1",
}
CLUSTER_SCOPED = ("Namespace", "Node", "ClusterRole", "StorageClass", "IngressClass", "ValidatingWebhookConfiguration")


@dataclass
class World:
    """One test's view of the cluster. Its namespace, API group and add-on are named after `name`."""

    kubeconfig: Path
    name: str = field(default_factory=lambda: f"addon{next(NUMBERS)}")
    requests: list[Request] = field(default_factory=list)
    output: list[str] = field(default_factory=list)
    # The number of writes after which a run is killed.
    survives: int | None = None
    now: float = 0.0

    def __post_init__(self) -> None:
        config = load(str(self.kubeconfig))
        self._server = config.server
        self._transport = HttpsTransport(tls_context(config), config.tls_server_name)
        self.admin = KubeApi(self._transport, [self._server])
        # This runs whenever the code under test waits.
        self.meanwhile: Callable[[], None] = self.roll_out
        self._created: list[Object] = []

    def send(self, endpoint: str, request: Request) -> Response:
        if request.method != "GET" and "dryRun" not in request.target and len(self.writes) == self.survives:
            raise Killed
        self.requests.append(request)
        return self._transport.send(endpoint, request)

    @property
    def writes(self) -> list[str]:
        """The changes of the last run, as "METHOD plural/name"."""
        sent = (one for one in self.requests if one.method != "GET" and "dryRun" not in one.target)
        return [f"{one.method} {'/'.join(one.target.partition('?')[0].split('/')[-2:])}" for one in sent]

    def _sleep(self, _seconds: float) -> None:
        time.sleep(0.02)
        self.now += 10
        self.meanwhile()

    def start(self, check: bool = False, seconds: float = 600) -> tuple[KubeApi, Waiter]:
        self.requests, self.output = [], []
        waiter = Waiter(seconds, self.output.append, clock=lambda: self.now, sleep=self._sleep)
        return KubeApi(self, [self._server], dry_run=check), waiter

    def site(self, *addons: RenderedAddon, check: bool = False, seconds: float = 600) -> Object:
        api, waiter = self.start(check, seconds)
        return Installation(addons, waiter, lambda text: self.output.append(f"WARNING {text}"), diff=True).run(api)

    def remove(
        self, name: str | None = None, *, check: bool = False, seconds: float = 600, **given: Any
    ) -> AddonRemoval:
        api, waiter = self.start(check, seconds)
        request = {"listed": (), "shipped": ("metallb",), "confirmation": "prod", "cluster": "prod", **given}
        return remove_addon(api, AddonRemovalRequest(self.name if name is None else name, **request), waiter)

    def record(self, name: str = "") -> AddonRecord | None:
        return read_records(self.admin).get(name or self.name)

    def addon(
        self, *steps: Sequence[Object], name: str = "", secrets: tuple[str, ...] = (), **rules: Any
    ) -> RenderedAddon:
        """The first step also gets the namespace."""
        name, sequential = name or self.name, rules.pop("sequential", False)

        def labeled(obj: Object) -> Object:
            labels = {**obj["metadata"].get("labels", {}), LABEL: name}
            return {**obj, "metadata": {**obj["metadata"], "labels": labels}}

        steps = ([self.obj("Namespace", self.name), *steps[0]], *steps[1:])
        rendered = tuple(RenderedStep(str(number), tuple(map(labeled, step))) for number, step in enumerate(steps, 1))
        record = AddonRecord(name, **{"version": "1.0.0", "namespace": self.name, **rules})
        return RenderedAddon(record, rendered, secrets=secrets, sequential_upgrades=sequential)

    def obj(self, kind: str, name: str, metadata: Object | None = None, **body: Any) -> Object:
        scope = {} if kind in CLUSTER_SCOPED else {"namespace": self.name}
        version = f"{self.name}.example.org/v1" if kind in ("Pool", "Rule") else VERSIONS.get(kind, "v1")
        return {"apiVersion": version, "kind": kind, "metadata": {"name": name, **scope, **(metadata or {})}, **body}

    def workload(self, kind: str = "Deployment", name: str = "controller", env: str = "a", **spec: Any) -> Object:
        container = {"name": "main", "image": "registry.invalid/main:1", "env": [{"name": "VALUE", "value": env}]}
        pods = {"containers": [{**container, "ports": [{"containerPort": 80}]}]}
        pods |= {"restartPolicy": "Never"} if kind == "Job" else {}  # type: ignore[dict-item] # - a manifest
        selector = {} if kind == "Job" else {"selector": {"matchLabels": {"app": name}}}
        template = {"metadata": {"labels": {"app": name}}, "spec": pods}
        return self.obj(kind, name, spec={**selector, "template": template, **spec})

    def crd(self, kind: str = "Pool", scope: str = "Namespaced", version: str = "v1") -> Object:
        group, plural = f"{self.name}.example.org", f"{kind.lower()}s"
        schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        versions = [{"name": version, "served": True, "storage": True, "schema": schema}]
        spec = {"group": group, "scope": scope, "names": {"kind": kind, "plural": plural}, "versions": versions}
        return {**self.obj("CustomResourceDefinition", ""), "metadata": {"name": f"{plural}.{group}"}, "spec": spec}

    def webhook(self, name: str = "") -> Object:
        """It fails closed for this add-on's pools, and nothing serves it."""
        rule = {"apiGroups": [f"{self.name}.example.org"], "apiVersions": ["*"], "resources": ["pools"]}
        hook = {
            "name": "pools.example.org",
            "admissionReviewVersions": ["v1"],
            "sideEffects": "None",
            "clientConfig": {"service": {"namespace": self.name, "name": "webhook"}, "caBundle": ""},
            "rules": [{**rule, "operations": ["CREATE", "UPDATE"]}],
        }
        return self.obj("ValidatingWebhookConfiguration", name or self.name, webhooks=[hook])

    def claim(self, name: str = "data", **spec: Any) -> Object:
        size = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
        return self.obj("PersistentVolumeClaim", name, spec={**size, **spec})

    def helm_revision(self, release: str, version: int = 1, status: str = "deployed", kind: str = "Secret") -> Object:
        """The object in which Helm stores one revision of a release."""
        labels = {"owner": "helm", "name": release, "version": str(version), "status": status}
        return self.obj(kind, f"sh.helm.release.v1.{release}.v{version}", {"labels": labels})

    def path(self, obj: Object) -> str:
        return self.admin.resource(obj).path(obj)

    def find(self, obj: Object) -> Object | None:
        try:
            return self.admin.find(self.path(obj))
        except ApiError as exc:
            if exc.status != 404:
                raise
            return None

    def get(self, obj: Object) -> Object:
        return self.admin.get(self.path(obj))

    def create(self, obj: Object) -> Object:
        """Create an object as someone else. It is deleted when the test ends."""
        path = self.path(obj).rpartition("/")[0]
        self._created.append(obj)
        return self.admin.parsed(self.admin.raw("POST", path, obj, query={"fieldManager": "user"}), "POST", path)

    def edit(self, obj: Object, patch: Object, manager: str = "controller", part: str = "") -> None:
        path, kind = self.path(obj) + part, "application/strategic-merge-patch+json" if "webhooks" in patch else MERGE
        answer = self.admin.raw("PATCH", path, patch, query={"fieldManager": manager}, content_type=kind)
        self.admin.parsed(answer, "PATCH", path)

    def roll_out(self) -> None:
        """Report every workload in the namespace as rolled out."""
        for kind in ("Deployment", "DaemonSet", "StatefulSet"):
            for one in self.admin.list(f"/apis/apps/v1/namespaces/{self.name}/{kind.lower()}s"):
                count = one["spec"].get("replicas", 1)
                names = ["replicas", "updatedReplicas", "readyReplicas", "availableReplicas"]
                if kind == "DaemonSet":
                    names = ["desiredNumberScheduled", "updatedNumberScheduled", "numberReady", "numberAvailable"]
                status = {"observedGeneration": one["metadata"]["generation"], **dict.fromkeys(names, count)}
                self.edit(self.obj(kind, one["metadata"]["name"]), {"status": status}, part="/status")

    def until(self, happened: Callable[[], Any]) -> None:
        deadline = time.monotonic() + 20
        while not happened():
            assert time.monotonic() < deadline
            time.sleep(0.05)

    def webhook_blocks(self) -> bool:
        probe = self.obj("Pool", "probe")
        path = self.path(probe).rpartition("/")[0]
        return self.admin.raw("POST", path, probe, query={"dryRun": "All"}, retry=False).status == 500

    def clean_up(self) -> None:
        """Delete what other tests on the same API server would notice."""
        for obj in reversed(self._created):
            if self.admin.delete(self.path(obj)) and obj["kind"] == "PersistentVolumeClaim":
                self.edit(obj, {"metadata": {"finalizers": None}})
        for path in self._collections():
            selector = RECORD_LABEL if path == RECORDS else LABEL
            self.admin.raw("DELETE", path, query={"labelSelector": selector})

    def _collections(self) -> Iterator[str]:
        yield RECORDS
        yield from (
            f"/apis/apps/v1/namespaces/{self.name}/{kind}s" for kind in ("deployment", "daemonset", "statefulset")
        )
        yield "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
        yield "/apis/storage.k8s.io/v1/storageclasses"
        yield "/apis/networking.k8s.io/v1/ingressclasses"
        yield "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
        yield f"/api/v1/namespaces/{self.name}/services"
