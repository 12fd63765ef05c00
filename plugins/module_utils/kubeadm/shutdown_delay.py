# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How long an API server keeps serving after it has announced its shutdown on /readyz. Pure.

Nothing drains the local proxies, so their clusters need this delay. A cluster that moves to them, or back, restarts no
API server for it. Until the next rolling_restart or upgrade, the running value is therefore not a difference.
"""

from __future__ import annotations

from typing import Any

from ..common.times import duration_seconds
from ..host.manifest_flags import flag
from ..load_balancer.local_proxy import ADDRESS

FLAG, DELAY = "shutdown-delay-duration", "5s"
Document = dict[str, Any]


def default_flags(endpoint: str) -> dict[str, str]:
    """endpoint: kubeadm's controlPlaneEndpoint."""
    return {FLAG: DELAY} if endpoint.startswith(f"{ADDRESS}:") else {}


def seconds(manifest: str) -> float:
    """The delay in an API server's manifest, or 0."""
    return duration_seconds(flag(manifest, FLAG)) or 0.0


def is_pending(endpoint: str, name: str, desired: str | None, running: str | None) -> bool:
    """Whether a flag is missing only because the cluster has moved to local proxies."""
    return running is None and desired is not None and default_flags(endpoint).get(name) == desired


def is_left_over(name: str, desired: str | None, running: str | None, stored: str | None) -> bool:
    """Whether a flag remains from the time when the cluster had local proxies."""
    return name == FLAG and desired is None and running == stored == DELAY


def without_pending(documents: list[Document], manifest: str) -> list[Document]:
    """The documents for anything but a restart. manifest: the running API server's, or "" if there is none."""
    if not manifest or flag(manifest, FLAG):
        return documents
    return [_without_delay(one) if one.get("kind") == "ClusterConfiguration" else one for one in documents]


def _without_delay(cluster: Document) -> Document:
    endpoint, section = str(cluster.get("controlPlaneEndpoint") or ""), cluster.get("apiServer") or {}
    given = section.get("extraArgs") or []
    kept = [entry for entry in given if not is_pending(endpoint, entry["name"], entry.get("value"), None)]
    return cluster if kept == given else {**cluster, "apiServer": {**section, "extraArgs": kept}}
