# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Import a bundle's images, and make sure that their files are complete on disk."""

from __future__ import annotations

from typing import Any

from ..host.file_cache import FileCache
from ..host.file_specs import check_path
from ..host.host import Host
from ..host.kubernetes import BUNDLE_STATE
from .bundle_files import verify_sources
from .bundle_images import plan_import
from .image_files import ImageKeeper, keep_images


def import_images(host: Host, params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    """Compare the images, verify the archives to import, then import, pin and sync them."""
    store, archives, plan = plan_import(host, params, check_mode=check_mode)
    source, keeper, digests = check_path(params["source"]), ImageKeeper(host, store.containerd), plan.present
    cache = FileCache(host, BUNDLE_STATE)
    verify_sources(cache, source, {archive.path: archive.sha256 for archive in plan.imports})
    if not check_mode:
        cache.save()
        if plan.imports:
            keeper.before_unpacking()
        digests = store.apply(plan, source, archives, unpack=params["unpack"])
    steps = plan.steps() + (keep_images(keeper, digests, check_mode=check_mode) if params["unpack"] else [])
    return {
        "changed": bool(steps),
        "imported": [archive.path for archive in plan.imports],
        "refs": sorted(ref for archive in archives for ref in archive.refs),
        "steps": steps,
    }
