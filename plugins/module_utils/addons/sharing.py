# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The objects, namespaces and default classes that add-ons share with each other and with the user."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..common.next_steps import CONTROLLER, OR, NextStep, Playbook, Shell
from ..errors import RefusedError
from ..kube.manifest import title
from .live import Key, LiveObjects, owner_of
from .names import LABEL
from .pruning import protected_uids
from .record import AddonRecord, ObjectRef
from .rendered import RenderedAddon
from .waiting import first_few

Object = dict[str, Any]
DEFAULT_MARKS = {
    "StorageClass": ("storageclass.kubernetes.io/is-default-class", "storageclass.beta.kubernetes.io/is-default-class"),
    "IngressClass": ("ingressclass.kubernetes.io/is-default-class",),
}


def is_default_class(obj: Mapping[str, Any]) -> bool:
    annotations = obj["metadata"].get("annotations") or {}
    return any(annotations.get(mark) == "true" for mark in DEFAULT_MARKS.get(obj["kind"], ()))


class SharedObjects:
    """Knows which add-on claims which object. For an add-on of this run, the release counts and not the record."""

    def __init__(self, live: LiveObjects, addons: Sequence[RenderedAddon], records: Mapping[str, AddonRecord]) -> None:
        self._live = live
        self._listed = {addon.name for addon in addons}
        self._records = records
        self._claims: dict[Key, list[str]] = {}
        for record in {**records, **{addon.name: addon.record for addon in addons}}.values():
            for ref in record.objects:
                self._claims.setdefault(live.key(ref), []).append(record.name)
        self._namespaces = [obj for addon in addons for obj in addon.objects if obj["kind"] == "Namespace"]
        self._new_defaults: dict[str, str] = {}

    @property
    def claimed(self) -> set[Key]:
        return set(self._claims)

    def refuse_other_addons(self, addon: RenderedAddon) -> None:
        refs = [ref for ref in addon.record.objects if ref.kind != "Namespace"]
        taken = [f"{ref} belongs to the add-on {name}" for ref in refs if (name := self._other_addon(addon.name, ref))]
        if taken:
            raise RefusedError(
                f"{addon.name} would overwrite objects of another add-on; nothing was changed",
                where=f"add-on {addon.name}",
                found=first_few(taken),
                next_step=NextStep(
                    f"Take {addon.name} out of kube_addons, omit these objects with exclude",
                    OR,
                    ", or first remove the other add-on: ",
                    Playbook("remove_addon", addon="NAME"),
                ),
            )

    def _other_addon(self, name: str, ref: ObjectRef) -> str:
        current = self._live.find(ref)
        label = owner_of(current) if current else ""
        # The record of an add-on that is no longer listed counts only for objects that still have its label.
        for other in self._claims[self._live.key(ref)]:
            if other != name and other in {*self._listed, label}:
                return other
        # Earlier releases wrote no record. A removal leaves the label on the objects that it keeps.
        unrecorded = label not in {"", *self._listed, *self._records}
        return label if current and unrecorded and not protected_uids(self._live, [current]) else ""

    def namespace(self, obj: Object) -> Object:
        """Add-ons in one namespace all apply the same object. Otherwise each would remove the labels of the others."""
        name, found = obj["metadata"]["name"], self._live.find(ObjectRef.of(obj))
        sources = [one for one in reversed(self._namespaces) if one["metadata"]["name"] == name]
        unlisted = found if found and owner_of(found) in set(self._records) - self._listed else None
        metadata = dict(obj["metadata"])
        for part in ("labels", "annotations"):
            merged = {key: value for one in sources for key, value in (one["metadata"].get(part) or {}).items()}
            metadata |= {part: merged} if merged else {}
        if unlisted:
            metadata["labels"] = {**unlisted["metadata"]["labels"], **metadata["labels"], LABEL: owner_of(unlisted)}
        return {**obj, "metadata": metadata}

    def default_class(self, obj: Object) -> tuple[Object, str]:
        """The class to apply, and a warning. It does not become the default if the cluster has another one."""
        kind, name = obj["kind"], obj["metadata"]["name"]
        defaults = [one for one in self._live.list(obj["apiVersion"], kind) if is_default_class(one)]
        staying = [one["metadata"]["name"] for one in defaults if not self._is_leaving(one)]
        other = next((one for one in (*staying, self._new_defaults.get(kind)) if one and one != name), "")
        if not other:
            self._new_defaults[kind] = name
            return obj, ""
        mark = DEFAULT_MARKS[kind][0]
        if name in staying:
            command = NextStep(Shell(f"kubectl annotate {kind.lower()} {name} {mark}=false --overwrite", CONTROLLER))
            return obj, NextStep(f"{title(obj)} and {other} are both the default. To keep only {other}: ", command)
        annotations = {
            key: text for key, text in obj["metadata"]["annotations"].items() if key not in DEFAULT_MARKS[kind]
        }
        metadata = {key: value for key, value in {**obj["metadata"], "annotations": annotations}.items() if value}
        command = NextStep(Shell(f"kubectl annotate {kind.lower()} {other} {mark}-", CONTROLLER))
        warning = NextStep(
            f"{title(obj)} is not the default, because {other} already is. To switch, run ",
            command,
            ", then ",
            Playbook("site"),
        )
        return {**obj, "metadata": metadata}, warning

    def _is_leaving(self, obj: Object) -> bool:
        """Whether this run prunes the object."""
        record = self._records.get(owner_of(obj)) if owner_of(obj) in self._listed else None
        if record is None or self._live.key(ObjectRef.of(obj)) in self._claims:
            return False
        return not protected_uids(self._live, [obj], record.keep)
