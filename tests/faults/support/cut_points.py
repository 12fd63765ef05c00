# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where the `power-cuts` campaign cuts the power.

Each operation has windows in the order in which a run reaches them. The seed selects one trigger of a window, and a
delay. The rerun after a cut gets the cut of the next window, so a window must not depend on work of an earlier one.
"""

from __future__ import annotations

import random
from dataclasses import dataclass
from enum import Enum

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import PACKET_FILTER, PACKET_FILTER_DROP_IN

PLANE, WORKER = "cp1", "w1"
RACK = (PLANE, WORKER)
# Two cores fit only one control plane in a VM, so the other machines of the HA cluster are containers.
THIRD_PLANE = "cp3"
PLANES = (PLANE, "cp2", THIRD_PLANE)
HA = ("lb1", *PLANES, WORKER)
KUBERNETES, CONTAINERD = "/etc/kubernetes", "/var/lib/containerd"
PKI, MANIFESTS = f"{KUBERNETES}/pki", f"{KUBERNETES}/manifests"
BACKUPS = "/var/backups/kubernetes"
DOWNTIME = "allow_downtime=true"
# The verify after the operation's last cut starts the probe pods.
NO_PROBES = "verify_probe_pods=false"


class Awaited(Enum):
    """The state that the operator waits for after the machines have booted."""

    SSH = "SSH"
    API = "the API"
    NODES = "the nodes"


@dataclass(frozen=True)
class Trigger:
    """Fires when a task starts, when a file is written, or when a file is written after the task has started.

    task: a pattern for Ansible's output. Plays with the free strategy print a task only when it ends, so use a file.
    path: a glob on the first machine that loses power.
    """

    task: str = ""
    path: str = ""

    def __str__(self) -> str:
        title = self.task.rpartition(r"\| ")[2].replace("\\", "")
        return f"a write to `{self.path}`" if self.path else f'the start of "{title}"'


@dataclass(frozen=True)
class Window:
    """A stretch of an operation that gets one cut. delay: the least and most seconds between trigger and cut."""

    name: str
    machines: tuple[str, ...]
    triggers: tuple[Trigger, ...]
    delay: tuple[float, float]
    awaited: Awaited = Awaited.SSH


@dataclass(frozen=True)
class CutPoint:
    trigger: Trigger
    seconds: float
    machines: tuple[str, ...]

    def __str__(self) -> str:
        return f"{' and '.join(self.machines)} cut {self.seconds:g} s after {self.trigger}"


@dataclass(frozen=True)
class Operation:
    """A playbook with its extra variables. verifies: it ends with verify."""

    playbook: str
    options: tuple[str, ...]
    windows: tuple[Window, ...]
    verifies: bool = True


def draw(seed: int, operation: Operation, window: Window) -> CutPoint:
    """The point does not depend on the other windows, or on which steps run."""
    chance = random.Random(f"{seed} {operation.playbook} {window.name}")
    return CutPoint(chance.choice(window.triggers), round(chance.uniform(*window.delay), 1), window.machines)


def written(*paths: str, after: str = "") -> tuple[Trigger, ...]:
    return tuple(Trigger(after, path) for path in paths)


def started(*tasks: str) -> tuple[Trigger, ...]:
    return tuple(map(Trigger, tasks))


PACKAGES = written("/usr/bin/kubeadm*", "/usr/bin/kubelet*")
SITE = Operation(
    "site",
    (),
    (
        Window(
            "while it downloads the software",
            RACK,
            started(r"TASK .*download_release \| Download the release's files", r"TASK .*\| Download the packages"),
            (2, 5),
        ),
        Window("while dpkg installs the packages", RACK, PACKAGES, (0, 1)),
        Window(
            "after the binaries, while it configures containerd",
            RACK,
            written("/etc/containerd/config.toml", "/etc/systemd/system/containerd.service"),
            (0, 0.5),
        ),
        Window(
            "while containerd unpacks the images",
            RACK,
            written(f"{CONTAINERD}/io.containerd.snapshotter.v1.overlayfs/snapshots/*"),
            (2, 6),
        ),
        Window("just after the CA was written", RACK, written(f"{PKI}/ca.crt", f"{PKI}/ca.key"), (0, 0.2)),
        Window(
            "during `kubeadm init`", RACK, written(f"{MANIFESTS}/etcd.yaml", f"{MANIFESTS}/kube-apiserver.yaml"), (1, 3)
        ),
        Window(
            "just after `kubeadm init` has succeeded",
            RACK,
            started(r"TASK \[Cluster \| Copy the kubeconfig to the Ansible host"),
            (0, 0),
            Awaited.API,
        ),
        Window(
            "during the worker's join",
            (WORKER,),
            written(
                f"{KUBERNETES}/bootstrap-kubelet.conf",
                f"{KUBERNETES}/kubelet.conf",
                after=r"TASK .*join \| Join the cluster as a worker",
            ),
            (0, 0.3),
        ),
        Window(
            "just after the join has succeeded",
            (WORKER,),
            started(r"TASK \[Cluster \| Delete the uploaded certificates"),
            (0, 0),
        ),
    ),
)
JOINING = r"TASK .*join \| Join the cluster as a control plane node"
JOIN = Operation(
    "site",
    (),
    (
        Window(
            "just after a joining control plane has received the CAs",
            (THIRD_PLANE,),
            written(f"{PKI}/ca.key", f"{PKI}/sa.key", after=JOINING),
            (0, 0.3),
            Awaited.API,
        ),
        Window(
            "while that control plane's etcd member catches up",
            (THIRD_PLANE,),
            written("/var/lib/etcd/member/wal/*.wal", "/var/lib/etcd/member/snap/db", after=JOINING),
            (0, 3),
            Awaited.API,
        ),
    ),
)
DEFAULT_SITE = Operation(
    "site",
    (),
    (
        Window(
            "while it installs a node's packet filter",
            (THIRD_PLANE,),
            written(PACKET_FILTER, PACKET_FILTER_DROP_IN),
            (0, 0.3),
        ),
        Window(
            "while it configures that node's proxy",
            (THIRD_PLANE,),
            written("/etc/haproxy/kube-ca.crt", "/etc/haproxy/kube-api.lua"),
            (0, 0.5),
        ),
        *JOIN.windows,
    ),
)
BACKUP = Operation(
    "backup_etcd",
    (),
    (
        Window(
            "while it writes the backup",
            (PLANE,),
            written(f"{BACKUPS}/*", f"{BACKUPS}/etcd-*.db", after=r"TASK .*now \| Take a backup"),
            (0, 0.2),
            Awaited.API,
        ),
    ),
    verifies=False,
)
RESTORE = Operation(
    "restore_etcd",
    (),
    (Window("while it swaps etcd's data", (PLANE,), written("/var/lib/etcd/member-removed-*"), (0, 0.5)),),
    verifies=False,
)
RENEWAL = Operation(
    "renew_certificates",
    ("renew_all=true", DOWNTIME, NO_PROBES),
    (
        Window(
            "while it replaces the certificates",
            RACK,
            written(f"{PKI}/apiserver.crt", f"{PKI}/etcd/server.crt"),
            (0, 0.5),
            Awaited.NODES,
        ),
    ),
)
KEY_ROTATION = Operation(
    "rotate_encryption_key",
    (DOWNTIME, NO_PROBES),
    (
        Window(
            "while it writes the keys",
            (PLANE,),
            (
                Trigger(r"TASK \[Add \| Add the key on", f"{KUBERNETES}/encryption/*"),
                Trigger(r"TASK \[Promote \| Promote the key on", f"{KUBERNETES}/encryption/*"),
            ),
            (0, 0.5),
            Awaited.NODES,
        ),
    ),
)
UPGRADE = Operation(
    "upgrade",
    (DOWNTIME, NO_PROBES),
    (
        Window(
            "while the worker pulls the new images",
            (WORKER,),
            written(
                f"{CONTAINERD}/io.containerd.content.v1.content/blobs/sha256/*",
                after=r"TASK \[Software \| Copy the software",
            ),
            (0, 1),
            Awaited.NODES,
        ),
        Window(
            "while it replaces the static pods",
            (PLANE,),
            written(f"{MANIFESTS}/kube-apiserver.yaml", f"{MANIFESTS}/kube-controller-manager.yaml"),
            (0, 2),
            Awaited.NODES,
        ),
        Window("while dpkg upgrades the worker", (WORKER,), PACKAGES, (0, 1), Awaited.NODES),
    ),
)
CA_ROTATION = Operation(
    "rotate_ca",
    (DOWNTIME, NO_PROBES),
    (
        Window(
            "while it replaces the control plane's files",
            RACK,
            written(f"{PKI}/ca.crt", f"{PKI}/apiserver.crt", after=r"TASK \[Control plane nodes \| Replace the files"),
            (0, 0.5),
            Awaited.NODES,
        ),
    ),
)
# The campaign's writer has used the old admin.conf, which would block the drop.
CA_DROP = Operation("rotate_ca", (*CA_ROTATION.options, "rotate_drop=true", "rotate_force=true"), ())
