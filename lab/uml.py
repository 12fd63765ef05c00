# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""User-Mode Linux, which runs a guest's kernel as an ordinary process, and so needs no KVM."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from lab.settings import LabNode

# The guest's memory is an executable file. The kernel installs its own seccomp filters, and disables ASLR for itself.
CONTAINER_OPTIONS: Sequence[str] = (
    "--tmpfs", "/memory:exec,size=100%", "--env", "TMPDIR=/memory",
    "--security-opt", "seccomp=unconfined", "--pids-limit", "-1",
)  # fmt: skip
# Go's runtime polls every 20 µs while a program is busy, and here each poll takes longer than that.
COARSE_TIMERS = "highres=off"


def host_cpu(node: LabNode, available: Collection[int]) -> int:
    """The CPU to pin a guest to, which halves the cost of its system calls. cp1 and w1 get different ones."""
    return sorted(available)[(node.index - (node.role == "cp")) % len(available)]


def command(cpu: int, mac: str, memory_mb: int, kernel_arguments: Sequence[str]) -> list[str]:
    """The container's command. The disk and the tap device are those that the entry point prepares."""
    return [
        "/usr/local/sbin/lab-uml", str(cpu), f"mem={memory_mb}M", "seccomp=on", "uml_dir=/memory",
        "ubd0=/vm/disk.raw", "root=/dev/ubda", "con=null", "con0=null,fd:1", COARSE_TIMERS,
        f"vec0:transport=tap,ifname=tap0,depth=128,gro=1,mac={mac}", *kernel_arguments,
    ]  # fmt: skip
