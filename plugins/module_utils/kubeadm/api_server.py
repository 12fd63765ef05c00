# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the etcd endpoints that an API server is configured with to those it is running with."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any, Protocol

from ..common import polling
from ..common.next_steps import THEN_RERUN, Manual, NextStep, Shell
from ..common.urls import https_url
from ..errors import CommandError
from ..host.kubernetes import etcd_servers

MANIFEST = "/etc/kubernetes/manifests/kube-apiserver.yaml"
POLL_SECONDS = 0.5
Documents = list[dict[str, Any]]


class ApiHost(Protocol):
    def exists(self, path: str) -> bool: ...

    def read(self, path: str) -> str: ...

    def api_arguments(self) -> str: ...

    def api_ready(self, url: str) -> bool: ...


def configured_etcd(documents: Documents) -> set[str]:
    """The endpoints of an external etcd in kubeadm's documents; empty with stacked etcd."""
    for document in documents:
        if document.get("kind") == "ClusterConfiguration":
            return set(((document.get("etcd") or {}).get("external") or {}).get("endpoints") or ())
    return set()


def uses_configured_etcd(host: ApiHost, documents: Documents) -> bool:
    """Whether the static pod's manifest has exactly these members, in any order."""
    return host.exists(MANIFEST) and set(etcd_servers(host.read(MANIFEST))) == configured_etcd(documents)


def own_url(documents: Documents) -> str:
    for document in documents:
        endpoint = document.get("localAPIEndpoint")
        if endpoint:
            return https_url(endpoint["advertiseAddress"], endpoint["bindPort"])
    return "https://127.0.0.1:6443"


def wait_for_new_etcd(
    host: ApiHost,
    documents: Documents,
    timeout: float,
    clock: Callable[[], float] = time.monotonic,
    sleep: Callable[[float], None] = time.sleep,
) -> None:
    """Wait until the API server is running with these etcd endpoints and is ready.

    The old process keeps responding until the kubelet replaces it, so its arguments must also be checked.
    """
    url = own_url(documents)
    for _attempt in polling.attempts(timeout, POLL_SECONDS, polling.Clock(clock, sleep)):
        running = set(etcd_servers(host.api_arguments()))
        if running == configured_etcd(documents) and host.api_ready(url):
            return
    raise CommandError(
        f"The API server was not ready with the new etcd members after {timeout:.0f} s",
        where=url,
        found=f"it is running with {', '.join(sorted(running)) or 'none'}",
        next_step=NextStep(
            Manual("Check its logs"), " (", Shell("journalctl -u kubelet"), ", /var/log/pods), ", THEN_RERUN
        ),
    )
