# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes: containers that boot like machines, come up together, and go away without a trace."""

from __future__ import annotations

import contextlib
import socket
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import NamedTuple

from lab import delivered, network, nodeimage, packages, sshkey
from lab.debian import SUITES
from lab.errors import LabError
from lab.network import LABEL
from lab.podman import FAMILY_LABEL, IMAGE_LABEL, MACHINES_LABEL, MONITORED_LABEL, RUN, Container, containers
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
    """What a new node is made of. repository: packages that it may install later."""

    image: str
    network: str
    repository: Path | None


def up(settings: Settings, names: Sequence[str], suite: str = SUITES[0]) -> None:
    """Start nodes and wait until they answer over SSH. Running nodes are not changed."""
    nodes = [settings.node(name) for name in names]
    image = nodeimage.ensure(settings, suite)
    repository = packages.repository(settings, suite) if settings.monitored else None
    sshkey.ensure(settings)
    (settings.cache / "bundles").mkdir(parents=True, exist_ok=True)
    blank = Blank(image, network.ensure(settings), repository)
    network.keep_inside(settings, blank.network)
    existing = containers(settings)
    with step(f"nodes {' '.join(names)}"):
        parallel(lambda node: _start_node(settings, node, existing.get(node.name), blank), nodes)
        if settings.cpus:
            _set_cpu_weight(len(containers(settings)))
        # If a container is running but does not answer over SSH, it is broken. It is created again, once.
        silent = [node for node in nodes if not _answers(settings, node, BOOT_TIMEOUT)]
        for node in silent:
            say(f"{node.name} does not answer, so it is created again ...")
            _create(settings, node, blank)
        for node in silent:
            if not _answers(settings, node, BOOT_TIMEOUT):
                raise LabError(
                    f"{node.name} ({node.address}) does not answer over SSH.",
                    f"python3 -m lab exec {node.name} journalctl -b",
                )
    if settings.machines == delivered.KIND:
        delivered.deliver(settings, names)
    if repository:
        packages.offer(settings, names)


def recreate(settings: Settings, names: Sequence[str], suite: str = SUITES[0]) -> None:
    """Replace nodes with blank ones, all in parallel."""
    remove(settings, names)
    up(settings, names, suite)


def remove(settings: Settings, names: Sequence[str]) -> None:
    """Remove nodes with their data. They do not have to exist."""
    parallel(lambda name: _remove(settings, settings.node(name)), names)


def down(settings: Settings) -> None:
    remove(settings, list(containers(settings)))
    _set_cpu_weight(1)
    network.remove(settings)


def power_on(settings: Settings, names: Sequence[str]) -> None:
    """Start nodes that were killed. Their disks are unchanged."""
    parallel(lambda name: run(["podman", "start", settings.container(name)]), names)
    for name in names:
        node = settings.node(name)
        wait_for(f"{name} over SSH", partial(ssh_answers, node), BOOT_TIMEOUT)


def limit_cpus(settings: Settings, names: Sequence[str]) -> None:
    """Give running nodes the processors of these settings, whatever they were made with."""
    parallel(lambda name: run(["podman", "update", "--cpus", str(settings.cpus), settings.container(name)]), names)


def favour(settings: Settings, name: str) -> None:
    """When the processors are all busy, this node gets as much of them as four others."""
    run(["podman", "update", "--cpu-shares", str(4 * 1024), settings.container(name)])


def _set_cpu_weight(machines: int) -> None:
    """Give the containers together the CPU weight of this many nodes. By default they share that of one program."""
    for path, each in WEIGHTS:
        # Not possible with every kernel, podman version or user. Then the default weight stays.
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
    mounts = [f"{settings.cache / 'bundles'}:{BUNDLES}:ro", f"{sshkey.public(settings)}:{AUTHORIZED_KEYS}:ro"]
    mounts += [f"{blank.repository}:{packages.PLACE}:ro"] if blank.repository else []
    command: list[str | Path] = [*RUN, "--detach", "--privileged", "--systemd=always"]
    command += ["--cgroupns=private", "--name", settings.container(node.name), "--hostname", node.name]
    command += [
        "--label",
        f"{LABEL}={settings.name}",
        "--label",
        f"{IMAGE_LABEL}={blank.image}",
        "--log-driver",
        "none",
    ]
    command += ["--label", f"{MACHINES_LABEL}={settings.machines}"] if settings.machines else []
    command += ["--label", f"{MONITORED_LABEL}=yes"] if settings.monitored else []
    command += ["--label", f"{FAMILY_LABEL}={settings.family}"] if settings.family else []
    command += ["--network", blank.network, "--ip", node.address]
    command += ["--ip6", settings.ipv6(node.address)] if settings.family else []
    command += ["--cpus", str(settings.cpus)] if settings.cpus else []
    command += [word for path in TMPFS for word in ("--tmpfs", path)]
    command += [word for path in (*STATE_DIRS, *mounts) for word in ("--volume", path)]
    run([*command, blank.image])


def _remove(settings: Settings, node: LabNode) -> None:
    # A paused container cannot be killed.
    container = settings.container(node.name)
    run(["podman", "unpause", container], check=False)
    argv = ["podman", "rm", "--force", "--ignore", "--time", "0", "--volumes", container]
    # On a busy machine podman may give up before the processes have ended. Then the next attempt works.
    for last in (False, False, True):
        if not run(argv, check=last).returncode:
            return


def ssh_answers(node: LabNode) -> bool:
    """Whether an SSH server answers at the node's address."""
    try:
        with socket.create_connection((node.address, 22), timeout=1) as connection:
            connection.settimeout(1)
            return connection.recv(4) == b"SSH-"
    except OSError:
        return False


def _answers(settings: Settings, node: LabNode, timeout: float) -> bool:
    try:
        wait_for(node.name, partial(ssh_answers, node), timeout)
        run(["ssh", *sshkey.options(settings), f"root@{node.address}", "true"], timeout=30)
    except LabError:
        return False
    return True
