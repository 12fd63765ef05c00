# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which of a release's images a host must pull."""

from __future__ import annotations

from dataclasses import dataclass

from ..errors import InputError
from .bundle import REF
from .containerd import ContainerdImage


@dataclass(frozen=True)
class PullPlan:
    """Images to pull, and existing images to pin."""

    pulls: tuple[str, ...]
    pins: tuple[str, ...]

    def steps(self) -> list[str]:
        return [f"pull {ref}" for ref in self.pulls] + [f"pin {ref}" for ref in self.pins]


def plan_pulls(refs: list[str], images: dict[str, ContainerdImage]) -> PullPlan:
    """Existing images are not pulled again, because the tags of releases never change."""
    bad = [ref for ref in refs if not REF.fullmatch(ref)]
    if bad:
        raise InputError("Invalid image references", found=", ".join(bad)[:300], next_step="Correct `refs`")
    missing = tuple(ref for ref in refs if ref not in images)
    return PullPlan(missing, tuple(ref for ref in refs if ref in images and not images[ref].pinned))


def digests_of(refs: list[str], images: dict[str, ContainerdImage]) -> dict[str, str]:
    """The digests of those images that exist, by reference."""
    return {ref: images[ref].digest for ref in refs if ref in images}
