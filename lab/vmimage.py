# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The two images that a VM needs: the guest's disk and kernel, and a container image that runs them."""

from __future__ import annotations

import shutil
from pathlib import Path

from lab import arm64, nodeimage, umlkernel
from lab.cache import cached, content_key, lock
from lab.debian import AMD64, ARM64, SUITES, debootstrap
from lab.delivered import PASSWORD, USER
from lab.podman import RUN, VM_USER
from lab.settings import LAB_DIR, Settings
from lab.shell import run

KVM, UML, EMULATED = "kvm", "uml", "emulated"
SUITE = SUITES[0]
SELINUX = f"{SUITE}-selinux"
ARM = f"{SUITE}-{ARM64}"
SYSTEMS = (SUITE, SELINUX, ARM)
FILES = LAB_DIR / "vm-files"
REPOSITORY = "localhost/quorum-lab-vm"
RUNNER_PACKAGES = {
    KVM: ("iproute2", "e2fsprogs", "qemu-system-x86", "qemu-utils", "virtiofsd"),
    UML: ("iproute2", "e2fsprogs"),
    EMULATED: ("iproute2", "e2fsprogs", "qemu-system-arm", "qemu-utils", "virtiofsd"),
}
GUEST_PACKAGES = (*nodeimage.PACKAGES, "udev", "libpam-systemd", "systemd-resolved", "e2fsprogs")
KERNEL_PACKAGES = {
    KVM: ("linux-image-cloud-amd64", "initramfs-tools"),
    UML: (),
    EMULATED: ("linux-image-cloud-arm64", "initramfs-tools"),
}
SECURITY_PACKAGES = {SUITE: ("apparmor",), ARM: ("apparmor",), SELINUX: ("selinux-policy-default", "auditd")}
DISK_SIZE = "24G"
NO_DOCS = tuple(f"--dpkgopt=path-exclude=/usr/share/{name}/*" for name in ("doc", "man", "locale"))


def runner(settings: Settings, hypervisor: str) -> str:
    """Build or reuse the container image in which a guest runs, and return its name."""
    packages = RUNNER_PACKAGES[hypervisor]
    key = content_key(SUITE, packages, FILES / "runner")
    name = f"{REPOSITORY}:{key}"

    def make(work: Path) -> None:
        hook = f"--customize-hook=sync-in {FILES / 'runner'} /"
        debootstrap(SUITE, "essential", packages, work / "root.tar", (hook, *NO_DOCS))

    with lock(settings.cache / "locks" / f"podman-vm-{key}.lock", "VM runner image"):
        if run(["podman", "image", "exists", name], check=False).returncode != 0:
            run(["podman", "import", cached(settings.cache, "vmimage", "runner", key, make) / "root.tar", name])
    return name


def guest(settings: Settings, hypervisor: str, suite: str = SUITE) -> Path:
    """Build or reuse the guest image: a directory with disk.raw and the kernel."""
    packages = (*GUEST_PACKAGES, *KERNEL_PACKAGES[hypervisor], *SECURITY_PACKAGES[suite])
    setup = (hypervisor, VM_USER, USER, PASSWORD)
    arch = ARM64 if suite == ARM else AMD64

    def install(work: Path) -> None:
        debootstrap(SUITE, "minbase", packages, work / "root", NO_DOCS, arch=arch)

    def make(work: Path) -> None:
        root = work / "root"
        if arch == ARM64:
            arm64.allow_programs()
        installed = cached(settings.cache, "vmimage", "packages", content_key(SUITE, packages), install)
        run(["cp", "-a", installed / "root", root])
        if hypervisor == UML:
            _add_uml(umlkernel.build(settings.cache), work)
        else:
            for name in ("vmlinuz", "initrd.img"):
                (source,) = (root / "boot").glob(f"{name}-*")
                shutil.copy(source, work / name)
        run(["cp", "-r", "--preserve=mode", f"{FILES / 'guest'}/.", root])
        run(["chroot", root, nodeimage.SETUP, *setup])
        mkfs = ["/usr/sbin/mkfs.ext4", "-q", "-L", "root", "-d", "/image/root", "/image/disk.raw", DISK_SIZE]
        run([*RUN, "--rm", "--network", "none", "--volume", f"{work}:/image", runner(settings, hypervisor), *mkfs])
        shutil.rmtree(root)

    key = content_key(SUITE, umlkernel.SUITE, umlkernel.CONFIG, packages, setup, DISK_SIZE, FILES / "guest")
    return cached(settings.cache, "vmimage", f"{hypervisor}-{suite}", key, make)


def _add_uml(kernel: Path, work: Path) -> None:
    """Put the kernel next to the guest's root directory, and its modules into it."""
    shutil.copy(kernel / "linux.uml", work)
    (modules,) = (kernel / "lib/modules").iterdir()
    shutil.copytree(modules, work / "root/usr/lib/modules" / modules.name, symlinks=True)
    run(["chroot", work / "root", "/usr/sbin/depmod", modules.name])
