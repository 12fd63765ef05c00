# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs upgrade on three control planes and a worker through Ansible, with test doubles for host-side modules."""

from __future__ import annotations

import copy
import json
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import component
from tests.unit.plays.rehearsal import Rehearsal, serving
from tests.unit.plays.test_wrapper_plays import wrap
from tests.unit.preflight_world import MACHINES, PLANES
from tests.unit.upgrade_world import NEW, OLD, balancer_result, cluster_result, etcd_result, host_results


def running(tmp_path: Path, version: str, **layout: bool) -> Rehearsal:
    """A healthy cluster that runs this version."""
    plays = serving(tmp_path, **layout)
    world = plays.world
    del world.hosts["w2"]
    nodes, cluster, etcd = host_results(version), cluster_result(version), etcd_result(version)
    cluster["api_versions"] = {
        f"https://{world.hosts[name]['ansible_host']}:6443": {"version": version, "error": ""} for name in PLANES
    }
    for name, told in plays.answers["node_info"].items():
        told["node"]["kubernetes"] = {**told["node"]["kubernetes"], **nodes.get(name, {}).get("kubernetes", {})}
        if name in PLANES:
            told["node"]["etcd"] = etcd
    plays.answers |= {
        "cluster_info": {"*": {"cluster": cluster}},
        "etcd_info": {"*": etcd},
        "lb_backend": {"*": balancer_result()},
        "upgrade_record": {"*": {"path": str(tmp_path / "record")}},
        "etcd_snapshot": {"*": {"path": "/var/backups/one.db", "revision": 7}},
        # These tests do not cover the steps after the nodes.
        "kubeadm": {"*": {"failed": True, "msg": "no addons"}},
    }
    return plays


@pytest.fixture
def plays(tmp_path: Path) -> Rehearsal:
    """A cluster to upgrade."""
    return running(tmp_path, OLD)


def test_at_the_target_nothing_changes(tmp_path: Path) -> None:
    plays = running(tmp_path, NEW)
    assert plays.play("upgrade", "-e", f"kube_version={NEW}") == 0, plays.output
    assert plays.order() == []


def test_a_version_that_cannot_be_reached_is_refused(plays: Rehearsal) -> None:
    assert plays.play("upgrade", "-e", "kube_version=1.99.0") != 0
    assert "Update the collection" in " ".join(plays.output.split()), plays.output
    assert plays.order() == []


def test_the_snapshot_comes_first_and_the_leader_of_etcd_last(plays: Rehearsal, tmp_path: Path) -> None:
    words = ("-e", f"kube_version={NEW}")
    assert plays.play("upgrade", *words, "--check") == 0, plays.output
    for planned in (f"Upgrade {OLD} -> {NEW}", "3 control plane nodes and 1 worker to upgrade", "etcd 2 of 3 voters"):
        assert planned in plays.output
    assert not plays.of("etcd_snapshot") + plays.of("upgrade_record")
    plays.play("upgrade", *words)
    assert [call.host for call in plays.of("etcd_snapshot")] == ["cp2"], plays.output
    begun = [call for call in plays.of("upgrade_record") if "since" in call.arguments]
    assert begun[0].host == "cp2", plays.output
    assert {call.arguments["path"] for call in begun} == {str(tmp_path / "record")}


def test_the_snapshot_of_an_external_etcd_is_taken_on_its_machine_and_recorded(tmp_path: Path) -> None:
    plays = running(tmp_path, OLD)
    world = plays.world.with_etcd().external(*MACHINES)
    members = [world.member(name, version="3.7.3") for name in MACHINES]
    plays.answers["etcd_info"]["*"]["etcd"]["members"] = members
    for name in PLANES:
        plays.answers["node_info"][name]["node"]["kubernetes"]["manifests"].pop("etcd")
    plays.play("upgrade", "-e", f"kube_version={NEW}")
    (snapshot,) = plays.of("etcd_snapshot")
    assert snapshot.host in MACHINES, plays.output
    recorded = [call.arguments for call in plays.of("upgrade_record") if call.arguments.get("step") == "snapshot"]
    assert [(call["node"], call["path"]) for call in recorded] == [(snapshot.host, str(tmp_path / "record"))]


def test_the_only_control_plane_stays_in_haproxy_because_kubeadm_needs_the_vip(plays: Rehearsal) -> None:
    for name in PLANES[1:]:
        del plays.world.hosts[name]
    cluster = plays.answers["cluster_info"]["*"]["cluster"]
    cluster["nodes"] = [node for node in cluster["nodes"] if node["name"] not in PLANES[1:]]
    del plays.answers["etcd_info"]["*"]["etcd"]["members"][1:]
    plays.play("upgrade", "-e", f"kube_version={NEW}", "-e", "allow_downtime=true")
    assert plays.of("kubeadm", "cp1")[0].arguments["action"] == "upload_all", plays.output
    assert "drained" not in [call.arguments["state"] for call in plays.of("lb_backend")]


def drained(plays: Rehearsal) -> list[tuple[str | None, str | None]]:
    """The node and the policy of each drain. The plan's dry run has no node."""
    calls = [call.arguments for call in plays.of("kube_drain") if call.arguments.get("state") != "uncordoned"]
    return [(call.get("node"), call.get("policy")) for call in calls]


@pytest.mark.parametrize(
    ("variables", "name"),
    [
        ({"drain_policy": "force"}, "drain_policy"),
        ({"drain_policy": "wait", "upgrade_drain_policy": "force"}, "upgrade_drain_policy"),
    ],
)
def test_a_drain_policy_from_the_inventory_is_shown_and_applied(
    plays: Rehearsal, variables: dict[str, str], name: str
) -> None:
    plays.variables |= {"kube_version": OLD, **variables}
    plays.answers["kubeadm"] = {"*": {}}
    assert plays.play("rolling_restart", "-e", "nodes=w1") == 0, plays.output
    assert drained(plays) == [(None, "force"), ("w1", "force")]
    assert f" {name} is force" in plays.output.partition("Cordon and drain")[0]
    done = plays.of("upgrade_record")[-1].arguments
    assert (done["event"], sorted(done["nodes"])) == ("done", [*PLANES, "w1"])


@pytest.mark.main
def test_a_whole_upgrade_ends_with_the_addons_and_the_record(plays: Rehearsal) -> None:
    before = plays.answers["cluster_info"]["*"]
    kept = [{"op": "add", "path": "/spec/template/spec/tolerations", "value": []}]
    before["cluster"]["addons"]["coredns"]["kept"] = kept
    plays.answers["cluster_info"]["*"] = [before, {"cluster": cluster_result(NEW)}]
    plays.answers["kubeadm"] = {"*": {}}
    assert plays.play("upgrade", "-e", f"kube_version={NEW}") == 0, plays.output
    assert drained(plays) == [(node, "fail") for node in (None, "cp2", "cp3", "cp1", "w1")]
    assert len([call for call in plays.of("cluster_info") if call.arguments.get("addons")]) == 1
    (patch,) = plays.of("host_config")[-1].arguments["files"]
    (config,) = plays.of("kubeadm")[-1].arguments["config"]
    assert (json.loads(patch["content"]), str(Path(patch["path"]).parent)) == (
        kept,
        config["node"]["patches"]["directory"],
    )
    assert sorted(call.host for call in plays.of("image_pins") if "unpinned" in call.arguments) == [*PLANES, "w1"]
    assert plays.of("upgrade_record")[-1].arguments["event"] == "done"


def external_etcd(tmp_path: Path, versions: dict[str, str]) -> Rehearsal:
    """etcd1 leads, and a member restarts once it has new binaries."""
    plays = running(tmp_path, OLD)
    world = plays.world.with_etcd().external(*MACHINES).etcd_runs(*MACHINES)
    plays.answers["node_info"] |= {name: {"node": {"receipts": {}, **world.nodes[name]}} for name in MACHINES}
    members = [world.member(name, version=versions[name], leader=name == "etcd1") for name in MACHINES]
    plays.answers["etcd_info"]["*"]["etcd"]["members"] = members
    for name in MACHINES:
        plays.answers["node_info"][name]["node"]["etcd"] = {"etcd": {"members": members}}
    plays.answers["host_config"] |= {name: {"stale_units": ["etcd.service"], "steps": []} for name in MACHINES}
    return plays


def test_an_external_etcd_is_upgraded_with_the_leader_last(tmp_path: Path) -> None:
    plays = external_etcd(tmp_path, {"etcd1": "3.6.0", "etcd2": component(NEW, "etcd"), "etcd3": "3.6.0"})
    plays.play("upgrade_etcd", "-e", f"kube_version={NEW}")
    assert [call.host for call in plays.of("etcd_snapshot")] == ["etcd3"], plays.output
    steps = [(call.host, call.module) for call in plays.calls if call.module in ("etcd_gate", "bundle_files")]
    assert set(steps[:2]) == {("etcd1", "bundle_files"), ("etcd3", "bundle_files")}, "the bundle is checked first"
    assert list(dict.fromkeys(steps[2:])) == [
        *(("etcd3", "etcd_gate"), ("etcd3", "bundle_files")),
        *(("etcd1", "etcd_gate"), ("etcd1", "bundle_files")),
    ], plays.output
    assert {call.host for call in plays.of("etcd_maintenance")} == {"etcd1", "etcd3"}, "etcd2 is up to date"
    assert [call.host for call in plays.of("stale_units")] == ["etcd3", "etcd1"]
    assert not plays.of("kube_drain")


def test_an_etcd_canary_needs_only_the_etcd_machines(tmp_path: Path) -> None:
    plays = external_etcd(tmp_path, dict.fromkeys(MACHINES, "3.6.0"))
    plays.play("upgrade_etcd", "--limit", "etcd", "-e", f"kube_version={NEW} nodes=!etcd2 roll_until=etcd3")
    assert [call.host for call in plays.of("stale_units")] == ["etcd3"], plays.output
    assert "Not in this run (roll_until): etcd1" in plays.output


def test_containerd_is_upgraded_only_on_outdated_nodes(plays: Rehearsal) -> None:
    plays.variables["kube_version"] = OLD
    plays.answers["bundle_files"] = {"*": {"installed": ["containerd"]}}
    for name, answer in plays.answers["node_info"].items():
        answer["node"]["kubernetes"]["containerd_version"] = "2.3.7" if name == "w1" else component(OLD, "containerd")
    assert plays.play("upgrade_containerd") == 0, plays.output
    assert drained(plays) == [(None, "fail"), ("w1", "fail")]
    assert [call.host for call in plays.of("bundle_files")] == ["w1", "w1"], "one check of the bundle, one install"
    assert not plays.of("kubeadm")


def test_containerd_1_7_is_upgraded_through_the_long_term_release(plays: Rehearsal) -> None:
    plays.variables["kube_version"] = OLD
    plays.answers["bundle_files"] = {"*": {"installed": ["containerd"]}}
    for name, answer in plays.answers["node_info"].items():
        answer["node"]["kubernetes"]["containerd_version"] = "1.7.24" if name == "w1" else component(OLD, "containerd")
    assert plays.play("upgrade_containerd") != 0, plays.output
    assert "kube_containerd_version=2.3.7" in plays.output
    assert not plays.of("bundle_files")
    assert plays.play("upgrade_containerd", "-e", "kube_bundle_containerd_version=2.3.7") == 0, plays.output
    assert [call.host for call in plays.of("bundle_files")] == ["w1", "w1"]
    assert plays.of("bundle_files")[0].arguments["versions"]["containerd"] == "2.3.7"


@pytest.mark.parametrize("is_typed", [True, False])
def test_only_a_typed_version_rolls_runc_back(plays: Rehearsal, is_typed: bool) -> None:
    plays.variables |= {"kube_version": OLD, "kube_runc_version": "1.5.3"}
    plays.answers["bundle_files"] = {"*": {"installed": ["runc"]}}
    for name, answer in plays.answers["node_info"].items():
        versions = {"containerd_version": component(OLD, "containerd"), "runc_version": "1.5.3"}
        answer["node"]["kubernetes"] |= versions | ({"runc_version": "1.5.4"} if name == "w1" else {})
    assert plays.play("upgrade_containerd", *(("-e", "kube_runc_version=1.5.3") if is_typed else ())) == 0, plays.output
    assert {call.host for call in plays.of("bundle_files")} == ({"w1"} if is_typed else set())


def test_an_unsupported_addon_stops_the_upgrade_before_any_change(plays: Rehearsal) -> None:
    supported = {"oldest": "1.31.0", "tested": "", "newest": OLD.rpartition(".")[0]}
    plays.answers["addon_gate"] = {"*": {"installed": [{"name": "rook-ceph", "version": "1", "kubernetes": supported}]}}
    assert plays.play("upgrade", "-e", f"kube_version={NEW}") != 0
    assert "-e upgrade_allow_unsupported_addons=true" in " ".join(plays.output.split()), plays.output
    assert plays.order() == []
    accepted = ("-e", f"kube_version={NEW}", "-e", "upgrade_allow_unsupported_addons=true")
    assert plays.play("upgrade", *accepted, "--check") == 0, plays.output
    assert "rook-ceph 1 supports Kubernetes up to" in " ".join(plays.output.split())


def test_each_drain_waits_for_the_gates_and_a_closed_one_stops_the_run(tmp_path: Path) -> None:
    plays = running(tmp_path, NEW)
    plays.answers["kubeadm"] = {"*": {}}
    plays.answers["addon_gate"] = {"*": [{"gated": ["velero"]}, {}, {"failed": True, "msg": "It is not safe"}]}
    assert plays.play("rolling_restart", "-e", f"kube_version={NEW}", "-e", "nodes=cp2,w1") != 0
    calls = [
        (call.module, call.arguments.get("node") or call.arguments["nodes"])
        for call in plays.calls
        if (call.module, call.arguments.get("state")) in (("addon_gate", None), ("kube_drain", "drained"))
    ]
    assert calls == [("addon_gate", ["cp2"]), ("kube_drain", "cp2"), ("addon_gate", ["w1"])], plays.output


def test_a_restart_keeps_an_etcd_that_is_older_than_the_pin(plays: Rehearsal) -> None:
    plays.variables["kube_version"] = OLD
    plays.answers["cluster_info"]["*"]["cluster"]["cluster_configuration"] = {
        "etcd": {"local": {"imageTag": "3.6.5-0"}}
    }
    for name in PLANES:
        plays.answers["node_info"][name]["node"]["kubernetes"]["manifests"]["etcd"] = "registry.k8s.io/etcd:3.6.5-0"
    for member in plays.answers["etcd_info"]["*"]["etcd"]["members"]:
        member["version"] = "3.6.5"
    plays.play("rolling_restart", "-e", "nodes=cp2")
    documents = [document for call in plays.of("static_pods") for document in call.arguments["config"]]
    assert [one["etcd"]["local"]["imageTag"] for one in documents if "etcd" in one] == ["3.6.5-0"] * 3, plays.output


def test_an_unreachable_load_balancer_is_reported_by_the_plan(plays: Rehearsal) -> None:
    plays.variables["kube_version"] = OLD
    for module in ("node_info", "lb_backend"):
        plays.answers[module]["lb1"] = {"unreachable": True, "msg": "No route to host"}
    assert plays.play("rolling_restart") != 0
    assert "lb1: it does not respond: No route to host" in plays.output
    assert "FATAL lb2" not in plays.output
    assert plays.output.count("lb1: it does not respond") == 1
    assert plays.order() == []


def test_a_second_rolling_playbook_in_one_run_follows_only_its_own_plan(plays: Rehearsal) -> None:
    """The first one restarts w1. The second one restarts cp2, and only returns cp3 to service."""
    plays.variables["kube_version"] = OLD
    plays.answers["kubeadm"] = {"*": {}}
    healthy = plays.answers["cluster_info"]["*"]
    interrupted = copy.deepcopy(healthy)
    next(node for node in interrupted["cluster"]["nodes"] if node["name"] == "cp3")["cordoned"] = True
    plays.answers["cluster_info"]["*"] = [healthy, interrupted]
    imports = [{"import_playbook": "rolling_restart.yml", "vars": {"nodes": name}} for name in ("w1", "cp2")]
    assert plays.play(wrap(plays, *imports)) == 0, plays.output
    calls = [call.arguments for call in plays.of("kube_drain") if "node" in call.arguments]
    assert [f"{call['state']} {call['node']}" for call in calls] == [
        *("drained w1", "uncordoned w1"),
        *("uncordoned cp3", "drained cp2", "uncordoned cp2"),
    ]
    waits = {call.host: call.arguments.get("stable_seconds") for call in plays.of("node_settled")}
    assert waits == {"w1": 5, "cp2": None}, "a control plane gets the module's longer default"


def test_an_external_etcd_is_queried_from_another_machine_if_its_first_one_is_down(plays: Rehearsal) -> None:
    plays.variables["kube_version"] = OLD
    world = plays.world.with_etcd().external(*MACHINES).etcd_runs(*MACHINES)
    plays.answers["node_info"] |= {name: {"node": {"receipts": {}, **world.nodes[name]}} for name in MACHINES}
    plays.answers["etcd_info"]["*"]["etcd"]["members"] = [world.member(name, version="3.7.3") for name in MACHINES]
    plays.answers["etcd_gate"] = {"*": {"failed": True, "msg": "This test ends here"}}
    for module in ("node_info", "etcd_info", "etcd_gate"):
        plays.answers[module]["etcd1"] = {"unreachable": True, "msg": "No route to host"}
    plays.play("rolling_restart", "-e", "nodes=cp2")
    assert (plays.of("etcd_info")[0].host, plays.of("etcd_gate")[0].host) == ("etcd2", "etcd2"), plays.output


def test_a_canary_run_reads_the_versions_for_its_record_although_it_skips_verify(plays: Rehearsal) -> None:
    plays.answers["kubeadm"] = {"*": {}}
    assert plays.play("upgrade", "-e", f"kube_version={NEW} roll_until=cp2") == 0, plays.output
    *_, last_node, done = (index for index, call in enumerate(plays.calls) if call.module == "upgrade_record")
    closing = plays.calls[last_node + 1 : done]
    assert {call.module for call in closing} == {"node_info"}
    assert sorted(call.host for call in closing) == sorted(plays.calls[done].arguments["nodes"])
