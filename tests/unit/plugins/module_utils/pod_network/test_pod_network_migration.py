# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Migration between flannel and Cilium: the plan, and that it completes after an interruption at any point."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL, WARNING
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.migration import (
    MigrationPlan,
    MigrationRequest,
    migration_text,
    plan_migration,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.running import NodeNetwork, RunningNetworks
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.settings import parse_pod_network

PLANES, WORKERS = ("cp1", "cp2"), ("w1", "w2")
POOL = "10.245.0.0/16"
MOVED = {"kube_cni": "cilium", "kube_proxy": True, "kube_cni_cilium_pod_cidr": POOL}
OTHERS = {"kube_pod_cidr": "10.244.0.0/16", "cp1": "10.0.0.21", "lb1": "lb1.example.com"}


def request(until: str = "", **changed: Any) -> MigrationRequest:
    return MigrationRequest(parse_pod_network({**MOVED, **changed}), PLANES, WORKERS, OTHERS, until)


BACK = request(kube_cni="flannel")


@dataclass
class MigratingCluster:
    """Applies the playbook's changes one step at a time."""

    versions: dict[str, str] = field(default_factory=lambda: {"flannel": "0.28.4"})
    is_second: bool = False
    policies: int = 0
    nodes: dict[str, NodeNetwork] = field(
        default_factory=lambda: {name: NodeNetwork(outside=2) for name in (*PLANES, *WORKERS)}
    )

    def running(self) -> RunningNetworks:
        pool = POOL if "cilium" in self.versions else ""
        return RunningNetworks(dict(self.versions), pool, self.is_second, self.policies, dict(self.nodes))

    def change(self, name: str, **values: Any) -> None:
        self.nodes[name] = replace(self.nodes[name], **values)

    def configure(self, *, second: bool) -> None:
        self.versions["cilium"] = "1.20.5"
        self.is_second = second

    def remove(self, provider: str) -> None:
        """No step may ever remove a network that pods still use."""
        assert len(self.versions) == 2
        assert not any(node.outside if provider == "flannel" else node.inside for node in self.nodes.values())
        assert provider == "cilium" or not self.is_second
        del self.versions[provider]

    def forget(self) -> None:
        for name in self.nodes:
            self.change(name, switched=False)

    def steps(self, plan: MigrationPlan) -> Iterator[Callable[[], object]]:
        """A run can be killed before any of these steps."""
        to_cilium = plan.target == "cilium"
        if plan.prepares:
            yield lambda: self.configure(second=True)
        for name in plan.nodes:
            yield partial(self.change, name, cordoned=True)
            yield partial(self.change, name, switched=to_cilium)
            yield partial(self.change, name, inside=2 if to_cilium else 0, outside=0 if to_cilium else 2)
            yield partial(self.change, name, cordoned=False)
        if plan.finishes and to_cilium:
            yield lambda: self.configure(second=False)
        if plan.finishes and len(self.versions) == 2:
            yield lambda: self.remove("flannel" if to_cilium else "cilium")
        if plan.finishes:
            yield self.forget

    def run(self, wanted: MigrationRequest, limit: int = 1000) -> int:
        """Run the playbook, killing it after the given number of steps. Return the step count."""
        plan = plan_migration(wanted, self.running())
        assert not plan.is_fatal, plan.findings
        count = 0
        for step in self.steps(plan):
            if count == limit:
                break
            step()
            count += 1
        return count


def test_workers_come_first_and_flannel_goes_last() -> None:
    cluster = MigratingCluster(policies=3)
    plan = plan_migration(request(), cluster.running())
    assert plan.nodes == ("w1", "w2", "cp1", "cp2")
    assert [finding.level for finding in plan.findings] == [WARNING]
    told = migration_text(plan, cluster.nodes)
    assert "1. Start Cilium alongside flannel, with the pod CIDR 10.245.0.0/16" in told
    assert "2. w1: drain, Cilium serves its pods (2 now)" in told
    assert "6. Make Cilium the primary network" in told
    assert "Rollback is possible until the last node is done: set kube_cni to flannel" in told
    assert plan.as_dict()["has_work"]


def test_the_first_node_alone_can_be_tried() -> None:
    cluster = MigratingCluster()
    plan = plan_migration(request("w1"), cluster.running())
    assert (plan.nodes, plan.later, plan.finishes) == (("w1",), ("w2", "cp1", "cp2"), False)
    cluster.run(request("w1"))
    again = plan_migration(request("w1"), cluster.running())
    assert (again.nodes, again.done, again.as_dict()["has_work"]) == ((), ("w1",), False)
    assert "w9 is not a node" in plan_migration(request("w9"), cluster.running()).findings[0].found


STEPS = MigratingCluster().run(request())


@pytest.mark.parametrize("killed", range(STEPS))
def test_the_next_run_finishes_what_was_interrupted_anywhere(killed: int) -> None:
    cluster = MigratingCluster()
    cluster.run(request(), killed)
    cluster.run(request())
    assert set(cluster.versions) == {"cilium"}
    assert set(cluster.nodes.values()) == {NodeNetwork(inside=2)}
    plan = plan_migration(request(), cluster.running())
    assert "nothing to do" in migration_text(plan, cluster.nodes)
    assert not plan.as_dict()["has_work"]


# The remaining steps apply Cilium's final settings, remove flannel and clean up the labels.
@pytest.mark.parametrize("killed", range(STEPS - 2))
def test_there_is_a_way_back_until_the_last_node_is_done(killed: int) -> None:
    for again in range(STEPS):
        cluster = MigratingCluster()
        cluster.run(request(), killed)
        # The rollback may be interrupted too.
        cluster.run(BACK, again)
        cluster.run(BACK)
        assert (set(cluster.versions), set(cluster.nodes.values())) == ({"flannel"}, {NodeNetwork(outside=2)})


@pytest.mark.parametrize("killed", [STEPS - 2, STEPS - 1, STEPS])
def test_afterwards_there_is_none(killed: int) -> None:
    cluster = MigratingCluster()
    cluster.run(request(), killed)
    (finding,) = plan_migration(BACK, cluster.running()).findings
    assert (finding.level, "rollback to flannel is no longer possible" in finding.found) == (FATAL, True)
    assert "quorum.kubeadm.migrate_cni -i INVENTORY" in finding.next_step


@pytest.mark.parametrize("empty", [("w1",), (*PLANES, *WORKERS)])
@pytest.mark.parametrize("killed", [0, 1])
def test_a_node_without_pods_is_moved_too(empty: tuple[str, ...], killed: int) -> None:
    """The node receives pods from drained nodes, and flannel would otherwise assign their addresses."""
    cluster = MigratingCluster()
    cluster.nodes |= dict.fromkeys(empty, NodeNetwork())
    cluster.run(request(), killed)
    plan = plan_migration(request(), cluster.running())
    assert (plan.nodes, plan.done, plan.prepares) == ((*WORKERS, *PLANES), (), True)


def test_a_node_that_joins_meanwhile_is_moved_too() -> None:
    cluster = MigratingCluster()
    cluster.run(request(), STEPS - 2)
    cluster.nodes["w2"] = NodeNetwork(outside=1)
    plan = plan_migration(request(), cluster.running())
    assert (plan.nodes, plan.prepares) == (("w2",), False), "Cilium does not become the second one again"


@pytest.mark.parametrize(
    ("changed", "found"),
    [
        ({"kube_proxy": False}, "kube-proxy continues to handle"),
        ({"kube_pod_cidr": "10.244.0.0/16,fd00:10:244::/56"}, "only IPv4-only clusters"),
        ({"kube_cni_cilium_routing": "native"}, "must use VXLAN"),
        ({"kube_cni_cilium_pod_cidr": ""}, "needs a separate pod CIDR"),
        ({"kube_cni_cilium_pod_cidr": "10.244.64.0/18"}, "overlaps kube_pod_cidr 10.244.0.0/16"),
        ({"kube_cni_cilium_pod_cidr": "10.0.0.0/20"}, "overlaps cp1 10.0.0.21/32"),
        ({"kube_cni_cilium_pod_cidr": "10.245.0.0/23"}, "is enough for 2 nodes, but there are 4"),
        ({"kube_cni": "calico"}, "kube_cni is calico, and the cluster runs flannel"),
    ],
)
def test_what_cannot_work_is_refused_before_anything_changes(changed: dict[str, Any], found: str) -> None:
    plan = plan_migration(request(**changed), MigratingCluster().running())
    assert plan.is_fatal
    assert found in "; ".join(finding.found for finding in plan.findings)
    assert not plan.as_dict()["has_work"]


def test_a_node_that_the_inventory_does_not_have_would_lose_its_network() -> None:
    cluster = MigratingCluster()
    cluster.nodes["w3"] = NodeNetwork(outside=1)
    (finding,) = plan_migration(request(), cluster.running()).findings
    assert (finding.host, finding.level) == ("w3", FATAL)


def test_another_network_of_cilium_is_refused_once_it_runs() -> None:
    cluster = MigratingCluster()
    cluster.run(request("w1"))
    (finding,) = plan_migration(request(kube_cni_cilium_pod_cidr="10.246.0.0/16"), cluster.running()).findings
    assert "Cilium runs with 10.245.0.0/16" in finding.found


def test_a_node_with_a_broken_agent_is_rolled_back_last() -> None:
    cluster = MigratingCluster()
    cluster.configure(second=True)
    cluster.change("w1", switched=True, cordoned=True, agent_down=True)
    cluster.change("w2", switched=True, inside=2, outside=0)
    assert plan_migration(BACK, cluster.running()).nodes == ("w2", "w1")
    assert plan_migration(request(), cluster.running()).nodes[0] == "w1"


def test_a_rollback_is_not_finished_while_a_node_has_ciliums_taint() -> None:
    cluster = MigratingCluster()
    assert not plan_migration(BACK, cluster.running()).finishes
    cluster.change("w1", tainted=True)
    assert plan_migration(BACK, cluster.running()).finishes
