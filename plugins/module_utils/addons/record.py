# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The record of an installed add-on: a ConfigMap that lists its objects and its rules.

`upgrade`, `verify` and `remove_addon` read it, so they check what runs and not what the inventory says. It is in
etcd with the objects, so a restore brings back a matching list.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import asdict, dataclass, fields
from typing import Any, TypeVar

from ..common.next_steps import NextStep, Playbook
from ..errors import InputError
from ..kube.client import KubeApi
from .compatibility import KubernetesRange
from .conditions import Condition
from .names import RECORD_LABEL, RECORDS

Object = dict[str, Any]
Stored = TypeVar("Stored")
FORMAT = 1
KEY = "record.json"
APPLYING, APPLIED, REMOVING = "applying", "applied", "removing"


@dataclass(frozen=True, order=True)
class ObjectRef:
    api_version: str
    kind: str
    # "" for an object that is not namespaced.
    namespace: str
    name: str

    @classmethod
    def of(cls, obj: Mapping[str, Any]) -> ObjectRef:
        metadata = obj["metadata"]
        return cls(obj["apiVersion"], obj["kind"], metadata.get("namespace") or "", metadata["name"])

    @property
    def identity(self) -> tuple[str, str, str, str]:
        """An object stays the same object when a release moves it to another version of its API group."""
        return self.api_version.rpartition("/")[0], self.kind, self.namespace, self.name

    def stub(self) -> Object:
        """The smallest object from which the client can derive the path."""
        namespace = {"namespace": self.namespace} if self.namespace else {}
        return {"apiVersion": self.api_version, "kind": self.kind, "metadata": {"name": self.name, **namespace}}

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace + '/' if self.namespace else ''}{self.name}"


@dataclass(frozen=True)
class AddonRecord:
    """Never contains settings, which may be secret."""

    name: str
    version: str
    state: str = APPLIED
    namespace: str = ""
    kubernetes: KubernetesRange | None = None
    requires: tuple[str, ...] = ()
    provides: tuple[str, ...] = ()
    objects: tuple[ObjectRef, ...] = ()
    # Kinds that are never pruned, in addition to CRDs, namespaces and claims.
    keep: tuple[str, ...] = ()
    # These hold while the add-on works.
    health: tuple[Condition, ...] = ()
    # These must hold before a node is taken out of service.
    gates: tuple[Condition, ...] = ()
    # These must hold before the add-on is removed.
    removable: tuple[Condition, ...] = ()


def record_name(addon: str) -> str:
    return f"quorum-addon-{addon}"


def config_map(record: AddonRecord) -> Object:
    """The ConfigMap that stores a record."""
    metadata = {"name": record_name(record.name), "namespace": "kube-system", "labels": {RECORD_LABEL: record.name}}
    text = json.dumps({"format": FORMAT, **asdict(record)}, sort_keys=True)
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {KEY: text}}


def _known(kind: type[Stored], raw: Mapping[str, Any]) -> Stored:
    """Skip fields that a later release has added to the same format."""
    names = {one.name for one in fields(kind)}  # type: ignore[arg-type] # - always a dataclass
    return kind(**{name: value for name, value in raw.items() if name in names})


def parse_record(stored: Mapping[str, Any]) -> AddonRecord:
    where = f"ConfigMap kube-system/{stored['metadata']['name']}"
    try:
        raw = json.loads(stored["data"][KEY])
        if raw["format"] != FORMAT:
            found = f"format {raw['format']}"
            step = "Update the collection"
            raise InputError("A newer release wrote this add-on record", where=where, found=found, next_step=step)
        raw |= {name: tuple(raw[name]) for name in ("requires", "provides", "keep")}
        raw |= {name: tuple(_known(Condition, one) for one in raw[name]) for name in ("health", "gates", "removable")}
        raw["objects"] = tuple(_known(ObjectRef, one) for one in raw["objects"])
        raw["kubernetes"] = _known(KubernetesRange, raw["kubernetes"]) if raw["kubernetes"] else None
        return _known(AddonRecord, raw)
    except (AttributeError, KeyError, TypeError, ValueError) as exc:
        step = NextStep("Delete the ConfigMap, then run ", Playbook("site"), " to write it again")
        raise InputError("An add-on record is damaged", where=where, found=repr(exc), next_step=step) from None


def read_records(api: KubeApi) -> dict[str, AddonRecord]:
    """The records of all installed add-ons, by name."""
    records = map(parse_record, api.list(RECORDS, {"labelSelector": RECORD_LABEL}))
    return {record.name: record for record in records}
