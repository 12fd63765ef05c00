# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shorten the kubelet's backoff while a control plane joins.

The kubelet requests its client certificate from the API server on its own node, which it has to start first. By the
time that server is ready, the kubelet's retries are many seconds apart. A restart resets them, and pods keep running.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Any, Protocol

from ..common.urls import https_url
from ..errors import KubeadmError
from ..host.node_name import KUBELET_CERTIFICATE
from .run import find_document

POLL_SECONDS = 0.5


class JoiningHost(Protocol):
    def exists(self, path: str) -> bool: ...

    def api_ready(self, url: str) -> bool: ...


def _local_api_url(documents: list[dict[str, Any]]) -> str:
    """The API server of a joining control plane, or "" for any other node."""
    join = find_document(documents, "JoinConfiguration") or {}
    endpoint = (join.get("controlPlane") or {}).get("localAPIEndpoint") or {}
    address = endpoint.get("advertiseAddress")
    return https_url(address, endpoint.get("bindPort", 6443)) if address else ""


@contextmanager
def prompt_bootstrap(host: JoiningHost, restart: Callable[[], None], documents: list[dict[str, Any]]) -> Iterator[None]:
    """While the block runs, restart the kubelet once if its API server starts before it has a certificate."""
    url = _local_api_url(documents)
    # A server that answers already was not started by this join.
    if not url or host.api_ready(url):
        yield
        return
    finished = threading.Event()

    def watch() -> None:
        while not finished.wait(POLL_SECONDS):
            if host.api_ready(url):
                if not host.exists(KUBELET_CERTIFICATE):
                    # kubeadm waits for the kubelet, and reports its log if it does not return.
                    with suppress(KubeadmError):
                        restart()
                return

    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        yield
    finally:
        finished.set()
        watcher.join()
