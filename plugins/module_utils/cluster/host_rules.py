# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules for disks and clocks that preflight and verify share. Each of them decides how severe a problem is."""

from __future__ import annotations

import statistics
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass

from ..common.kubelet_values import amount
from ..common.next_steps import Manual, NextStep, Shell
from ..common.validators import NotAllowedError
from .facts import FileSystem

GIB = 1 << 30
# The directory that the kubelet watches for each kind of eviction signal.
SIGNAL_PATHS = {"nodefs": "/var/lib/kubelet", "imagefs": "/var/lib/containerd"}
# The kubelet ignores this threshold.
NO_THRESHOLD = "100%"
SYNCHRONIZE = NextStep("Run ", Shell("systemctl enable --now chrony"), " (or systemd-timesyncd)")
RAISE_CPU_LEVEL = NextStep(
    Manual("Give the virtual machine a newer CPU type, such as `host`, and power it off and on"),
    ". A physical machine needs a newer CPU",
)
# A clock's offset from the controller's in seconds, as lower and upper bounds.
Offset = tuple[float, float]


@dataclass(frozen=True)
class DiskShortage:
    mount: str
    found: str
    # 0 for a shortage of inodes.
    missing_bytes: int = 0


@dataclass(frozen=True)
class ClockSkew:
    host: str
    reference: str
    ahead: float  # seconds

    @property
    def found(self) -> str:
        direction = "ahead of" if self.ahead > 0 else "behind"
        return f"its clock is {abs(self.ahead):.1f} s {direction} {self.reference}'s"


def read_only(path: str, disk: FileSystem) -> tuple[str, NextStep]:
    """What was found and the next step, for a directory that is not writable."""
    step = NextStep(
        "Find the cause with ", Shell("journalctl -k"), ", then ", Manual(f"remount {disk.mount} read-write")
    )
    return f"{path} is not writable (file system {disk.mount})", step


def eviction_shortages(disks: Mapping[str, FileSystem], thresholds: Mapping[str, str]) -> Iterator[DiskShortage]:
    """The file systems that have less space or fewer inodes left than the kubelet's eviction thresholds."""
    for kind, path in SIGNAL_PATHS.items():
        disk = disks.get(path)
        if disk is None:
            continue
        signal = f"{kind}.available"
        if disk.free_bytes < (least := _least(thresholds.get(signal), disk.total_bytes)):
            found = f"{disk.free_bytes / GIB:.1f} GiB free, but the kubelet evicts pods below {least / GIB:.1f} GiB"
            yield DiskShortage(disk.mount, f"{path}: {found} ({signal} {thresholds[signal]})", least - disk.free_bytes)
        signal = f"{kind}.inodesFree"
        if disk.inodes_total and disk.inodes_free < (least := _least(thresholds.get(signal), disk.inodes_total)):
            found = f"{disk.inodes_free} inodes free, but the kubelet evicts pods below {least}"
            yield DiskShortage(disk.mount, f"{path}: {found} ({signal} {thresholds[signal]})")


def _least(threshold: str | None, total: int) -> int:
    with suppress(NotAllowedError):
        return 0 if threshold in (None, NO_THRESHOLD) else amount(threshold, total)
    return 0


def least_difference(offset: Offset, other: Offset) -> float:
    """The minimum offset of the first clock from the second. 0 if the measurement intervals overlap."""
    return offset[0] - other[1] if offset[0] > other[1] else min(0.0, offset[1] - other[0])


def reference_clock(offsets: Mapping[str, Offset]) -> str:
    """The host with the median clock."""
    middle = statistics.median_low(sorted((low + high) / 2 for low, high in offsets.values()))
    return min(name for name, (low, high) in offsets.items() if (low + high) / 2 == middle)


def clock_skews(offsets: Mapping[str, Offset], limit: float) -> list[ClockSkew]:
    """The clocks that differ from the median by more than `limit` seconds.

    As in NTP, each host's clock was read between two readings of the controller's. A slow network or a busy controller
    therefore causes no false positives.
    """
    if not offsets:
        return []
    reference = reference_clock(offsets)
    skews = (ClockSkew(name, reference, least_difference(offsets[name], offsets[reference])) for name in offsets)
    return [skew for skew in skews if abs(skew.ahead) > limit]


def cpu_level_problem(level: int | None, needed: int, software: str) -> str:
    """Empty unless the CPU is known to be below the x86-64 level that the software's images are built for."""
    if level is None or level >= needed:
        return ""
    return f"{software} needs an x86-64-v{needed} CPU, but this one supports only x86-64-v{level}"
