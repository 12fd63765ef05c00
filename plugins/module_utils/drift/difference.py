# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One difference between the inventory and what runs, and its format in a terminal. Pure."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import asdict, dataclass, replace
from typing import Any

from ..common.text_tables import host_list, natural

SITE, ROLLING_RESTART, REPLACE = "site", "rolling_restart", "replace_node"
MOVE = "move_node"
# The area for kubeadm's ConfigMaps.
STORED = "stored"
# The origin of a difference. EDITED: the node no longer has what a playbook wrote. UNLISTED: the node and the cluster's
# stored configuration have a setting that the inventory lacks. PENDING: any other difference.
EDITED, UNLISTED, PENDING = "edited", "unlisted", "pending"


@dataclass(frozen=True)
class Difference:
    # The inventory hostname, or "" for the whole cluster.
    host: str
    area: str
    item: str
    found: str
    # The playbook that resolves the difference, or "" if none does.
    playbook: str = ""
    # The advice if running the playbook is not enough.
    advice: str = ""
    origin: str = PENDING
    # How to keep a manual change, as a phrase that starts with a verb.
    keep: str = ""

    @property
    def id(self) -> str:
        return f"{self.area}:{self.item}"

    def as_dict(self) -> dict[str, Any]:
        return asdict(self)


@dataclass(frozen=True)
class Unchecked:
    """Something that could not be compared."""

    host: str
    area: str
    reason: str


def versus(running: str | None, desired: str | None, label: str = "running") -> str:
    """None means that the setting is absent."""
    current, wanted = ("not set" if one is None else one or '""' for one in (running, desired))
    return f"{label}: {current}; inventory: {wanted}"


def grouped(differences: Iterable[Difference]) -> list[tuple[str, Difference]]:
    """Merge hosts that have the same difference. Returns their names and the difference."""
    groups: dict[Difference, list[str]] = {}
    for one in sorted(differences, key=lambda one: (one.area, one.item, natural(one.host))):
        groups.setdefault(replace(one, host=""), []).append(one.host)
    return [(host_list(hosts) or "cluster", one) for one, hosts in groups.items()]


def unchecked_lines(unchecked: Iterable[Unchecked]) -> list[str]:
    groups: dict[tuple[str, str], list[str]] = {}
    for one in unchecked:
        groups.setdefault((one.area, one.reason), []).append(one.host)
    return [
        f"Not compared: {area} ({host_list(hosts) or 'cluster'}): {reason}" for (area, reason), hosts in groups.items()
    ]


def origin_of(running: str | None, stored: str | None, desired: str | None) -> str:
    """Classify a setting whose running value differs from the desired one. stored: from the cluster's configuration."""
    if running != stored:
        return EDITED
    return UNLISTED if desired is None else PENDING
