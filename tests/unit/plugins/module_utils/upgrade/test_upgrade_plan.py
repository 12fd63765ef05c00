# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The upgrade plan, built from the module results."""

from __future__ import annotations

import json
from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.kubeadm_checks import outdated_addons
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.operations import RollingRestart
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.plan import nodes_to_upgrade, old_images
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import Inspection
from tests.unit.upgrade_world import NEW, NEW_ETCD, OLD, OLD_ETCD, PLANES, inspection, planned

ROW = {"node": "w1", "pod": "shop/web", "found": "budget web allows 0", "next": "scale it"}


def checks(outcome: OperationPlan) -> set[str]:
    return {item.check for item in outcome.findings if item.level == FATAL}


def renamed(given: Inspection) -> Inspection:
    """The inventory has the wrong name for w1."""
    given.hosts["w1"]["node"]["kubernetes"]["node_name"] = "w7"
    return given


def test_a_cluster_that_is_well_is_planned() -> None:
    outcome = planned(inspection())
    assert outcome.findings == []
    assert not outcome.is_refused
    plan = outcome.values
    assert json.loads(json.dumps(plan)) == plan, "plain values only"
    assert plan["control_planes"] == ["cp2", "cp3", "cp1"], "cp1 leads etcd"
    assert (plan["workers"], plan["first"], plan["todo"]) == (["w1"], "cp2", ["cp2", "cp3", "cp1", "w1"])
    assert (plan["target"], plan["etcd_target"], plan["running"]) == (NEW, NEW_ETCD, [OLD])
    groups = [(member["name"], *member["groups"][:3]) for member in outcome.members()]
    assert groups[0] == ("cp2", "kube_roll", "kube_upgrade_stage", "kube_upgrade_control_plane")
    assert groups[-1] == ("w1", "kube_roll", "kube_upgrade_stage", "kube_upgrade_worker")
    assert [name for name, *_groups in groups] == plan["todo"]
    assert plan["addons"] == ["coredns", "kube-proxy"]
    assert plan["before"]["cp1"]["etcd"] == f"registry.k8s.io/etcd:{OLD_ETCD}-0"
    assert plan["before"]["w1"] == {"kubelet": OLD}
    assert set(plan["steps"][0]) == {"node", "does", "before", "after", "left"}


def test_at_the_target_nothing_is_left_and_no_gate_speaks() -> None:
    outcome = planned(renamed(inspection(NEW, blocked_pods=[ROW])))
    assert (outcome.findings, outcome.values["todo"], outcome.values["addons"]) == ([], [], [])
    assert outcome.members() == []


def test_the_snapshot_is_taken_by_a_member_that_does_not_lead() -> None:
    groups = planned(inspection()).groups
    assert (groups["kube_upgrade_snapshot"], groups["kube_upgrade_addons"]) == (["cp2"], ["cp1"])


def test_images_of_the_old_version_are_not_needed_afterwards() -> None:
    images = planned(inspection()).values["old_images"]
    assert f"registry.k8s.io/kube-apiserver:v{OLD}" in images["control_plane"]
    assert f"registry.k8s.io/kube-apiserver:v{OLD}" not in images["worker"]
    assert f"registry.k8s.io/kube-proxy:v{OLD}" in images["worker"]
    assert not [image for image in images["control_plane"] if NEW in image]
    assert old_images(["1.2.3"], NEW, "worker", "registry.k8s.io") == [], "it is in no table"


def test_addons_alone_are_something_to_do() -> None:
    given = inspection(NEW)
    given.api["cluster"]["addons"]["coredns"]["image"] = "registry.k8s.io/coredns/coredns:v1.13.1"
    outcome = planned(given)
    assert (outcome.values["todo"], outcome.values["addons"]) == ([], ["coredns"])


@pytest.mark.parametrize(
    ("addons", "outdated"),
    [
        (None, ()),
        ({}, ()),
        ({"coredns": None, "kube-proxy": None}, ()),
        ({"kube-proxy": {"image": f"a/kube-proxy:v{OLD}"}, "coredns": {"image": "a/coredns:v1.14.2"}}, ("kube-proxy",)),
        ({"kube-proxy": {"image": None}}, ("kube-proxy",)),
        ({"flannel": {"image": "a/flannel:v0"}}, ()),
    ],
)
def test_addons_that_are_not_at_the_version(addons: Any, outdated: tuple[str, ...]) -> None:
    assert outdated_addons({"addons": addons}, NEW) == outdated


def test_a_canary_leaves_the_addons() -> None:
    outcome = planned(inspection(), until="cp2")
    assert (outcome.values["todo"], outcome.values["addons"]) == (["cp2"], [])
    assert "Not in this run (roll_until): cp1, cp3, w1" in outcome.text()


def test_nodes_never_lets_a_worker_overtake_a_control_plane() -> None:
    canary = planned(inspection(), nodes=("cp3",))
    assert (canary.findings, canary.values["todo"], canary.values["addons"]) == ([], ["cp3"], [])
    assert canary.values["later"] == ["cp2", "cp1", "w1"]
    (finding,) = planned(inspection(), nodes=("cp3", "w1")).findings
    assert (finding.level, finding.host, finding.check) == (FATAL, "cp1, cp2", "skew")
    assert finding.next_step == "Upgrade the control plane nodes first: -e nodes=cp1,cp2"
    given = inspection(NEW)
    given.api["cluster"]["nodes"][-1]["kubelet_version"] = OLD
    last = planned(given, nodes=("w1",))
    assert (last.findings, last.values["todo"], last.values["later"]) == ([], ["w1"], [])


def test_a_half_upgraded_node_is_finished_even_if_it_is_not_selected() -> None:
    given = inspection()
    given.api["cluster"]["nodes"][0]["cordoned"] = True
    assert planned(given, nodes=("cp3",)).values["control_planes"] == ["cp1", "cp3"]


def test_a_restart_returns_a_node_that_is_not_selected_without_changing_it() -> None:
    given = inspection(NEW)
    given.api["cluster"]["nodes"][-1]["cordoned"] = True
    plan = planned(given, RollingRestart(NEW), nodes=("!w1", "!cp1")).values
    assert [plan[key] for key in ("finishing", "control_planes", "done", "later")] == [
        ["w1"],
        ["cp2", "cp3"],
        ["cp1"],
        [],
    ]


def test_until_somebody_unknown_is_refused() -> None:
    outcome = planned(inspection(), until="cp9")
    assert checks(outcome) == {"until"}
    assert "Use one of cp1, cp2, cp3, w1" in outcome.findings[0].next_step


# Interpreting module results


def test_a_marker_an_annotation_and_a_drained_server_are_an_unfinished_run() -> None:
    for change in ("marker", "cordoned", "drain", "maint"):
        given = inspection()
        if change == "marker":
            given.hosts["cp3"]["node"]["kubernetes"]["marker"] = {"action": "upgrade", "started": 1}
        elif change == "cordoned":
            next(node for node in given.api["cluster"]["nodes"] if node["name"] == "cp3")["cordoned"] = True
        else:
            given.balancers["lb2"]["servers"]["cp3"].update(admin=change, up=change == "drain")
        outcome = planned(given)
        assert not outcome.is_refused, change
        assert [(item.host, item.check) for item in outcome.findings] == [("cp3", "resume")]
        assert outcome.values["first"] == "cp3"


def test_the_marker_of_something_else_and_somebody_elses_cordon_are_none() -> None:
    given = inspection()
    given.hosts["cp3"]["node"]["kubernetes"]["marker"] = {"action": "join", "started": 1}
    given.api["cluster"]["nodes"][0]["unschedulable"] = True
    assert not any(node.is_unfinished for node in nodes_to_upgrade(given.snapshot()))


def test_a_server_whose_check_fails_is_no_unfinished_run() -> None:
    given = inspection()
    given.balancers["lb1"]["servers"]["cp3"]["up"] = False
    assert checks(planned(given)) == {"haproxy"}


@pytest.mark.parametrize(
    ("seen", "words"),
    [
        ({"answered": False, "servers": {}, "found": "No such file"}, "No such file"),
        ({"unreachable": True, "msg": "no route"}, "no route"),
        ({}, "it was not queried"),
    ],
)
def test_a_load_balancer_that_tells_nothing(seen: dict[str, Any], words: str) -> None:
    given = inspection()
    outcome = planned(replace(given, balancers={**given.balancers, "lb1": seen}))
    assert [item.found for item in outcome.findings] == [f"HAProxy does not respond: {words}"]


@pytest.mark.parametrize(
    ("etcd", "words"),
    [
        ({"failed": True, "msg": "x509: unknown"}, "x509: unknown"),
        ({}, "no member responded"),
        ({"etcd": {}}, "no member"),
    ],
)
def test_an_etcd_that_was_not_seen(etcd: dict[str, Any], words: str) -> None:
    outcome = planned(inspection(etcd=etcd))
    assert checks(outcome) == {"etcd"}
    assert words in outcome.findings[0].found


def test_a_host_that_is_away_and_one_that_is_no_node() -> None:
    given = inspection()
    given.api["cluster"]["nodes"] = [node for node in given.api["cluster"]["nodes"] if node["name"] != "w1"]
    outcome = planned(given)
    assert [(item.host, item.check) for item in outcome.findings] == [("w1", "node")]
    outcome = planned(replace(given, hosts={**given.hosts, "w1": {"unreachable": True, "msg": "no route"}}))
    assert [(item.host, item.check) for item in outcome.findings] == [("w1", "unreachable")]


def test_a_node_that_is_not_in_the_inventory_is_left_alone() -> None:
    given = inspection()
    given.api["cluster"]["nodes"].append({"name": "other", "ready": False, "kubelet_version": "1.20.0"})
    outcome = planned(given)
    (finding,) = outcome.findings
    assert (finding.host, finding.level) == ("other", "warning")
    assert "can stall the rollout of kube-proxy" in finding.found
    assert "other" not in outcome.values["todo"]


def test_external_etcd_is_only_judged() -> None:
    outcome = planned(inspection(roles={**dict.fromkeys(PLANES, ("control_plane",)), "w1": ("worker",)}))
    assert outcome.values["etcd_target"] == ""
    assert not [step for step in outcome.values["steps"] if "etcd" in step["does"]]


def test_pods_that_are_held_count_only_on_nodes_of_this_run() -> None:
    assert checks(planned(inspection(blocked_pods=[ROW]))) == {"drain"}
    assert checks(planned(inspection(blocked_pods=[ROW]), until="cp2")) == set()
    assert checks(planned(inspection(blocked_pods=[ROW]), drain_policy="wait")) == set()


def test_findings_of_the_hosts_are_in_the_same_report() -> None:
    outcome = planned(renamed(inspection(blocked_pods=[{**ROW, "node": "cp1"}])))
    assert outcome.is_refused
    assert [(item.host, item.check) for item in outcome.findings] == [("cp1", "drain"), ("w1", "identity")]


def test_the_plan_for_a_person() -> None:
    text = planned(inspection()).text(160)
    assert text.splitlines()[0] == (
        f"Upgrade {OLD} -> {NEW}, etcd {NEW_ETCD}: 3 control plane nodes and 1 worker to upgrade, "
        "0 done, 0 to return to service, 0 later."
    )
    first = next(line for line in text.splitlines() if line.startswith("cp2"))
    assert first.split("  ")[-1].strip() == "2 of 3 API servers"
    assert "etcd 2 of 3 voters, 0 can fail" in text
    assert planned(inspection(NEW)).text().count("\n") == 0


def test_settings_are_taken_to_the_nodes_that_are_named_and_to_no_other() -> None:
    outcome = planned(inspection(NEW), RollingRestart(NEW, ("cp2", "w1")))
    assert not outcome.is_refused, outcome.findings
    assert (outcome.values["control_planes"], outcome.values["workers"]) == (["cp2"], ["w1"])
    assert outcome.values["done"] == ["cp1", "cp3"]
    assert "apply the inventory's settings" in outcome.text()
    assert not any(step["before"] or step["after"] for step in outcome.values["steps"])


def test_without_a_node_to_restart_nothing_is_done() -> None:
    assert planned(inspection(NEW), RollingRestart(NEW, ())).values["todo"] == []


def test_a_restart_for_settings_never_changes_a_version() -> None:
    found = planned(inspection(OLD), RollingRestart(NEW, ("cp1",))).findings
    assert any("it runs 1.35.4, but kube_version is 1.36.3" in item.found for item in found)


def test_a_restart_of_somebody_unknown_is_refused() -> None:
    found = planned(inspection(NEW), RollingRestart(NEW, ("node10",))).findings
    assert any('"node10" is not a node' in item.found for item in found)


def test_a_restart_never_calls_itself_an_upgrade() -> None:
    given = inspection(NEW, roles={"cp1": ("control_plane", "etcd"), "w1": ("worker",)})
    given.api["cluster"]["nodes"][-1]["cordoned"] = True
    outcome = planned(given, RollingRestart(NEW, ("cp1",)))
    assert {item.check for item in outcome.findings} >= {"gap", "resume"}
    assert "upgrade" not in f"{outcome.text()} {outcome.findings}".lower()


def test_an_api_that_is_down_refuses_the_run() -> None:
    outcome = planned(inspection(api={"failed": True, "msg": "no endpoint answered"}))
    assert [item.found for item in outcome.findings] == ["cannot read the cluster: no endpoint answered"]
    assert outcome.is_refused


def test_every_node_gets_its_role() -> None:
    inputs = planned(inspection()).inputs
    assert inputs["cp1"] == {"role": "control_plane", "changes": True}
    assert inputs["w1"] == {"role": "worker", "changes": True}
