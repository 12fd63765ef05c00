# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find what would break if an add-on were removed, or some of its objects were pruned."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any

from ..common.findings import Finding, fatal
from ..common.next_steps import CONTROLLER, Manual, NextStep, Playbook, Shell
from ..kube.manifest import group_kind, title
from ..kube.pod_templates import field_at
from .live import LiveObjects, kubectl
from .pruning import CUSTOM, WORKLOAD_KINDS, phase
from .record import REMOVING, AddonRecord, ObjectRef
from .sharing import is_default_class
from .waiting import first_few

Object = dict[str, Any]
CHECK = "dependents"
LOAD_BALANCER = "load-balancer"
GATEWAY_API = "gateway.networking.k8s.io/v1"
ROUTES = ("HTTPRoute", "GRPCRoute", "TLSRoute", "TCPRoute", "UDPRoute")
MANAGED_BY = "app.kubernetes.io/managed-by"
ENVELOPE = ("apiVersion", "kind", "metadata", "status")


def provided_by_others(record: AddonRecord, records: Mapping[str, AddonRecord]) -> set[str]:
    others = [one for one in records.values() if one.name != record.name and one.state != REMOVING]
    return {name for one in others for name in (one.name, *one.provides)}


def _remove_first(addon: str) -> NextStep:
    return Playbook("remove_addon", addon=addon).saying(f"Remove {addon} first")


def requiring_addons(record: AddonRecord, records: Mapping[str, AddonRecord]) -> list[Finding]:
    lost = {record.name, *record.provides} - provided_by_others(record, records)
    return [
        fatal("", CHECK, f"the add-on {one.name} requires {need}", _remove_first(one.name))
        for one in records.values()
        for need in one.requires
        if need in lost and one.name != record.name
    ]


def _blocker(users: Iterable[Object], relation: str, step: str) -> Iterator[Finding]:
    names = [title(obj) for obj in users]
    if names:
        yield fatal("", CHECK, f"{relation}: {first_few(names, ', ')}", step)


class Dependents:
    """own: the objects that are pruned, or in a removal all that exist, including those that it keeps.

    planned: by UID, what the same run turns other objects into. None stands for an object that it deletes.
    """

    def __init__(
        self,
        live: LiveObjects,
        record: AddonRecord,
        own: Sequence[Object],
        planned: Mapping[str, Object | None] | None = None,
    ) -> None:
        self._live = live
        self._planned = planned or {}
        self._record = record
        self._own = own
        self._uids = {obj["metadata"]["uid"] for obj in own}

    def _named(self, kind: str) -> list[str]:
        return [obj["metadata"]["name"] for obj in self._own if obj["kind"] == kind]

    def _others(self, api_version: str, kind: str, uses: Callable[[Object], Any]) -> list[Object]:
        others = (obj for obj in self._live.list(api_version, kind) if obj["metadata"]["uid"] not in self._uids)
        after_run = (self._planned.get(obj["metadata"]["uid"], obj) for obj in others)
        return [obj for obj in after_run if obj and uses(obj)]

    def find(self, *, only_load_balancer: bool) -> list[Finding]:
        services = self._services() if only_load_balancer else ()
        return [*self._custom_objects(), *self._volumes(), *self._ingresses(), *self._gateways(), *services]

    def _definitions(self) -> list[Object]:
        """Its CRDs, and those that its controller has generated from its objects and would delete with them."""
        if not any(obj["kind"] == "CustomResourceDefinition" or phase(obj) == CUSTOM for obj in self._own):
            return []
        return [
            crd
            for crd in self._live.list("apiextensions.k8s.io/v1", "CustomResourceDefinition")
            if self._uids & {one["uid"] for one in (crd["metadata"], *crd["metadata"].get("ownerReferences", ()))}
        ]

    def _custom_objects(self) -> Iterator[Finding]:
        specs = [crd["spec"] for crd in self._definitions()]
        kinds = {(spec["group"], spec["names"]["kind"]) for spec in specs}
        for spec in specs:
            # Reading the stored version needs no conversion webhook, which may be down or already removed.
            version = max(spec["versions"], key=lambda one: (one["served"], one["storage"]))["name"]
            users = self._others(
                f"{spec['group']}/{version}", spec["names"]["kind"], lambda obj: self._is_users(obj, kinds)
            )
            listing = Shell(f"kubectl get {spec['names']['plural']}.{spec['group']} --all-namespaces", CONTROLLER)
            step = NextStep(Manual("Delete them while it still runs"), " (", listing, ")")
            yield from _blocker(users, "its custom resources are in use", step)
        for obj in (obj for obj in self._own if obj["kind"] in self._record.keep and group_kind(obj) in kinds):
            command = kubectl("delete", ObjectRef.of(obj))
            step = NextStep(
                "Once its data is no longer needed, delete it while the add-on still runs: ",
                command,
            )
            yield fatal("", CHECK, f"{title(obj)} still exists, and is never deleted automatically", step)

    def _is_users(self, obj: Object, kinds: set[tuple[str, str]]) -> bool:
        """False for the objects in which the add-on's controllers keep their state."""
        metadata = obj["metadata"]
        in_own_namespace = metadata.get("namespace") == self._record.namespace
        for owner in metadata.get("ownerReferences") or ():
            is_own_pod = in_own_namespace and owner["kind"] in WORKLOAD_KINDS
            if is_own_pod or owner["uid"] in self._uids or group_kind(owner) in kinds:
                return False
        if metadata.get("finalizers"):
            return True
        # Reports, for example, are owned by the objects that they describe, and return if they are deleted.
        is_generated = metadata.get("ownerReferences") or metadata.get("generateName")
        if is_generated and field_at(metadata, "labels", MANAGED_BY) == self._record.name:
            return False
        only_status = "status" in obj and not any(value for name, value in obj.items() if name not in ENVELOPE)
        return not (in_own_namespace and (only_status or obj["kind"] in self._record.keep))

    def _volumes(self) -> Iterator[Finding]:
        classes, drivers = self._named("StorageClass"), self._named("CSIDriver")

        def uses(obj: Object) -> bool:
            return obj["spec"].get("storageClassName") in classes or field_at(obj, "spec", "csi", "driver") in drivers

        for kind in ("PersistentVolumeClaim", "PersistentVolume") if classes or drivers else ():
            step = f"Move the data to other storage, then delete each {kind}"
            yield from _blocker(filter(uses, self._live.list("v1", kind)), "its storage is in use", step)

    def _ingresses(self) -> Iterator[Finding]:
        own = [obj for obj in self._own if obj["kind"] == "IngressClass"]
        classes = {*self._named("IngressClass"), *([None] if any(map(is_default_class, own)) else [])}

        def uses(obj: Object) -> bool:
            legacy = field_at(obj, "metadata", "annotations", "kubernetes.io/ingress.class")
            return (field_at(obj, "spec", "ingressClassName") or legacy) in classes

        users = self._others("networking.k8s.io/v1", "Ingress", uses) if classes else []
        yield from _blocker(users, "its IngressClass is in use", "Give each Ingress another class, or delete it")

    def _gateways(self) -> Iterator[Finding]:
        classes = self._named("GatewayClass")
        users = []
        if classes:
            users = self._others(GATEWAY_API, "Gateway", lambda obj: obj["spec"]["gatewayClassName"] in classes)
        yield from _blocker(users, "its GatewayClass is in use", "Give each Gateway another class, or delete it")
        own = {(obj["metadata"]["namespace"], obj["metadata"]["name"]) for obj in self._own if obj["kind"] == "Gateway"}

        def is_attached(route: Object) -> bool:
            return any(gateway in own for gateway in _parent_gateways(route))

        routes = []
        if own:
            for kind in ROUTES:
                routes += self._others(GATEWAY_API, kind, is_attached)
        yield from _blocker(routes, "its Gateway is in use", "Attach each route to another Gateway, or delete it")

    def _services(self) -> Iterator[Finding]:
        def uses(obj: Object) -> bool:
            return obj["spec"].get("type") == "LoadBalancer" and not obj["spec"].get("loadBalancerClass")

        users = self._others("v1", "Service", uses)
        yield from _blocker(
            users, "it serves Services of type LoadBalancer", "Change each Service's type, or delete it"
        )


def _parent_gateways(route: Object) -> Iterator[tuple[str, str]]:
    """The namespace and name of each Gateway that a route is attached to."""
    for parent in field_at(route, "spec", "parentRefs") or ():
        if parent.get("kind", "Gateway") == "Gateway":
            namespace = parent.get("namespace") or route["metadata"]["namespace"]
            yield namespace, parent["name"]
