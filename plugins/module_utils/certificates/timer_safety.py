# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Safety checks that a control plane runs before restarting itself, using only the Kubernetes API and etcd.

Controller managers and schedulers on other hosts listen only on loopback, so their pod readiness is used instead.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..etcd.control_plane_check import ControlPlane
from ..etcd.health import Sample, observe
from ..etcd.maintenance import MaintenanceRequest, plan_maintenance, run_plan
from ..etcd.member_probe import Connect
from ..etcd.membership_run import MembershipRunner, MembershipTimeouts
from ..etcd.quorum import Cluster
from ..etcd.safety_checks import CheckRequest, wait_until_allowed
from ..kube.client import KubeApi, node_path
from ..kube.node import read_node
from ..kubeadm.node_settled import unready_pods
from ..kubeadm.static_pods import ETCD
from .timer_plan import TimerConfig

PODS = "/api/v1/namespaces/kube-system/pods"
LABEL = "node-role.kubernetes.io/control-plane"
LOOPBACK = ("kube-controller-manager", "kube-scheduler")
MOVE_SECONDS = 60.0


@dataclass(frozen=True)
class ClusterClients:
    api: KubeApi
    connect: Connect
    etcd_urls: Sequence[str]
    api_ready: Callable[[str], bool]  # address of an API server -> whether it is ready
    backends_up: Callable[[], int]  # how many API servers the local proxy or the VIP has in service


def control_planes(
    nodes: Sequence[Mapping[str, Any]],
    pods: Sequence[Mapping[str, Any]],
    api_ready: Callable[[str], bool],
    etcd: Cluster,
) -> list[ControlPlane]:
    """Which components are responding on each control plane, as seen from this host."""
    found = []
    for node in map(read_node, nodes):
        name = node.name
        own = [pod for pod in pods if (pod.get("spec") or {}).get("nodeName") == name]
        api = bool(node.address) and api_ready(node.address)
        controller, scheduler = (node.ready and not unready_pods(own, {part: ""}) for part in LOOPBACK)
        stacked = [member.healthy for member in etcd.members if member.name == name]
        found.append(ControlPlane(name, api, controller, scheduler, all(stacked) if stacked else api))
    return found


class RestartSafetyCheck:
    """Raises RefusedError when a restart is not safe now."""

    def __init__(self, clients: ClusterClients, config: TimerConfig) -> None:
        self._clients, self._config = clients, config

    def _etcd_status(self) -> Sample:
        return observe(self._clients.etcd_urls, self._clients.connect)

    def require(self, restarts: Sequence[str]) -> None:
        """Check the components that will restart. If etcd is among them, transfer its leadership first."""
        if restarts:
            self._wait(self._take_down())
        if ETCD in restarts:
            self._move_leader()
            self._wait(CheckRequest("restart", self._config.host, allow_downtime=self._config.allow_downtime))

    def _wait(self, request: CheckRequest) -> None:
        wait_until_allowed(self._etcd_status, request, float(self._config.gate_seconds))

    def _take_down(self) -> CheckRequest:
        clients = self._clients
        nodes = clients.api.list(node_path(), {"labelSelector": LABEL})
        pods = clients.api.list(PODS, {"labelSelector": "tier=control-plane"})
        found = control_planes(nodes, pods, clients.api_ready, self._etcd_status().cluster)
        answering = sum(one.api for one in found)
        return CheckRequest(
            "take_down",
            self._config.host,
            allow_downtime=self._config.allow_downtime,
            control_planes=tuple(found),
            backends_up=clients.backends_up() if self._config.balanced else answering,
            moves_leader=True,
        )

    def _move_leader(self) -> None:
        """Transfer etcd leadership away from this host, if there is another voter."""
        runner = MembershipRunner(
            self._etcd_status, self._clients.connect, lambda _url: False, MembershipTimeouts(wait=MOVE_SECONDS)
        )
        if len(runner.sample().cluster.voters) > 1:
            request = MaintenanceRequest("move_leader", away_from=self._config.host)
            run_plan(plan_maintenance(runner.last_sample, request, lambda _revision: False), runner, self._etcd_status)
