# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the entries of kube_addons, and check them against the add-ons that they select. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ..common import validators as read
from ..common.input_types import as_list
from ..errors import InputError
from . import fields
from .entries import Entries, check_entries, entries
from .foreign_owners import TOOLS
from .images import Image, image_list
from .names import VARIABLE
from .patches import parse_exclusion, parse_patch
from .release import FIELDS as FILE_FIELDS
from .release import AddonRelease, argument, parse_release
from .steps import AddonFile, Step
from .substitution import check_markers

# Anything else is not quoted in messages: it may be part of a mapping with secrets that was parsed as a string.
NAME_OR_PATH = re.compile(r"[\w.-]{1,253}|(?!.*(?:: |[{}\n]))(?=.*/).{1,4096}")


@dataclass(frozen=True)
class AddonRequest:
    """One entry of kube_addons. `name` is a built-in add-on, the path of an add-on file, or an inline add-on's name."""

    name: str
    # Extra arguments for the container that has the same name as the add-on.
    args: tuple[str, ...] = field(default=(), repr=False)
    # The path of a local copy of the add-on's only manifest.
    manifest: str = ""
    # Paths of local copies, by URL or base name.
    files: Mapping[str, str] = field(default_factory=dict)
    settings: Mapping[str, Any] = field(default_factory=dict, repr=False)
    # Chart values. If the add-on has several charts, they are nested under the step names.
    values: Mapping[str, Any] = field(default_factory=dict, repr=False)
    patches: Entries = field(default=(), repr=False)
    exclude: Entries = ()
    # Images in addition to the add-on's, or other digests for them.
    images: tuple[Image, ...] = ()
    # The tools whose objects the add-on may take over.
    take_over: tuple[str, ...] = ()
    # The definition, if the entry contains it.
    inline: AddonRelease | None = field(default=None, repr=False)


def _name(value: Any) -> str:
    if not isinstance(value, str) or not NAME_OR_PATH.fullmatch(value):
        raise InputError(
            "An entry is neither an add-on's name nor a path",
            where=VARIABLE,
            found=f"it is {fields.type_of(value)} (not shown, because it may contain secrets)",
            next_step="Use a name of lower-case letters, digits and -, or a mapping such as {name: metallb, settings: "
            "{...}}. With -e, write mappings in JSON",
        )
    return str(value)


def _copies(value: Any) -> dict[str, str]:
    return {str(name): read.local_path(path) for name, path in fields.mapping(value).items()}


FIELDS: dict[str, read.Reader] = {
    "name": _name,
    "settings": fields.data_mapping,
    "values": fields.data_mapping,
    "patches": entries,
    "exclude": entries,
    "images": image_list,
    "args": fields.each(argument),
    "manifest": read.optional(read.local_path),
    "files": _copies,
    "take_over": fields.each(read.choice(*TOOLS)),
}
# In an inline add-on, these fields keep their meaning. All others define the add-on.
NOT_DEFINITION = ("values", "patches", "exclude", "args", "files", "take_over")


def _is_inline(entry: Mapping[str, Any]) -> bool:
    """With only the fields of an entry, `manifest` is the local copy of a built-in add-on's manifest."""
    defines = any(key in FILE_FIELDS and key not in FIELDS for key in entry)
    remote = "://" in str(entry.get("manifest"))
    return remote or any(key in entry for key in ("chart", "objects", "steps")) or ("manifest" in entry and defines)


def _request(entry: Any) -> AddonRequest:
    if not isinstance(entry, Mapping):
        return AddonRequest(_name(entry))
    where = f"{VARIABLE}, {_name(entry['name'])}" if entry.get("name") else VARIABLE
    if not _is_inline(entry):
        return AddonRequest(**fields.read_fields(entry, FIELDS, ("name",), where))
    release = parse_release({key: one for key, one in entry.items() if key not in NOT_DEFINITION}, where, inline=True)
    options = fields.read_fields({key: one for key, one in entry.items() if key in NOT_DEFINITION}, FIELDS, (), where)
    return AddonRequest(release.name, **options, inline=release)


def parse_requests(value: Any) -> list[AddonRequest]:
    """Parse kube_addons, whose entries are names, paths, or mappings."""
    try:
        listed = as_list(value)
    except TypeError as exc:
        step = "Use a list such as [metrics-server]"
        raise InputError("kube_addons must be a list", where=VARIABLE, found=str(exc), next_step=step) from exc
    found = [_request(entry) for entry in listed]
    names = [one.name for one in found]
    twice = sorted({name for name in names if names.count(name) > 1})
    if twice:
        step = "Remove the duplicate entries"
        raise InputError("An add-on is listed twice", where=VARIABLE, found=", ".join(twice), next_step=step)
    return found


def values_for(release: AddonRelease, request: AddonRequest, step: Step) -> Mapping[str, Any]:
    """The user's values for this step's chart."""
    several = sum(bool(one.chart) for one in release.steps) > 1
    return request.values.get(step.name) or {} if several else request.values


def _check_values(release: AddonRelease, request: AddonRequest, where: str) -> None:
    charts = [step.name for step in release.steps if step.chart]
    if request.values and not charts:
        step = "Use settings or patches instead"
        raise InputError(f"{release.name} has no Helm chart, so it takes no values", where=where, next_step=step)
    wrong = [key for key, one in request.values.items() if key not in charts or not isinstance(one, Mapping)]
    if wrong and len(charts) > 1:
        step = f"Nest the values under the names of their steps: {', '.join(charts)}"
        found = ", ".join(map(fields.shown_key, wrong))
        raise InputError(f"{release.name} has several Helm charts", where=where, found=found, next_step=step)


def local_copies(release: AddonRelease, request: AddonRequest) -> dict[AddonFile, str]:
    """The paths of the user's copies of the add-on's files."""
    manifests = [one for step in release.steps for one in step.manifests]
    given = [("manifest", manifests, request.manifest)] if request.manifest else []
    for name, path in request.files.items():
        given.append((f"files: {name}", [one for one in release.files if name in (one.url, one.base_name)], path))
    for name, matches, _path in given:
        if len(matches) != 1:
            urls = ", ".join(one.url for one in release.files)
            raise InputError(
                f"A local copy must stand for exactly one file of {release.title}",
                where=f"{VARIABLE}, {release.name}",
                found=f"{name} matches {len(matches)} files",
                next_step=f"Under files, use one of these as the key: {urls}" if urls else "Remove it",
            )
    return {matches[0]: path for _name, matches, path in given}


def check_request(release: AddonRelease, request: AddonRequest) -> None:
    """Validate everything but the settings, which a bundle does not need."""
    where = f"{VARIABLE}, {release.name}"
    _check_values(release, request, where)
    local_copies(release, request)
    check_markers(request.values, release.settings, f"{where}, values")
    check_entries(request.patches, parse_patch, release.settings, f"{where}, patches")
    check_entries(request.exclude, parse_exclusion, release.settings, f"{where}, exclude")


def all_images(release: AddonRelease, request: AddonRequest) -> tuple[Image, ...]:
    """The add-on's images and the user's. A digest from the user takes precedence."""
    own = {image.by_tag: image for image in release.images}
    extra = {image.by_tag: image for image in request.images if image.digest or image.by_tag not in own}
    return tuple({**own, **extra}.values())
