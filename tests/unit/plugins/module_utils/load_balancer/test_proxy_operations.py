# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Operations in a cluster with local proxies: their scale, and what they no longer depend on."""

from __future__ import annotations

from dataclasses import replace
from datetime import datetime, timezone
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import parse_node_info
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import ClusterLayout, make_layout
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer import local_proxy
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation import checks
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.maintenance import plan_maintenance
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.proxy_update import plan_proxy_update
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.snapshot import (
    ClusterSnapshot,
    LoadBalancer,
    Machine,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.health import runs_haproxy
from ansible_collections.quorum.kubeadm.plugins.module_utils.removal.proxies import proxy_inputs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.rolling.maintenance_plan import usable_balancers
from tests.unit.removal_world import Removal

PLANES = ["cp1", "cp2", "cp3"]


def layout(workers: int, *, proxies: bool = True, balancers: tuple[str, ...] = ()) -> ClusterLayout:
    groups = {"kube_control_plane": PLANES, "kube_node": [f"w{n}" for n in range(workers)], "kube_lb": balancers}
    return make_layout(groups, lambda _name: {"ansible_host": "192.0.2.1"}, {"local_proxy": proxies})


def test_no_api_server_gets_more_than_100_checks_per_second() -> None:
    assert max(nodes / local_proxy.check_seconds(nodes) for nodes in range(5, 5001)) == 100
    assert [local_proxy.check_seconds(nodes) for nodes in (5, 100, 101, 1000, 5000)] == [1, 1, 2, 10, 50]


@pytest.mark.parametrize("interval", local_proxy.CHECK_INTERVALS)
def test_the_wait_covers_the_latest_check_and_the_one_that_confirms_it(interval: int) -> None:
    assert local_proxy.notice_seconds(interval) > interval * 1.2 + 0.6


def test_with_1000_nodes_a_restart_only_waits_longer() -> None:
    small, large = (plan_maintenance(layout(workers), "cp1", ["machine"], []) for workers in (2, 997))
    assert (small.proxy_seconds, large.proxy_seconds) == (3, 14)
    assert replace(large, proxy_seconds=3) == small
    assert plan_maintenance(layout(2), "w1", ["machine"], []).proxy_seconds == 0


@pytest.mark.parametrize("proxies", [True, False])
def test_only_nodes_without_proxies_need_the_load_balancers(proxies: bool) -> None:
    down, level = Machine("lb1", ("load_balancer",), "no route to host"), "warning" if proxies else "fatal"
    snapshot = ClusterSnapshot(
        (Machine("cp1", ("control_plane",), report={"units": {}}), down),
        datetime.now(timezone.utc),
        balancers=(LoadBalancer("lb1", problem="no route to host"),),
        has_local_proxies=proxies,
    )
    assert checks.is_essential(snapshot, down) is not proxies
    assert [one.level for one in checks.check_balancers(snapshot, ())] == [level]
    assert [one.level for one in checks.check_downtime(snapshot, ["lb1"], "reboot", allowed=False)] == [level]
    results = {"lb1": {"unreachable": True}, "lb2": {"node": {"units": {"haproxy": {"active": "active"}}}}}
    hostvars = {name: {"__kube_preflight_node": result} for name, result in results.items()}
    usable = usable_balancers(layout(1, proxies=proxies, balancers=("lb1", "lb2")), {"hostvars": hostvars})
    assert usable == (["lb2"] if proxies else ["lb1", "lb2"])


def test_a_machine_is_healthy_only_with_its_own_proxy(tmp_path: Path) -> None:
    path = tmp_path / "etc/haproxy/haproxy.cfg"
    path.parent.mkdir(parents=True)
    frontend = "frontend kube_api_local\n    bind 127.0.0.1:7445\n"
    for text, expected in ((f"# Kept by quorum.kubeadm.\n{frontend}", True), (frontend, False)):
        path.write_text(text)
        assert runs_haproxy(Host(str(tmp_path)), ["worker"]) is expected


def test_a_proxy_is_updated_reported_or_refused() -> None:
    joined = {"kubernetes": {"kubelet_conf": {"server": "https://localhost:7445"}}}
    raw = {"ours": {**joined, "origin": {"haproxy": {"local_port": 7445}}}, "foreign": joined, "fresh": {}}
    update = plan_proxy_update([*raw, "off"], {name: parse_node_info(name, node) for name, node in raw.items()})
    assert (update.hosts, update.missed) == (("ours",), ("off",))
    assert [(one.host, one.level) for one in update.findings] == [("off", "warning"), ("foreign", "fatal")]


def test_only_the_removal_of_a_control_plane_reads_the_workers() -> None:
    world, proxies = Removal(balancers=("cp2",)).lose("cp3"), [*PLANES, "w1", "w10"]
    assert proxy_inputs(world.ask("w1").request, "first", proxies) == {}
    assert proxy_inputs(world.ask("cp3").request, "first", []) == {}
    inputs = proxy_inputs(world.ask("cp3").request, "first", proxies)
    assert (inputs["read"], inputs["nodes"], inputs["serving"]) == (["cp1", "w1", "w10"], ["cp1", "w1", "w10"], [])


@pytest.mark.parametrize(("replacement", "turn"), [("cp3", ""), ("cp4", "middle")])
def test_a_dead_control_plane_that_returns_under_its_name_keeps_its_backend(replacement: str, turn: str) -> None:
    plan = Removal(balancers=(), more={"control_plane": ("cp4",)}).wipe("cp3").ask("cp3", replacement=replacement)
    assert plan.turn == "middle"
    assert proxy_inputs(plan.request, plan.turn, [*PLANES, "w1"])["turn"] == turn


def test_the_proxies_are_updated_when_only_the_replacement_stays() -> None:
    plan = Removal(planes=("cp1", "cp2"), balancers=()).ask("cp1", replacement="cp2")
    inputs = proxy_inputs(plan.request, plan.turn, ["cp1", "cp2", "w1"])
    assert (inputs["read"], inputs["turn"], inputs["serving"]) == (["cp2", "w1"], "last", ["cp1"])
