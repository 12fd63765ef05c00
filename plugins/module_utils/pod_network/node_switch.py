# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move one node to the other pod network: switch its agents, then recreate the pods that a drain leaves behind."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any, Protocol

from ..common import polling
from ..common.next_steps import CONTROLLER, THEN_RERUN, NextStep, Shell
from ..errors import CommandError, RefusedError
from ..kube.client import node_path
from ..kube.drain_plan import Pod
from ..kube.node import is_ready
from ..kube.pod_templates import label_selector
from .running import DAEMONS, SERVED_LABEL, is_inside, own_address
from .settings import CILIUM, FLANNEL

Object = dict[str, Any]
POLL_SECONDS = 1.0
# How long a rollback waits for a Cilium agent that was ready before its restart.
AGENT_SECONDS = 120.0


class NodeApi(Protocol):
    """The part of the Kubernetes client that is needed here."""

    dry_run: bool

    def get(self, path: str) -> Object: ...

    def list(self, path: str, query: Mapping[str, str] | None = None) -> list[Object]: ...

    def patch(self, path: str, body: Object) -> Object: ...

    def delete(self, path: str, uid: str = "") -> bool: ...


def _path(pod: Pod) -> str:
    return f"/api/v1/namespaces/{pod.namespace}/pods/{pod.name}"


@dataclass
class NodeSwitch:
    """Moves a node to the `target` provider. `pool` is Cilium's dedicated pod CIDR."""

    api: NodeApi
    node: str
    target: str
    pool: str
    seconds: float
    clock: Callable[[], float] = time.monotonic
    sleep: Callable[[float], None] = time.sleep
    steps: list[str] = field(default_factory=list)

    def switch_agents(self) -> None:
        """Label the node and restart its agents, which read the label only at startup."""
        wanted = "true" if self.target == CILIUM else None
        labels = self.api.get(node_path(self.node))["metadata"].get("labels") or {}
        if labels.get(SERVED_LABEL) != wanted:
            self.steps.append(f"label {self.node}: {SERVED_LABEL}={wanted or '(none)'}")
            self.api.patch(node_path(self.node), {"metadata": {"labels": {SERVED_LABEL: wanted}}})
        self._restart(CILIUM)
        if self.target == FLANNEL:
            # On startup, flannel rewrites the CNI configuration that Cilium renamed.
            self._restart(FLANNEL)

    def _restart(self, provider: str) -> None:
        space, name = DAEMONS[provider]
        daemon = self.api.get(f"/apis/apps/v1/namespaces/{space}/daemonsets/{name}")
        query = {
            "labelSelector": label_selector(daemon["spec"]["selector"]["matchLabels"]),
            "fieldSelector": f"spec.nodeName={self.node}",
        }
        path = f"/api/v1/namespaces/{space}/pods"
        listed = self.api.list(path, query)
        old = {pod.uid: pod for pod in map(Pod.parse, listed)}
        # A broken agent is the usual reason for a rollback, so that requires only that the old agent has stopped.
        is_optional = (provider, self.target) == (CILIUM, FLANNEL)
        enough = self.clock() + min(AGENT_SECONDS, self.seconds) if any(map(is_ready, listed)) else 0.0
        self.steps.append(f"restart {provider} on {self.node}")
        for pod in old.values():
            self.api.delete(_path(pod), pod.uid)

        def missing() -> str:
            pods = self.api.list(path, query)
            if is_optional and self.clock() >= enough:
                return (
                    f"{provider}'s old pod has not stopped"
                    if any(pod["metadata"]["uid"] in old for pod in pods)
                    else ""
                )
            ready = [pod for pod in pods if is_ready(pod) and pod["metadata"]["uid"] not in old]
            return "" if ready else f"{provider}'s new pod is not ready"

        self._wait(missing, f"kubectl -n {space} get pods -o wide")

    def move_pods(self) -> None:
        """Delete the pods that still use the previous network, and wait until none is left."""
        deleted: set[str] = set()

        def left() -> str:
            pods = [Pod.parse(raw) for raw in self._pods() if self._is_foreign(raw)]
            for pod in pods:
                if pod.mirror or not pod.controller:
                    raise RefusedError(
                        f"{pod.title} uses the previous pod network, and would not be recreated if it were deleted",
                        where=self.node,
                        found="a static pod" if pod.mirror else "a pod without a controller",
                        next_step=NextStep("Recreate the pod manually, ", THEN_RERUN),
                    )
                if not pod.terminating and pod.uid not in deleted:
                    self.steps.append(f"delete {pod.title}")
                    self.api.delete(_path(pod), pod.uid)
                    deleted.add(pod.uid)
            return f"{pods[0].title} still uses the previous pod network" if pods else ""

        self._wait(left, f"kubectl get pods -A -o wide --field-selector spec.nodeName={self.node}")

    def _pods(self) -> list[Object]:
        return self.api.list("/api/v1/pods", {"fieldSelector": f"spec.nodeName={self.node}"})

    def _is_foreign(self, pod: Object) -> bool:
        address = own_address(pod)
        return bool(address) and is_inside(address, self.pool) != (self.target == CILIUM)

    def _wait(self, problem: Callable[[], str], command: str) -> None:
        """In a dry run nothing changes, so there is nothing to wait for."""
        seconds = 0 if self.api.dry_run else self.seconds
        found = polling.wait(problem, seconds, POLL_SECONDS, polling.Clock(self.clock, self.sleep))
        if found and not self.api.dry_run:
            raise CommandError(
                f"{self.node} does not use {self.target} after {self.seconds:.0f} s. It stays cordoned",
                where=self.node,
                found=found,
                next_step=NextStep("Find the cause (", Shell(f"{command}", CONTROLLER), "), ", THEN_RERUN),
            )
