# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the pod addresses that the CNI plugin host-local has reserved for containers that no longer exist."""

from __future__ import annotations

import time

from ..common.addresses import is_address
from .file_cache import json_object
from .host import Host

CONFIGS, RESERVATIONS = "/etc/cni/net.d", "/var/lib/cni/networks"
# The runtime may not list a sandbox that it is still creating.
MIN_AGE_SECONDS = 600
LIST_SECONDS = 10.0


def _network(host: Host) -> str:
    """containerd uses the first configuration. Other networks belong to other container engines."""
    names = [name for name in host.names(CONFIGS) if name.endswith((".conf", ".conflist", ".json"))]
    return str(json_object(host.read_text(f"{CONFIGS}/{names[0]}") or "").get("name") or "") if names else ""


def reservations(host: Host) -> dict[str, str]:
    """The container ID in each file. A file's name is the address."""
    network = _network(host)
    folder = f"{RESERVATIONS}/{network}"
    paths = [f"{folder}/{name}" for name in host.names(folder) if network and is_address(name)]
    return {path: next(iter((host.read_text(path) or "").split()), "") for path in paths}


def _old_reservations(host: Host) -> dict[str, str]:
    latest = (time.time() - MIN_AGE_SECONDS) * 1e9
    found = reservations(host)
    return {path: found[path] for path in found if (identity := host.identity(path)) and identity[1] < latest}


def leaked_reservations(host: Host) -> list[str]:
    """The paths of their files. Empty unless the runtime confirms that their containers are gone."""
    leaked = _old_reservations(host)
    for listing in (["containers", "list", "--quiet"], ["sandboxes", "list"]):
        if not leaked:
            break
        result = host.run(["ctr", "--namespace", "k8s.io", *listing], timeout=LIST_SECONDS)
        known = set(result.out.split())
        leaked = {path: owner for path, owner in leaked.items() if known and not result.code and owner not in known}
    return list(leaked)
