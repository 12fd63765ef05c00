# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The host on which the kubeadm module runs its commands, each in the way that survives a power cut."""

from __future__ import annotations

from typing import Any

from ..host.atomic_write import make_folders
from ..kubeadm.durability import sync_all
from ..kubeadm.host import KubeadmHost
from ..kubeadm.run import KubeadmCommand, format_documents
from ..kubeadm.staging import run_on_files
from .inventory import KUBERNETES_DIR
from .private_copy import run_on_copy


class StagedHost(KubeadmHost):
    def execute(self, command: KubeadmCommand, documents: list[dict[str, Any]], timeout: float) -> tuple[int, str]:
        argv = ["kubeadm", *command.arguments]
        if command.issues:
            make_folders(KUBERNETES_DIR)
            return run_on_copy(self, argv, documents, timeout, without=command.issues)
        if command.overwrites:
            return run_on_files(self, argv, documents, timeout, command.overwrites)
        return self.kubeadm(argv, format_documents(documents), timeout)

    def sync(self) -> None:
        sync_all(self)
