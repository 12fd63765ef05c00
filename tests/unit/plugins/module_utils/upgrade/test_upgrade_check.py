# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pre-upgrade checks. They never refuse to resume an interrupted upgrade."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL, WARNING, Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.quorum import Cluster, Member
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.drain_findings import blocked
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.snapshot import LoadBalancer
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import RELEASES
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.order import (
    NodeToUpgrade,
    UpgradeTarget,
)
from tests.unit.upgrade_world import (
    NEW,
    NEW_ETCD,
    OLD,
    PLANES,
    TARGET,
    Run,
    UpgradeCase,
    balancer,
    etcd,
    findings_of,
    images,
    make_order,
    member,
    plane,
    worker,
)

# The upgrade path goes through the latest patch release of each minor version.
NEWEST_1_35 = RELEASES["1.35"].newest_patch

UP = dict.fromkeys(PLANES, True)


def case(*nodes: NodeToUpgrade, target: UpgradeTarget = TARGET, **more: Any) -> UpgradeCase:
    """Return a cluster that is ready to upgrade, apart from the given overrides."""
    given_nodes = {node.name: node for node in nodes}
    default = {name: plane(name) for name in PLANES} | {"w1": worker("w1")}
    made = UpgradeCase(
        nodes=tuple({**default, **given_nodes}.values()),
        target=target,
        etcd=etcd(PLANES, leader="cp1"),
        balancers=(balancer("lb1", UP), balancer("lb2", UP)),
    )
    return replace(made, **more)


def every(*, version: str, **more: Any) -> list[NodeToUpgrade]:
    return [*(plane(name, version, **more) for name in PLANES), worker("w1", version)]


def fatals(found: list[Finding]) -> list[Finding]:
    return [item for item in found if item.level == FATAL]


def only(found: list[Finding]) -> Finding:
    assert len(found) == 1, found
    return found[0]


def test_nothing_speaks_against_it() -> None:
    assert findings_of(case()) == []
    assert findings_of(case(*every(version="1.36.0"))) == []


def test_at_the_target_only_hosts_and_versions_are_looked_at() -> None:
    silent = (balancer("lb1", problem="no socket"),)
    assert findings_of(case(*every(version=NEW), etcd=Cluster(()), balancers=silent)) == []


# Versions


def test_fault_30_a_minor_version_that_is_skipped_is_refused_with_the_path() -> None:
    found = only(findings_of(case(*every(version="1.34.13", etcd="3.6.5"))))
    assert (found.level, found.host, found.check) == (FATAL, "cp1, cp2, cp3", "version")
    assert found.found == "the API server: 1.34.13 to 1.36.3 skips 1 minor version(s)"
    assert found.next_step == (
        f"Upgrade {NEWEST_1_35} -> 1.36.3: "
        f"ansible-playbook quorum.kubeadm.upgrade -i INVENTORY -e kube_version={NEWEST_1_35}, then "
        "ansible-playbook quorum.kubeadm.upgrade -i INVENTORY -e kube_version=1.36.3"
    )


def test_fault_30_a_downgrade_is_refused() -> None:
    found = fatals(findings_of(case(*every(version=NEW), target=UpgradeTarget(OLD, NEW_ETCD))))
    api = only([item for item in found if item.check == "version"])
    assert (
        api.found == "the API server: 1.35.4 is older than the running version 1.36.3: Kubernetes cannot be downgraded"
    )
    assert api.next_step.startswith("Set kube_version to 1.36.3 or newer")
    assert {item.host for item in found if item.check == "skew"} == {*PLANES, "w1"}


def test_fault_30_one_api_server_that_is_newer_is_enough() -> None:
    found = fatals(findings_of(case(plane("cp2", "1.36.3"), target=UpgradeTarget("1.36.1", NEW_ETCD))))
    assert {(item.host, item.check) for item in found} == {("cp2", "version"), ("cp2", "skew")}


@pytest.mark.parametrize(
    ("node", "words", "step"),
    [
        (
            worker("w1", "1.36.0"),
            "the kubelet (1.36.0) is newer than the API server (1.35.4)",
            "Reinstall kubelet 1.35.4",
        ),
        (
            plane("cp2", kubelet="1.36.0"),
            "the kubelet (1.36.0) is newer than the API server (1.35.4)",
            "Reinstall kubelet 1.35.4",
        ),
        (
            worker("w1", "1.32.9"),
            "the kubelet (1.32.9) is 4 minor versions older than the API server (1.36.3)",
            f"Upgrade this node first, one minor version at a time: 1.32.13 -> 1.33.13 -> 1.34.13 -> {NEWEST_1_35}",
        ),
        (
            worker("w1", "1.36.4"),
            "its kubelet runs 1.36.4, which is newer than 1.36.3",
            "Set kube_version to 1.36.4 or newer",
        ),
    ],
)
def test_fault_30_kubelets(node: NodeToUpgrade, words: str, step: str) -> None:
    found = only(fatals(findings_of(case(node))))
    assert (found.host, found.check) == (node.name, "skew")
    assert words in found.found
    assert step in found.next_step


def test_a_kubelet_three_minors_behind_may_be_upgraded() -> None:
    assert findings_of(case(worker("w1", "1.33.9"))) == []


def test_a_control_plane_that_is_done_is_no_newer_kubelet() -> None:
    """During an upgrade, the kubelet on a control plane node uses the local API server."""
    assert findings_of(case(plane("cp1", NEW))) == []
    assert (
        findings_of(case(plane("cp1", NEW), plane("cp2", NEW, kubelet=OLD, cordoned=True, ready=False)))[0].level
        == WARNING
    )


@pytest.mark.parametrize(
    ("running", "target", "words", "step"),
    [
        (
            "3.5.31",
            "3.6.16-0",
            "etcd 3.5.31 must be upgraded to 3.5.32 or newer before upgrading to 3.6.16",
            "Set kube_control_plane_etcd_image_tag: 3.5.32 -> 3.6.16, one upgrade each",
        ),
        (
            "3.4.30",
            "3.6.16",
            "etcd 3.4.30 to 3.6.16 skips 1 minor version(s)",
            "Set kube_control_plane_etcd_image_tag: 3.5.x -> 3.6.16, one upgrade each",
        ),
        (
            "3.6.17",
            "3.6.16",
            "etcd 3.6.16 is older than the running version 3.6.17: the playbooks do not downgrade etcd",
            "Set kube_control_plane_etcd_image_tag to 3.6.17-0 or newer",
        ),
    ],
)
def test_fault_30_an_etcd_that_cannot_become_the_targets(running: str, target: str, words: str, step: str) -> None:
    found = fatals(findings_of(case(target=UpgradeTarget(NEW, target), etcd=etcd(PLANES, version=running))))
    assert [item.host for item in found] == list(PLANES)
    assert {(item.check, item.found, item.next_step) for item in found} == {("etcd-version", words, step)}


def test_fault_30_the_running_member_counts_and_not_the_manifest() -> None:
    members = Cluster((member("cp1", version="3.5.31"), member("cp2"), member("cp3", version="")))
    assert only(fatals(findings_of(case(etcd=members)))).host == "cp1"


def external(version: str, *, healthy: int = 3) -> dict[str, Any]:
    members = tuple(member(f"e{n}", healthy=n <= healthy, version=version) for n in range(1, 4))
    nodes = tuple(plane(name, images=images(OLD, "")) for name in PLANES)
    return {"nodes": nodes, "target": UpgradeTarget(NEW), "etcd": Cluster(members)}


def test_fault_30_an_external_etcd_that_is_too_old() -> None:
    found = fatals(findings_of(UpgradeCase(**external("3.5.23"))))
    assert [item.host for item in found] == ["e1", "e2", "e3"]
    assert found[0].found == "etcd 3.5.23 is too old for Kubernetes 1.36.3, which needs 3.5.24 or newer"
    assert "Upgrade etcd first" in found[0].next_step
    assert findings_of(UpgradeCase(**external("3.5.24"))) == []


def test_an_external_etcd_needs_a_quorum_and_loses_no_member() -> None:
    assert findings_of(UpgradeCase(**external("3.6.16", healthy=2))) == []
    found = only(findings_of(UpgradeCase(**external("3.6.16", healthy=1))))
    assert found.found == "the quorum is lost (1 of 3 voters healthy, quorum 2, tolerance 1)"


# Hosts and nodes


def test_hosts_that_are_away_and_hosts_that_are_no_nodes() -> None:
    found = findings_of(case(unreachable={"w2": "no route to host"}, missing=("w3",)))
    away, missing = found
    assert (away.level, away.host, away.check) == (FATAL, "w2", "unreachable")
    assert "no route to host" in away.found
    assert (missing.level, missing.host, missing.check) == (FATAL, "w3", "node")
    assert "quorum.kubeadm.site -i INVENTORY first" in missing.next_step


def test_a_node_that_is_not_ready_is_refused_at_whatever_version() -> None:
    for version in (OLD, NEW):
        found = only(fatals(findings_of(case(*every(version=version)[:3], worker("w1", version, ready=False)))))
        assert (found.host, found.check) == ("w1", "ready")
        assert "kubectl describe node w1" in found.next_step


def test_an_api_server_that_does_not_answer() -> None:
    found = only(findings_of(case(plane("cp2", api=""))))
    assert (found.host, found.check) == ("cp2", "api")


def test_one_control_plane_down_is_refused_with_the_arithmetic() -> None:
    found = findings_of(
        case(
            plane("cp3", api="", ready=False),
            etcd=etcd(PLANES, leader="cp1", down=["cp3"]),
            balancers=(balancer("lb1", {**UP, "cp3": False}),),
            unreachable={"cp3": "no route to host"},
        )
    )
    assert all(item.level == FATAL for item in found)
    by_check = {item.check: item for item in found}
    assert set(by_check) == {"unreachable", "etcd", "haproxy"}
    assert by_check["etcd"].host == "cp1, cp2"
    assert by_check["etcd"].found == (
        "without the member that restarts 1 of 3 voters is healthy, 2 are needed "
        "(2 of 3 voters healthy, quorum 2, tolerance 1)"
    )
    assert by_check["haproxy"].found == "its HAProxy has cp3 out of service"


def test_of_five_one_may_be_down_for_etcd() -> None:
    names = [f"cp{n}" for n in range(1, 6)]
    nodes = [plane(name) for name in names]
    found = findings_of(UpgradeCase(nodes=tuple(nodes), target=TARGET, etcd=etcd(names, down=["cp5"])))
    assert found == []
    found = findings_of(UpgradeCase(nodes=tuple(nodes), target=TARGET, etcd=etcd(names, down=["cp4", "cp5"])))
    assert "2 of 5 voters are healthy, 3 are needed" in only(found).found


# Interrupted upgrades


@pytest.mark.parametrize(
    ("unfinished", "words"),
    [
        ({"interrupted": True}, "its static pods are being changed"),
        ({"cordoned": True}, "it is out of service"),
        ({"out_of_service": ("lb1",)}, "it is out of service"),
    ],
)
def test_a_node_that_was_begun_is_only_told(unfinished: dict[str, Any], words: str) -> None:
    node = plane("cp2", ready=False, api="", **unfinished)
    found = only(findings_of(case(node, balancers=(balancer("lb1", {**UP, "cp2": False}),))))
    assert (found.level, found.host, found.check) == (WARNING, "cp2", "resume")
    assert words in found.found


def test_a_member_that_an_unfinished_run_has_stopped_does_not_refuse_the_next_run() -> None:
    """A run was interrupted while etcd was stopped. That node is finished before any other is changed."""
    node = plane("cp1", ready=False, api="", interrupted=True, cordoned=True, out_of_service=("lb1",))
    down = etcd(PLANES, leader="cp2", down=["cp1"])
    assert fatals(findings_of(case(node, etcd=down))) == []
    assert make_order(case(node).nodes, TARGET, down).first == "cp1"


def test_another_member_that_is_down_besides_it_refuses() -> None:
    node = plane("cp1", interrupted=True)
    found = only(fatals(findings_of(case(node, etcd=etcd(PLANES, down=["cp1", "cp3"])))))
    assert found.host == "cp1, cp2"
    assert "1 of 3 voters healthy, quorum 2, tolerance 1" in found.found


# etcd


def test_an_etcd_that_is_not_seen() -> None:
    found = only(findings_of(case(etcd=Cluster(()), etcd_problem="connection refused")))
    assert (found.level, found.found) == (FATAL, "cannot read the etcd members: connection refused")


def test_the_leader_is_no_reason_it_is_moved_away() -> None:
    for leader in PLANES:
        assert findings_of(case(etcd=etcd(PLANES, leader=leader))) == []


@pytest.mark.parametrize(
    ("odd", "words"),
    [
        (Member("9", "cp9", ("https://cp9:2380",), learner=True), 'a learner is joining: "cp9"'),
        (Member("9", "", ("https://cp9:2380",), learner=True), "a member was added but never started"),
    ],
)
def test_an_unfinished_change_of_members_comes_first(odd: Member, words: str) -> None:
    found = fatals(findings_of(case(etcd=Cluster((*etcd(PLANES).members, odd)))))
    assert any(words in item.found for item in found)
    assert {item.host for item in found} == {"cp1, cp2, cp3"}


# Load balancers


@pytest.mark.parametrize(
    ("load_balancer", "words"),
    [
        (balancer("lb1", problem="no such file"), "HAProxy does not respond: no such file"),
        (balancer("lb1", {"cp1": True, "cp2": True}), "its HAProxy is not configured for cp3"),
        (balancer("lb1", {**UP, "cp2": False}), "its HAProxy has cp2 out of service"),
        (balancer("lb1", {**UP, "cp9": False}), "its HAProxy has cp9 out of service"),
    ],
)
def test_load_balancers(load_balancer: LoadBalancer, words: str) -> None:
    found = only(findings_of(case(balancers=(load_balancer, balancer("lb2", UP)))))
    assert (found.level, found.host, found.check, found.found) == (FATAL, "lb1", "haproxy", words)


def test_without_load_balancers_none_is_asked() -> None:
    assert findings_of(case(balancers=())) == []


@pytest.mark.parametrize(("count", "lacking"), [(1, "one control plane node"), (2, "2 etcd members")])
def test_fewer_than_three_control_planes_have_a_gap(count: int, lacking: str) -> None:
    names = PLANES[:count]
    alone = UpgradeCase(nodes=(*map(plane, names), worker("w1")), target=TARGET, etcd=etcd(names))
    found = fatals(findings_of(alone))
    assert {item.check for item in found} == {"gap"}
    gap = only([item for item in found if item.check == "gap"])
    assert gap.found == f"with only {lacking}, the API is unavailable during the upgrade"
    assert "-e allow_downtime=true" in gap.next_step
    accepted = findings_of(replace(alone, allow_downtime=True))
    assert [(item.level, item.check) for item in accepted] == [(WARNING, "gap")]


@pytest.mark.parametrize(("count", "refused"), [(1, ["gap"]), (2, [])])
def test_two_control_planes_are_enough_with_an_external_etcd(count: int, refused: list[str]) -> None:
    cluster = UpgradeCase(
        nodes=(*map(plane, PLANES[:count]), worker("w1")),
        target=replace(TARGET, etcd=""),
        etcd=etcd(["etcd1", "etcd2", "etcd3"], version=NEW_ETCD),
    )
    assert [item.check for item in findings_of(cluster)] == refused


def test_a_worker_alone_has_no_gap() -> None:
    one = UpgradeCase(nodes=(plane("cp1", NEW), worker("w1")), target=TARGET, etcd=etcd(["cp1"], version=NEW_ETCD))
    assert findings_of(one) == []


# Pods that cannot be evicted


ROWS = [
    {"node": name, "pod": f"shop/{name}-pod", "found": "budget web allows 0", "next": "scale it"}
    for name in ("w1", "w2")
]


@pytest.mark.parametrize(("policy", "level"), [("fail", FATAL), ("wait", WARNING), ("force", WARNING)])
def test_fault_8_pods_that_are_held_are_named_where_they_matter(policy: str, level: str) -> None:
    found = only(blocked(ROWS, ["w1"], policy))
    assert found == Finding("w1", "drain", level, "shop/w1-pod: budget web allows 0", "scale it")
    assert blocked(ROWS, [], policy) == []


# Properties


@given(st.integers(0, 30), st.booleans())
def test_a_healthy_cluster_is_never_refused_in_the_middle(kill: int, stopped: bool) -> None:
    """Every state that an interrupted run can leave behind is accepted, even with a stopped etcd member."""
    run = Run({name: plane(name) for name in PLANES} | {"w1": worker("w1")})
    run.carry_out(make_order(list(run.nodes.values()), TARGET, etcd(PLANES, leader="cp1")), kill)
    down = [name for name, node in run.nodes.items() if node.is_unfinished and stopped]
    for name in down:
        run.nodes[name] = replace(run.nodes[name], ready=False, api="", interrupted=True)
    load_balancer = balancer("lb1", {name: name not in down for name in PLANES})
    left = UpgradeCase(
        nodes=tuple(run.nodes.values()), target=TARGET, etcd=etcd(PLANES, "cp2", down), balancers=(load_balancer,)
    )
    assert fatals(findings_of(left)) == []


@given(st.sets(st.sampled_from(PLANES), min_size=1), st.sampled_from(PLANES))
def test_a_member_that_is_down_by_itself_always_refuses(down: set[str], leader: str) -> None:
    found = fatals(findings_of(case(etcd=etcd(PLANES, leader=leader, down=down))))
    assert [item for item in found if item.check == "etcd" and "voters healthy, quorum 2" in item.found]
