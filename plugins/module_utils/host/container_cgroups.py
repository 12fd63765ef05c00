# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep containerd from discarding running containers when it restarts on cgroup v1.

systemd can move a container's processes out of their `devices` cgroup, into that of the pod. runc lists processes from
that cgroup, and a starting containerd deletes every container without any process as a leak, even etcd's sandbox.
"""

from __future__ import annotations

import re
from contextlib import suppress

from .host import Host

CONTAINERD = "containerd.service"
DEVICES = "/sys/fs/cgroup/devices"
SCOPE = re.compile(r"^\d+:name=systemd:(/kubepods\.slice/\S+?/cri-containerd-[0-9a-f]+\.scope)", re.MULTILINE)
DEVICE_CGROUP = re.compile(r"^\d+:devices:(\S+)$", re.MULTILINE)


def restore_device_cgroups(host: Host) -> None:
    """Move such processes back. Call it before containerd restarts, and after systemd has reloaded."""
    for pid in filter(str.isdigit, host.names("/proc") if host.exists(DEVICES) else ()):
        cgroups = host.read_text(f"/proc/{pid}/cgroup") or ""
        scope, current = SCOPE.search(cgroups), DEVICE_CGROUP.search(cgroups)
        if scope and current and not current[1].startswith(scope[1]):
            members = host.real(f"{DEVICES}{scope[1]}/cgroup.procs")
            # The process or its container may have just exited.
            with suppress(ProcessLookupError, FileNotFoundError), open(members, "w", encoding="ascii") as stream:
                stream.write(pid)
