# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bring one part of a host to a stage: replace its files and restart it. If it does not come back, both are undone."""

from __future__ import annotations

import json
import os
import time
from collections.abc import Callable, Mapping
from functools import partial

from ..certificates.inventory import CONTROLLER_MANAGER
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER, MONITOR
from ..common.polling import wait
from ..errors import CommandError
from ..host.file_cache import json_object
from ..host.host import Host
from ..host.kubernetes import MARKER
from ..host.manifest_flags import flag, with_flag
from ..kubeadm.kubelet import KubeletService
from ..kubeadm.run import marker_text, redact
from ..kubeadm.static_pods import SAVED_MANIFESTS, StaticPodIo, StaticPodRunner, marked, plan_static_pods
from .files import CertificateFiles
from .record import CLUSTER_CA, RUN_AGAIN, TRUSTED, HostRecord
from .slots import AUTHORITIES, KUBELET, SIGNER, restarted_pods

MARKER_ACTION = "rotate_ca"
SIGNING_FLAG = "cluster-signing-cert-file"
# Stored with the saved manifests, so that one rename discards both.
SAVED_FILES = f"{SAVED_MANIFESTS}/certificates.json"
# Prometheus and Alertmanager read their files for every connection, and Thanos reads its CA once.
COMMANDS = {
    LOAD_BALANCER: ("try-reload-or-restart", "haproxy.service"),
    MONITOR: ("try-restart", "quorum-kubeadm-thanos-*.service"),
    ETCD: ("restart", "etcd.service"),
}
Texts = Mapping[str, "str | None"]


def with_signing_file(manifest: str, name: str) -> str:
    """kube-controller-manager's manifest, with this file of the same directory as its signing certificate."""
    return with_flag(manifest, SIGNING_FLAG, os.path.join(os.path.dirname(flag(manifest, SIGNING_FLAG)), name))


class PartRunner:
    """has_joined: why the kubelet has not renewed its Lease since a time. None if the API is down."""

    def __init__(
        self,
        host: Host,
        files: CertificateFiles,
        pods: StaticPodIo,
        timeout: float,
        has_joined: Callable[[float], str] | None,
    ) -> None:
        self._host, self._files, self._pods, self._timeout, self._has_joined = host, files, pods, timeout, has_joined

    def run(self, record: HostRecord, part: str, texts: Texts) -> None:
        if part == CONTROL_PLANE:
            # An extension does not wait for an interrupted operation, which must still be resumed afterwards.
            marker = self._host.read_text(MARKER)
            self._restart_pods(record, texts)
            if marker and json_object(marker).get("action") != MARKER_ACTION:
                self._files.write(MARKER, marker, 0o600)
        else:
            self._restart_service(texts, self._restart_kubelet if part == KUBELET else partial(self._systemctl, part))

    def _restart_pods(self, record: HostRecord, texts: Texts) -> None:
        current, subjects = self._pods.manifests(), record.rotation.subjects
        # This includes the pods that an interrupted run has stopped.
        desired = {**self._pods.saved_manifests(), **current}
        if not desired:
            # An unfinished join has certificates before it has manifests.
            self._files.write_all(texts)
            return
        if CLUSTER_CA in subjects and CONTROLLER_MANAGER in desired:
            signer = os.path.basename(SIGNER if len(TRUSTED[record.stage]) > 1 else AUTHORITIES[CLUSTER_CA])
            desired[CONTROLLER_MANAGER] = with_signing_file(desired[CONTROLLER_MANAGER], signer)
        write_marker = partial(self._files.write, MARKER, marker_text(MARKER_ACTION, time.time()), 0o600)
        plan = plan_static_pods(current, desired, restarted_pods(subjects))
        with marked(write_marker, partial(self._files.write, MARKER, None)):
            StaticPodRunner(self._pods, self._timeout).run(plan, partial(self._replace, texts), self._restore)

    def _replace(self, texts: Texts) -> None:
        # The files that an interrupted run saved are known to work, and the current ones are not.
        saved = {**self._files.snapshot(texts), **self._saved()}
        self._files.write(SAVED_FILES, json.dumps(saved), 0o600)
        self._files.write_all(texts)

    def _saved(self) -> dict[str, str | None]:
        return dict(json.loads(self._host.read_text(SAVED_FILES) or "{}"))

    def _restore(self) -> None:
        self._files.write_all(self._saved())

    def _restart_service(self, texts: Texts, restart: Callable[[], str]) -> None:
        saved = self._files.snapshot(texts)
        try:
            self._files.write_all(texts)
        except CommandError:
            self._files.write_all({path: old for path, old in saved.items() if self._host.read_text(path) != old})
            raise
        if problem := restart():
            self._files.write_all(saved)
            result = "The rollback also failed" if restart() else "Its previous files were restored"
            raise CommandError(
                f"A service did not start with its new certificates. {result}",
                where=", ".join(texts),
                found=redact(problem),
                next_step=RUN_AGAIN,
            )

    def _systemctl(self, part: str) -> str:
        verb, unit = COMMANDS[part]
        result = self._host.run(["systemctl", verb, unit], self._timeout)
        return f"{result.text}\n{self._host.journal(unit, 20)}" if result.code else ""

    def _restart_kubelet(self) -> str:
        kubelet = KubeletService(self._host)
        try:
            kubelet.restart()
        except CommandError as exc:
            return exc.found
        problem = wait(partial(self._has_joined, time.time()), self._timeout) if self._has_joined else ""
        return problem and f"kubelet: {problem}\n{kubelet.recent_log()}"
