# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One bundle per Kubernetes version, either built from source or downloaded from upstream."""

from __future__ import annotations

import math
import os
from collections.abc import Callable, Sequence
from pathlib import Path

from lab import conda, published
from lab.errors import LabError
from lab.prebuilt import bundle_of, compiled
from lab.releases import RELEASES, RELINKED, Release, label, release
from lab.settings import Settings
from lab.shell import say

# CPU minutes to build a component on a fast machine. A 2 GHz Xeon needs about twice as long.
BUILD_MINUTES = {"kubernetes": 12, "containerd": 3, "flannel": 1.5, "etcd": 0.7}
OTHER_MINUTES = 0.3
SLOW_FACTOR = 2.2


def build_all(settings: Settings, versions: Sequence[str] = (), *, prefer_published: bool = False) -> list[Path]:
    """Build or reuse the bundles of these versions. The default is all versions that need no micromamba.

    prefer_published: download whatever is not built yet from upstream, if upstream is reachable.
    """
    wanted = [release(version) for version in versions or [one for one in RELEASES if one not in conda.KUBERNETES]]
    if RELINKED in versions:
        say(f"Kubernetes {label(RELINKED)} is not the real release. It only tests the steps of an upgrade.")
    take = from_upstream if prefer_published else _never
    return [take(settings.cache, one) or _from_source(settings.cache, one) for one in wanted]


def _never(_cache: Path, _release: Release) -> None:
    return None


def missing(cache: Path, wanted: Release) -> list[str]:
    """Return the components that the release's bundle still has to compile."""
    return [name for name, part in compiled(wanted).items() if not part.is_built(cache)]


def from_upstream(
    cache: Path,
    wanted: Release,
    answer: Callable[[], bool] = published.answer,
    bundle: Callable[[Path, str], Path] = published.bundle,
) -> Path | None:
    """Return the upstream bundle, or None if everything is already built or upstream is unreachable."""
    if not missing(cache, wanted) or wanted.kubernetes == RELINKED:
        return None
    version = wanted.kubernetes
    if published.exists(cache, version) or answer():
        try:
            return bundle(cache, version)
        except LabError as exc:
            say(str(exc))
    else:
        say("The upstream download servers cannot be reached.")
    return None


def _from_source(cache: Path, wanted: Release) -> Path:
    names = missing(cache, wanted)
    # Relinking takes far less time than the estimate.
    if names and wanted.kubernetes != RELINKED:
        say(f"Compiling {', '.join(names)} for Kubernetes {wanted.kubernetes}, once. This takes {estimate(names)}.")
    return bundle_of(cache, wanted)


def estimate(names: Sequence[str], processors: int | None = None) -> str:
    """Describe how long these components take to build, from a fast machine to a slow one."""
    total = sum(BUILD_MINUTES.get(name, OTHER_MINUTES) for name in names)
    minutes = total / (processors or len(os.sched_getaffinity(0)))
    least = max(1, round(minutes))
    return f"{least} to {max(least + 1, math.ceil(minutes * SLOW_FACTOR))} minutes on an idle machine"
