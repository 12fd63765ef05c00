# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One bundle per Kubernetes version, either built from source or downloaded from upstream."""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from pathlib import Path

from lab import conda, published
from lab.components import components
from lab.errors import LabError
from lab.prebuilt import bundle_of
from lab.releases import RELEASES, RELINKED, Release, label, release
from lab.settings import Settings
from lab.shell import say

# Approximate CPU minutes to build a component, for the estimate that the user sees.
BUILD_MINUTES = {"kubernetes": 15}
OTHER_MINUTES = 0.5


def build_all(settings: Settings, versions: Sequence[str] = (), *, prefer_published: bool = False) -> list[Path]:
    """Build or reuse the bundles of these versions. The default is all versions that need no micromamba.

    prefer_published: download whatever is not built yet from upstream, if upstream is reachable.
    """
    wanted = [release(version) for version in versions or [one for one in RELEASES if one not in conda.KUBERNETES]]
    if RELINKED in versions:
        say(f"Kubernetes {label(RELINKED)} is not the real release. It only tests the steps of an upgrade.")
    take = from_upstream if prefer_published else _never
    return [take(settings.cache, one) or bundle_of(settings.cache, one) for one in wanted]


def _never(_cache: Path, _release: Release) -> None:
    return None


def from_upstream(
    cache: Path,
    wanted: Release,
    answer: Callable[[], bool] = published.answer,
    bundle: Callable[[Path, str], Path] = published.bundle,
) -> Path | None:
    """Return the upstream bundle, or None if everything is already built or upstream is unreachable."""
    prebuilt = ("kubernetes",) if wanted.kubernetes in conda.KUBERNETES else ()
    missing = [name for name, part in components(wanted).items() if name not in prebuilt and not part.is_built(cache)]
    if not missing or wanted.kubernetes == RELINKED:
        return None
    version = wanted.kubernetes
    if published.exists(cache, version) or answer():
        try:
            return bundle(cache, version)
        except LabError as exc:
            say(str(exc))
    else:
        say("The upstream download servers cannot be reached.")
    say(f"Building Kubernetes {version} from source. This takes about {build_minutes(missing)} minutes, once.")
    return None


def build_minutes(missing: Sequence[str], processors: int | None = None) -> int:
    """Estimate how many minutes these components take to build."""
    total = sum(BUILD_MINUTES.get(name, OTHER_MINUTES) for name in missing)
    return max(1, round(total / (processors or len(os.sched_getaffinity(0)))))
