# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The two images that a VM needs: the guest's disk, and a container image with QEMU. Both are built on first use."""

from __future__ import annotations

import shutil
from pathlib import Path

from lab import nodeimage
from lab.cache import cached, content_key, lock
from lab.debian import SUITES, debootstrap
from lab.podman import RUN
from lab.settings import LAB_DIR, Settings
from lab.shell import run

SUITE = SUITES[0]
FILES = LAB_DIR / "vm-files"
REPOSITORY = "localhost/quorum-lab-qemu"
QEMU_PACKAGES = ("qemu-system-x86", "qemu-utils", "virtiofsd", "iproute2", "e2fsprogs")
GUEST_PACKAGES = (
    *nodeimage.PACKAGES,
    "linux-image-cloud-amd64", "initramfs-tools", "udev", "apparmor", "systemd-resolved", "e2fsprogs",
)  # fmt: skip
SSHD_CONFIG = nodeimage.NODE_FILES / "etc/ssh/sshd_config.d/10-lab.conf"
DISK_SIZE = "24G"
NO_DOCS = tuple(f"--dpkgopt=path-exclude=/usr/share/{name}/*" for name in ("doc", "man", "locale"))


def qemu(settings: Settings) -> str:
    """Build or reuse the container image with QEMU, and return its name."""
    key = content_key(SUITE, QEMU_PACKAGES, FILES / "qemu")
    name = f"{REPOSITORY}:{key}"

    def make(work: Path) -> None:
        hook = f"--customize-hook=sync-in {FILES / 'qemu'} /"
        debootstrap(SUITE, "essential", QEMU_PACKAGES, work / "root.tar", (hook, *NO_DOCS))

    with lock(settings.cache / "locks" / f"podman-qemu-{key}.lock", "QEMU image"):
        if run(["podman", "image", "exists", name], check=False).returncode != 0:
            run(["podman", "import", cached(settings.cache, "vmimage", "qemu", key, make) / "root.tar", name])
    return name


def guest(settings: Settings) -> Path:
    """Build or reuse the guest image: a directory with disk.raw, vmlinuz and initrd.img."""
    key = content_key(SUITE, GUEST_PACKAGES, DISK_SIZE, FILES / "guest", SSHD_CONFIG)
    return cached(settings.cache, "vmimage", SUITE, key, lambda work: _make_guest(settings, work))


def _make_guest(settings: Settings, work: Path) -> None:
    root = work / "root"
    hooks = (
        f"--customize-hook=sync-in {FILES / 'guest'} /",
        f"--customize-hook=copy-in {SSHD_CONFIG} /etc/ssh/sshd_config.d",
        f'--customize-hook=chroot "$1" {nodeimage.SETUP}',
        f'--customize-hook=rm -f "$1{nodeimage.SETUP}"',
    )
    debootstrap(SUITE, "minbase", GUEST_PACKAGES, root, (*hooks, *NO_DOCS))
    for name in ("vmlinuz", "initrd.img"):
        (source,) = (root / "boot").glob(f"{name}-*")
        shutil.copy(source, work / name)
    mkfs = ["/usr/sbin/mkfs.ext4", "-q", "-d", "/image/root", "/image/disk.raw", DISK_SIZE]
    run([*RUN, "--rm", "--network", "none", "--volume", f"{work}:/image", qemu(settings), *mkfs])
    shutil.rmtree(root)
