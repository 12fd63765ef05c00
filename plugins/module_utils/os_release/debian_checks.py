# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a machine can be upgraded from Debian 12 to 13, and whether it may reboot afterwards. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from ..common.next_steps import THEN_RERUN, NextStep, Shell
from ..errors import RefusedError
from ..power.os_packages import PINNED

REFUSED = "The machine cannot be upgraded to Debian 13"
SYSTEM_PYTHON = "/usr/bin/python3"
# The machine could not be managed, or could not do its job, without the installed ones among these.
NEEDED = (
    *PINNED,
    *("openssh-server", "sudo", "python3", "systemd", "systemd-sysv", "iptables", "nftables", "haproxy", "keepalived"),
    *("ifupdown", "netplan.io", "network-manager", "prometheus", "prometheus-alertmanager"),
)
MEGABYTE = 10**6
UNITS = {"B": 1, "kB": 10**3, "MB": MEGABYTE, "GB": 10**9}
# dpkg keeps both versions of a package for a moment. /boot gets a kernel and its initramfs.
UNPACK_BYTES, BOOT_BYTES = 500 * MEGABYTE, 300 * MEGABYTE
SIZE = r"([\d.,]+) ([kMG]?B)"


@dataclass(frozen=True)
class Filesystem:
    device: int
    free: int


def check_release(release: Mapping[str, str]) -> None:
    if (release.get("ID"), release.get("VERSION_ID")) != ("debian", "12"):
        raise RefusedError(
            REFUSED,
            where="/etc/os-release",
            found=f"it runs {release.get('PRETTY_NAME') or 'an unknown system'}, not Debian 12",
            next_step="Select only the machines that run Debian 12",
        )


def check_interpreter(executable: str, resolved: str) -> None:
    if executable != SYSTEM_PYTHON and resolved.startswith(f"{SYSTEM_PYTHON}."):
        raise RefusedError(
            REFUSED,
            where="ansible_python_interpreter",
            found=f"Ansible uses {executable}, which the upgrade removes",
            next_step=NextStep(f"Set it to {SYSTEM_PYTHON}, ", THEN_RERUN),
        )


def check_packages(audit: str, held: Sequence[str]) -> None:
    if audit:
        raise RefusedError(
            REFUSED,
            where="dpkg --audit",
            found=audit,
            next_step=NextStep("Repair the packages with ", Shell("dpkg --configure -a"), ", ", THEN_RERUN),
        )
    if blocking := [name for name in held if name not in PINNED]:
        raise RefusedError(
            REFUSED,
            where="apt-mark showhold",
            found=f"these packages are on hold: {', '.join(blocking)}",
            next_step=NextStep("Release them with ", Shell(f"apt-mark unhold {' '.join(blocking)}"), ", ", THEN_RERUN),
        )


def removals(simulation: str) -> list[str]:
    return re.findall(r"^Remv ([^\s:]+)", simulation, re.MULTILINE)


def check_simulation(simulation: str) -> None:
    """`simulation` is the output of `apt-get --simulate full-upgrade` with the new sources."""
    version = re.search(r"^Inst base-files \[\S+\] \((\S+)", simulation, re.MULTILINE)
    if not version or not version[1].startswith("13"):
        raise RefusedError(
            REFUSED,
            where="apt's sources and preferences",
            found=f"apt would {f'install base-files {version[1]}' if version else 'keep base-files'}, not version 13",
            next_step=NextStep(
                "Remove any pin or APT::Default-Release that names a release. If your mirror's Origin is not Debian, "
                "change its suites to trixie yourself, ",
                THEN_RERUN,
            ),
        )
    if lost := [name for name in removals(simulation) if name in NEEDED]:
        raise RefusedError(
            REFUSED,
            where="apt-get full-upgrade",
            found=f"it would remove {', '.join(lost)}",
            next_step=NextStep("Add a source with their versions for Debian 13, ", THEN_RERUN),
        )


def _size(pattern: str, summary: str) -> int:
    found = re.search(pattern, summary)
    return int(float(found[1].replace(",", "")) * UNITS[found[2]]) if found else 0


def needed_space(summary: str, *, has_kernel: bool) -> dict[str, int]:
    """The bytes for each directory, given the summary that `apt-get full-upgrade` prints before it asks."""
    return {
        "/var/cache/apt": _size(f"Need to get {SIZE}", summary),
        "/usr": _size(f"{SIZE} of additional disk space", summary) + UNPACK_BYTES,
        **({"/boot": BOOT_BYTES} if has_kernel else {}),
    }


def check_space(needed: Mapping[str, int], filesystems: Mapping[str, Filesystem]) -> None:
    for filesystem in filesystems.values():
        shared = [path for path in needed if filesystems[path].device == filesystem.device]
        total = sum(needed[path] for path in shared)
        if total > filesystem.free:
            raise RefusedError(
                REFUSED,
                where=", ".join(shared),
                found=f"{filesystem.free // MEGABYTE} MB are free, and {total // MEGABYTE} MB are needed",
                next_step=NextStep("Free some space, for example with ", Shell("apt-get autoremove"), ", ", THEN_RERUN),
            )


def check_result(version: str, lost: Collection[str], log: str) -> None:
    if version != "13" or lost:
        raise RefusedError(
            "The upgrade to Debian 13 is incomplete",
            where=log,
            found=f"it has removed {', '.join(lost)}" if lost else f"/etc/os-release has the version {version}",
            next_step=NextStep("Install the missing packages, ", THEN_RERUN),
        )


def check_interfaces(before: Mapping[str, str], after: Mapping[str, str]) -> None:
    """Each maps an interface to the name that udev would give it. The user's own rules may override that name."""
    changes = [
        f"{name} would become {new}" for name, new in after.items() if new not in ("", name, before.get(name, new))
    ]
    if changes:
        raise RefusedError(
            "Debian 13 is installed, but the machine would lose its network after a reboot",
            where="udevadm test-builtin net_setup_link",
            found=", ".join(changes),
            next_step=NextStep(
                "Keep each name with a systemd.link file, run ", Shell("update-initramfs -u"), ", ", THEN_RERUN
            ),
        )
