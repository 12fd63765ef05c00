# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Processes that systemd has moved out of their container's `devices` cgroup."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.container_cgroups import restore_device_cgroups
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host

POD = "/kubepods.slice/kubepods-burstable.slice/kubepods-burstable-pod1.slice"
SCOPE = f"{POD}/cri-containerd-0f69c5.scope"


def node_with(root: Path, cgroups: str) -> Path:
    """Returns the container's cgroup.procs."""
    process, members = root / "proc/536/cgroup", root / f"sys/fs/cgroup/devices{SCOPE}/cgroup.procs"
    for path, text in ((process, cgroups), (members, "")):
        path.parent.mkdir(parents=True)
        path.write_text(text, encoding="ascii")
    return members


@pytest.mark.parametrize(
    ("cgroups", "written"),
    [
        (f"9:name=systemd:{SCOPE}\n5:devices:{POD}\n", "536"),
        (f"9:name=systemd:{SCOPE}/init.scope\n5:devices:/\n", "536"),
        (f"9:name=systemd:{SCOPE}\n5:devices:{SCOPE}\n", ""),
        (f"9:name=systemd:{SCOPE}\n5:devices:{SCOPE}/nested\n", ""),
        ("9:name=systemd:/system.slice/ssh.service\n5:devices:/system.slice\n", ""),
        (f"0::{SCOPE}\n", ""),
    ],
)
def test_only_a_process_that_left_its_container_is_moved(tmp_path: Path, cgroups: str, written: str) -> None:
    members = node_with(tmp_path, cgroups)
    restore_device_cgroups(Host(str(tmp_path)))
    assert members.read_text(encoding="ascii") == written


def test_a_container_that_has_just_exited_is_skipped(tmp_path: Path) -> None:
    members = node_with(tmp_path, f"9:name=systemd:{SCOPE}\n5:devices:{POD}\n")
    members.unlink()
    members.parent.rmdir()
    restore_device_cgroups(Host(str(tmp_path)))
    assert not members.parent.exists()
