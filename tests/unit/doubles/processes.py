# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write what the kernel and containerd show of a container or a systemd unit into a test host's directory."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Sequence
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.processes import BUNDLES

STATIC_UID, API_UID = "5f1c09aa" * 4, "7c9e6679-7425-40de-944b-e07fc1f90ae7"
# /proc/PID/cgroup with cgroup v2 and the systemd driver. `escaped` is the UID with underscores.
SYSTEMD_V2 = (
    "0::/kubepods.slice/kubepods-burstable.slice/kubepods-burstable-pod{escaped}.slice/cri-containerd-{id}.scope\n"
)


def write(host: Host, path: str, text: str) -> None:
    file = Path(host.real(path))
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text)


def stat_line(pid: int, name: str, state: str = "S", ticks: int = 100, threads: int = 1) -> str:
    return f"{pid} ({name[:15]}) {state} 1 {'0 ' * 15}{threads} 0 {ticks} 0\n"


def run_process(host: Host, pid: int, argv: Sequence[str], cgroups: str, state: str = "S", ticks: int = 100) -> None:
    write(host, f"/proc/{pid}/stat", stat_line(pid, argv[0].rpartition("/")[2], state, ticks))
    write(host, f"/proc/{pid}/cmdline", "".join(f"{word}\0" for word in argv))
    write(host, f"/proc/{pid}/cgroup", cgroups)


def run_unit(host: Host, pid: int, name: str, state: str = "S") -> None:
    run_process(host, pid, [f"/usr/sbin/{name}"], f"0::/system.slice/{name}.service\n", state)


def run_container(
    host: Host,
    pid: int,
    name: str,
    argv: Sequence[str] = (),
    *,
    pod: str = "",
    namespace: str = "kube-system",
    uid: str = STATIC_UID,
    image: str = "",
    cgroups: str = SYSTEMD_V2,
    bundles: str | None = BUNDLES,
    state: str = "S",
) -> str:
    """By default, a static pod of the node cp1. Returns the content of its /proc/PID/cgroup."""
    argv, container_id = argv or [name], hashlib.sha256(str(pid).encode()).hexdigest()
    cgroups = cgroups.format(uid=uid, escaped=uid.replace("-", "_"), id=container_id)
    run_process(host, pid, argv, cgroups, state)
    mount = f"/var/lib/kubelet/pods/{uid}/containers/{name}/5f1c09aa /dev/termination-log"
    write(host, f"/proc/{pid}/mountinfo", f"812 790 254:1 {mount} rw - ext4 /dev/vda1 rw\n")
    cri = {
        "container-type": "container",
        "container-name": name,
        "image-name": image,
        "sandbox-name": pod or f"{name}-cp1",
        "sandbox-namespace": namespace,
        "sandbox-uid": uid,
    }
    if bundles:
        annotations = {f"io.kubernetes.cri.{key}": value for key, value in cri.items()}
        spec = {"process": {"args": list(argv)}, "annotations": annotations}
        write(host, f"{bundles}/{container_id}/config.json", json.dumps(spec))
    return cgroups


def run_namesakes(host: Host, name: str, argv: Sequence[str] = (), state: str = "S") -> None:
    """An application's pod and a host service with this process name. They have the lowest process IDs."""
    run_container(host, 2, name, argv, pod=f"{name}-0", namespace="shop", uid=API_UID, state=state)
    run_process(host, 3, argv or [f"/opt/app/bin/{name}"], "0::/system.slice/app.service\n", state)
