# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""QEMU, which runs the lab's VMs if KVM works, and emulates those with arm64."""

from __future__ import annotations

import fcntl
import os
import re
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from lab.settings import LabNode

KVM_DEVICE = Path("/dev/kvm")
KVM_CREATE_VM = 0xAE01
PROCESSORS = 2
CONTAINER_OPTIONS: Sequence[str] = ("--device", str(KVM_DEVICE))


class Platform(NamedTuple):
    arch: str
    accelerator: str
    cpu: str
    machine: str
    console: str


NATIVE = Platform("x86_64", "kvm", "host", "q35", "ttyS0")
# The CPU of a Raspberry Pi 4. Newer ones have pointer authentication, which is slow to emulate.
ARM64 = Platform("aarch64", "tcg,thread=multi,tb-size=1024", "cortex-a72", "virt", "ttyAMA0")


def has_kvm(device: Path = KVM_DEVICE, cpuinfo: Path = Path("/proc/cpuinfo")) -> bool:
    """In a VM without nested virtualization the device may exist, but cannot run a guest."""
    if not re.search(r"^flags\s*:.* (vmx|svm)( |$)", cpuinfo.read_text(encoding="utf-8"), re.MULTILINE):
        return False
    try:
        with device.open("r+b", buffering=0) as kvm:
            os.close(fcntl.ioctl(kvm, KVM_CREATE_VM, 0))
    except OSError:
        return False
    return True


def command(platform: Platform, node: LabNode, mac: str, memory_mb: int, kernel_arguments: Sequence[str]) -> list[str]:
    """The container's command. The paths and the tap device are those that the entry point prepares."""
    # kubeadm requires a unique product UUID.
    uuid = f"00000000-0000-4000-8000-0000{bytes(map(int, node.address.split('.'))).hex()}"
    return [
        "/usr/local/sbin/lab-qemu", platform.arch, "-nodefaults", "-display", "none", "-serial", "stdio", "-uuid", uuid,
        "-accel", platform.accelerator, "-cpu", platform.cpu, "-smp", str(PROCESSORS), "-m", str(memory_mb),
        # virtiofsd needs access to the guest's memory.
        "-object", f"memory-backend-memfd,id=memory,size={memory_mb}M,share=on",
        "-machine", f"{platform.machine},memory-backend=memory",
        "-kernel", "/image/vmlinuz", "-initrd", "/image/initrd.img",
        "-append", " ".join(("root=/dev/vda", f"console={platform.console}", *kernel_arguments)),
        "-drive", "file=/vm/disk.qcow2,format=qcow2,if=virtio,cache=unsafe",
        "-netdev", "tap,id=lab,ifname=tap0,script=no,downscript=no",
        "-device", f"virtio-net-pci,netdev=lab,mac={mac},romfile=",
        "-chardev", "socket,id=bundles,path=/run/bundles.sock",
        "-device", "vhost-user-fs-pci,chardev=bundles,tag=bundles",
        "-device", "virtio-rng-pci",
    ]  # fmt: skip
