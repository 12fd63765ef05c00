# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which drills are allowed, on which machine, and what clients should notice."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.machine_roles import (
    CONTROL_PLANE,
    LOAD_BALANCER,
    WORKER,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.catalog import DRILLS, NODE
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.checks import (
    BalancerFacts,
    DrillFacts,
    Evictions,
    MachineFacts,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.expected import (
    FailoverSettings,
    expected_gap,
    parse_election,
    parse_haproxy,
    parse_keepalived,
    slowest,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.plan import (
    DrillPlan,
    DrillRequest,
    parse_drill,
    plan_drill,
    without_vip,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.control_plane_check import ControlPlane
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.quorum import Cluster, Member

ROLES = Path(__file__).parents[5] / "roles"
HOSTS = {CONTROL_PLANE: ["cp1", "cp2", "cp3"], LOAD_BALANCER: ["lb1", "lb2"], WORKER: ["w1", "w2"]}
HOSTS[NODE] = [*HOSTS[CONTROL_PLANE], *HOSTS[WORKER]]


def members(*names: str, ill: str = "", leader: str = "cp1") -> Cluster:
    return Cluster(
        tuple(Member(name, name, (f"https://{name}",), healthy=name != ill, leader=name == leader) for name in names)
    )


def plane(name: str, **parts: bool) -> ControlPlane:
    return ControlPlane(name, **{**dict.fromkeys(("api", "controller_manager", "scheduler", "etcd"), True), **parts})


WELL = DrillFacts(
    verified="verify: passed",
    verify_failed=False,
    etcd=members(*HOSTS[CONTROL_PLANE]),
    control_planes=[plane(name) for name in HOSTS[CONTROL_PLANE]],
    balancers=[BalancerFacts("lb1", 3), BalancerFacts("lb2", 3, has_address=True)],
    ready_workers=["w1", "w2"],
    machines={name: MachineFacts(reached=True) for names in HOSTS.values() for name in names},
    evictions=Evictions(4),
)


def plan(name: str, facts: DrillFacts = WELL, host: str = "", via: str = "localhost") -> DrillPlan:
    request = DrillRequest(DRILLS[name], host, 0, "prod", "prod", allowed=True)
    return plan_drill(request, HOSTS, facts, FailoverSettings(), via)


@pytest.mark.parametrize(
    ("name", "host"),
    [
        ("api_server", "cp2"),
        ("control_plane", "cp2"),
        ("load_balancer", "lb2"),
        ("worker_drained", "w1"),
        ("worker_lost", "w1"),
    ],
)
def test_a_healthy_cluster_bears_every_drill(name: str, host: str) -> None:
    found = plan(name)
    assert (found.host, found.refusals) == (host, [])


@pytest.mark.parametrize("name", DRILLS)
@pytest.mark.parametrize(
    ("changed", "numbers"),
    [
        ({"etcd": members("cp1", "cp2", "cp3", ill="cp3")}, "2 of 3 voters are healthy, 2 are needed"),
        ({"etcd": Cluster(())}, "etcd did not respond"),
        ({"control_planes": [plane("cp1"), plane("cp2"), plane("cp3", scheduler=False)]}, "2 of 3 healthy"),
        ({"balancers": [BalancerFacts("lb1"), BalancerFacts("lb2", 3, has_address=True)]}, "1 of 2 healthy"),
        (
            {"balancers": [BalancerFacts("lb1", 2), BalancerFacts("lb2", 3, has_address=True)]},
            "lb1 has 2 of 3 API servers",
        ),
        ({"verify_failed": True, "verified": "verify: failed (9 ok, 0 warnings, 2 failed)"}, "2 failed"),
    ],
)
def test_no_drill_while_any_machine_is_away(name: str, changed: dict[str, Any], numbers: str) -> None:
    refusals = plan(name, replace(WELL, **changed)).refusals
    assert numbers in "; ".join(row.found for row in refusals)
    assert all(row.next_step for row in refusals)


def test_a_stacked_etcd_has_to_keep_its_majority() -> None:
    two = replace(WELL, etcd=members("cp1", "cp2"), control_planes=[plane("cp1"), plane("cp2")],
                  balancers=[BalancerFacts("lb1", 2), BalancerFacts("lb2", 2, has_address=True)])  # fmt: skip
    assert "without cp2 1 is left" in plan("control_plane", two).refusals[0].found
    assert plan("api_server", two).refusals == [], "its etcd goes on"
    external = replace(two, etcd=members("etcd1", "etcd2", "etcd3"))
    assert plan("control_plane", external).refusals == []


def test_the_only_control_plane_and_the_only_balancer_are_spared() -> None:
    one = replace(WELL, etcd=members("cp1"), control_planes=[plane("cp1")], balancers=[])
    hosts = "; ".join(row.found for row in plan("api_server", one, host="cp1").refusals)
    assert "no other control plane is fully working" in hosts
    single = replace(WELL, balancers=[BalancerFacts("lb1", 3, has_address=True)])
    assert "2 are needed" in plan("load_balancer", single).refusals[0].found
    assert plan("control_plane", single).refusals == []


def test_without_own_balancers_the_api_servers_that_respond_count() -> None:
    assert plan("control_plane", replace(WELL, balancers=[])).refusals == []


@pytest.mark.parametrize(
    ("facts", "found"),
    [
        (MachineFacts(), "could not be read"),
        (MachineFacts(reached=True, running_drill="control_plane"), "control_plane is still running"),
        (
            MachineFacts(reached=True, operation="upgrade", stopped_pods=("etcd",)),
            "upgrade was interrupted on this host, and etcd",
        ),
        (MachineFacts(reached=True, disk_problems=("/var/lib/containerd is 91 % full",)), "91 % full"),
    ],
)
def test_the_machine_itself_has_nothing_unfinished(facts: MachineFacts, found: str) -> None:
    changed = replace(WELL, machines={**WELL.machines, "cp2": facts})
    assert found in plan("control_plane", changed).refusals[0].found
    assert plan("control_plane", changed, host="cp3").refusals == []


@pytest.mark.parametrize(
    ("evictions", "found"),
    [
        (Evictions(1, ("shop/web: PDB shop/web allows 0 disruptions",)), "allows 0 disruptions"),
        (Evictions(cordoned=True), "is already cordoned"),
        (Evictions(error="no API endpoint answered"), "no API endpoint answered"),
    ],
)
def test_pods_that_cannot_move_forbid_a_drain_only(evictions: Evictions, found: str) -> None:
    changed = replace(WELL, evictions=evictions)
    assert found in plan("worker_drained", changed).refusals[0].found
    assert plan("worker_lost", changed).refusals == []


def test_pods_of_the_only_worker_have_no_other_place() -> None:
    assert "w1 is the only Ready worker" in plan("worker_lost", replace(WELL, ready_workers=["w1"])).refusals[0].found


def test_a_balancer_without_the_address_shows_nothing() -> None:
    assert "does not hold the VIP" in plan("load_balancer", host="lb1").refusals[0].found


def test_a_machine_does_not_measure_its_own_failure() -> None:
    assert plan("control_plane", via="cp2").prober == "cp1"
    assert plan("control_plane", via="cp3").prober == "cp3"


def test_without_a_vip_another_control_plane_measures_through_its_proxy() -> None:
    urls, proxy = {name: f"https://{name}:6443" for name in ("cp1", "cp2", "cp3")}, "https://127.0.0.1:7445"
    found = without_vip(plan("control_plane", host="cp1"), proxy, [*urls, "w1"], urls)
    assert (found.prober, found.as_dict()["server"]) == ("cp2", proxy)
    direct = without_vip(plan("control_plane", host="cp1"), proxy, ["w1"], urls)
    assert (direct.prober, direct.server.split(","), direct.rows[-1].status) == (
        "localhost",
        list(urls.values()),
        "warn",
    )


def test_the_leader_costs_an_election() -> None:
    follower, leader = plan("control_plane").expected, plan("control_plane", host="cp1").expected
    assert (follower.failure, leader.failure, leader.end) == (2.4, 3.5, 4.8)
    assert "elects a new leader within 2.0 s" in leader.reason
    assert leader.limit == pytest.approx(10.5)
    assert follower.limit == 10.0, "never sooner"


def test_the_settings_are_read_from_what_the_roles_write() -> None:
    haproxy = (ROLES / "kube_lb" / "templates" / "haproxy.cfg.j2").read_text()
    haproxy = haproxy.replace("{{ kube_lb_check_seconds | int }}", "1")
    assert parse_haproxy(haproxy) == {"haproxy_interval": 1.0, "haproxy_fast_interval": 0.5, "haproxy_fall": 2}
    template = (ROLES / "kube_lb" / "templates" / "keepalived.conf.j2").read_text()
    for expression, value in (("{{ __kube_lb_script_seconds }}", "1"), ("{{ kube_lb_advert_seconds }}", "0.3")):
        template = template.replace(expression, value)
    assert parse_keepalived(template) == {"keepalived_interval": 1.0, "keepalived_fall": 2.0, "keepalived_advert": 0.3}
    assert parse_election("    - --election-timeout=5000\n") == {"etcd_election": 5.0}

    assert parse_haproxy("") == parse_keepalived("") == parse_election("") == {}


def test_slower_settings_make_longer_gaps() -> None:
    slow = slowest([{"haproxy_interval": 3.0, "haproxy_fall": 4}, {"keepalived_interval": 1.0, "other": 9.0}, {}])
    assert expected_gap(DRILLS["api_server"], slow).failure == 4.5
    assert expected_gap(DRILLS["load_balancer"], slow).failure == pytest.approx(2.3)
    assert expected_gap(DRILLS["worker_lost"], slow).failure == 1.0


@pytest.mark.parametrize(
    ("name", "host", "reason"),
    [
        ("control-plane", "", "There is no such drill"),
        ("", "", "No drill was specified"),
        ("api_server", "w1", "w1 is not a control plane node"),
    ],
)
def test_an_unknown_drill_or_host_is_refused(name: str, host: str, reason: str) -> None:
    with pytest.raises(InputError, match=reason):
        parse_drill(name, host, 0, HOSTS)
