# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The static pods of this host: their manifests, processes, health endpoints and logs."""

from __future__ import annotations

import contextlib
import glob
import os
import re
import shutil
import signal
import tempfile
from collections.abc import Sequence
from typing import Any

from ..common.http_client import probe
from ..errors import CommandError
from ..host.atomic_write import copy_file, make_folders, move, new_file, remove
from ..host.component_health import LOG_PATTERN, health_url
from ..host.host import Host
from ..host.network_probes import API_TIMEOUT
from ..host.processes import send_signal, static_pod_containers, static_pod_processes
from ..host.running_manifest import running_differences
from .host import KubeadmHost
from .patches import Patches, files_in
from .run import find_document, format_documents, redact
from .shutdown_delay import without_pending
from .static_pods import API, BACKOFF_CHECK_SECONDS, COMPONENTS, SAVED_MANIFESTS
from .tolerations import with_inherited

MANIFESTS = "/etc/kubernetes/manifests"
SCRATCH_DIR = "/run/quorum-kubeadm"
LOG_LINES = 20
# The kubelet's message for a static pod that has crashed at least three times. The first delays are 10s and 20s.
LONG_BACKOFF = re.compile(r"back-off (?![12]0s)\w+ restarting failed container=(\S+) pod=\1-\S+_kube-system\(")


def restart_kubelet(host: Host) -> None:
    """A kubelet that the operator has stopped stays stopped."""
    host.run(["systemctl", "try-restart", "kubelet.service"])


def health_error(url: str) -> str:
    """Describe the failure, or return "" if the URL responds with status 200."""
    status, error = probe(url, API_TIMEOUT)
    if status == 200:
        return ""
    return f"{url} returned {status}" if status else f"{url} is not responding ({error})"


class StaticPodHost:
    def manifests(self) -> dict[str, str]:
        return _read(MANIFESTS)

    def saved_manifests(self) -> dict[str, str]:
        return _read(SAVED_MANIFESTS)

    def save_manifest(self, component: str) -> None:
        make_folders(SAVED_MANIFESTS, 0o700)
        source, target = _path(MANIFESTS, component), _path(SAVED_MANIFESTS, component)
        # Keep a manifest that an interrupted run saved: it is known to work, and the current one is not.
        if not os.path.exists(target):
            copy_file(source, target)
        remove(source)

    def remove(self, component: str) -> None:
        remove(_path(MANIFESTS, component))

    def write_manifest(self, component: str, text: str) -> None:
        # Written outside the directory and renamed into it, so that the kubelet never reads an incomplete manifest.
        with new_file(_path(MANIFESTS, component), folder=os.path.dirname(MANIFESTS)) as stream:
            stream.write(text.encode())

    def delete_saved(self) -> None:
        # Renamed first, so that an interruption never leaves only some of the manifests for a rollback.
        with contextlib.suppress(FileNotFoundError):
            move(
                SAVED_MANIFESTS,
                tempfile.mkdtemp(dir=os.path.dirname(SAVED_MANIFESTS), prefix=f"{os.path.basename(SAVED_MANIFESTS)}."),
            )
        for folder in glob.glob(f"{SAVED_MANIFESTS}.*"):
            shutil.rmtree(folder, ignore_errors=True)

    def is_running(self, component: str) -> bool:
        return bool(static_pod_containers(Host(), component))

    def stop_processes(self, component: str, *, by_force: bool) -> None:
        send_signal(static_pod_processes(Host(), component), signal.SIGKILL if by_force else signal.SIGTERM)

    def differences(self, component: str, manifest: str) -> list[str]:
        return [
            difference
            for container in static_pod_containers(Host(), component)
            for difference in running_differences(component, manifest, container.image, container.argv)
        ]

    def health_problem(self, component: str, manifest: str) -> str:
        if not self.is_running(component):
            return "it is not running"
        return health_error(health_url(component, manifest))

    def reset_backoff(self, components: Sequence[str]) -> None:
        since = f"--since=-{BACKOFF_CHECK_SECONDS + 5:.0f}s"
        log = Host().run(["journalctl", "--no-pager", "-o", "cat", since, "-u", "kubelet"]).out
        if set(LONG_BACKOFF.findall(log)) & set(components):
            restart_kubelet(Host())

    def recent_log(self, component: str) -> str:
        logs = sorted(glob.glob(LOG_PATTERN.format(component=component)), key=os.path.getmtime)
        lines: list[str] = []
        if logs:
            with open(logs[-1], encoding="utf-8", errors="replace") as stream:
                lines = [f"{component}: {line.rstrip()[:300]}" for line in stream.readlines()[-LOG_LINES:]]
        kubelet = Host().journal("kubelet", LOG_LINES).splitlines()
        return redact("\n".join([*lines, *(f"kubelet: {line[:300]}" for line in kubelet)]))

    def with_inherited_flags(self, documents: list[dict[str, Any]]) -> list[dict[str, Any]]:
        """The documents, with the defaults that this cluster was created with."""
        return with_inherited(documents, self._api_manifest())

    def without_pending_flags(self, documents: list[dict[str, Any]]) -> list[dict[str, Any]]:
        """The documents, without the defaults that only a restart adds."""
        return without_pending(documents, self._api_manifest())

    def _api_manifest(self) -> str:
        return {**self.saved_manifests(), **self.manifests()}.get(API, "")

    def generate_manifests(self, kubeadm: str, documents: list[dict[str, Any]], timeout: float) -> dict[str, str]:
        """Generate manifests by component with a kubeadm dry run, which changes nothing on the host."""
        documents = self.with_inherited_flags(documents)
        os.makedirs(SCRATCH_DIR, mode=0o700, exist_ok=True)
        folder = tempfile.mkdtemp(dir=SCRATCH_DIR, prefix="manifests.")
        try:
            patches = Patches(Host(), documents, {**self.saved_manifests(), **self.manifests()})
            if files_in(documents):
                patches.write_to(f"{folder}/patches")
                directory = {"patches": {"directory": f"{folder}/patches"}}
                documents = [document | directory if "patches" in document else document for document in documents]
            phases = [("control-plane", "all")]
            cluster = find_document(documents, "ClusterConfiguration") or {}
            if "external" not in (cluster.get("etcd") or {}):
                phases.append(("etcd", "local"))
            host = KubeadmHost(env={"KUBEADM_INIT_DRYRUN_DIR": folder})
            for phase in phases:
                argv = [kubeadm, "init", "phase", *phase, "--dry-run"]
                code, printed = host.kubeadm(argv, format_documents(documents), timeout)
                if code:
                    raise CommandError(
                        f"kubeadm could not generate the static pod manifests (exit {code})",
                        where=" ".join(argv),
                        found=patches.hide(redact(printed))[-2000:],
                        next_step="Fix the problem that kubeadm reports. Its configuration comes from the inventory's "
                        "variables",
                    )
            return _read(folder)
        finally:
            shutil.rmtree(folder, ignore_errors=True)


def _path(folder: str, component: str) -> str:
    return f"{folder}/{component}.yaml"


def _read(folder: str) -> dict[str, str]:
    texts = {}
    for component in COMPONENTS:
        with contextlib.suppress(FileNotFoundError), open(_path(folder, component), encoding="utf-8") as stream:
            texts[component] = stream.read()
    return texts
