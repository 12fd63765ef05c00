# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes: containers or VMs that boot like machines, start in parallel, and leave nothing behind."""

from __future__ import annotations

import contextlib
import shutil
import socket
import sys
from collections.abc import Collection, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import NamedTuple

from lab import delivered, disks, firmware, network, nodeimage, packages, sshkey, vm, vmimage
from lab.debian import SUITES
from lab.errors import LabError
from lab.network import LABEL
from lab.podman import (
    FAMILY_LABEL,
    IMAGE_LABEL,
    MACHINES_LABEL,
    MONITORED_LABEL,
    ROUTED_LABEL,
    RUN,
    VM_LABEL,
    Container,
    containers,
    exec_argv,
    running_machines,
)
from lab.settings import LabNode, Settings
from lab.shell import parallel, run, say, step, wait_for

BOOT_TIMEOUT = 180.0
STATE_DIRS = ("/var/lib/containerd", "/var/lib/etcd", "/var/lib/kubelet")
BUNDLES = "/srv/bundles"
AUTHORIZED_KEYS = "/etc/ssh/lab_authorized_keys"
# The cgroup of all containers, and the default weight of one container.
WEIGHTS = (
    (Path("/sys/fs/cgroup/cpu/libpod_parent/cpu.shares"), 1024),
    (Path("/sys/fs/cgroup/libpod_parent/cpu.weight"), 100),
    (Path("/sys/fs/cgroup/machine.slice/cpu.weight"), 100),
)
MAX_WEIGHT = 10000
TMPFS = ("/run", "/tmp:exec")  # noqa: S108 - mount points in a node, not files of this machine


class Blank(NamedTuple):
    """The inputs for creating a node. `repository` has packages to install later. Only a VM has a `template`."""

    image: str
    network: str
    repository: Path | None
    template: vm.Template | None = None


def up(settings: Settings, names: Sequence[str], suite: str = SUITES[0], vms: Collection[str] = ()) -> None:
    """Start nodes and wait until they answer over SSH. Running nodes are not changed.

    vms: the nodes to create as virtual machines. An existing VM stays a VM.
    """
    nodes = [settings.node(name) for name in names]
    check_routed(settings, nodes)
    existing = containers(settings)
    blanks = _blanks(settings, nodes, suite, virtual_nodes(names, vms, existing))
    with step(f"nodes {' '.join(names)}"):
        parallel(lambda node: _start_node(settings, node, existing.get(node.name), blanks[node.name]), nodes)
        if settings.cpus:
            set_cpu_weight()
        _wait_until_booted(settings, nodes, blanks)
        allow_reboots(settings, names)
    if settings.machines == delivered.KIND:
        delivered.deliver(settings, names)
    if settings.monitored:
        packages.offer(settings, names)


def virtual_nodes(names: Sequence[str], vms: Collection[str], existing: Mapping[str, Container]) -> set[str]:
    """Which of these nodes are VMs. An existing container is never replaced, because it has data."""
    plain = " ".join(name for name in vms if name in existing and not existing[name].vm)
    if plain:
        raise LabError(
            f"These nodes already exist as containers: {plain}.",
            f"To replace them and delete their data: python3 -m lab recreate --vm {plain}",
        )
    return {*vms, *(name for name in names if name in existing and existing[name].vm)}


def _blanks(settings: Settings, nodes: Sequence[LabNode], suite: str, vms: Collection[str]) -> dict[str, Blank]:
    """Build or reuse what each node is created from, and the network."""
    if vms:
        vm.check_supported(settings, [settings.node(name) for name in vms], suite)
    if suite in (vmimage.SELINUX, vmimage.ARM) and len(vms) < len(nodes):
        raise LabError(f"--suite {suite} needs a kernel of its own.", "Add --vm")
    template = vm.template(settings, suite) if vms else None
    image = nodeimage.ensure(settings, suite) if len(vms) < len(nodes) else ""
    repository = packages.repository(settings, suite) if settings.monitored else None
    sshkey.ensure(settings)
    (settings.cache / "bundles").mkdir(parents=True, exist_ok=True)
    networks = {segment: network.ensure(settings, segment) for segment in settings.segments}
    network.keep_inside(settings, networks.values())
    if template and template.hypervisor == vmimage.UML:
        say("KVM is not available, so VMs use User-Mode Linux. Each has one CPU, and a control plane keeps it busy.")
    return {
        node.name: Blank(
            image, networks[settings.segment(node.address)], repository, template if node.name in vms else None
        )
        for node in nodes
    }


def check_routed(settings: Settings, nodes: Sequence[LabNode]) -> None:
    """Refuse the lab features that need a single subnet."""
    unsupported = {
        "load balancers": any(node.role == "lb" for node in nodes),
        f"--family {settings.family}": bool(settings.family),
        f"--machines {settings.machines}": bool(settings.machines),
    }
    found = [name for name, used in unsupported.items() if used]
    if settings.routed and found:
        raise LabError(f"A routed lab does not support {' or '.join(found)}.", "Start a lab without --routed")


def _wait_until_booted(settings: Settings, nodes: Sequence[LabNode], blanks: Mapping[str, Blank]) -> None:
    # If a container is running but does not answer over SSH, it is broken. It is created again, once.
    plain = [node for node in nodes if not blanks[node.name].template]
    silent = [node for node in plain if not _answers(settings, node, BOOT_TIMEOUT)]
    for node in silent:
        say(f"{node.name} is not responding, recreating it ...")
        _create(settings, node, blanks[node.name])
    for node in silent:
        if not _answers(settings, node, BOOT_TIMEOUT):
            raise LabError(
                f"{node.name} ({node.address}) does not answer over SSH.",
                f"python3 -m lab exec {node.name} journalctl -b",
            )
    for node in nodes:
        if blanks[node.name].template:
            wait_for_vm(settings, node.name)


def wait_for_vm(settings: Settings, name: str) -> None:
    """Wait until a VM runs commands. Fails at once if its container has stopped."""
    console = f"Read its console: podman logs {settings.container(name)}"

    def booted() -> bool:
        container = containers(settings).get(name)
        if container is None or not container.running:
            raise LabError(f"The VM {name} stopped while it was booting.")
        # ssh would wait long for a guest whose network is not up yet.
        return _listens(container.node) and run(exec_argv(settings, name, ["true"]), check=False).returncode == 0

    try:
        wait_for(f"The VM {name}", booted, vm.BOOT_TIMEOUT, pause=1)
    except LabError as exc:
        raise LabError(str(exc), console) from exc


def recreate(settings: Settings, names: Sequence[str], suite: str = SUITES[0], vms: Collection[str] = ()) -> None:
    """Replace nodes with fresh ones, in parallel. A VM is replaced with a VM."""
    virtual = [name for name in names if name in vms or settings.is_vm(name)]
    if virtual:
        vm.check_supported(settings, [settings.node(name) for name in virtual], suite)
    remove(settings, names)
    up(settings, names, suite, virtual)


def remove(settings: Settings, names: Sequence[str]) -> None:
    """Remove nodes with their data. They do not have to exist."""
    parallel(lambda name: _remove(settings, settings.node(name)), names)


def down(settings: Settings) -> None:
    # A leftover disk would turn the next lab's node of that name into a VM.
    remove(settings, list(dict.fromkeys([*containers(settings), *settings.vm_names()])))
    set_cpu_weight()
    network.remove(settings)


def power_on(settings: Settings, names: Sequence[str], *, wait: bool = True) -> None:
    """Start nodes that were killed. Their disks are unchanged. Waiting needs SSH at their own addresses."""
    parallel(lambda name: run(["podman", "start", settings.container(name)]), names)
    allow_reboots(settings, names)
    for name in names if wait else ():
        if settings.is_vm(name):
            wait_for_vm(settings, name)
        else:
            wait_for(f"{name} over SSH", partial(ssh_answers, settings.node(name)), BOOT_TIMEOUT)


def allow_reboots(settings: Settings, names: Sequence[str]) -> None:
    """Make running nodes start again after they reboot. It is safe to repeat."""
    run([sys.executable, "-I", firmware.__file__, *map(settings.container, names)])


def limit_cpus(settings: Settings, names: Sequence[str]) -> None:
    """Apply the CPU limit in these settings to running nodes."""
    parallel(lambda name: run(["podman", "update", "--cpus", str(settings.cpus), settings.container(name)]), names)


def favour(settings: Settings, name: str) -> None:
    """Give this node four times the CPU weight of the others."""
    set_cpu_weight()
    run(["podman", "update", "--cpu-shares", str(4 * 1024), settings.container(name)])


def set_cpu_weight() -> None:
    """Give the containers the CPU weight of one process each. By default, those of all labs share that of one."""
    machines = max(running_machines(), 1)
    for path, each in WEIGHTS:
        # Some kernels, podman versions and users cannot set this. The default weight then applies.
        with contextlib.suppress(OSError):
            path.write_text(str(min(each * machines, MAX_WEIGHT)), encoding="ascii")


def _start_node(settings: Settings, node: LabNode, container: Container | None, blank: Blank) -> None:
    if container is not None and container.state == "paused":
        run(["podman", "unpause", settings.container(node.name)], check=False)
    elif container is not None and container.state in {"exited", "stopped"}:
        if run(["podman", "start", settings.container(node.name)], check=False).returncode != 0:
            _create(settings, node, blank)
    elif container is None or not container.running:
        _create(settings, node, blank)


def _create(settings: Settings, node: LabNode, blank: Blank) -> None:
    _remove(settings, node)
    labels = {
        LABEL: settings.name,
        IMAGE_LABEL: blank.template.guest_image.name if blank.template else blank.image,
        MACHINES_LABEL: settings.machines,
        MONITORED_LABEL: "yes" if settings.monitored else "",
        FAMILY_LABEL: settings.family,
        ROUTED_LABEL: "yes" if settings.routed else "",
        VM_LABEL: blank.template.hypervisor if blank.template else "",
    }
    command = [*RUN, "--detach", "--name", settings.container(node.name), "--hostname", node.name]
    command += [word for name, value in labels.items() if value for word in ("--label", f"{name}={value}")]
    command += ["--network", blank.network, "--ip", node.address]
    command += ["--ip6", settings.ipv6(node.address)] if settings.family else []
    command += ["--cpus", str(settings.cpus)] if settings.cpus else []
    if blank.template:
        settings.vm_directory(node.name).mkdir(parents=True, mode=0o700)
        run([*command, *vm.container_arguments(settings, node, blank.template)])
    else:
        run([*command, *_container_arguments(settings, blank)])


def _container_arguments(settings: Settings, blank: Blank) -> list[str]:
    mounts = [f"{settings.cache / 'bundles'}:{BUNDLES}:ro", f"{sshkey.public(settings)}:{AUTHORIZED_KEYS}:ro"]
    mounts += [f"{blank.repository}:{packages.PLACE}:ro"] if blank.repository else []
    arguments = ["--privileged", "--systemd=always", "--cgroupns=private", "--log-driver", "none"]
    arguments += [word for path in TMPFS for word in ("--tmpfs", path)]
    arguments += [word for path in (*STATE_DIRS, *mounts) for word in ("--volume", path)]
    return [*arguments, blank.image]


def _remove(settings: Settings, node: LabNode) -> None:
    # A paused container cannot be killed.
    container = settings.container(node.name)
    run(["podman", "unpause", container], check=False)
    argv = ["podman", "rm", "--force", "--ignore", "--time", "0", "--volumes", container]
    # On a busy machine podman may give up before the processes have exited. A retry then succeeds.
    for last in (False, False, True):
        if not run(argv, check=last).returncode:
            break
    disks.remove(settings, node.name)
    if settings.is_vm(node.name):
        shutil.rmtree(settings.vm_directory(node.name))


def ssh_answers(node: LabNode) -> bool:
    """Whether an SSH server answers at the node's address."""
    try:
        with socket.create_connection((node.address, 22), timeout=1) as connection:
            connection.settimeout(1)
            return connection.recv(4) == b"SSH-"
    except OSError:
        return False


def _listens(node: LabNode) -> bool:
    try:
        socket.create_connection((node.address, 22), timeout=2).close()
    except OSError:
        return False
    return True


def _answers(settings: Settings, node: LabNode, timeout: float) -> bool:
    try:
        wait_for(node.name, partial(ssh_answers, node), timeout)
        run(["ssh", *sshkey.options(settings), f"root@{node.address}", "true"], timeout=30)
    except LabError:
        return False
    return True
