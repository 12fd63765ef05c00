# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""API clients for the lock process."""

from __future__ import annotations

import os
from collections.abc import Sequence

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi, open_api


class NoCredentialsError(KubeadmError):
    """Every host has responded, and none has a kubeconfig."""


class LockClients:
    """Opens a new client for every request, because the credentials may have been renewed.

    Each client starts with the endpoint that responded last. A dead endpoint costs seconds, and after the run exits
    there are only a few seconds to release the Lease.
    """

    def __init__(self, kubeconfig: str, endpoints: Sequence[str], preferred: str = "") -> None:
        self._kubeconfig, self._endpoints, self._preferred = kubeconfig, list(endpoints), preferred
        self._last: KubeApi | None = None

    def open(self) -> KubeApi:
        if self._last is not None and self._endpoints:
            self._endpoints = list(dict.fromkeys([self._last.endpoint, *self._endpoints]))
        path = self._preferred if os.path.exists(self._preferred) else self._kubeconfig
        params = {"kubeconfig": path, "endpoints": self._endpoints, "timeout": 0}
        self._last = open_api(params, dry_run=False)
        return self._last
