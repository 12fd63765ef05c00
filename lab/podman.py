# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List a lab's containers and run commands in them."""

from __future__ import annotations

import ctypes
import json
import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path

from lab import sshkey
from lab.network import LABEL
from lab.settings import LabNode, Settings
from lab.shell import output, run

IMAGE_LABEL = "quorum.image"
MACHINES_LABEL = "quorum.machines"
MONITORED_LABEL = "quorum.monitored"
FAMILY_LABEL = "quorum.family"
ROUTED_LABEL = "quorum.routed"
VM_LABEL = "quorum.vm"
VM_CONNECT_SECONDS = 60
# VMs refuse root. This user runs the lab's commands, and needs no password for sudo.
VM_USER = "lab"
# These limits also work when this machine itself does not have CAP_SYS_RESOURCE.
LIMITS = ("nofile=20000:20000", "nproc=32768:32768")
RUN = ("podman", "run", "--runtime", "runc", *(word for limit in LIMITS for word in ("--ulimit", limit)))


@dataclass(frozen=True)
class Container:
    """The current state of a node's container."""

    node: LabNode
    identifier: str
    state: str
    image: str
    started: float
    # Settings describes these three fields.
    machines: str = ""
    monitored: bool = False
    family: str = ""
    # For a VM, how it runs: "kvm", "uml" or "emulated". Empty for a plain container.
    vm: str = ""
    routed: bool = False

    @property
    def running(self) -> bool:
        """Whether the container is running and not paused."""
        return self.state == "running"


def containers(settings: Settings) -> dict[str, Container]:
    """The lab's containers by node name, sorted by address."""
    listing = output(["podman", "ps", "-a", "--filter", f"label={LABEL}={settings.name}", "--format", "json"])
    found = []
    for entry in json.loads(listing or "[]"):
        labels = entry["Labels"]
        routed = ROUTED_LABEL in labels
        node = replace(settings, routed=routed).node(entry["Names"][0].removeprefix(f"{settings.name}-"))
        image, *like = (labels.get(name, "") for name in (IMAGE_LABEL, MACHINES_LABEL))
        more = {"monitored": MONITORED_LABEL in labels, "family": labels.get(FAMILY_LABEL, "")}
        more |= {"vm": labels.get(VM_LABEL, ""), "routed": routed}
        found.append(Container(node, entry["Id"], entry["State"], image, entry["StartedAt"], *like, **more))
    return {one.node.name: one for one in sorted(found, key=lambda one: int(one.node.address.rpartition(".")[2]))}


def running_machines() -> int:
    """The number of running containers in all labs."""
    return len(output(["podman", "ps", "--quiet", "--filter", f"label={LABEL}"]).split())


def like_existing(settings: Settings) -> Settings:
    """Return settings under which new nodes match the existing ones."""
    existing = containers(settings).values()
    machines, family = (max((getattr(one, name) for one in existing), default="") for name in ("machines", "family"))
    # Nodes outside the inventory, such as the S3 server, may outlive the cluster that they were created for.
    monitored = any(one.monitored for one in existing if one.node.group)
    return replace(
        settings, machines=machines, family=family, monitored=monitored, routed=any(one.routed for one in existing)
    )


def exec_argv(settings: Settings, node: str, command: list[str], interactive: bool = False) -> list[str]:
    """Return the command line that runs a command in a node."""
    if settings.is_vm(node):
        target = f"{VM_USER}@{settings.node(node).address}"
        options = sshkey.options(settings, connect_seconds=VM_CONNECT_SECONDS)
        return ["ssh", "-t" if interactive else "-n", *options, target, shlex.join(["sudo", *command])]
    return ["podman", "exec", *(["-it"] if interactive else []), settings.container(node), *command]


def inside(settings: Settings, node: str, script: str, check: bool = True, timeout: float = 60) -> str:
    """Run a shell script in a node and return what it printed."""
    argv = exec_argv(settings, node, ["sh", "-c", script])
    return run(argv, check=check, timeout=timeout).stdout.strip()


def network_namespace(settings: Settings, node: str) -> Path:
    """The file of a running node's network namespace."""
    pid = output(["podman", "inspect", "--format", "{{.State.Pid}}", settings.container(node)])
    return Path(f"/proc/{pid}/ns/net")


@contextmanager
def network_of(settings: Settings, node: str) -> Iterator[None]:
    """Move the calling thread into a node's network namespace for the duration of the block."""
    with open("/proc/thread-self/ns/net", "rb") as own, network_namespace(settings, node).open("rb") as other:
        _enter(other.fileno())
        try:
            yield
        finally:
            _enter(own.fileno())


def _enter(namespace: int) -> None:
    # Python 3.11 has no os.setns.
    if ctypes.CDLL(None, use_errno=True).setns(namespace, 0):
        raise OSError(ctypes.get_errno(), "setns failed")
