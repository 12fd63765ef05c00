# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Delete the probe pods that interrupted verifications have left behind."""

from __future__ import annotations

from collections.abc import Sequence
from urllib.parse import urlencode

from ..common.times import parse_time
from ..kube.client import KubeApi
from ..kube.drain_plan import PROBE_LABEL as LABEL
from .probe_manifests import NAMESPACES, Object

# Seconds after which the namespace of an interrupted run is deleted.
LEFTOVER_SECONDS = 600


def old_namespaces(namespaces: Sequence[Object], now: float) -> list[str]:
    """Probe namespaces of interrupted runs."""
    old = []
    for item in namespaces:
        meta = item.get("metadata") or {}
        created = parse_time(str(meta.get("creationTimestamp")))
        age = now - created.timestamp()
        if age > LEFTOVER_SECONDS and (meta.get("labels") or {}).get(LABEL) == "probe":
            old.append(str(meta.get("name")))
    return old


def delete_old_namespaces(api: KubeApi, now: float) -> list[str]:
    """Delete what interrupted runs left behind."""
    found = api.get(f"{NAMESPACES}?{urlencode({'labelSelector': LABEL + '=probe'})}").get("items") or []
    old = old_namespaces(found, now)
    for name in old:
        api.delete(f"{NAMESPACES}/{name}")
    return old
