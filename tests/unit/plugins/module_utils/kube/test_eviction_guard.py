# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The eviction guard, against simulated kubelets and the node controller's rule for a lost node."""

from __future__ import annotations

import json
import subprocess
import sys
import threading
import zipfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from datetime import datetime, timedelta, timezone
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import endpoint_query, lease_extension
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import Response
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node_heartbeat import LEASES, lease_age
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import eviction_guard_worker as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.eviction_guard_main import PAUSE_SECONDS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software.host_program import build_program
from tests.unit.doubles.api import ApiRequest, FakeApi, reply

START = datetime(2026, 1, 1, tzinfo=timezone.utc)
# The shortest default among the supported Kubernetes versions is 50 s.
GRACE_SECONDS = 40
OUTAGE, ALWAYS = range(30, 330), range(10_000)
PLANES = ("cp1", "cp2", "cp3")
SLOWEST_PERIOD = int(PAUSE_SECONDS + subject.PROBE_SECONDS)


class Cluster:
    """The kubelets, the API and the node controller. Time passes in whole seconds."""

    def __init__(self, workers: int = 2) -> None:
        self.workers = [f"w{number}" for number in range(1, workers + 1)]
        self.nodes = [*PLANES, *self.workers]
        # The nodes whose heartbeats do not depend on the endpoint.
        self.connected = set(PLANES)
        self.now, self.skew, self.limit, self.patch_seconds = 0, 0, 3600, 0.0
        # The seconds in which the endpoint is down for the kubelets and for the guards, and the API servers are.
        self.outage, self.probe_fails, self.api_down = OUTAGE, OUTAGE, range(0)
        # The control planes for which the probe fails at other times.
        self.own_probe_fails: dict[str, range] = {}
        self.vip_holder, self.refuses_queries = "", False
        self.restarts, self.dead_since = range(0), dict[str, int]()
        self.leases: dict[str, dict[str, Any]] = {}
        self.other_objects: dict[str, Any] = {}
        self.patched: list[str] = []
        self.queries = 0
        self.reports: list[subject.GuardReport] = []
        self.last_seen: dict[str, float] = {}
        # When the node controller gave up on each node.
        self.lost: dict[str, int] = {}
        self.before_patch: Callable[[str], Response | None] = lambda _node: None
        for node in self.nodes:
            self.heartbeat(node)

    def store(self, node: str, renewed: str, annotations: dict[str, str], delay: float = 0) -> None:
        old = self.leases.get(node, {"metadata": {"resourceVersion": "0", "annotations": {}}, "spec": {}})
        if renewed > old["spec"].get("renewTime", ""):
            self.observe(node, self.now + delay)
            self.last_seen[node] = self.now + delay
        version = str(int(old["metadata"]["resourceVersion"]) + 1)
        metadata = {"resourceVersion": version, "annotations": old["metadata"]["annotations"] | annotations}
        self.leases[node] = {"metadata": {"name": node, **metadata}, "spec": {"renewTime": renewed}}

    def heartbeat(self, node: str) -> None:
        self.store(node, f"{START + timedelta(seconds=self.now + self.skew):%Y-%m-%dT%H:%M:%S.%fZ}", {})

    def observe(self, node: str, moment: float) -> None:
        if moment - self.last_seen.get(node, moment) > GRACE_SECONDS:
            self.lost.setdefault(node, self.now)

    def is_alive(self, node: str) -> bool:
        return self.now < self.dead_since.get(node, ALWAYS.stop)

    def start_guards(self, count: int) -> dict[str, subject.EvictionGuard]:
        limit = timedelta(seconds=self.limit)
        return {name: subject.EvictionGuard(ControlPlane(self, name), limit) for name in PLANES[:count]}

    def run(self, guards: int = 3, period: int = 5, seconds: int = 420) -> list[str]:
        """Returns the distinct states that the guards have logged."""
        services = self.start_guards(guards)
        for self.now in range(1, seconds):
            services = self.start_guards(guards) if self.now in self.restarts else services
            for offset, node in enumerate(self.nodes):
                connected = node in self.connected or self.now not in self.outage
                if (self.now + offset) % 10 == 0 and connected and self.is_alive(node):
                    self.heartbeat(node)
                self.observe(node, self.now)
            due = [name for turn, name in enumerate(services) if self.now % period == turn and self.is_alive(name)]
            self.reports += [services[name].check(self.now) for name in due]
        return list(dict.fromkeys(report.text for report in self.reports))

    @contextmanager
    def connect(self) -> Iterator[KubeApi]:
        api = FakeApi()
        api.objects, api.down = self.other_objects, self.now in self.api_down
        api.start_time = START + timedelta(seconds=self.now)
        # Each connection sends one request at a time.
        api.on(f"PATCH {LEASES}/*", lambda request: self._renew(request, len(api.requests) * self.patch_seconds))
        api.on(f"PATCH {endpoint_query.PATH}", self._admit_query)
        api.on("GET /api/v1/nodes", [{"metadata": {"name": name}} for name in PLANES])
        api.on(f"GET {LEASES}", lambda _request: list(self.leases.values()))
        yield api

    def _admit_query(self, request: ApiRequest) -> Response:
        self.queries += 1
        if self.refuses_queries:
            return reply(500)
        return reply(200, self.other_objects.setdefault(request.path, {"metadata": {"uid": f"query-{self.queries}"}}))

    def _renew(self, request: ApiRequest, delay: float) -> Response:
        node, patch = request.path.removeprefix(f"{LEASES}/"), request.body
        if refusal := self.before_patch(node):
            return refusal
        if patch["metadata"]["resourceVersion"] != self.leases[node]["metadata"]["resourceVersion"]:
            return reply(409)
        self.patched.append(node)
        self.store(node, patch["spec"]["renewTime"], patch["metadata"]["annotations"], delay)
        return reply(200)


class ControlPlane:
    """The host of one guard."""

    def __init__(self, cluster: Cluster, name: str) -> None:
        self.cluster, self.name = cluster, name
        self.local_api = self.endpoint_api = cluster.connect

    def endpoint_problem(self) -> str:
        fails = self.cluster.own_probe_fails.get(self.name, self.cluster.probe_fails)
        return "The endpoint is down." if self.cluster.now in fails else ""

    def holds_endpoint(self) -> bool:
        return self.name == self.cluster.vip_holder


def without_outage(workers: int = 2) -> Cluster:
    cluster = Cluster(workers)
    cluster.outage = cluster.probe_fails = range(0)
    return cluster


def test_without_the_guard_an_outage_loses_every_worker() -> None:
    cluster = Cluster()
    cluster.run(guards=0)
    assert set(cluster.lost) == {"w1", "w2"}


@pytest.mark.parametrize("workers", [0, 1, 4])
@pytest.mark.parametrize(("guards", "period"), [(3, 5), (1, SLOWEST_PERIOD)])
def test_no_node_is_lost(workers: int, guards: int, period: int) -> None:
    for start in range(30, 40):
        cluster = Cluster(workers)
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
    assert cluster.patched == []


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
    assert (cluster.patched, cluster.lost, cluster.other_objects) == ([], {}, {})


def test_an_extended_lease_still_shows_the_last_heartbeat() -> None:
    cluster = Cluster()
    states = cluster.run(seconds=OUTAGE.stop)
    assert (lease_age(cluster.leases["w1"], START + timedelta(seconds=OUTAGE.stop)) or 0) >= len(OUTAGE)
    assert states[-1] == "The endpoint is down. Preventing evictions on w1, w2."
    assert (cluster.reports[-1].extended, cluster.reports[-1].is_failing) == (2, False)


def test_a_concurrent_heartbeat_is_kept_and_the_other_nodes_are_still_protected() -> None:
    cluster = Cluster()
    cluster.before_patch = lambda node: cluster.heartbeat(node) if node == "w1" else None
    cluster.run(guards=1, seconds=50)
    assert lease_age(cluster.leases["w1"], START + timedelta(seconds=45)) == 0
    assert cluster.last_seen["w2"] == 45


def test_the_guard_outlasts_a_restart_of_its_api_server() -> None:
    cluster = Cluster()
    cluster.api_down = range(100, 115)
    states = cluster.run(guards=1)
    assert any("Evictions cannot be prevented" in state for state in states)
    assert cluster.lost == {}


@pytest.mark.parametrize(
    ("cut_off", "dead", "vip_holder"),
    [
        (("cp1",), (), ""),
        (("cp1", "cp3"), (), ""),
        (("cp1",), ("cp2",), ""),
        (("cp3",), ("cp1",), ""),
        (("cp1",), (), "cp2"),
        (("cp1",), (), "cp1"),
        (("cp1",), ("cp2",), "cp1"),
    ],
)
@pytest.mark.parametrize("since", [0, 60, 75])
def test_dead_workers_are_lost_on_time_while_another_control_plane_reaches_the_endpoint(
    cut_off: tuple[str, ...], dead: tuple[str, ...], vip_holder: str, since: int
) -> None:
    cluster, unguarded = without_outage(), without_outage()
    cluster.dead_since = unguarded.dead_since = dict.fromkeys(("w1", "w2", *dead), 60)
    cluster.own_probe_fails, cluster.vip_holder = dict.fromkeys(cut_off, ALWAYS[since:]), vip_holder
    states = cluster.run(seconds=150)
    unguarded.run(guards=0, seconds=150)
    assert set(cluster.lost) == {"w1", "w2", *dead}
    assert (cluster.lost, cluster.patched) == (unguarded.lost, [])
    assert "The endpoint is down. Another control plane reaches it, so no Lease is extended." in states


def test_an_endpoint_that_only_its_holder_reaches_is_down() -> None:
    cluster = Cluster()
    cluster.vip_holder, cluster.own_probe_fails = "cp2", {"cp2": range(0)}
    cluster.run()
    assert cluster.lost == {}


def test_an_earlier_answer_does_not_hide_an_outage() -> None:
    for start in range(60, 75):
        cluster = Cluster()
        cluster.outage = cluster.probe_fails = range(start, 200)
        cluster.own_probe_fails, cluster.dead_since = {"cp1": ALWAYS}, {"cp2": start, "cp3": start}
        cluster.run(seconds=150)
        assert set(cluster.lost) == {"cp2", "cp3"}


def test_a_refused_query_does_not_end_the_protection() -> None:
    cluster = Cluster()
    cluster.refuses_queries = True
    cluster.run()
    assert cluster.lost == {}


def test_nothing_is_written_while_every_guard_reaches_the_endpoint() -> None:
    cluster = without_outage()
    assert cluster.run(seconds=60) == [subject.RESPONDS]
    assert (cluster.queries, cluster.patched) == (0, [])


@pytest.mark.parametrize("workers", [0, 2])
def test_a_silent_control_plane_is_never_protected(workers: int) -> None:
    cluster = Cluster(workers)
    cluster.dead_since = {"cp3": 60}
    cluster.run()
    assert list(cluster.lost) == ["cp3"]
    assert cluster.lost["cp3"] <= 60 + GRACE_SECONDS
    assert set(cluster.patched) == set(cluster.workers)


@pytest.mark.parametrize(("connected", "long_dead"), [(1, 0), (9, 0), (1, 15)])
def test_a_minority_of_connected_workers_does_not_end_the_protection(connected: int, long_dead: int) -> None:
    cluster = Cluster(20)
    cluster.outage = cluster.probe_fails = range(100, 250)
    cluster.connected |= set(cluster.workers[:connected])
    cluster.dead_since = dict.fromkeys(cluster.workers[20 - long_dead :], 0)
    cluster.run(seconds=250)
    assert set(cluster.lost) == set(cluster.dead_since)


def test_workers_that_were_already_down_do_not_outvote_the_connected_ones() -> None:
    cluster = without_outage(6)
    cluster.probe_fails, cluster.dead_since = ALWAYS[100:], {"w1": 0, "w2": 0, "w3": 0, "w4": 130}
    cluster.run(seconds=200)
    assert (set(cluster.lost), cluster.patched) == ({"w1", "w2", "w3", "w4"}, [])


@pytest.mark.parametrize("restarts", [range(0), range(90, 420, 47)])
@pytest.mark.parametrize("skew", [0, -3600, 3600])
def test_the_time_limit_survives_restarts_of_the_guards(restarts: range, skew: int) -> None:
    cluster = Cluster()
    cluster.limit, cluster.restarts, cluster.skew, cluster.leases = 120, restarts, skew, {}
    for node in cluster.nodes:
        cluster.heartbeat(node)
    states = cluster.run()
    assert set(cluster.lost) == {"w1", "w2"}
    for moment in cluster.lost.values():
        assert OUTAGE.start + 120 < moment <= OUTAGE.start + 120 + 24 + GRACE_SECONDS
    assert "The endpoint is down. The time limit has expired for w1, w2." in states
    assert all(report.is_failing for report in cluster.reports if "expired" in report.text)


def test_a_guard_that_notices_the_outage_later_does_not_prolong_it() -> None:
    cluster = Cluster()
    cluster.limit, cluster.vip_holder, cluster.own_probe_fails = 120, "cp2", {"cp2": ALWAYS[140:]}
    cluster.run()
    assert cluster.lost["w1"] <= OUTAGE.start + 120 + 24 + GRACE_SECONDS


def test_each_outage_has_the_full_time_limit() -> None:
    cluster = Cluster()
    cluster.limit = 120
    seconds: Any = [*range(30, 150), *range(200, 320)]
    cluster.outage = cluster.probe_fails = seconds
    cluster.run()
    assert cluster.lost == {}


def test_no_node_of_a_thousand_misses_the_grace_period() -> None:
    cluster = Cluster(1000)
    # The outage begins just after a probe, and the guard has no help from the others.
    cluster.outage = cluster.probe_fails = range(17, 200)
    cluster.patch_seconds = 0.03
    cluster.run(guards=1, period=SLOWEST_PERIOD, seconds=75)
    assert cluster.lost == {}


def test_leases_are_extended_in_parallel_and_oldest_first() -> None:
    width = lease_extension.CONNECTIONS
    together, patched = threading.Barrier(width, timeout=30), []

    def patch(request: ApiRequest) -> Response:
        patched.append(int(request.path.rpartition("/")[2]))
        together.wait()
        return reply(200)

    ages = range(3 * width)
    leases = [lease_extension.NodeLease(str(age), "1", *[START - timedelta(seconds=age)] * 3) for age in ages]
    lease_extension.extend_leases(lambda: nullcontext(FakeApi().on("PATCH *", patch)), leases)
    waves = [set(patched[first : first + width]) for first in ages[::width]]
    assert waves == [set(ages[2 * width :]), set(ages[width : 2 * width]), set(ages[:width])]


def test_one_refused_lease_is_reported_and_the_others_are_extended() -> None:
    cluster = Cluster(2 * lease_extension.CONNECTIONS)
    cluster.before_patch = lambda node: reply(422) if node == "w1" else None
    states = cluster.run(guards=1, seconds=120)
    assert list(cluster.lost) == ["w1"]
    assert any("answered 422" in state for state in states)
    assert all(report.is_failing and not report.needs_token for report in cluster.reports[-6:])


@pytest.mark.parametrize(
    ("endpoint", "addresses", "holds"),
    [
        ("192.0.2.10", ["192.0.2.21"], False),
        ("192.0.2.10", ["192.0.2.21", "192.0.2.10"], True),
        ("[2001:db8:0::10]", ["2001:db8::10"], True),
        ("[2001:db8::10]", ["2001:db8::21"], False),
        ("127.0.0.2", ["192.0.2.21"], True),
        ("192.0.2.10", [], True),
    ],
)
def test_who_holds_the_endpoint(endpoint: str, addresses: list[str], holds: bool) -> None:
    listing = json.dumps([{"ifname": "eth0", "addr_info": [{"local": address} for address in addresses]}])
    host = SimpleNamespace(run=lambda _argv: SimpleNamespace(out=listing))
    assert subject.LocalGuardHost(host, subject.GuardAccess(f"https://{endpoint}:6443", "")).holds_endpoint() is holds


def test_the_program_needs_no_packages_and_survives_a_missing_kubeconfig(tmp_path: Path) -> None:
    program = tmp_path / "guard.pyz"
    program.write_bytes(build_program("kubeadm.eviction_guard_main"))
    module = next(name for name in zipfile.ZipFile(program).namelist() if name.endswith("eviction_guard_main.py"))
    script = (
        f"import sys; sys.path.insert(0, {str(program)!r}); import {module[:-3].replace('/', '.')} as guard; "
        f"guard.ADMIN_CONF = {str(tmp_path / 'none.conf')!r}; "
        "guard.start_guard = guard._publish = lambda *_args: None; "
        "guard.time.sleep = lambda _seconds: sys.exit(); guard.main()"
    )
    done = subprocess.run(
        [sys.executable, "-I", "-S", "-c", script, "3600"], capture_output=True, text=True, check=True
    )
    assert "The kubeconfig cannot be read" in done.stdout
