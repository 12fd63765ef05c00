# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait for the API servers between two members.

An API server fails /readyz while its etcd member is defragmented, and HAProxy then stops using it.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from ..common import polling
from ..common.next_steps import NextStep, Playbook
from ..common.urls import https_url
from ..errors import ApiError, RefusedError, UnreachableError
from ..kube.client import KubeApi, node_path
from ..kube.node import read_node
from ..kube.workloads import CONTROL_PLANE_LABEL

# HAProxy needs two good checks before it uses a server again, and the clients must reconnect.
STABLE_SECONDS = 10.0
WAIT_SECONDS = 300.0


@dataclass(frozen=True)
class ApiServers:
    """They are found through their Nodes, because `endpoints` may still list a control plane that was removed."""

    connect: Callable[[Sequence[str]], KubeApi]
    endpoints: Sequence[str]
    port: int
    clock: polling.Clock = polling.SYSTEM_CLOCK

    def problem(self) -> str:
        """Why not all of them are ready, or ""."""
        try:
            nodes = self.connect(self.endpoints).list(node_path(), {"labelSelector": CONTROL_PLANE_LABEL})
        except (ApiError, UnreachableError) as exc:
            return f"the control planes cannot be listed: {exc.found}"
        unready = [node.name for node in map(read_node, nodes) if not (node.address and self._is_ready(node.address))]
        return f"the API server is not ready on {', '.join(unready)}" if unready else ""

    def _is_ready(self, address: str) -> bool:
        try:
            return self.connect([https_url(address, self.port)]).raw("GET", "/readyz", retry=False).status == 200
        except UnreachableError:
            return False

    def wait_until_stable(self) -> None:
        since, last_problem = self.clock.now(), ""
        for _attempt in polling.attempts(WAIT_SECONDS, clock=self.clock):
            if problem := self.problem():
                since, last_problem = self.clock.now(), problem
            elif self.clock.now() - since >= STABLE_SECONDS:
                return
        raise RefusedError(
            "It is not safe to defragment the next etcd member",
            where="API servers",
            found=f"after {WAIT_SECONDS:g} s, {last_problem}",
            next_step=NextStep("The timer's next run continues. Find the cause: ", Playbook("verify")),
        )
