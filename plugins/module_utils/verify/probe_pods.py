# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start the probe pods, have them test the network, and delete them.

The nodes are chosen here, not by the scheduler, so that cordoned and tainted nodes can be tested as well. A full node
is not tested, because a higher priority would evict one of the user's pods.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import TypeVar

from ..common import polling
from ..common.next_steps import NextStep, Rerun
from ..common.report_rows import Row, names
from ..errors import ApiError, KubeadmError, UnreachableError
from ..kube.admission import is_denial
from ..kube.agnhost import network_policy
from ..kube.client import KubeApi
from ..kube.node import Node
from .checks import PATIENCE_SECONDS, SHORT_PATIENCE_SECONDS, SITE
from .placement import MAKE_ROOM
from .probe_errors import CHECK, EXEMPT, error_row, is_optional_image, missing_image_row, untested_row
from .probe_limits import create_fitted
from .probe_manifests import (
    NAMESPACES,
    PROBE_SELECTOR,
    SERVICE,
    Object,
    ProbeSpec,
    namespace_object,
    pod_object,
    service_object,
)
from .probe_network import NetworkTests
from .probe_status import ProbePod

CONFLICT = 409
# How long to wait until some pods are gone before the next ones are deleted.
DELETE_SECONDS, POLL_SECONDS = 10.0, 0.2
# In a cluster that is full, the search for other nodes stops after this many.
MAX_SUBSTITUTES = 12
WAIT_LONGER = NextStep("Wait longer: ", Rerun(verify_timeout="1200"))
Item = TypeVar("Item")


def choose_nodes(
    nodes: Sequence[Node], control_planes: Sequence[str], sample: int, joined: Collection[str] = (), turn: int = 0
) -> list[str]:
    """A sample of the nodes. If there are new nodes, only those, and one other node as their peer.

    turn: shifts the sample, so that runs with different turns cover all nodes.
    """
    new = [node for node in nodes if node.name in joined]
    if not new:
        return _spread(nodes, control_planes, sample, turn)
    other = _spread([node for node in nodes if node.name not in joined], control_planes, 1)
    return [*_spread(new, control_planes, max(1, sample - len(other))), *other][:sample]


def _spread(nodes: Sequence[Node], control_planes: Sequence[str], sample: int, turn: int = 0) -> list[str]:
    """Take nodes from each role and zone in turn, so that a small sample covers them all."""
    pools: dict[tuple[bool, str], list[str]] = {}
    for node in sorted(nodes, key=lambda seen: seen.name):
        pools.setdefault((node.name not in control_planes, node.zone), []).append(node.name)
    # The roles take turns within a zone: a control plane, a worker, then a control plane of the next zone.
    order = sorted(pools, key=lambda key: (sorted({zone for _role, zone in pools}).index(key[1]), key[0]))
    if len(nodes) > sample:
        # Dividing the turn lets every node of every pool come first.
        order, pools = _rotated(order, turn), {key: _rotated(pool, turn // len(order)) for key, pool in pools.items()}
    chosen: list[str] = []
    while len(chosen) < sample and any(pools.values()):
        for key in order:
            if pools[key] and len(chosen) < sample:
                chosen.append(pools[key].pop(0))
    return chosen


def _rotated(items: list[Item], turn: int) -> list[Item]:
    return items[turn % len(items) :] + items[: turn % len(items)]


@dataclass
class ProbePods:
    """Probe pods that are created once, tested until they pass, and always deleted."""

    connect: Callable[[], KubeApi]
    spec: ProbeSpec
    nodes: tuple[str, ...] = ()
    # Nodes for which no other one can stand in, because they have just joined.
    required: Collection[str] = ()
    clock: Callable[[], float] = time.monotonic
    # By node: why its kubelet has refused the pod, and why admission control has.
    rejected: dict[str, str] = field(default_factory=dict)
    _denied: dict[str, str] = field(default_factory=dict)
    _created: set[str] = field(default_factory=set)
    _started: set[str] = field(default_factory=set)
    _sample: int = 0
    _since: float = 0.0

    @cached_property
    def network(self) -> NetworkTests:
        return NetworkTests(self.connect, self.spec, self.clock)

    def rows(self, choose: Callable[[Collection[str]], Sequence[str]], ready: Collection[str], late: bool) -> list[Row]:
        """One round. choose: returns a sample without the given nodes. late: ignore nodes that are not Ready."""
        if not self.nodes:
            self.nodes = tuple(choose(()))
            self._sample, self._since = len(self.nodes), self.clock()
        if not self.nodes:
            return [Row(CHECK, "nodes", "fail", "there is no node", NextStep("Run ", SITE), SHORT_PATIENCE_SECONDS)]
        if late and set(ready).isdisjoint(self.nodes):
            return [Row(CHECK, names(self.nodes), "fail", "no node is Ready", "Check the nodes", PATIENCE_SECONDS)]
        api = self.connect()
        try:
            self._create(api, late)
            pods = [ProbePod.parse(raw) for raw in api.list(self._path(f"pods?{PROBE_SELECTOR}"))]
            self._started = {pod.name for pod in pods if pod.address or pod.rejection or self._may_lack_image(pod)}
            self.rejected |= {pod.node: pod.rejection for pod in pods if pod.rejection}
            self._substitute(choose)
            tested = [pod for pod in pods if not pod.rejection and (pod.node in ready or not late)]
            return self._test(api, tested, ready) + self._untested(pods)
        except (ApiError, UnreachableError) as exc:
            return [error_row(self.spec.namespace, exc)]

    def _substitute(self, choose: Callable[[Collection[str]], Sequence[str]]) -> None:
        missing = self._sample + min(len(self.rejected), MAX_SUBSTITUTES) - len(self.nodes)
        if missing:
            others = [node for node in choose(self.rejected) if node not in self.nodes]
            self.nodes += tuple(others[:missing])

    def _may_lack_image(self, pod: ProbePod) -> bool:
        return pod.lacks_image and is_optional_image(self.spec.image)

    def _test(self, api: KubeApi, pods: Sequence[ProbePod], ready: Collection[str]) -> list[Row]:
        running = [pod for pod in pods if pod.address and pod.node in ready]
        stuck = [pod for pod in pods if pod not in running and not self._may_lack_image(pod)]
        events = self._warnings(api) if stuck else {}
        waiting = [pod.row(self.spec.image, events.get(pod.name, ())) for pod in stuck] + self._postponed()
        if not running or (waiting and self.clock() - self._since < self.spec.start_seconds):
            return waiting
        service = api.get(self._path(f"services/{SERVICE}")).get("spec") or {}
        cluster_ips = service.get("clusterIPs") or [service.get("clusterIP", "")]
        rows = waiting or [Row(CHECK, names(pod.node for pod in running), "ok", f"{len(running)} running")]
        return rows + self.network.rows(running, cluster_ips)

    def _untested(self, pods: Sequence[ProbePod]) -> list[Row]:
        """A full node needs no warning if another one has taken its place in the sample."""
        is_complete = len(self.nodes) - len(self.rejected) == self._sample
        rejected = [node for node in self.rejected if node in self.required or not is_complete]
        rows = [
            untested_row(names(node for node in rejected if self.rejected[node] == reason), reason, MAKE_ROOM)
            for reason in sorted({self.rejected[node] for node in rejected})
        ]
        if self._denied:
            rows.append(untested_row(names(self._denied), next(iter(self._denied.values())), EXEMPT))
        if lacking := [pod.node for pod in pods if self._may_lack_image(pod)]:
            rows.append(missing_image_row(self.spec.image, names(lacking)))
        present = {pod.name for pod in pods}
        if gone := [node for name, node in self._pods() if name in self._created - present]:
            rows.append(
                untested_row(
                    names(gone), "the pod was preempted or deleted", NextStep(Rerun().saying("Run this again"))
                )
            )
        return rows

    def close(self, api: KubeApi) -> None:
        """Delete the namespace and everything in it. If that fails, a later run deletes it."""
        # If the response to its creation was lost, the namespace may still exist.
        if not self.nodes:
            return
        with contextlib.suppress(KubeadmError):
            self._delete_pods(api)
        with contextlib.suppress(KubeadmError):
            api.delete(f"{NAMESPACES}/{self.spec.namespace}")

    def _delete_pods(self, api: KubeApi) -> None:
        """Delete only as many pods at a time as may start at a time. The last ones go with the namespace."""
        left = [name for name, _node in self._pods() if name in self._created]
        while len(left) > self.spec.at_once:
            going, left = left[: self.spec.at_once], left[self.spec.at_once :]
            for name in going:
                api.delete(self._path(f"pods/{name}"))
            for _attempt in polling.attempts(DELETE_SECONDS, POLL_SECONDS):
                present = {raw["metadata"]["name"] for raw in api.list(self._path("pods"))}
                if present.isdisjoint(going):
                    break

    def _path(self, kind: str) -> str:
        return f"{NAMESPACES}/{self.spec.namespace}/{kind}"

    @property
    def has_pods(self) -> bool:
        return any(name in self._created for name, _node in self._pods())

    def _warnings(self, api: KubeApi) -> dict[str, list[str]]:
        """The messages of each pod's warning events, the oldest first."""
        messages: dict[str, list[str]] = {}
        for event in api.list(self._path("events"), {"fieldSelector": "type=Warning"}):
            messages.setdefault(event["involvedObject"].get("name", ""), []).append(event.get("message", ""))
        return messages

    def _postponed(self) -> list[Row]:
        """Nodes whose pod has not been created yet."""
        later = [node for name, node in self._pods() if name not in self._created]
        row = untested_row(names(later), "waiting for other pods to start", WAIT_LONGER)
        return [replace(row, patience=PATIENCE_SECONDS)] if later else []

    def _pods(self) -> list[tuple[str, str]]:
        return [(f"probe-{number}", node) for number, node in enumerate(self.nodes) if node not in self._denied]

    def _create(self, api: KubeApi, late: bool) -> None:
        """Create what is missing. `late`: create all remaining pods without waiting for the others."""
        self._create_once(api, NAMESPACES, namespace_object(self.spec.namespace))
        self._create_once(api, *network_policy(self.spec.namespace))
        self._create_once(api, self._path("services"), service_object())
        missing = [(name, node) for name, node in self._pods() if name not in self._created]
        starting = len(self._pods()) - len(missing) - len(self._started)
        for name, node in missing if late else missing[: max(0, self.spec.at_once - starting)]:
            try:
                self._create_once(api, self._path("pods"), pod_object(name, node, self.spec.image))
            except ApiError as exc:
                if not is_denial(exc.found):
                    raise
                self._denied[node] = exc.found

    def _create_once(self, api: KubeApi, collection: str, obj: Object) -> None:
        name = obj["metadata"]["name"]
        if name in self._created:
            return
        try:
            create_fitted(api, self.spec.namespace, collection, obj)
        except ApiError as exc:
            if exc.status != CONFLICT:
                raise
        self._created.add(name)
