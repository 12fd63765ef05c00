# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The eviction guard, against simulated kubelets and the node controller's rule for a lost node."""

from __future__ import annotations

import subprocess
import sys
import zipfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import Response
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node_heartbeat import LEASES, lease_age
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import eviction_guard_main as subject
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software.host_program import build_program
from tests.unit.doubles.api import ApiRequest, FakeApi, reply

START = datetime(2026, 1, 1, tzinfo=UTC)
# The shortest default among the supported Kubernetes versions is 50 s.
GRACE_SECONDS = 40
OUTAGE = range(30, 330)
PLANES = ("cp1", "cp2", "cp3")


class Cluster:
    """The guard's host, and the cluster behind its API server. Time passes in whole seconds."""

    def __init__(self, workers: int = 2, local_kubelets: tuple[str, ...] = PLANES) -> None:
        self.nodes = [*PLANES, *(f"w{number}" for number in range(1, workers + 1))]
        self.local_kubelets = local_kubelets
        self.now, self.skew, self.patches = 0, 0, 0
        # The seconds in which the endpoint is down for the kubelets and for the guard, and the local API server is.
        self.outage, self.probe_fails, self.api_down = OUTAGE, OUTAGE, range(0)
        self.dead_since: dict[str, int] = {}
        self.leases: dict[str, dict[str, Any]] = {}
        self.last_seen: dict[str, int] = {}
        # When the node controller gave up on each node.
        self.lost: dict[str, int] = {}
        self.before_patch: Callable[[str], None] = lambda _node: None
        for node in self.nodes:
            self.heartbeat(node)

    def store(self, node: str, renewed: str) -> None:
        old = self.leases.get(node)
        if old is None or renewed > old["spec"]["renewTime"]:
            self.last_seen[node] = self.now
        version = str(int(old["metadata"]["resourceVersion"]) + 1) if old else "1"
        self.leases[node] = {"metadata": {"name": node, "resourceVersion": version}, "spec": {"renewTime": renewed}}

    def heartbeat(self, node: str) -> None:
        self.store(node, f"{START + timedelta(seconds=self.now + self.skew):%Y-%m-%dT%H:%M:%S.%fZ}")

    def run(self, guards: int = 3, period: int = 5, seconds: int = 420) -> list[str]:
        """Returns the distinct states that the guards have logged."""
        services, states = [subject.EvictionGuard(self) for _guard in range(guards)], []
        for self.now in range(1, seconds):
            for offset, node in enumerate(self.nodes):
                connected = node in self.local_kubelets or self.now not in self.outage
                if (self.now + offset) % 10 == 0 and connected and self.now < self.dead_since.get(node, seconds):
                    self.heartbeat(node)
                if self.now - self.last_seen[node] > GRACE_SECONDS:
                    self.lost.setdefault(node, self.now)
            states += [guard.check(self.now) for turn, guard in enumerate(services) if self.now % period == turn]
        return list(dict.fromkeys(states))

    def endpoint_problem(self) -> str:
        return "The endpoint is down." if self.now in self.probe_fails else ""

    @contextmanager
    def local_api(self) -> Iterator[KubeApi]:
        api = FakeApi(endpoints=["https://192.0.2.21:6443"]).on(f"PATCH {LEASES}/*", self._renew)
        api.on("GET /api/v1/nodes", [{"metadata": {"name": name}} for name in PLANES])
        api.on(f"GET {LEASES}", lambda _request: list(self.leases.values()))
        api.down = self.now in self.api_down
        yield api

    def _renew(self, request: ApiRequest) -> Response:
        node, patch = request.path.removeprefix(f"{LEASES}/"), request.body
        self.before_patch(node)
        if patch["metadata"]["resourceVersion"] != self.leases[node]["metadata"]["resourceVersion"]:
            return reply(409)
        self.patches += 1
        self.store(node, patch["spec"]["renewTime"])
        return reply(200)


def test_without_the_guard_an_outage_loses_every_worker() -> None:
    cluster = Cluster()
    cluster.run(guards=0)
    assert set(cluster.lost) == {"w1", "w2"}


@pytest.mark.parametrize("workers", [0, 1, 4])
@pytest.mark.parametrize("local_kubelets", [PLANES, ("cp2",), ()])
@pytest.mark.parametrize(("guards", "period"), [(3, 5), (1, int(subject.PAUSE_SECONDS + subject.PROBE_SECONDS))])
def test_no_node_is_lost(workers: int, local_kubelets: tuple[str, ...], guards: int, period: int) -> None:
    for start in range(30, 40):
        cluster = Cluster(workers, local_kubelets)
        cluster.outage = cluster.probe_fails = range(start, 130)
        cluster.run(guards, period, seconds=200)
        assert cluster.lost == {}


@pytest.mark.parametrize("skew", [-3600, 3600])
def test_the_clocks_need_not_agree(skew: int) -> None:
    cluster = Cluster()
    cluster.skew, cluster.leases = skew, {}
    for node in cluster.nodes:
        cluster.heartbeat(node)
    cluster.run()
    assert cluster.lost == {}


@pytest.mark.parametrize(("workers", "probe_fails"), [(1, range(0)), (2, range(0)), (2, OUTAGE)])
def test_a_dead_worker_is_not_protected_while_kubelets_reach_the_endpoint(workers: int, probe_fails: range) -> None:
    cluster = Cluster(workers)
    cluster.outage, cluster.probe_fails, cluster.dead_since = range(0), probe_fails, {"w1": 60}
    cluster.run()
    assert list(cluster.lost) == ["w1"]
    assert cluster.lost["w1"] <= 60 + GRACE_SECONDS
    assert cluster.patches == 0


def test_a_worker_that_dies_during_the_outage_is_lost_after_it() -> None:
    cluster = Cluster()
    cluster.dead_since = {"w1": 100}
    cluster.run()
    assert list(cluster.lost) == ["w1"]
    assert OUTAGE.stop < cluster.lost["w1"] <= OUTAGE.stop + GRACE_SECONDS


def test_a_failover_of_the_vip_changes_nothing() -> None:
    cluster = Cluster()
    cluster.outage = cluster.probe_fails = range(30, 38)
    cluster.run()
    assert (cluster.patches, cluster.lost) == (0, {})


def test_an_extended_lease_still_shows_the_last_heartbeat() -> None:
    cluster = Cluster()
    states = cluster.run(seconds=OUTAGE.stop)
    assert (lease_age(cluster.leases["w1"], START + timedelta(seconds=OUTAGE.stop)) or 0) >= len(OUTAGE)
    assert states[-1] == "The endpoint is down. Preventing evictions on w1, w2."


def test_a_concurrent_heartbeat_is_kept_and_the_other_nodes_are_still_protected() -> None:
    cluster = Cluster()
    cluster.before_patch = lambda node: cluster.heartbeat(node) if node == "w1" and not cluster.patches else None
    cluster.run(guards=1, seconds=50)
    assert lease_age(cluster.leases["w1"], START + timedelta(seconds=45)) == 0
    assert cluster.last_seen["w2"] == 45


def test_the_guard_outlasts_a_restart_of_its_api_server() -> None:
    cluster = Cluster()
    cluster.api_down = range(100, 115)
    states = cluster.run(guards=1)
    assert any("Evictions cannot be prevented" in state for state in states)
    assert cluster.lost == {}


def test_the_program_needs_no_packages_and_survives_a_missing_kubeconfig(tmp_path: Path) -> None:
    program = tmp_path / "guard.pyz"
    program.write_bytes(build_program("kubeadm.eviction_guard_main"))
    module = next(name for name in zipfile.ZipFile(program).namelist() if name.endswith("eviction_guard_main.py"))
    script = (
        f"import sys; sys.path.insert(0, {str(program)!r}); import {module[:-3].replace('/', '.')} as guard; "
        f"guard.ADMIN_CONF = {str(tmp_path / 'none.conf')!r}; "
        "guard.time.sleep = lambda _seconds: sys.exit(); guard.main()"
    )
    done = subprocess.run([sys.executable, "-I", "-S", "-c", script], capture_output=True, text=True, check=True)
    assert "The kubeconfig cannot be read" in done.stdout
