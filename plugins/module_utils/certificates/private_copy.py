# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run kubeadm on a private copy of the certificates and kubeconfigs, and install the files that it has changed.

kubeadm overwrites a key and then its certificate in place, and syncs neither. It has no option for the directory of
the kubeconfigs that it renews, so it runs in a mount namespace in which the copy hides /etc/kubernetes.
"""

from __future__ import annotations

import glob
import os
import stat
from collections.abc import Sequence
from typing import Any

from ..host.key_pairs import NewFile, replace_files
from ..kubeadm.host import KubeadmHost
from ..kubeadm.run import format_documents
from ..kubeadm.staging import scratch_folder, with_copies
from .chain import append_chain
from .inventory import KUBERNETES_DIR, PKI

COPIED = ("pki/*.crt", "pki/*.key", "pki/*.pub", "pki/etcd/*.crt", "pki/etcd/*.key", "*.conf")
API_CERTIFICATE = "pki/apiserver.crt"


def run_on_copy(
    host: KubeadmHost, argv: Sequence[str], documents: list[dict[str, Any]], timeout: float, without: Sequence[str] = ()
) -> tuple[int, str]:
    """Returns kubeadm's exit status and output. If it fails, nothing is installed. Needs the host's lock.

    without: files to leave out of the copy, because kubeadm would keep them instead of issuing new ones.
    """
    # Another directory would not be hidden. An adopted cluster may still name a link to this one.
    documents = [{**one, "certificatesDir": PKI} if "certificatesDir" in one else one for one in documents]
    with scratch_folder("kubernetes", "The certificates cannot be replaced") as copy:
        before = {
            name: text for name, text in _read(KUBERNETES_DIR).items() if f"{KUBERNETES_DIR}/{name}" not in without
        }
        _fill(copy, before)
        code, printed = host.kubeadm(with_copies({KUBERNETES_DIR: copy}, argv), format_documents(documents), timeout)
        if not code:
            _install(host, copy, before)
    return code, printed


def _read(folder: str) -> dict[str, bytes]:
    """Follows links, so that kubeadm cannot reach a live file through one."""
    contents = {}
    for pattern in COPIED:
        for path in filter(os.path.isfile, sorted(glob.glob(f"{glob.escape(folder)}/{pattern}"))):
            with open(path, "rb") as stream:
                contents[os.path.relpath(path, folder)] = stream.read()
    return contents


def _fill(copy: str, contents: dict[str, bytes]) -> None:
    os.makedirs(f"{copy}/pki/etcd", mode=0o700)
    for name, content in contents.items():
        with open(f"{copy}/{name}", "wb") as stream:
            stream.write(content)


def _install(host: KubeadmHost, copy: str, before: dict[str, bytes]) -> None:
    if _read(copy).get(API_CERTIFICATE) != before.get(API_CERTIFICATE):
        append_chain(host, f"{copy}/{API_CERTIFICATE}")
    files = {}
    for name, content in _read(copy).items():
        if content != before.get(name):
            path, mode = f"{KUBERNETES_DIR}/{name}", stat.S_IMODE(os.stat(f"{copy}/{name}").st_mode)
            files[path] = NewFile.replacing(path, content, mode)
    replace_files(files)
