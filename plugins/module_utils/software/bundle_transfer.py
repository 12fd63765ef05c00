# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bring a bundle's missing parts to a host, from the controller or from other hosts."""

from __future__ import annotations

import os
from collections.abc import Sequence
from typing import Any

from ..common.proxies import Proxy
from ..host.host import Host
from .bundle import check_bundle
from .bundle_receive import BundleReceiver
from .downloads import Download
from .fetch import Fetcher
from .http_fetch import HttpOpener


def fetch_parts(receiver: BundleReceiver, urls: Sequence[str], missing: Sequence[str], roles: list[str]) -> int:
    """Download the missing parts from other hosts. Returns the number of bytes."""
    parts = receiver.needed(roles)
    downloads = [Download(path, tuple(f"{url.rstrip('/')}/{path}" for url in urls), *parts[path]) for path in missing]
    # The sources are other cluster hosts, so bypass any proxy.
    fetched = Fetcher(HttpOpener(proxy=Proxy("")), receiver.host.real(receiver.dest)).fetch(downloads)
    for item in downloads:
        receiver.cache.put(f"{receiver.dest}/{item.path}", sha256=item.sha256)
    return sum(file.received for file in fetched)


def receive_bundle(host: Host, params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    """Store transferred files or download missing ones, then write the manifest. Returns what is still missing."""
    receiver = BundleReceiver(host, params["dest"], params["manifest"])
    check_bundle(receiver.bundle, params["dest"], params["kube_version"], os.uname().machine)
    roles, received = params["roles"], 0
    if not check_mode and params["incoming"]:
        receiver.store_incoming(params["incoming"])
    missing = receiver.missing(roles)
    steps = [f"receive {path}" for path in missing]
    receiver.require_space(missing, roles)
    if not check_mode and missing and params["urls"]:
        received = fetch_parts(receiver, params["urls"], missing, roles)
        missing = receiver.missing(roles)
    changed = bool(steps or params["incoming"]) or not receiver.has_manifest()
    if not check_mode and not missing and not receiver.has_manifest():
        receiver.write_manifest()
    if not check_mode:
        receiver.cache.save()
    return {"changed": changed, "missing": missing, "steps": steps, "bytes": received}
