# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find files in the kubelet's manifest directory that define the same pod as another file.

The kubelet reads every file that is not hidden, whatever its name is, and runs the last one for each pod. With a backup
copy in the directory, a new manifest has no effect, and removing the manifest does not stop the pod.
"""

from __future__ import annotations

import codecs
import os
import posixpath
import shlex
from collections.abc import Iterable, Mapping
from dataclasses import asdict, dataclass
from typing import Any

from ..common.findings import FATAL, WARNING, Finding
from ..common.next_steps import OR, THIS_HOST, NextStep, Shell
from ..common.paths import STATIC_PODS, STATIC_PODS_KEPT
from ..common.unchecked import rows
from .component_health import HEALTH_ENDPOINTS
from .host import Host
from .manifest import read_manifest

CHECK = "manifests"
# The key of the list in a module's result.
KEY = "second_manifests"
# The path at which kubeadm and the playbooks expect each component's manifest, by pod.
COMPONENT_PATHS = {f"kube-system/{name}": f"{STATIC_PODS}/{name}.yaml" for name in ("etcd", *HEALTH_ENDPOINTS)}
OUTSIDE = posixpath.dirname(STATIC_PODS)
# The kubelet rejects larger files.
MAX_BYTES = 10 << 20


@dataclass(frozen=True)
class SecondManifest:
    path: str
    # The namespace and the name, such as kube-system/etcd.
    pod: str
    # The file that should define the pod.
    original: str
    # Whether the pod needs this file, because the original is missing, defines no such pod, or is a link to this file.
    is_needed: bool = False
    # Whether an operation has moved the original aside to stop the pod.
    is_held: bool = False

    @property
    def is_component(self) -> bool:
        return self.pod in COMPONENT_PATHS

    @property
    def found(self) -> str:
        if self.is_needed:
            return f"{self.path} defines the pod {self.pod}, which only {self.original} may define"
        second = f"{self.path} is a second manifest for the pod {self.pod}"
        if self.is_held:
            return f"{second}, and keeps it from stopping"
        return f"{second}, and the kubelet may run it instead of {posixpath.basename(self.original)}"

    def next_step(self, host: str = THIS_HOST) -> NextStep:
        path, original = shlex.quote(self.path), shlex.quote(self.original)
        move_out = Shell(f"mv --backup=numbered {path} {OUTSIDE}/", host)
        moved = shlex.quote(f"{OUTSIDE}/{posixpath.basename(self.path)}")
        undo = (OR, " To undo that: ", Shell(f"mv {moved} {path}", host))
        if self.is_held:
            return NextStep("Move it out of the directory, which stops the pod: ", move_out, *undo)
        caution = "This restarts the pod, so change one machine at a time, while the others are healthy. "
        if self.is_needed:
            return NextStep(caution, "Rename the file: ", Shell(f"mv {path} {original}", host))
        return NextStep(caution, f"If {original} has the settings that you want, move the copy out: ", move_out, *undo)

    def finding(self, host: str) -> Finding:
        """For a run that replaces or stops kubeadm's static pods on the host. It does neither to other pods."""
        return Finding(host, CHECK, FATAL if self.is_component else WARNING, self.found, self.next_step(host))


def pod_of(manifest: str) -> str:
    """The namespace and name by which the kubelet identifies the pod, or "" if the text defines none."""
    return read_manifest(manifest).pod if "Pod" in manifest else ""


def read_pods(host: Host) -> dict[str, str]:
    """The pod that each manifest defines, by path. Like the kubelet, this follows links and skips directories."""
    pods = {}
    for name in host.visible_names(STATIC_PODS):
        path = f"{STATIC_PODS}/{name}"
        if os.path.isfile(host.real(path)):
            content = host.read_bytes(path, MAX_BYTES) or b""
            is_wide = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
            pods[path] = pod_of(content.decode("utf-16" if is_wide else "utf-8", "replace"))
    return {path: pod for path, pod in pods.items() if pod}


def _original(pod: str, pods: Mapping[str, str]) -> str:
    """For a pod that is not kubeadm's, this is a guess: a copy usually has another suffix or a longer name."""
    paths = (path for path in pods if pods[path] == pod)
    guess = min(paths, key=lambda path: (not path.endswith((".yaml", ".yml", ".json")), len(path), path))
    return COMPONENT_PATHS.get(pod, guess)


def read_second_manifests(host: Host) -> tuple[SecondManifest, ...]:
    pods, copies = read_pods(host), []
    for path, pod in pods.items():
        original = _original(pod, pods)
        if path == original:
            continue
        is_saved = host.exists(f"{STATIC_PODS_KEPT}/{posixpath.basename(original)}")
        is_held = is_saved and not host.exists(original)
        is_target = os.path.realpath(host.real(original)) == os.path.join(
            os.path.realpath(host.real(STATIC_PODS)), posixpath.basename(path)
        )
        # Of several copies, only the one that the kubelet runs takes the place of a missing original.
        is_last = path == max(other for other in pods if pods[other] == pod)
        is_needed = is_target or (is_last and pods.get(original) != pod and not is_held)
        copies.append(SecondManifest(path, pod, original, is_needed, is_held))
    # A rename comes first, because the other steps rely on the original.
    return tuple(sorted(copies, key=lambda copy: not copy.is_needed))


def report_second_manifests(host: Host) -> dict[str, Any]:
    """The entry of a module's result."""
    return {KEY: [asdict(copy) for copy in read_second_manifests(host)]}


def parse_second_manifests(result: Mapping[str, Any]) -> tuple[SecondManifest, ...]:
    """The reverse of report_second_manifests."""
    return tuple(SecondManifest(**copy) for copy in rows(result.get(KEY)))


def refusals(copies: Iterable[SecondManifest], host: str = THIS_HOST) -> list[NextStep]:
    """The fatal findings, for a plan that lists its refusals as sentences."""
    return [NextStep(f"{copy.found}. ", copy.next_step(host)) for copy in copies if copy.is_component]
