# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether an add-on may take over objects that it did not create."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from ..common.next_steps import OR, NextStep, Playbook
from ..common.report_rows import counted
from ..errors import RefusedError
from ..kube.manifest import title
from . import version_rules
from .field_owners import applied_fields
from .foreign_owners import KUBECTL, ForeignOwner, ForeignOwners
from .live import LiveObjects, owner_of
from .pruning import protected_uids
from .record import AddonRecord, ObjectRef
from .rendered import RenderedAddon
from .version_rules import VersionChange
from .waiting import first_few

Object = dict[str, Any]


@dataclass(frozen=True)
class ForeignObject:
    current: Object
    desired: Object
    owner: ForeignOwner


@dataclass(frozen=True)
class Takeover:
    """What the plan says about the objects that others manage."""

    # One line for each owner.
    summaries: tuple[str, ...] = ()
    # The version of the add-on that runs, or "" if there is none or it is unknown.
    running_version: str = ""
    warnings: tuple[str, ...] = ()


def _by_owner(objects: Sequence[ForeignObject]) -> dict[ForeignOwner, list[ForeignObject]]:
    groups: dict[ForeignOwner, list[ForeignObject]] = {}
    for obj in objects:
        groups.setdefault(obj.owner, []).append(obj)
    return groups


def _versions(objects: Sequence[ForeignObject]) -> list[VersionChange]:
    """Without images, labels tell the version of a tool's installation whose workloads have other names."""
    changes = [change for obj in objects for change in version_rules.image_changes(obj.current, obj.desired)]
    installed = [obj for obj in objects if not obj.owner.is_gone]
    labels = [change for obj in installed for change in version_rules.label_changes(obj.current, obj.desired)]
    return list(dict.fromkeys(changes or labels))


def _summary(owner: ForeignOwner, objects: Sequence[ForeignObject]) -> str:
    versions = ", ".join(map(str, _versions(objects)))
    return f"{counted(len(objects), 'object')} from {owner.title}" + (f" ({versions})" if versions else "")


def _refusal(addon: RenderedAddon, objects: Sequence[ForeignObject]) -> RefusedError:
    found = [first_few([f"{title(obj.current)} belongs to {obj.owner.title}" for obj in objects])]
    if definitions := sum(obj.current["kind"] == "CustomResourceDefinition" for obj in objects):
        found.append(f"CustomResourceDefinitions among them: {definitions}")
    if versions := _versions(objects):
        found.append(f"Versions: {', '.join(map(str, versions))}")
    tools = ", ".join(sorted({*addon.take_over, *(obj.owner.tool for obj in objects)}))
    cautions = dict.fromkeys(f". {obj.owner.caution}" for obj in objects if obj.owner.caution)
    return RefusedError(
        f"{addon.name} would overwrite objects that something else manages; nothing was changed",
        where=f"add-on {addon.name}",
        found=". ".join(found),
        next_step=NextStep(
            f"To keep that installation, take {addon.name} out of kube_addons",
            OR,
            f". To take it over without deleting anything, add take_over: [{tools}] to the entry, and "
            "compare versions and settings with ",
            Playbook("site", check=True),
            f" --diff{''.join(cautions)}",
        ),
    )


def _warning(name: str, owner: ForeignOwner, objects: Sequence[ForeignObject]) -> str:
    command = owner.forget_command(name, [obj.current for obj in objects])
    warning = f"{name} takes over objects that {owner.title} may still manage. {owner.caution}"
    caveat = ", which cannot be undone" if owner.delete_record else ""
    return f"{warning}. To end this warning without deleting them{caveat}: {command}" if command else warning


class Takeovers:
    def __init__(self, live: LiveObjects) -> None:
        self._live = live
        self._owners = ForeignOwners(live.api)

    def plan(self, addon: RenderedAddon, old: AddonRecord | None) -> Takeover:
        """Raises RefusedError if the entry does not consent, or if the running version is too far from the add-on's."""
        existing = self._existing(addon)
        taken = [obj for obj in existing if not self._is_ours(addon, obj)]
        recorded = {self._live.key(ref) for ref in old.objects} if old and taken else set()
        # The record is written first, so an interrupted run has already decided on these. Helm may have come since.
        undecided = [
            obj
            for obj in taken
            if self._live.key(ObjectRef.of(obj.desired)) not in recorded or self._owners.helm_release(obj.current)
        ]
        installed = old is not None or self._has_labeled_objects(addon, existing)
        allowed = {*addon.take_over, *([KUBECTL] if installed else [])}
        if refused := [obj for obj in self._in_use(undecided) if obj.owner.tool not in allowed]:
            raise _refusal(addon, refused)
        version_rules.refuse_unsupported_takeover(addon, _versions(undecided))
        managed = [obj for obj in existing if obj.owner.caution and (obj.owner.is_marked or obj in taken)]
        return Takeover(
            tuple(_summary(*group) for group in _by_owner(taken).items()),
            version_rules.running_version(addon, _versions(taken)),
            tuple(_warning(addon.name, *group) for group in _by_owner(managed).items()),
        )

    def _existing(self, addon: RenderedAddon) -> list[ForeignObject]:
        """Namespaces are shared, so they have no owner."""
        pairs = ((self._live.find(ObjectRef.of(obj)), obj) for obj in addon.objects if obj["kind"] != "Namespace")
        return [ForeignObject(current, desired, self._owners.find(current)) for current, desired in pairs if current]

    def _has_labeled_objects(self, addon: RenderedAddon, existing: Sequence[ForeignObject]) -> bool:
        """The first releases wrote no record. A removal leaves the label on the objects that it keeps."""
        labeled = [obj.current for obj in existing if owner_of(obj.current) == addon.name]
        return len(protected_uids(self._live, labeled, addon.rules.keep)) < len(labeled)

    @staticmethod
    def _is_ours(addon: RenderedAddon, obj: ForeignObject) -> bool:
        """An object without a tool's marks may also come from another add-on, or from the pod network."""
        applied_by_us = obj.owner.tool == KUBECTL and applied_fields(obj.current) is not None
        return owner_of(obj.current) == addon.name or applied_by_us

    @staticmethod
    def _in_use(objects: Sequence[ForeignObject]) -> list[ForeignObject]:
        """Leave out what an uninstall has left behind. A release that has only lost its record still runs something."""
        running = {obj.owner for obj in objects if version_rules.images_of(obj.current)}
        return [obj for obj in objects if not obj.owner.is_gone or obj.owner in running]
