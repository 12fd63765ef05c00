# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Monitors the individual API servers, the nodes and the pending pods while the prober runs."""

from __future__ import annotations

import json
import threading
import time
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import quote

from ..kube.client import PAGE_SIZE
from ..kube.drain_plan import Pod
from ..kube.node import read_node
from .channel import ApiAccess, Channel, ProbeRequest
from .probe_files import ProbeRecorder

HEALTH = "health.jsonl"
SECONDS = 1.0
LIST_SECONDS, LIST_TIMEOUT = 4.0, 5.0
# Listing a thousand nodes is slow, so lists may take at most this fraction of the time.
LIST_SHARE = 0.1
# The nodes are served from the API server's cache, and put no load on etcd.
NODES = ProbeRequest("GET", "/api/v1/nodes?resourceVersion=0")
PENDING = f"/api/v1/pods?fieldSelector=status.phase%3DPending&limit={PAGE_SIZE}"


@dataclass(frozen=True)
class HealthObserver:
    """Samples cluster health. `servers` maps host names to API server URLs. `pods` also counts pending pods.

    On `killed_node`, it counts the pods that were ready earlier and are not now.
    """

    access: ApiAccess
    servers: Mapping[str, str]
    out: Path
    pods: bool = False
    killed_node: str = ""
    _were_ready: set[str] = field(default_factory=set)

    def run(self, stop: threading.Event) -> None:
        """Record a sample every second until `stop` is set."""
        recorder = ProbeRecorder(self.out / HEALTH)
        lists: dict[str, Any] = {}
        due = time.monotonic()
        with ThreadPoolExecutor(max_workers=max(len(self.servers), 1)) as pool:
            while not stop.wait(SECONDS):
                problems = dict(zip(self.servers, pool.map(self._server_problem, self.servers.values())))
                began = time.monotonic()
                if began >= due:
                    lists = self._lists()
                    due = began + max(LIST_SECONDS, (time.monotonic() - began) / LIST_SHARE)
                recorder.add({"at": time.monotonic(), "servers": problems, **lists})
        recorder.close()

    def _server_problem(self, url: str) -> str:
        response = Channel(url, self.access.anonymous, SECONDS, kept=False).send(ProbeRequest("GET", "/readyz"))
        return "" if response.ok else response.error or f"returned {response.status}"

    def _lists(self) -> dict[str, Any]:
        channel = Channel(self.access.server, self.access.user, LIST_TIMEOUT, kept=False)
        nodes = _items(channel, NODES)
        pending = count_pending(channel) if self.pods else None
        unready = None if nodes is None else [node.name for node in map(read_node, nodes) if not node.ready]
        return {"nodes": unready, "pending": pending, **self._restarting(channel)}

    def _restarting(self, channel: Channel) -> dict[str, Any]:
        if not self.killed_node:
            return {}
        path = f"/api/v1/pods?fieldSelector=spec.nodeName%3D{self.killed_node}&resourceVersion=0"
        pods = [Pod.parse(raw) for raw in _items(channel, ProbeRequest("GET", path)) or []]
        self._were_ready.update(pod.uid for pod in pods if pod.ready)
        down = [
            pod for pod in pods if pod.uid in self._were_ready and not (pod.ready or pod.terminating or pod.finished)
        ]
        return {"restarting": {self.killed_node: len(down)} if down else {}}


def count_pending(channel: Channel) -> int | None:
    """Return the number of pending pods, or None if the API does not respond."""
    count, path = 0, PENDING
    while (response := channel.send(ProbeRequest("GET", path))).ok:
        page = json.loads(response.body)
        count += len(page.get("items") or ())
        if not (token := (page.get("metadata") or {}).get("continue")):
            return count
        path = f"{PENDING}&continue={quote(token, safe='')}"
    return None


def _items(channel: Channel, request: ProbeRequest) -> list[dict[str, Any]] | None:
    """Return the items of a list, or None if the API does not respond."""
    response = channel.send(request)
    return json.loads(response.body).get("items") or [] if response.ok else None
