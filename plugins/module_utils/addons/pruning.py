# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which recorded objects are deleted, and delete them in a safe order."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ..common.next_steps import RUN_THIS_AGAIN, NextStep
from ..errors import ApiError
from ..kube.client import KubeApi
from ..kube.manifest import group_kind, title
from .live import Key, LiveObjects, kubectl
from .record import APPLIED, APPLYING, AddonRecord, ObjectRef
from .waiting import NotReady, Waiter
from .writes import webhook_is_down

Object = dict[str, Any]
# Deleting one of these can delete users' data.
NEVER_DELETED = ("CustomResourceDefinition", "Namespace", "PersistentVolumeClaim", "PersistentVolume")
RESOURCE_POLICY = "helm.sh/resource-policy"
INTERCEPTORS = ("ValidatingWebhookConfiguration", "MutatingWebhookConfiguration", "APIService")
WORKLOAD_KINDS = ("Deployment", "DaemonSet", "StatefulSet", "ReplicaSet", "CronJob", "Job", "Pod")
# Kubernetes projects that ship their kinds as CRDs.
CUSTOM_GROUPS = ("gateway.networking.k8s.io", "snapshot.storage.k8s.io", "autoscaling.k8s.io")
CUSTOM, WEBHOOKS, WORKLOADS, REST = range(4)


@dataclass(frozen=True)
class Leftovers:
    """Recorded objects that still exist and are still ours, but are no longer wanted."""

    deleted: tuple[Object, ...] = ()
    kept: tuple[ObjectRef, ...] = ()


def phase(obj: Mapping[str, Any]) -> int:
    """Custom objects go while their controller still runs, and webhooks before the pods that serve them."""
    group, kind = group_kind(obj)
    if "." in group and (not group.endswith(".k8s.io") or group in CUSTOM_GROUPS):
        return CUSTOM
    return WEBHOOKS if kind in INTERCEPTORS else WORKLOADS if kind in WORKLOAD_KINDS else REST


def protected_uids(live: LiveObjects, objects: Sequence[Object], keep: Collection[str] = ()) -> set[str]:
    """The UIDs of the objects that are never deleted. keep: the kinds that hold the add-on's data."""
    deletable = [obj for obj in objects if obj["kind"] not in (*NEVER_DELETED, *keep) and not _has_keep_policy(obj)]
    deletable_uids = {obj["metadata"]["uid"] for obj in deletable} - _claim_owners(live, deletable)
    return {obj["metadata"]["uid"] for obj in objects} - deletable_uids


def _has_keep_policy(obj: Object) -> bool:
    annotations = obj["metadata"].get("annotations") or {}
    return str(annotations.get(RESOURCE_POLICY)).strip().lower() == "keep"


def _claim_owners(live: LiveObjects, candidates: Sequence[Object]) -> set[str]:
    """The UIDs of the objects whose deletion would make the garbage collector delete a claim, even indirectly."""
    namespaces = {obj["metadata"]["namespace"] for obj in candidates if obj["metadata"].get("namespace")}
    if any(phase(obj) == CUSTOM and not obj["metadata"].get("namespace") for obj in candidates):
        # A cluster-scoped custom resource can own claims in every namespace.
        namespaces = {""}
    owned = [claim for name in sorted(namespaces) for claim in live.list("v1", "PersistentVolumeClaim", name)]
    uids: set[str] = set()
    while owned:
        metadata = owned.pop()["metadata"]
        for owner in metadata.get("ownerReferences") or ():
            # A claim that a pod owns is an ephemeral volume.
            if owner["uid"] not in uids and owner["kind"] != "Pod":
                uids.add(owner["uid"])
                ref = ObjectRef(owner["apiVersion"], owner["kind"], metadata.get("namespace") or "", owner["name"])
                owned.extend(filter(None, [live.find(ref)]))
    return uids


def find_leftovers(
    live: LiveObjects,
    recorded: Iterable[ObjectRef],
    wanted: Collection[Key],
    keep: Collection[str],
    is_ours: Callable[[Object], bool],
) -> Leftovers:
    found = {live.key(ref): ref for ref in recorded if live.key(ref) not in wanted}
    ours = [(ref, obj) for ref in found.values() if (obj := live.find(ref)) and is_ours(obj)]
    protected = protected_uids(live, [obj for _ref, obj in ours], keep)
    deleted = sorted((obj for _ref, obj in reversed(ours) if obj["metadata"]["uid"] not in protected), key=phase)
    return Leftovers(tuple(deleted), tuple(ref for ref, obj in ours if obj["metadata"]["uid"] in protected))


def finished_record(new: AddonRecord, old: AddonRecord | None, leftovers: Leftovers) -> AddonRecord:
    """It goes on listing the kept objects, and protecting their kinds, so that a removal can name them."""
    kinds = {ref.kind for ref in leftovers.kept}
    keep = tuple(dict.fromkeys([*new.keep, *(kind for kind in (old.keep if old else ()) if kind in kinds)]))
    return replace(new, state=APPLIED, objects=(*new.objects, *leftovers.kept), keep=keep)


def interim_record(finished: AddonRecord, old_version: str, leftovers: Leftovers) -> AddonRecord:
    """Written before the first change. It lists all that may exist, and the version that was last complete."""
    objects = (*map(ObjectRef.of, reversed(leftovers.deleted)), *finished.objects)
    return replace(finished, state=APPLYING, objects=objects, version=old_version or finished.version)


def delete_all(api: KubeApi, waiter: Waiter, subject: str, objects: Sequence[Object]) -> None:
    """Delete the objects phase by phase, and wait for their finalizers."""
    for number in sorted(set(map(phase, objects))):
        _delete_together(api, waiter, subject, [obj for obj in objects if phase(obj) == number])


def _delete_together(api: KubeApi, waiter: Waiter, subject: str, pending: list[Object]) -> None:
    def attempt(obj: Object) -> NotReady | None:
        try:
            left = _delete(api, obj)
        except ApiError as exc:
            if not webhook_is_down(exc):
                exc.what = f"{title(obj)} was not deleted: {exc.what}"
                raise
            return NotReady(
                f"{title(obj)}: {exc.found}", NextStep("Check the pods behind this webhook, then ", RUN_THIS_AGAIN)
            )
        if left is None:
            pending.remove(obj)
            return None
        finalizers = ", ".join(left["metadata"].get("finalizers") or ()) or "none"
        step = NextStep(
            "Check its controller's log, then ", RUN_THIS_AGAIN, ": ", kubectl("describe", ObjectRef.of(obj))
        )
        return NotReady(f"{title(obj)} is still being deleted (finalizers: {finalizers})", step)

    waiter.until(subject, "Some objects still exist", lambda: list(filter(None, map(attempt, list(pending)))))


def _delete(api: KubeApi, obj: Object) -> Object | None:
    """Returns the object while it still exists. Another object of the same name is left alone."""
    uid = obj["metadata"]["uid"]
    try:
        path = api.resource(obj).path(obj)
        left = api.find(path) if api.delete(path, uid) else None
    except ApiError as exc:
        if exc.status == 404 or (exc.status == 409 and "UID" in exc.found):
            return None
        raise
    return left if left and left["metadata"]["uid"] == uid else None
