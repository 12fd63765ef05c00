"""A join that was interrupted after the kubelet registered is retried."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import resumed_join as subject
from tests.unit.doubles.clock import FakeClock

JOIN = [{"kind": "JoinConfiguration", "nodeRegistration": {"name": "w1"}}]


class FakeCluster:
    """A kubelet, and a node controller that marks the node as lost some time after the kubelet's last report."""

    def __init__(self, grace: float = 50.0) -> None:
        self.clock = FakeClock(on_sleep=self._report)
        self.grace = grace
        self.runs = True
        self.last_report = 0.0

    def stop(self) -> None:
        self.runs = False

    def start(self) -> None:
        self.runs = True

    def _report(self) -> None:
        self.last_report = self.clock.time if self.runs else self.last_report

    def node_ready(self) -> bool:
        return self.clock.time - self.last_report <= self.grace

    def kubeadm_join(self, works: bool = True) -> None:
        """Behave like kubeadm's kubelet-start phase."""
        if self.node_ready():
            raise CommandError("a Node with this name and status Ready already exists in the cluster")
        if not works:
            raise CommandError("kubeadm could not join the cluster")
        self.start()


@pytest.fixture
def cluster() -> FakeCluster:
    return FakeCluster()


def join(cluster: FakeCluster, works: bool = True) -> None:
    with subject.stopped_kubelet(
        cluster, JOIN, lambda _join: cluster.node_ready(), cluster.clock.now, cluster.clock.sleep
    ):
        cluster.kubeadm_join(works)


def test_a_ready_node_is_joined_again_when_the_cluster_has_lost_it(cluster: FakeCluster) -> None:
    with pytest.raises(CommandError, match="already exists"):
        cluster.kubeadm_join()
    join(cluster)
    assert cluster.runs
    assert cluster.clock.time < 60


def test_a_node_that_is_not_ready_is_joined_at_once(cluster: FakeCluster) -> None:
    cluster.clock.time = 100
    join(cluster)
    assert (cluster.runs, cluster.clock.time) == (True, 100)


def test_the_kubelet_runs_again_after_a_join_that_failed_early(cluster: FakeCluster) -> None:
    with pytest.raises(CommandError, match="could not join"):
        join(cluster, works=False)
    assert cluster.runs


def test_a_cluster_that_notices_nothing_is_waited_for_a_bounded_time() -> None:
    cluster = FakeCluster(grace=1e9)
    with pytest.raises(CommandError, match="still reports this node as Ready") as caught:
        join(cluster)
    assert cluster.runs
    assert cluster.clock.time <= subject.LOST_SECONDS + subject.POLL_SECONDS
    assert "kubectl delete node w1" in caught.value.next_step
