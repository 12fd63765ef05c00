# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Raw disks for container nodes. Each is a loop device that only its node sees, also after a reboot."""

from __future__ import annotations

import os
from pathlib import Path

from lab.podman import exec_argv
from lab.settings import Settings
from lab.shell import output, run

SIZE = "10G"
RULES = "/etc/tmpfiles.d/lab-disk.conf"


def _backing_file(settings: Settings, name: str) -> Path:
    return settings.cache / "disks" / settings.container(name)


def _devices(path: Path) -> list[str]:
    return output(["losetup", "--noheadings", "--output", "NAME", "--associated", path]).split()


def attach(settings: Settings, name: str) -> str:
    """Give a running node an empty disk, unless it has one. Returns the device's path."""
    path = _backing_file(settings, name)
    path.parent.mkdir(parents=True, exist_ok=True)
    run(["truncate", "--size", SIZE, path])
    (device,) = _devices(path) or [output(["losetup", "--find", "--show", path])]
    number = os.stat(device).st_rdev
    rules = [
        # A privileged container gets all of the host's devices, and Rook would claim the OSDs of other nodes.
        "r /dev/loop[0-9]*",
        f"b {device} 0660 root disk - {os.major(number)}:{os.minor(number)}",
        # Nodes run no udev, but ceph-volume requires its record of each device.
        *(f"f /run/udev/data/b{block.name}" for block in Path("/sys/dev/block").iterdir()),
    ]
    script = f'printf "%s\\n" "$@" >{RULES} && systemd-tmpfiles --remove --create {RULES}'
    run(exec_argv(settings, name, ["sh", "-c", f"test -e {RULES} || {{ {script}; }}", "attach", *rules]))
    return device


def remove(settings: Settings, name: str) -> None:
    """Delete the disk of a node that has been removed, if it had one."""
    path = _backing_file(settings, name)
    if path.exists():
        for device in _devices(path):
            run(["losetup", "--detach", device])
        path.unlink()
