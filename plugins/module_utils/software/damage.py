# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The damaged binaries and images of a host, for `verify`. It reports only those that `site` repairs."""

from __future__ import annotations

from contextlib import suppress
from typing import Any

from ..errors import KubeadmError
from ..host import receipts
from ..host.file_cache import FileCache, json_object
from ..host.host import Host
from ..host.kubernetes import BUNDLE_STATE
from .binaries import damaged_binaries
from .bundle import parse_bundle
from .containerd import Containerd
from .image_files import ImageKeeper
from .image_pulls import digests_of
from .packaged_files import OWNERS

BINARY_FOLDERS = ("/usr/bin/", "/opt/cni/bin/")
IMAGE_RECEIPTS = ("kube_bundle_images", "kube_bundle_pulls")
CTR_SECONDS = 10.0
NAMED_FILES = 3


def read_damaged_software(host: Host, *, images: bool) -> dict[str, str]:
    """The defects, by path or image reference. images: whether containerd responds."""
    installed = [path for path in FileCache(host, BUNDLE_STATE).files if path.startswith(BINARY_FOLDERS)]
    found = damaged_binaries(host, sorted({*installed, *OWNERS}))
    if images:
        # Other checks report a containerd that fails, and `site` a bundle that is gone.
        with suppress(KubeadmError, KeyError):
            found |= _damaged_images(host)
    return found


def _damaged_images(host: Host) -> dict[str, str]:
    params = _last_call(host)
    refs = params.get("refs")
    if refs is None:
        manifest = host.read_text(f"{params['source']}/manifest.json")
        refs = [ref for row in parse_bundle(manifest, params["source"]).images_for(params["roles"]) for ref in row.refs]
    containerd = Containerd(host, params["ctr"], params.get("namespace", "k8s.io"), CTR_SECONDS)
    damaged = ImageKeeper(host, containerd).damaged(digests_of(refs, containerd.images()), remember=True)
    return {ref: f"damaged in {', '.join(names[:NAMED_FILES])}" for ref, names in damaged.items()}


def _last_call(host: Host) -> dict[str, Any]:
    """The arguments with which images were last imported or pulled. A host that changed its source has both."""
    path = max(map(receipts.receipt_path, IMAGE_RECEIPTS), key=lambda name: (host.identity(name) or [0, 0])[1])
    return dict(json_object(host.read_text(path))["params"])
