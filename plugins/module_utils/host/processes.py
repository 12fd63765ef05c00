# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the processes of a container or a systemd unit by their cgroup.

A process name identifies nothing: an application's pod or a host service can also run `etcd` or `haproxy`. This file
reads only /proc and the OCI bundles that containerd keeps for running containers. It therefore works without a
manifest, and while the API, the kubelet or containerd is down.
"""

from __future__ import annotations

import json
import os
import re
import signal
import time
from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, replace

from ..common.paths import KUBELET_CONF
from ..common.unchecked import items, mapping, text
from .host import Host
from .node_name import node_name

SYSTEM_NAMESPACE = "kube-system"
BUNDLES = "/run/containerd/io.containerd.runtime.v2.task/k8s.io"
POD_LOGS = "/var/log/pods"
_CONTAINER_ID = re.compile(r"(?<![0-9a-f])[0-9a-f]{64}(?![0-9a-f])")
# The systemd driver replaces the dashes of a UID with underscores.
_POD_CGROUP = re.compile(r"[/-]pod([0-9a-f_-]{32,36})\b")
# The kubelet uses a hash of the manifest, whereas the API server assigns UUIDs, which have dashes.
_STATIC_UID = re.compile(r"[0-9a-f]{32}")


@dataclass(frozen=True)
class Process:
    pid: int
    # As in `ps`: T is suspended.
    state: str
    parent: int
    # Clock ticks between the boot and the start of the process.
    ticks: int

    @property
    def started_at(self) -> float:
        """Seconds since the epoch, by the current clock."""
        return time.time() - time.clock_gettime(time.CLOCK_BOOTTIME) + self.ticks / os.sysconf("SC_CLK_TCK")


@dataclass(frozen=True)
class Container:
    """A running container of a pod. A field that could not be read is empty."""

    # Oldest first. The others are children, probes and `kubectl exec` sessions.
    processes: tuple[Process, ...]
    name: str = ""
    namespace: str = ""
    pod: str = ""
    pod_uid: str = ""
    image: str = ""
    # The command and its arguments. They can contain secrets.
    argv: tuple[str, ...] = ()

    @property
    def main(self) -> Process:
        return self.processes[0]


def read_process(host: Host, pid: int) -> Process | None:
    """None if the process has exited."""
    # The name, in parentheses, can contain any character.
    fields = (host.read_text(f"/proc/{pid}/stat") or "").rpartition(")")[2].split()
    # A zombie's other threads may still be writing to the disk.
    if len(fields) < 20 or (fields[0] in "ZX" and int(fields[17]) <= 1):
        return None
    return Process(pid, fields[0], int(fields[1]), int(fields[19]))


def unit_processes(host: Host, unit: str) -> list[Process]:
    """The processes in a system service's cgroup, oldest first. unit: its full name, such as `haproxy.service`."""
    root = _systemd_cgroup(host.read_text("/proc/1/cgroup") or "").removesuffix("/init.scope").rstrip("/")
    # Only slices may precede it: a container or a user session can have a unit of the same name.
    own = re.compile(rf"{re.escape(root)}(?:/[^/]+\.slice)+/{re.escape(unit)}(?:/[^:]*)?")
    return _oldest_first(host, [pid for pid, cgroups in _cgroups(host) if own.fullmatch(_systemd_cgroup(cgroups))])


def read_containers(host: Host) -> list[Container]:
    """The running containers of this node's pods, without their sandboxes."""
    # This host may itself be a container.
    outer = (host.read_text("/proc/1/cgroup") or "").replace("_", "-")
    members: dict[str, list[int]] = {}
    pod_uids: dict[str, str] = {}
    for pid, cgroups in _cgroups(host):
        # The first ID is this node's container. Later ones belong to a cluster that runs inside it.
        found = next((match for match in _CONTAINER_ID.finditer(cgroups) if match[0] not in outer), None)
        if found:
            members.setdefault(found[0], []).append(pid)
            uids = _POD_CGROUP.findall(cgroups[: found.start()].rpartition("\n")[2].replace("_", "-"))
            pod_uids[found[0]] = next((uid for uid in uids if uid not in outer), "")
    containers = []
    for container_id, pids in members.items():
        if processes := tuple(_oldest_first(host, pids)):
            unnamed = Container(processes, pod_uid=pod_uids[container_id])
            containers.append(_from_bundle(host, container_id, unnamed) or _from_kubelet_files(host, unnamed))
    return sorted((container for container in containers if container.name), key=lambda found: found.main.ticks)


def static_pod_containers(host: Host, component: str, containers: Iterable[Container] | None = None) -> list[Container]:
    """The containers that run a control plane component, oldest first. There can be two while one is replaced.

    containers: the result of read_containers, to look up several components with one scan.
    """
    named = [
        found for found in (read_containers(host) if containers is None else containers) if found.name == component
    ]
    node = node_name(host, host.read_text(KUBELET_CONF) or "") if named else None
    return [container for container in named if _is_component(container, component, node)]


def static_pod_processes(host: Host, component: str) -> list[Process]:
    return [process for container in static_pod_containers(host, component) for process in container.processes]


def static_pod_pids(host: Host, component: str) -> list[int]:
    """The main process of each of the component's containers."""
    return [container.main.pid for container in static_pod_containers(host, component)]


def names_container(host: Host, cgroups: str) -> bool:
    """Whether these cgroup paths are inside a container of any runtime on this host."""
    outer = host.read_text("/proc/1/cgroup") or ""
    return any(found not in outer for found in _CONTAINER_ID.findall(cgroups))


def send_signal(processes: Iterable[Process], number: signal.Signals) -> None:
    for process in processes:
        with suppress(ProcessLookupError):
            os.kill(process.pid, number)


def _is_component(container: Container, component: str, node: str | None) -> bool:
    """Missing evidence never excludes a static pod, because its etcd must not be reported as stopped while it runs."""
    if container.namespace not in (SYSTEM_NAMESPACE, ""):
        return False
    if node and container.pod.endswith(f"-{node}"):
        # The kubelet appends the node name. Another static pod, such as etcd-events, can have the same container name.
        return container.pod == f"{component}-{node}"
    is_static = bool(_STATIC_UID.fullmatch(container.pod_uid))
    return is_static and (not container.pod or container.pod.startswith(f"{component}-"))


def _cgroups(host: Host) -> Iterator[tuple[int, str]]:
    for pid in filter(str.isdigit, host.names("/proc")):
        yield int(pid), host.read_text(f"/proc/{pid}/cgroup") or ""


def _systemd_cgroup(cgroups: str) -> str:
    """The path in the hierarchy that systemd manages: its named one on cgroup v1, otherwise the unified one."""
    paths = dict(line.split(":", 2)[1:] for line in cgroups.splitlines() if line.count(":") >= 2)
    return paths.get("name=systemd") or paths.get("", "")


def _oldest_first(host: Host, pids: Iterable[int]) -> list[Process]:
    processes = filter(None, (read_process(host, pid) for pid in pids))
    return sorted(processes, key=lambda process: (process.ticks, process.pid))


def _from_bundle(host: Host, container_id: str, unnamed: Container) -> Container | None:
    # The shim runs in its sandbox's bundle, which also locates a custom state directory.
    for folder in (BUNDLES, f"/proc/{unnamed.main.parent}/cwd/.."):
        try:
            spec = mapping(json.loads(host.read_text(f"{folder}/{container_id}/config.json") or ""))
        except ValueError:
            continue
        cri = {
            key.removeprefix("io.kubernetes.cri."): text(value)
            for key, value in mapping(spec.get("annotations")).items()
        }
        return Container(
            unnamed.processes,
            name=cri.get("container-name", ""),
            namespace=cri.get("sandbox-namespace", ""),
            pod=cri.get("sandbox-name", ""),
            pod_uid=cri.get("sandbox-uid") or unnamed.pod_uid,
            image=cri.get("image-name", ""),
            argv=tuple(map(str, items(mapping(spec.get("process")).get("args")))),
        )
    return None


def _from_kubelet_files(host: Host, unnamed: Container) -> Container:
    """Identify a container whose bundle is gone, or that another runtime has started."""
    uid, pid = unnamed.pod_uid, unnamed.main.pid
    # The kubelet mounts the termination log into every container from this directory.
    mount = uid and re.search(rf"/{uid}/containers/([^/\s]+)/", host.read_text(f"/proc/{pid}/mountinfo") or "")
    if not mount:
        return unnamed
    logs = next((name for name in host.names(POD_LOGS) if name.endswith(f"_{uid}")), "")
    namespace, _separator, pod = logs.removesuffix(f"_{uid}").partition("_")
    argv = (host.read_text(f"/proc/{pid}/cmdline") or "").split("\0")[:-1]
    return replace(unnamed, name=mount[1], namespace=namespace, pod=pod, argv=tuple(argv))
