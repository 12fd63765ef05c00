# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the removal of an add-on from what is in the cluster. Nothing is changed here."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ..common.findings import Finding, fatal
from ..common.next_steps import THEN_RERUN, NextStep, join_steps
from ..errors import RefusedError
from ..kube.client import KubeApi
from ..kube.manifest import title
from ..kube.pod_templates import field_at
from .conditions import unmet
from .dependents import CHECK, LOAD_BALANCER, Dependents, provided_by_others, requiring_addons
from .field_owners import applied_fields
from .live import LiveObjects, kubectl, owner_of
from .names import LABEL
from .pruning import INTERCEPTORS, find_leftovers, phase
from .record import REMOVING, AddonRecord, ObjectRef, read_records, record_name

Object = dict[str, Any]
SHARED_NAMESPACES = ("default", "kube-system")


@dataclass(frozen=True)
class AddonRemoval:
    # The record to store during the removal.
    record: AddonRecord
    is_recorded: bool
    deleted: tuple[Object, ...]
    kept: tuple[ObjectRef, ...]

    @property
    def has_work(self) -> bool:
        return self.is_recorded or bool(self.deleted)

    def describe(self) -> list[str]:
        name = f"{self.record.name} {self.record.version}".strip()
        lines = [
            f"{name}: {len(self.deleted)} to delete, {len(self.kept)} to keep"
            if self.has_work
            else f"{name} is not installed"
        ]
        lines += [f"  delete  {title(obj)}" for obj in self.deleted]
        lines += [f"  delete  ConfigMap kube-system/{record_name(self.record.name)} (its record)"] * self.is_recorded
        lines += [f"  keep    {ref}" for ref in self.kept]
        if self.kept:
            lines.append(f"Kept objects can hold data. To delete one later: {kubectl('delete', self.kept[0])}")
        return lines


def _listable(api: KubeApi) -> Iterator[tuple[str, str]]:
    """All kinds that can be listed and deleted. An aggregated API that is down is skipped."""
    for version in ("v1", *(group["preferredVersion"]["groupVersion"] for group in api.get("/apis")["groups"])):
        path = f"/apis/{version}" if "/" in version else f"/api/{version}"
        response = api.raw("GET", path, retry=False)
        resources = [] if response.status in (404, 503) else api.parsed(response, "GET", path).get("resources") or []
        yield from ((version, one["kind"]) for one in resources if {"list", "delete"} <= set(one.get("verbs") or ()))


def _record_from_labels(live: LiveObjects, name: str) -> AddonRecord:
    """Earlier releases wrote no record. Controllers copy labels, so only the objects that we applied count."""
    labeled = (obj for kind in _listable(live.api) for obj in live.list(*kind, selector=f"{LABEL}={name}"))
    return AddonRecord(name, "", objects=tuple(ObjectRef.of(obj) for obj in labeled if applied_fields(obj) is not None))


def runtime_webhooks(live: LiveObjects, record: AddonRecord) -> list[Object]:
    """Webhook configurations that call only the add-on's Services. Its controllers may have created them."""
    services = {(ref.namespace, ref.name) for ref in record.objects if ref.kind == "Service"}

    def calls_addon(hook: Object) -> bool:
        service = field_at(hook, "clientConfig", "service") or {}
        return (service.get("namespace"), service.get("name")) in services

    def is_its_own(obj: Object) -> bool:
        if obj.get("webhooks"):
            return all(map(calls_addon, obj["webhooks"]))
        # A configuration stays empty while no policy needs it, so only a label tells whose it is.
        labels = obj["metadata"].get("labels") or {}
        return any(key.endswith("/managed-by") and value == record.name for key, value in labels.items())

    found = (obj for kind in INTERCEPTORS[:2] if services for obj in live.list("admissionregistration.k8s.io/v1", kind))
    return [obj for obj in found if is_its_own(obj)]


def _other_kept(live: LiveObjects, record: AddonRecord) -> list[ObjectRef]:
    """Claims that StatefulSets and operators have created in the add-on's namespace."""
    claims = (
        live.list("v1", "PersistentVolumeClaim", record.namespace)
        if record.namespace not in ("", *SHARED_NAMESPACES)
        else []
    )
    return [ObjectRef.of(claim) for claim in claims]


def _blockers(
    live: LiveObjects, record: AddonRecord, records: Mapping[str, AddonRecord], own: Sequence[Object]
) -> list[Finding]:
    alone = LOAD_BALANCER in set(record.provides) - provided_by_others(record, records)
    # An interrupted removal may have deleted what these conditions read.
    conditions = unmet(live.api, () if record.state == REMOVING else record.removable)
    return [
        *requiring_addons(record, records),
        *Dependents(live, record, own).find(only_load_balancer=alone),
        *(fatal("", CHECK, str(one), one.condition.hint) for one in conditions),
    ]


def _refusal(name: str, blockers: Sequence[Finding]) -> RefusedError:
    steps = dict.fromkeys(one.next_step for one in blockers if one.next_step)
    return RefusedError(
        f"{name} is still needed; nothing was changed",
        where=f"add-on {name}",
        found="; ".join(one.found for one in blockers),
        next_step=join_steps("; ", steps) or NextStep("Resolve this, ", THEN_RERUN),
    )


def plan_removal(api: KubeApi, name: str) -> AddonRemoval:
    """Raises RefusedError while anything depends on the add-on."""
    live, records = LiveObjects(api), read_records(api)
    record = records.get(name) or _record_from_labels(live, name)
    live.preload(name, record.objects)
    claimed = {live.key(ref) for other in records.values() if other.name != name for ref in other.objects}
    found = find_leftovers(live, record.objects, claimed, record.keep, lambda obj: owner_of(obj) == name)
    if name not in records and not found.deleted:
        return AddonRemoval(record, False, (), found.kept)
    own = [*found.deleted, *filter(None, map(live.find, found.kept))]
    if blockers := _blockers(live, record, records, own):
        raise _refusal(name, blockers)
    # Even a keep policy does not protect these webhooks: without their Service, they would block requests.
    uids = {obj["metadata"]["uid"] for obj in found.deleted}
    webhooks = [obj for obj in runtime_webhooks(live, record) if obj["metadata"]["uid"] not in uids]
    webhook_keys = {live.key(ObjectRef.of(obj)) for obj in webhooks}
    staying = [ref for ref in found.kept if live.key(ref) not in webhook_keys]
    kept = tuple(dict.fromkeys([*staying, *_other_kept(live, record)]))
    deleted = tuple(sorted([*found.deleted, *webhooks], key=phase))
    return AddonRemoval(replace(record, state=REMOVING), name in records, deleted, kept)
