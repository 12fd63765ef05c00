# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the running versions with those of an add-on, and refuse changes that upstream does not support. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..common.next_steps import OR, Manual, NextStep, Playbook
from ..errors import RefusedError
from ..kube.pod_templates import field_at
from .images import NO_IMAGES, Image, parse_image
from .record import AddonRecord
from .rendered import RenderedAddon
from .waiting import first_few

Object = dict[str, Any]
SERIES = re.compile(r"v?(\d+)\.(\d+)")
VERSION_LABEL = "app.kubernetes.io/version"


@dataclass(frozen=True)
class VersionChange:
    """name: an image, or VERSION_LABEL. target: "" if the add-on's object does not have that image."""

    name: str
    running: str
    target: str

    def __str__(self) -> str:
        return f"{self.name} {self.running}" + (f" -> {self.target}" if self.target not in ("", self.running) else "")


def _series(version: str) -> tuple[int, int] | None:
    match = SERIES.match(version)
    return (int(match[1]), int(match[2])) if match else None


def _images_in(value: Any) -> Iterator[Image]:
    if isinstance(value, Mapping):
        yield from filter(None, [parse_image(value.get("image"))])
    if isinstance(value, (Mapping, list)):
        for entry in value.values() if isinstance(value, Mapping) else value:
            yield from _images_in(entry)


def images_of(obj: Object) -> list[Image]:
    """The images of a workload, and those that a custom resource tells its operator to run."""
    return [] if obj["kind"] in NO_IMAGES else list(_images_in(obj.get("spec")))


def image_changes(current: Object, desired: Object) -> list[VersionChange]:
    """Images are matched by the last part of their name, because the running ones may come from a mirror."""
    targets = {image.name.rpartition("/")[2]: image.tag for image in images_of(desired)}
    return [
        VersionChange(image.name, image.tag or "without a tag", targets.get(image.name.rpartition("/")[2], ""))
        for image in images_of(current)
    ]


def label_changes(current: Object, desired: Object) -> list[VersionChange]:
    running, target = (field_at(obj, "metadata", "labels", VERSION_LABEL) or "" for obj in (current, desired))
    return [VersionChange(VERSION_LABEL, running, target)] if running and target else []


def _skipped_series(running_version: str, target_version: str) -> str:
    """The minor version that has to come next, or "" if the change skips none."""
    running, target = _series(running_version), _series(target_version)
    if not (running and target):
        return ""
    major, minor = running
    if (target[0] == major and abs(target[1] - minor) <= 1) or target == (major + 1, 0):
        return ""
    return f"{major}.{minor + (1 if target > running else -1)}"


def _skip_refusal(addon: RenderedAddon, found: str, step: NextStep) -> RefusedError:
    what = f"{addon.name} can change by only one minor version at a time; nothing was changed"
    return RefusedError(what, where=f"add-on {addon.name}", found=found, next_step=step)


def refuse_skipped_version(addon: RenderedAddon, old: AddonRecord | None) -> None:
    if old and addon.sequential_upgrades and (following := _skipped_series(old.version, addon.rules.version)):
        step = NextStep(
            "Run ",
            Playbook("site"),
            " ",
            Manual(f"with an add-on file for {following}"),
            " first, such as that of an earlier release",
        )
        raise _skip_refusal(addon, f"{old.version} is installed, and the add-on's file has {addon.rules.version}", step)


def _own_changes(addon: RenderedAddon, changes: Sequence[VersionChange]) -> list[VersionChange]:
    """The changes that end at the add-on's version, unlike those of sidecars and of what an operator runs."""
    return [change for change in changes if change.target.removeprefix("v") == addon.rules.version]


def running_version(addon: RenderedAddon, changes: Sequence[VersionChange]) -> str:
    """The oldest version of the add-on that runs, or "" if that is unknown."""
    known = [change.running for change in _own_changes(addon, changes) if _series(change.running)]
    return min(known, key=lambda version: _series(version) or (), default="").removeprefix("v")


def _is_downgrade(change: VersionChange) -> bool:
    running, target = _series(change.running), _series(change.target)
    return bool(running and target and target < running)


def refuse_unsupported_takeover(addon: RenderedAddon, changes: Sequence[VersionChange]) -> None:
    """Nothing may go back to an older minor version, because it may not read the data that the newer one wrote."""
    where = f"add-on {addon.name}"
    if downgrades := [str(change) for change in changes if _is_downgrade(change)]:
        step = NextStep(
            Manual("Use an add-on file with the running version, or keep these images with values or patches"),
            OR,
            f". To keep that installation, take {addon.name} out of kube_addons",
        )
        what = f"The takeover would downgrade {addon.name}; nothing was changed"
        raise RefusedError(what, where=where, found=first_few(downgrades), next_step=step)
    if not (addon.sequential_upgrades and changes):
        return
    # The version of a custom add-on may be that of its chart, which no image has.
    deciding = _own_changes(addon, changes) or changes
    if not any(_series(change.running) and _series(change.target) for change in deciding):
        step = NextStep(
            Manual("Set these images to upstream's names and version tags"), ", then run ", Playbook("site")
        )
        what = f"The running version of {addon.name} is unknown, and it must not skip one; nothing was changed"
        raise RefusedError(what, where=where, found=first_few(list(map(str, deciding))), next_step=step)
    for change in deciding:
        if following := _skipped_series(change.running, change.target):
            upgrade = f"Upgrade it with the tool that installed it, first to {following} and then one version at a time"
            raise _skip_refusal(addon, str(change), NextStep(Manual(upgrade), ". Then run ", Playbook("site")))
