# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pin images, so that the kubelet's garbage collection does not delete images that an upgrade needs."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..errors import InputError, RefusedError
from ..host.file_specs import check_path
from ..host.host import Host
from ..host.kubernetes import read_manifests
from .containerd import NAMESPACE, Containerd, ContainerdImage

# An image reference. Rejects whitespace and anything that ctr would parse as an option.
REF = re.compile(r"[A-Za-z0-9][A-Za-z0-9._:/@+-]{0,511}", re.ASCII)


@dataclass(frozen=True)
class PinPlan:
    """Labels to set and to remove. missing: images that are not on this host."""

    pins: tuple[str, ...]
    unpins: tuple[str, ...]
    missing: tuple[str, ...]

    def steps(self) -> list[str]:
        return [f"pin {ref}" for ref in self.pins] + [f"unpin {ref}" for ref in self.unpins]


def _refs(refs: Sequence[str], option: str) -> list[str]:
    wrong = [ref for ref in refs if not REF.fullmatch(ref)]
    if wrong:
        raise InputError(
            "Invalid image reference",
            where=option,
            found=repr(wrong[0][:120]),
            next_step=f"Correct `{option}`",
        )
    return list(dict.fromkeys(refs))


def plan_pins(
    images: Mapping[str, ContainerdImage],
    pinned: Sequence[str],
    unpinned: Sequence[str],
    used: Sequence[str],
    *,
    ignore: bool,
) -> PinPlan:
    """pinned: images that must exist, unless `ignore` is set. used, unpinned: images that may be missing."""
    both = sorted(set(unpinned) & {*pinned, *used})
    if both:
        raise RefusedError(
            "Cannot unpin an image that is still in use",
            where=", ".join(both),
            found="it is in `unpinned`, but also in `pinned` or used by a container or static pod on this host",
            next_step="Remove it from one of the lists, or unpin it once it is no longer in use",
        )
    missing = [ref for ref in pinned if ref not in images]
    if missing and not ignore:
        raise InputError(
            "Images to pin are not on this host. Nothing was changed",
            where="pinned",
            found=", ".join(missing),
            next_step="Import them with the kube_bundle role, or set `missing` to ignore",
        )
    needed = list(dict.fromkeys([*pinned, *used]))
    return PinPlan(
        tuple(ref for ref in needed if ref in images and not images[ref].pinned),
        tuple(ref for ref in unpinned if ref in images and images[ref].pinned),
        tuple(ref for ref in needed if ref not in images),
    )


def pin_images(host: Host, params: Mapping[str, Any], *, check_mode: bool) -> dict[str, Any]:
    """Compare all images, then set and remove the labels."""
    if not re.fullmatch(NAMESPACE, params["namespace"]):
        found = repr(params["namespace"][:80])
        raise InputError("Invalid containerd namespace", found=found, next_step="Correct `namespace`")
    pinned, unpinned = _refs(params["pinned"], "pinned"), _refs(params["unpinned"], "unpinned")
    containerd = Containerd(host, check_path(params["ctr"]), params["namespace"], params["timeout"])
    used: list[str] = []
    if params["running"]:
        static = [image for image in read_manifests(host).values() if image]
        used = sorted({*containerd.used(), *static})
    images = containerd.images()
    plan = plan_pins(images, pinned, unpinned, used, ignore=params["missing"] == "ignore")
    if not check_mode:
        for ref in plan.pins:
            containerd.pin(ref)
        for ref in plan.unpins:
            containerd.unpin(ref)
    now = ({ref for ref, image in images.items() if image.pinned} | set(plan.pins)) - set(plan.unpins)
    return {
        "changed": bool(plan.steps()),
        "pinned": sorted(now),
        "used": used,
        "missing": list(plan.missing),
        "steps": plan.steps(),
    }
