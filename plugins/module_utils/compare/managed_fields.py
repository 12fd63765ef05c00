# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out from an API object's managedFields who has changed it, and when. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Union

from ..common.times import try_parse_time
from ..common.unchecked import mapping, rows
from ..kube.client import FIELD_MANAGER

Object = Mapping[str, Any]
# The keys and list positions from the top of an object.
FieldPath = tuple[Union[str, int], ...]
# These keep the system objects as they should be.
OWN_MANAGERS = (
    FIELD_MANAGER, "kubeadm", "kube-apiserver", "kube-controller-manager", "kubelet", "flanneld", "calico-node",
    "cilium-", "api-priority-and-fairness-", "clusterrole-aggregation-controller",
)  # fmt: skip


@dataclass(frozen=True)
class FieldWrite:
    manager: str
    age: float | None
    fields: Object

    @property
    def is_foreign(self) -> bool:
        return not self.manager.startswith(OWN_MANAGERS)


def age_of(timestamp: object, now: datetime) -> float | None:
    moment = try_parse_time(timestamp)
    return max(0.0, (now - moment).total_seconds()) if moment else None


def writes(obj: Object, now: datetime) -> list[FieldWrite]:
    """The newest first, without updates of the status."""
    entries = [entry for entry in rows(obj["metadata"].get("managedFields")) if entry.get("subresource") != "status"]
    return [
        FieldWrite(str(entry.get("manager")), age_of(entry.get("time"), now), mapping(entry.get("fieldsV1")))
        for entry in sorted(entries, key=lambda entry: str(entry.get("time", "")), reverse=True)
    ]


def _owns(fields: Object, path: FieldPath) -> bool:
    """A field without children is owned as a whole. The items of a list are not told apart."""
    if not path or not fields:
        return True
    keys = [key for key in fields if key.startswith("k:")] if isinstance(path[0], int) else [f"f:{path[0]}"]
    return any(key in fields and _owns(fields[key], path[1:]) for key in keys)


def foreign_write(history: Sequence[FieldWrite], path: FieldPath = ()) -> FieldWrite | None:
    """The last write of this field by a person or another tool."""
    return next((write for write in history if write.is_foreign and write.fields and _owns(write.fields, path)), None)
