# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Host I/O for certificate renewal: files, processes, kubeadm, and backups of the replaced files."""

from __future__ import annotations

import glob
import os
import shutil
import tempfile
import time
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timezone
from functools import partial
from typing import Any

from ..common import x509 as pki
from ..common.host_timeouts import scaled
from ..common.machine_roles import CONTROL_PLANE, WORKER
from ..common.next_steps import NextStep, Playbook
from ..common.paths import KUBELET_CONF
from ..errors import InputError, KubeadmError
from ..host.atomic_write import copy_file, make_folders, remove, sync_files, sync_trees
from ..host.damaged_files import read_damaged
from ..host.host import Host
from ..host.key_pairs import NewFile, finish_switch, replace_files
from ..host.key_report import read_damaged_keys
from ..host.processes import read_containers, static_pod_containers
from ..host.second_manifests import read_second_manifests
from ..host.stopped_pods import is_fenced
from ..kube.kubeconfig import load
from ..kubeadm.host import KubeadmHost
from ..kubeadm.kubelet import KubeletService
from ..kubeadm.run import format_documents, read_marker, redact, remove_marker, write_marker
from ..kubeadm.static_pod_host import SCRATCH_DIR, StaticPodHost
from ..kubeadm.static_pods import COMPONENTS, StaticPodRunner, marked, plan_static_pods
from ..kubeadm.static_pods_hold import read_status
from .chain import append_chain
from .host_renewal_plan import MARKER_ACTION, CaStatus, InstalledCertificate, KubeletCredentials, RenewalFacts
from .inventory import (
    CA,
    KUBEADM,
    KUBECONFIG,
    KUBELET_PKI,
    ON_ETCD,
    PKI,
    ROTATION_RECORD,
    CertificateLocation,
    certificate_locations,
    key_path,
)
from .private_copy import run_on_copy
from .read import CLIENT_CERTIFICATES, NoCertificateError, handshake

# Replaced files are kept here, readable only by root, until the new certificates are confirmed to be served.
BACKUP_DIR = "/var/lib/quorum-kubeadm/certificates"
KUBELET_CERTIFICATE = f"{KUBELET_PKI}/kubelet-client-current.pem"
KUBEADM_SECONDS = scaled(60.0)
HANDSHAKE_SECONDS = 2.0
UNREADABLE_EXPIRY = datetime(1970, 1, 1, tzinfo=timezone.utc)


@dataclass(frozen=True)
class RenewalSettings:
    roles: Collection[str]  # the host's roles
    address: str
    documents: list[dict[str, Any]]
    kubeadm: str = "/usr/bin/kubeadm"
    api_port: int = 6443
    group: str = ""  # group allowed to read the etcd service's keys


class RenewalHost:
    def __init__(self, settings: RenewalSettings, timeout: float, lock: int | None = None) -> None:
        self._settings, self._timeout = settings, timeout
        self._host = KubeadmHost(lock)
        self._folder = ""

    def facts(self) -> RenewalFacts:
        settings = self._settings
        locations = certificate_locations(settings.roles, settings.api_port)
        pods = read_status(StaticPodHost()) if CONTROL_PLANE in settings.roles else None
        stopped_pods = tuple(pods.stopped) if pods else ()
        certificates, cas = [], {}
        for location in locations:
            if location.renewed_by in (KUBEADM, ON_ETCD) and (certificate := self._certificate(location)):
                certificates.append(certificate)
            if location.kind == CA and (ca := self._ca(location)):
                cas[location.name] = ca
        marker = read_marker(self._host) or {}
        is_node = CONTROL_PLANE in settings.roles or WORKER in settings.roles
        return RenewalFacts(
            certificates=tuple(certificates),
            cas=cas,
            started=start_times(COMPONENTS),
            stopped_pods=stopped_pods,
            marker=str(marker.get("action") or ""),
            kubelet=self._kubelet() if is_node else None,
            backups=tuple(self.backups()),
            is_rotating=self._host.exists(ROTATION_RECORD),
            second_manifests=read_second_manifests(Host()) if pods else (),
            damaged_keys=tuple(read_damaged_keys(self._host)),
            is_fenced=bool(stopped_pods) and is_fenced(Host()),
        )

    def _certificate(self, location: CertificateLocation) -> InstalledCertificate | None:
        """Return None if the file does not exist. An unreadable certificate counts as expired."""
        key_file = key_path(location.path)
        if not os.path.exists(location.path):
            return None
        written = max(os.stat(path).st_mtime for path in (location.path, key_file) if os.path.exists(path))
        try:
            cert, key = self._pair(location, key_file)
            der = pki.certificates(cert)[0]
            matches = self._host.is_key_pair(cert, key)
            names = pki.names_of(cert)
            return InstalledCertificate(location, pki.validity(der)[1], written, pki.serial(der), matches, names)
        except (KubeadmError, OSError, IndexError, UnicodeDecodeError):
            return InstalledCertificate(location, UNREADABLE_EXPIRY, written, "", key_matches=False)

    def _pair(self, location: CertificateLocation, key_file: str) -> tuple[str, str]:
        if location.kind == KUBECONFIG:
            config = load(location.path)
            return config.client_cert_pem, config.client_key_pem
        return self._host.read(location.path), self._host.read(key_file)

    def _ca(self, location: CertificateLocation) -> CaStatus | None:
        """Read the first CA in the file, which kubeadm signs with. During a rotation the file can hold several."""
        if not os.path.exists(location.path):
            return None
        try:
            pem = self._host.read(location.path)
            expires = pki.validity(pki.certificates(pem)[0])[1]
            return CaStatus(expires, os.path.exists(key_path(location.path)), pki.has_several_cas(pem))
        except (KubeadmError, IndexError):
            return None

    def _kubelet(self) -> KubeletCredentials:
        moved = any(os.path.exists(f"{folder}{KUBELET_CONF}") for folder in self.backups())
        if not os.path.exists(KUBELET_CONF):
            return KubeletCredentials(moved=moved)
        embedded = "client-certificate-data:" in self._host.read(KUBELET_CONF)
        inside = _expiry(lambda: load(KUBELET_CONF).client_cert_pem) if embedded else None
        own = self.kubelet_certificate_expires()
        is_damaged = read_damaged(self._host.read_text).keys() & {KUBELET_CONF, KUBELET_CERTIFICATE}
        if is_damaged or (own is None and os.path.exists(KUBELET_CERTIFICATE)):
            # The kubelet does not start with a file that a power cut has left empty.
            return KubeletCredentials(True, embedded, False, UNREADABLE_EXPIRY, moved)
        expires = own if own and (own > self.now() or not inside) else inside
        return KubeletCredentials(True, embedded, own is not None, expires, moved)

    def kubelet_certificate_expires(self) -> datetime | None:
        return _expiry(lambda: self._host.read(KUBELET_CERTIFICATE))

    def now(self) -> datetime:
        return datetime.now(tz=timezone.utc)

    def back_up(self, paths: Iterable[str]) -> str:
        for path in paths:
            self._copy(path)
        return self._folder

    def _target(self, path: str) -> str:
        """The path of a file's copy in this run's directory."""
        if not self._folder:
            self._folder = f"{BACKUP_DIR}/{self.now():%Y%m%dT%H%M%S.%fZ}"
        target = f"{self._folder}{path}"
        make_folders(BACKUP_DIR, 0o700)
        make_folders(os.path.dirname(target), 0o700)
        return target

    def _copy(self, path: str) -> None:
        target = self._target(path)
        if os.path.exists(path) and not os.path.exists(target):
            copy_file(path, target)

    def restore_files(self, paths: Iterable[str]) -> None:
        required = list(paths)
        folder = next((one for one in self.backups() if all(os.path.exists(f"{one}{path}") for path in required)), None)
        if folder:
            # Preserve the modification time, which shows which processes still use the old file.
            replace_files({path: NewFile.copy_of(f"{folder}{path}") for path in required})

    def move_away(self, pattern: str) -> None:
        for path in sorted(glob.glob(pattern)):
            # A rename would fail if the kubelet directory is on a separate file system.
            target = self._target(path)
            if os.path.islink(path):
                os.symlink(os.readlink(path), target)
                sync_files([target])
            else:
                copy_file(path, target)
            remove(path)

    def backups(self) -> list[str]:
        return sorted(glob.glob(f"{BACKUP_DIR}/*"))

    def delete_backups(self) -> None:
        # The old keys are no longer needed, because the CA can sign new certificates at any time.
        for folder in (PKI, f"{PKI}/etcd"):
            finish_switch(folder)
        if os.path.isdir(BACKUP_DIR):
            shutil.rmtree(BACKUP_DIR)
            sync_files([BACKUP_DIR])

    def kubeadm(self, words: Sequence[str]) -> tuple[int, str]:
        # kubelet.conf may be about to refer to the kubelet's own certificate, which the kubelet does not sync.
        sync_trees(KUBELET_PKI)
        argv = [self._settings.kubeadm, *words]
        code, printed = run_on_copy(self._host, argv, self._settings.documents, KUBEADM_SECONDS)
        return code, redact(printed)

    def make_api_certificate(self, edit_names: Callable[[Iterable[str]], Iterable[str]] = list) -> tuple[int, str]:
        """Generate the API server certificate in a scratch directory, because kubeadm never overwrites one.

        The existing SANs are kept even if the inventory no longer lists them, because clients may still use them.
        """
        os.makedirs(SCRATCH_DIR, mode=0o700, exist_ok=True)
        folder = tempfile.mkdtemp(dir=SCRATCH_DIR, prefix="certificates.")
        try:
            for name in ("ca.crt", "ca.key"):
                os.symlink(f"{PKI}/{name}", f"{folder}/{name}")
            names = edit_names(pki.names_of(self._host.read(f"{PKI}/apiserver.crt")))
            documents = format_documents(with_more_names(self._settings.documents, names, folder))
            command = [self._settings.kubeadm, "init", "phase", "certs", "apiserver"]
            code, printed = self._host.kubeadm(command, documents, KUBEADM_SECONDS)
            append_chain(self._host, f"{folder}/apiserver.crt")
            issued = () if code else ("apiserver.key", "apiserver.crt")
            replace_files({f"{PKI}/{name}": NewFile.copy_of(f"{folder}/{name}") for name in issued})
            return code, redact(printed)
        finally:
            shutil.rmtree(folder)

    def set_key_group(self, location: CertificateLocation) -> None:
        group = self._settings.group
        if location.key_mode != 0o640 or not group:
            return
        key_file, number = key_path(location.path), self._host.group_id(group)
        if number is None:
            raise InputError(
                f"The group {group} does not exist on this host",
                where=key_file,
                next_step=NextStep("Create it with ", Playbook("site")),
            )
        self._host.set_permission(key_file, number, location.key_mode)

    def restart(self, names: Sequence[str]) -> None:
        pods = StaticPodHost()
        current = pods.manifests()
        # Also start any pods that an interrupted run stopped.
        desired = {**pods.saved_manifests(), **current}
        with marked(partial(write_marker, self._host, MARKER_ACTION, time.time()), partial(remove_marker, self._host)):
            StaticPodRunner(pods, self._timeout).run(plan_static_pods(current, desired, names))

    def wait_until_healthy(self) -> None:
        pods = StaticPodHost()
        StaticPodRunner(pods, self._timeout).wait_until_healthy(pods.manifests())

    def restart_kubelet(self) -> None:
        KubeletService().restart()

    def stop_kubelet(self) -> None:
        KubeletService().stop()

    def served_serial(self, port: int) -> str:
        return served_serial(self._settings.address, port)

    def mark_join(self) -> None:
        write_marker(self._host, "join", time.time())


def with_more_names(documents: list[dict[str, Any]], names: Iterable[str], folder: str) -> list[dict[str, Any]]:
    """A copy of the kubeadm documents with extra API server SANs and a different certificates directory."""

    def changed(cluster: dict[str, Any]) -> dict[str, Any]:
        section = cluster.get("apiServer") or {}
        sans = sorted({*names, *map(str, section.get("certSANs") or ())})
        return {**cluster, "apiServer": {**section, "certSANs": sans}, "certificatesDir": folder}

    return [changed(one) if one.get("kind") == "ClusterConfiguration" else one for one in documents]


def _expiry(read: Any) -> datetime | None:
    try:
        return pki.validity(pki.certificates(read())[0])[1]
    except (KubeadmError, OSError, IndexError):
        return None


def served_serial(address: str, port: int) -> str:
    """The serial number of the certificate served on this port, unverified. Empty if there is none."""
    client = CLIENT_CERTIFICATES.get(port)
    try:
        pem = handshake(address, port, (client, key_path(client)) if client else None, HANDSHAKE_SECONDS)
        return pki.serial(pki.certificates(pem)[0])
    except (OSError, NoCertificateError, KubeadmError, IndexError):
        return ""


def start_times(names: Collection[str]) -> Mapping[str, float]:
    """The start time of each component's newest container, in seconds since the epoch by the current clock."""
    host = Host()
    containers = read_containers(host)
    return {name: found.main.started_at for name in names for found in static_pod_containers(host, name, containers)}
