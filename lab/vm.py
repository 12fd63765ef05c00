# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes with their own kernel. The guest runs in the node's container, and takes the container's address.

So podman starts, stops, freezes and removes a VM like any other node.
"""

from __future__ import annotations

import os
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from lab import qemu, sshkey, uml, vmimage
from lab.errors import LabError
from lab.network import VM_MAC_PREFIX
from lab.settings import LabNode, Settings
from lab.vmimage import ARM, EMULATED, KVM, SELINUX, UML

MEMORY_MB = 3072
BOOT_TIMEOUT = 600.0
KERNEL_ARGUMENTS = ("rw", "net.ifnames=0", "panic=10")


@dataclass(frozen=True)
class Template:
    """The inputs for creating a VM. `key` is the Base64 part of the lab's public SSH key."""

    runner_image: str
    guest_image: Path
    hypervisor: str
    key: str
    suite: str = vmimage.SUITE


def check_supported(settings: Settings, nodes: Sequence[LabNode], suite: str) -> None:
    """Refuse the lab features that only containers have."""
    unsupported = {
        f"--suite {suite}": suite not in vmimage.SYSTEMS,
        "--monitors": settings.monitored,
        "--routed": settings.routed,
        f"--machines {settings.machines}": bool(settings.machines),
        "the upstream stand-in": any(not node.group for node in nodes),
    }
    found = [name for name, used in unsupported.items() if used]
    if found:
        raise LabError(
            f"VMs do not support {' or '.join(found)}.",
            "Use containers, or start a lab with the default options",
        )


def template(settings: Settings, suite: str) -> Template:
    """Build or reuse the images."""
    sshkey.ensure(settings)
    key = sshkey.public(settings).read_text(encoding="ascii").split()[1]
    native = KVM if qemu.has_kvm() else UML
    hypervisor = EMULATED if suite == ARM else native
    guest = vmimage.guest(settings, hypervisor, suite)
    return Template(vmimage.runner(settings, hypervisor), guest, hypervisor, key, suite)


def container_arguments(settings: Settings, node: LabNode, source: Template) -> list[str]:
    """The arguments of `podman run` that only a VM has, including the image and its command."""
    volumes = [
        f"{settings.vm_directory(node.name)}:/vm",
        f"{source.guest_image}:/image:ro",
        f"{settings.cache / 'bundles'}:/srv/bundles:ro",
    ]
    mac = VM_MAC_PREFIX + "".join(f":{int(octet):02x}" for octet in node.address.split(".")[1:])
    kernel = kernel_arguments(settings, node, source)
    if source.hypervisor == KVM:
        options, command = qemu.CONTAINER_OPTIONS, qemu.command(qemu.NATIVE, node, mac, MEMORY_MB, kernel)
    elif source.hypervisor == EMULATED:
        options, command = (), qemu.command(qemu.ARM64, node, mac, MEMORY_MB, kernel)
    else:
        cpu = uml.host_cpu(node, os.sched_getaffinity(0))
        options, command = uml.CONTAINER_OPTIONS, uml.command(cpu, mac, MEMORY_MB, kernel)
    return [
        "--cap-add", "NET_ADMIN", "--log-driver", "k8s-file", "--device", "/dev/net/tun", *options,
        *(word for volume in volumes for word in ("--volume", volume)),
        source.runner_image, *command,
    ]  # fmt: skip


def kernel_arguments(settings: Settings, node: LabNode, source: Template) -> list[str]:
    """The guest's first boot reads the lab.* arguments."""
    identity = [("name", node.name), ("address", f"{node.address}/24"), ("gateway", settings.gateway)]
    if settings.family:
        identity += [("address", f"{settings.ipv6(node.address)}/64"), ("gateway", settings.ipv6(settings.gateway))]
    return [
        *KERNEL_ARGUMENTS,
        f"lsm=yama,{'selinux' if source.suite == SELINUX else 'apparmor'}",
        *(f"lab.{name}={value}" for name, value in (*identity, ("key", source.key))),
    ]
