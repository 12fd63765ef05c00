# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read how this host's etcd member is running, and what it would do on its next start."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from ..common.paths import ETCD_MEMBER
from .etcd_manifest import BOOTSTRAPS, PEER_FLAG, REFUSES, has_uid, start_without_data
from .host import Host
from .manifest_flags import flag

MANIFEST, ENVIRONMENT = "/etc/kubernetes/manifests/etcd.yaml", "/etc/etcd/etcd.env"
DATA_DIR = "/var/lib/etcd"
# During these operations the member may not have started yet, and needs the flags that kubeadm wrote.
FIRST_START_ACTIONS = ("init", "join", "unknown")


@dataclass(frozen=True)
class EtcdProcess:
    pid: int
    arguments: tuple[str, ...]
    pod_uid: str  # empty if the kubelet did not start it


def find_process(host: Host, manifest: str) -> EtcdProcess | None:
    """Find the process of this manifest's member. Workloads and backup checks may also run etcd on this host."""
    from .processes import static_pod_containers  # noqa: PLC0415 - every host imports this file, but few run etcd

    for container in static_pod_containers(host, "etcd"):
        return EtcdProcess(container.main.pid, container.argv[1:], container.pod_uid)
    # A member that runs outside the static pod has the same peer URL, and must not be taken for a stopped one.
    own = f"--{PEER_FLAG}={flag(manifest, PEER_FLAG)}"
    for pid in filter(str.isdigit, host.names("/proc")):
        program, *arguments = (host.read_text(f"/proc/{pid}/cmdline") or "").split("\0")
        if program.rpartition("/")[2] == "etcd" and own in arguments:
            return EtcdProcess(int(pid), tuple(filter(None, arguments)), "")
    return None


def read_etcd_start(host: Host, unfinished_action: str, initial_state: str) -> dict[str, Any] | None:
    """node_info's `etcd_start`. None if there is no member, or during a stacked member's first start.

    initial_state: the initial cluster state of an external member whose first start is unfinished.
    """
    manifest = host.read_text(MANIFEST)
    if manifest is None and host.exists(ENVIRONMENT):
        return _facts(host, BOOTSTRAPS if initial_state == "new" else REFUSES, DATA_DIR, [])
    if manifest is None or unfinished_action in FIRST_START_ACTIONS:
        return None
    from .running_manifest import differing_flags  # noqa: PLC0415 - as above

    process = find_process(host, manifest) if has_uid(manifest) else None
    pending = differing_flags("etcd", manifest, process.arguments) if process else []
    return _facts(host, start_without_data(manifest), flag(manifest, "data-dir") or DATA_DIR, pending)


def _facts(host: Host, without_data: str, data_dir: str, pending: list[str]) -> dict[str, Any]:
    # An etcd that refuses to start still creates its directory and an empty database, but no log.
    has_log = any(name.endswith(".wal") for name in host.names(f"{data_dir}/{ETCD_MEMBER}/wal"))
    return {"without_data": without_data, "has_log": has_log, "pending_flags": pending}
