# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The newest patches, ends of life and serious vulnerabilities that were known on TABLE_DATE. Pure."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import date

from ..common.version import Version, parse_version
from .chosen_versions import CONTAINERD, ETCD, FLANNEL, RUNC
from .versions import RELEASES

TABLE_DATE = date(2027, 1, 3)
KUBERNETES = "Kubernetes"
# The newest known patch of each minor version.
NEWEST = {
    KUBERNETES: tuple(release.newest_patch for release in RELEASES.values()),
    ETCD: ("3.5.37", "3.6.18", "3.7.5"),
    CONTAINERD: ("1.7.36", "2.0.15", "2.1.9", "2.2.10", "2.3.9", "2.4.3"),
    RUNC: ("1.3.7", "1.4.5", "1.5.4", "1.6.1"),
    FLANNEL: ("0.28.11",),
}
# The last day of security fixes. Minor versions before the first one that is listed have ended earlier.
END_OF_LIFE = {
    KUBERNETES: {
        "1.32": date(2026, 2, 28),
        "1.33": date(2026, 6, 28),
        "1.34": date(2026, 10, 27),
        "1.35": date(2027, 2, 28),
        "1.36": date(2027, 6, 28),
        "1.37": date(2027, 10, 28),
    },
    CONTAINERD: {
        "1.7": date(2026, 9, 30),
        "2.0": date(2027, 3, 31),
        "2.1": date(2026, 7, 3),
        "2.2": date(2026, 11, 6),
        "2.3": date(2028, 4, 30),
        "2.4": date(2027, 5, 16),
    },
    # A minor version ends with the release of the third one after it.
    RUNC: {"1.3": date(2026, 11, 27)},
}


@dataclass(frozen=True)
class Vulnerability:
    """A flaw of high or critical severity that affects a cluster with this collection's configuration."""

    component: str
    name: str
    effect: str
    # The first fixed patch of each minor version, oldest first. Newer minor versions never had the flaw.
    fixed: tuple[str, ...]

    def affects(self, version: Version) -> bool:
        fixes = [parse_version(text) for text in self.fixed]
        own_fix = next((fix for fix in fixes if fix.series == version.series), fixes[-1])
        return version < own_fix


VULNERABILITIES = (
    Vulnerability(ETCD, "CVE-2026-73500", "any client can exhaust its memory", ("3.5.33", "3.6.14", "3.7.1")),
    Vulnerability(
        CONTAINERD,
        "CVE-2026-53488",
        "an image can run commands on the host",
        ("1.7.33", "2.0.10", "2.1.9", "2.2.5", "2.3.2"),
    ),
    Vulnerability(RUNC, "CVE-2025-52881", "a container can escape", ("1.2.8", "1.3.3", "1.4.0-rc.3")),
)


def newest_patch(component: str, series: str) -> Version | None:
    return next((version for version in map(parse_version, NEWEST[component]) if version.series == series), None)


def end_of_life(component: str, version: Version) -> date | None:
    """None if it has not been announced, and date.min for a version that is older than the table."""
    dates = END_OF_LIFE.get(component, {})
    if dates and version.minors_after(parse_version(f"{next(iter(dates))}.0")) < 0:
        return date.min
    return dates.get(version.series)
