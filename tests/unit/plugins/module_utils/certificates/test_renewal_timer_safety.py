# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The renewal timer's safety checks: what a control plane node sees of the others, and what may be restarted."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.timer_plan import TimerConfig
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.timer_safety import (
    ClusterClients,
    RestartSafetyCheck,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.client import EtcdApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.node_settled import MIRROR_ANNOTATION
from tests.unit.doubles.api import FakeApi
from tests.unit.plugins.module_utils.fake_etcd import Fake, client

CONFIG = TimerConfig("e1", ("control_plane", "etcd"), "192.0.2.1", ("https://192.0.2.10:6443",), gate_seconds=0)
ALL = ("etcd", "kube-apiserver")


@dataclass
class Cluster:
    """Control plane nodes e1 to en with etcd. `silent`: unresponsive API servers. `unready`: pods by node."""

    size: int = 3
    silent: tuple[int, ...] = ()
    unready: Mapping[int, str] = field(default_factory=dict)
    lost: tuple[int, ...] = ()
    in_service: int = 3

    def __post_init__(self) -> None:
        self.etcd = Fake(voters=self.size)

    def api(self) -> FakeApi:
        numbers, parts = range(1, self.size + 1), ("kube-controller-manager", "kube-scheduler")
        pods = [self._pod(number, part) for number in numbers for part in parts]
        return FakeApi().on("GET /api/v1/nodes", list(map(self._node, numbers))).on("GET */pods", pods)

    def _node(self, number: int) -> dict[str, Any]:
        ready = {"type": "Ready", "status": "Unknown" if number in self.lost else "True"}
        addresses = [{"type": "InternalIP", "address": f"192.0.2.{number}"}]
        return {"metadata": {"name": f"e{number}"}, "status": {"addresses": addresses, "conditions": [ready]}}

    def _pod(self, number: int, part: str) -> dict[str, Any]:
        ready = "False" if self.unready.get(number) == part else "True"
        return {
            "metadata": {"annotations": {MIRROR_ANNOTATION: "x"}, "labels": {"component": part}},
            "spec": {"nodeName": f"e{number}"},
            "status": {"conditions": [{"type": "Ready", "status": ready}]},
        }

    def gate(self, config: TimerConfig = CONFIG) -> RestartSafetyCheck:
        silent = {f"192.0.2.{number}" for number in self.silent}
        urls = [client(number) for number in range(1, self.size + 1)]
        connect = lambda url: EtcdApi(url, self.etcd)  # noqa: E731 - as short as the one of the modules
        return RestartSafetyCheck(
            ClusterClients(self.api(), connect, urls, lambda address: address not in silent, lambda: self.in_service),
            config,
        )


@pytest.mark.parametrize(
    ("cluster", "why"),
    [
        (Cluster(), ""),
        (Cluster(size=5, silent=(2,)), ""),
        (Cluster(silent=(2, 3)), "no other control plane is fully working"),
        (Cluster(unready={2: "kube-scheduler", 3: "kube-controller-manager"}), "no other control plane is fully"),
        (Cluster(unready={2: "kube-scheduler"}), ""),
        (Cluster(lost=(2, 3)), "no other control plane is fully working"),
        (Cluster(in_service=1), "a load balancer has 1 API servers in service"),
        (Cluster(in_service=0), "a load balancer has 0 API servers in service"),
        (Cluster(size=1, in_service=1), "no other control plane"),
    ],
)
def test_whether_a_restart_is_safe(cluster: Cluster, why: str) -> None:
    if not why:
        cluster.gate().require(ALL)
        return
    with pytest.raises(RefusedError) as caught:
        cluster.gate().require(ALL)
    assert why in caught.value.found
    assert cluster.etcd.calls == [], "nothing was moved"


def test_lost_quorum_is_refused() -> None:
    cluster = Cluster()
    cluster.etcd.members[0x102]["up"] = False
    with pytest.raises(RefusedError, match="1 of 3 voters is healthy, 2 are needed"):
        cluster.gate().require(ALL)


def test_leadership_is_moved_first() -> None:
    cluster = Cluster()
    cluster.gate().require(ALL)
    assert cluster.etcd.members[cluster.etcd.leader]["name"] != "e1"
    other = Cluster()
    other.gate().require(["kube-scheduler"])
    assert other.etcd.members[other.etcd.leader]["name"] == "e1", "its member does not restart"


def test_files_alone_need_no_check() -> None:
    Cluster(silent=(1, 2, 3), in_service=0).gate().require(())


def test_single_control_plane_needs_allow_downtime() -> None:
    Cluster(size=1, in_service=1).gate(replace(CONFIG, allow_downtime=True)).require(ALL)


def test_without_load_balancers_api_servers_are_counted() -> None:
    Cluster(in_service=1).gate(replace(CONFIG, balanced=False)).require(ALL)
