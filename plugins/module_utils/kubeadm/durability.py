# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bring the files of kubeadm and the kubelet to disk. Neither syncs them.

A joining control plane becomes an etcd voter in the middle of one kubeadm command. From then on, the cluster's quorum
can depend on its manifest and certificates. The files are therefore synced as they appear, not only at the end.
"""

from __future__ import annotations

import os
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

from ..common.next_steps import THEN_RERUN, NextStep
from ..common.paths import PKI, STATIC_PODS
from ..errors import CommandError
from ..host import damaged_files as files
from ..host.atomic_write import sync_files
from ..host.host import Host

FOLDERS = (PKI, f"{PKI}/etcd", STATIC_PODS, files.KUBELET_PKI)
FILES = (*files.KUBECONFIGS, files.KUBELET_CONFIG, files.INSTANCE_CONFIG, files.KUBELET_FLAGS)
# The kubelet needs longer than this to start a pod from a new manifest.
POLL_SECONDS = 0.2

Identities = dict[str, list[int]]


def _identities(host: Host) -> Identities:
    paths = [*FILES, *FOLDERS, *(f"{folder}/{name}" for folder in FOLDERS for name in host.names(folder))]
    return {path: identity for path in paths if (identity := host.identity(path))}


def _sync(host: Host, paths: list[str]) -> None:
    real = [host.real(path) for path in paths]
    try:
        sync_files([*real, *(os.path.realpath(path) for path in real if os.path.islink(path))])
    except OSError as exc:
        raise CommandError(
            "The files that kubeadm has written cannot be synced to disk",
            where=str(exc.filename or "/etc/kubernetes, /var/lib/kubelet"),
            found=str(exc.strerror),
            next_step=NextStep("Check the disk and its free space, ", THEN_RERUN),
        ) from exc


def sync_all(host: Host) -> None:
    """Includes what an earlier, killed run has written or deleted."""
    _sync(host, list(dict.fromkeys([*FILES, *_identities(host)])))


@contextmanager
def synced_changes(host: Host) -> Iterator[None]:
    """Sync each file that changes while the block runs. All of them are on disk when it ends."""
    finished = threading.Event()

    def watch(known: Identities) -> None:
        is_last = False
        while not is_last:
            is_last = finished.wait(POLL_SECONDS)
            current = _identities(host)
            _sync(host, [path for path in {**known, **current} if known.get(path) != current.get(path)])
            known = current

    with ThreadPoolExecutor(max_workers=1) as pool:
        watcher = pool.submit(watch, _identities(host))
        try:
            yield
        finally:
            finished.set()
            watcher.result()
