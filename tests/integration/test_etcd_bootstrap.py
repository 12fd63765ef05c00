# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The core of etcd_bootstrap with real members: started in parallel, resumed, and refused where etcd already exists.

Only systemd is simulated: each member runs as a child process, and everything else is real etcd.
"""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.bootstrap_plan import BootstrapPlan, BootstrapRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.bootstrap_run import BootstrapRunner
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.client import EtcdApi, tls_transport
from tests.integration.certificates import Authority
from tests.integration.etcd_cluster import EtcdCluster
from tests.integration.servers import LOOPBACK

NAMES = ("etcd1", "etcd2", "etcd3")


class Process:
    """A machine whose service is a child process of the test."""

    def __init__(self, cluster: EtcdCluster, name: str) -> None:
        self.cluster, self.name = cluster, name
        self.file = cluster.directory / f"{name}.env"

    def has_data(self) -> bool:
        return (self.cluster.directory / self.name / "member").exists()

    def read_initial_file(self) -> str | None:
        return self.file.read_text() if self.file.exists() else None

    def write(self, text: str) -> None:
        self.file.write_text(text)

    def start(self) -> None:
        server = self.cluster.members[self.name].server
        if server is None or server.process.poll() is not None:
            self.cluster.start(self.name, "new")

    def log(self) -> str:
        return ""

    def failure(self) -> str:
        server = self.cluster.members[self.name].server
        return "it ended" if server is not None and server.process.poll() is not None else ""

    def remove_initial_file(self) -> None:
        self.file.unlink(missing_ok=True)


class NewCluster:
    """The members of a new cluster, none of which is running yet."""

    def __init__(self, directory: Path) -> None:
        authority = Authority(directory / "pki", name="etcd-ca")
        serving = authority.issue("server", "etcd", names=[LOOPBACK, "localhost"])
        client = authority.issue("healthcheck-client", "kube-etcd-healthcheck-client")
        self.cluster = EtcdCluster(directory, authority, serving, client)
        for name in NAMES:
            self.cluster.plan(name)
        self.members = {name: self.cluster.members[name].peer_url for name in NAMES}
        # A member exits with the thread that started it, so the threads must stay alive.
        self.pool = ThreadPoolExecutor(max_workers=len(NAMES))
        self.transport = tls_transport(str(authority.pair.cert), str(client.cert), str(client.key))

    def connect(self, url: str) -> EtcdApi:
        return EtcdApi(url, self.transport, 1)

    def bootstrap(self, name: str, seconds: float = 60, *, check_mode: bool = False) -> tuple[BootstrapPlan, bool]:
        others = [self.cluster.members[one].url for one in NAMES if one != name]
        own = [self.cluster.members[name].url]
        want = BootstrapRequest(name, self.members, "integration")
        first = BootstrapRunner(Process(self.cluster, name), self.connect, want, own, others)
        return first.run(seconds, check_mode=check_mode)

    def first_start_pending(self) -> list[str]:
        return [name for name in NAMES if Process(self.cluster, name).file.exists()]


@pytest.fixture
def world(tmp_path: Path) -> Iterator[NewCluster]:
    made = NewCluster(tmp_path)
    yield made
    made.cluster.stop()
    made.pool.shutdown()


def test_all_at_once_then_nothing_is_left_to_do(world: NewCluster) -> None:
    predicted = [world.bootstrap(name, check_mode=True)[0] for name in NAMES]
    done = list(world.pool.map(world.bootstrap, NAMES))
    assert [plan for plan, _healthy in done] == predicted
    assert all(healthy for _plan, healthy in done)
    assert world.first_start_pending() == []
    listed = world.connect(world.cluster.members["etcd1"].url).members()["members"]
    assert {raw["name"]: raw["peerURLs"][0] for raw in listed} == world.members
    assert [world.bootstrap(name)[0] for name in NAMES] == [BootstrapPlan()] * 3


def test_one_after_another_and_a_straggler(world: NewCluster) -> None:
    """As with forks=1: members start without waiting, and the third arrives after two have formed a quorum."""
    for name in NAMES[:2]:
        assert world.bootstrap(name, 0)[1] is False
    for name in NAMES[:2]:
        assert world.bootstrap(name)[1] is True
    plan, healthy = world.bootstrap(NAMES[2])
    assert (plan.writes, healthy, world.first_start_pending()) == (True, True, [])


def test_a_killed_member_goes_on_with_what_it_has_written(world: NewCluster) -> None:
    list(world.pool.map(lambda name: world.bootstrap(name, 0), NAMES))
    world.bootstrap("etcd1")
    world.cluster.members["etcd3"].kill()
    plan, healthy = world.bootstrap("etcd3")
    assert (plan.writes, plan.starts, healthy) == (False, True, True)
    assert "etcd3" not in world.first_start_pending()


def test_a_member_whose_data_is_gone_does_not_begin_again(world: NewCluster) -> None:
    list(world.pool.map(world.bootstrap, NAMES))
    world.cluster.members["etcd3"].kill()
    shutil.rmtree(world.cluster.directory / "etcd3")
    with pytest.raises(RefusedError, match="its data directory is empty"):
        world.bootstrap("etcd3")
    assert not (world.cluster.directory / "etcd3").exists(), "nothing was started"
    assert world.first_start_pending() == []


def test_data_that_no_bootstrap_of_ours_left_is_not_touched(world: NewCluster) -> None:
    list(world.pool.map(world.bootstrap, NAMES))
    world.cluster.members["etcd3"].kill()
    with pytest.raises(RefusedError, match="does not come from an interrupted bootstrap"):
        world.bootstrap("etcd3")


def test_another_cluster_is_told(world: NewCluster) -> None:
    """A separate single-member cluster is running in etcd2's place."""
    everybody = dict(world.cluster.members)
    everybody["etcd2"].name = "old"
    world.cluster.members = {"old": everybody["etcd2"]}
    world.cluster.start("old", "new")
    world.cluster.wait("old")
    world.cluster.members = everybody
    with pytest.raises(RefusedError, match="already exists"):
        world.bootstrap("etcd1")
    with pytest.raises(RefusedError, match="belongs to another cluster"):
        world.bootstrap("etcd2")
    assert world.first_start_pending() == []


def test_an_etcd_of_another_ca_is_told(world: NewCluster, tmp_path: Path) -> None:
    stranger = NewCluster(tmp_path / "stranger")
    stranger.cluster.members = {"etcd2": world.cluster.members["etcd2"]}
    try:
        stranger.cluster.start("etcd2", "new")
        stranger.cluster.wait("etcd2")
        with pytest.raises(RefusedError, match="a different CA"):
            world.bootstrap("etcd1")
    finally:
        stranger.cluster.stop()
