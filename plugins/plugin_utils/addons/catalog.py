# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Load the add-ons that the user selected, from the collection's files, from custom ones or from the inventory."""

from __future__ import annotations

import os
from dataclasses import replace
from functools import lru_cache
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.compatibility import KubernetesRange, parse_range
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.install_order import install_order
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.names import VARIABLE
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.record import AddonRecord
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.release import AddonRelease, parse_release
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.request import (
    AddonRequest,
    all_images,
    check_request,
    parse_requests,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import SetVariable
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.manifest import load_manifest
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain

FOLDER = Path(__file__).resolve().parents[3] / "playbooks" / "addons"


def known_names() -> list[str]:
    """The names of the built-in add-ons."""
    return sorted(path.stem for path in FOLDER.glob("*.yml"))


@lru_cache(maxsize=64)
def _parse(content: bytes, path: str) -> AddonRelease:
    documents = [one for one in load_manifest(content, path, unique_keys=True) if one is not None]
    if len(documents) != 1:
        step = "Describe one add-on per file. List a manifest as {name: NAME, version: VERSION, manifest: PATH}"
        found = f"{len(documents)} YAML documents"
        raise InputError("An add-on file must have exactly one document", where=path, found=found, next_step=step)
    return parse_release(documents[0], path)


def load(name: str) -> AddonRelease:
    """Load one add-on, without its dependencies. name: a built-in add-on, or the path of a custom file."""
    is_path = "/" in name
    if not is_path and name not in known_names():
        raise InputError(
            "Unknown add-on",
            where=VARIABLE,
            found=name,
            next_step=f"Use {', '.join(known_names())}, or the absolute path of a custom add-on file. To define it in "
            "the entry, set version, and chart or manifest",
        )
    path = os.path.expanduser(name) if is_path else str(FOLDER / f"{name}.yml")
    if not os.path.isabs(path):
        step = 'Prefix it with "{{ inventory_dir }}/"'
        raise InputError("The add-on path must be absolute", where=VARIABLE, found=name, next_step=step)
    try:
        return _parse(Path(path).read_bytes(), path)
    except OSError as exc:
        found = exc.strerror or str(exc)
        step = SetVariable(VARIABLE).saying(f"Correct {VARIABLE}")
        raise InputError("Cannot read the add-on file", where=path, found=found, next_step=step) from exc


def supported_range(record: AddonRecord) -> KubernetesRange | None:
    """The range of an installed add-on. If its record has no upper limit, that of the same built-in release applies."""
    recorded = record.kubernetes
    if (recorded and recorded.newest) or record.name not in known_names():
        return recorded
    # load() would need jmespath.
    path = FOLDER / f"{record.name}.yml"
    (raw,) = load_manifest(path.read_bytes(), str(path))
    if raw["version"] != record.version:
        return recorded
    built_in = parse_range(raw["kubernetes"], str(path))
    return replace(recorded or built_in, newest=built_in.newest)


def chosen(value: Any, *, for_bundle: bool = False) -> list[tuple[AddonRelease, AddonRequest]]:
    """Load the selected add-ons in dependency order. Only the settings that select a requirement are validated.

    value: the kube_addons variable. for_bundle: ignore such requirements, because a bundle is built without settings.
    """
    found = [(one.inline or load(one.name), one) for one in parse_requests(value)]
    names = [release.name for release, _request in found]
    twice = sorted({name for name in names if names.count(name) > 1})
    if twice:
        step = "Change the name in your custom add-on file, or remove one of the two"
        raise InputError("Two add-ons have the same name", where=VARIABLE, found=", ".join(twice), next_step=step)
    for release, request in found:
        check_request(release, request)
    required = {one.name: one.requirements_for(None if for_bundle else request.settings) for one, request in found}
    order = install_order([release for release, _request in found], required, lambda: list(map(load, known_names())))
    return [found[names.index(name)] for name in order]


def images_to_pull(value: Any) -> list[str]:
    """The images that every node pulls in advance: those of add-ons in the original format."""
    return [
        image.by_digest for release, _request in chosen(value) if release.original_format for image in release.images
    ]


def kernel_modules(value: Any) -> list[str]:
    """The kernel modules that every node needs for these add-ons."""
    return sorted({name for release, request in chosen(value) for name in release.modules_for(request.settings)})


def addon_kernel_modules(addons: Any) -> list[str]:
    """Empty if kube_addons is invalid, which preflight reports once instead of for each host."""
    try:
        return kernel_modules(plain(addons))
    except KubeadmError:
        return []


def images_to_bundle(value: Any) -> dict[str, str]:
    """Map each image's name in a bundle (by tag) to the source that it is copied from (by digest, if it has one)."""
    found: dict[str, str] = {}
    for release, request in chosen(value, for_bundle=True):
        if release.has_unknown_images:
            step = "List them under images in its entry. If it has none, set images: {}"
            raise InputError(f"A bundle needs the images of {release.name}", where=VARIABLE, next_step=step)
        found |= {
            one.by_tag: one.source for one in all_images(release, request) if one.digest or one.by_tag not in found
        }
    return found
