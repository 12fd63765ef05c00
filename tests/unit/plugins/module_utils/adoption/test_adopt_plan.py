# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of an adoption and of its rollback, and the text that describes it."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import plan as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import report
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.foreign import OWN_FLAG
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import DEFAULT_VERSION, supported
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.adoption import inventory_file
from tests.unit.hand_built import API, HandBuiltNode, described, request


def nodes(plane_state: str = "foreign", worker_state: str = "foreign") -> tuple[HandBuiltNode, HandBuiltNode]:
    plane, worker = HandBuiltNode("cp1"), HandBuiltNode("w1")
    plane.top["state"], worker.top["state"] = plane_state, worker_state
    return plane, worker


def store(plane: HandBuiltNode, endpoint: str = "10.0.0.21:6443") -> None:
    flags = {"extraArgs": [{"name": OWN_FLAG, "value": "3s"}]}
    plane.plane["stored_now"] = {
        "ClusterConfiguration": json.dumps({"apiServer": flags, "controlPlaneEndpoint": endpoint})
    }


def refusals(given: Any) -> str:
    return "\n".join(f"{one.host}: {one.found}" for one in subject.plan_adoption(given).refusals)


def test_a_list_of_hosts_is_enough_and_workers_go_first() -> None:
    given = request(*nodes())
    plan = subject.plan_adoption(given)
    assert (plan.action, plan.refusals, plan.pending) == ("adopt", [], ["w1", "cp1"])
    assert {"kube_control_plane", "kube_node", "kube_vip"} <= set(plan.missing)
    children = subject.inventory_of(given, {"w1": "w1.example.com"})["all"]["children"]
    assert children["kube_node"]["hosts"] == {"w1": {"ansible_host": "w1.example.com", "kube_node_ip": "10.0.0.41"}}
    assert subject.plan_adoption(described(given)).missing == []


@pytest.mark.parametrize(
    ("states", "pending"),
    [
        (("started", "taken"), ["cp1"]),
        (("taken", "taken"), []),
        (("taken", "adopted"), []),
        (("started", "foreign"), ["w1", "cp1"]),
    ],
)
def test_an_interrupted_adoption_resumes(states: tuple[str, str], pending: list[str]) -> None:
    plane, worker = nodes(*states)
    store(plane)
    plan = subject.plan_adoption(described(request(plane, worker)))
    assert (plan.action, plan.refusals, plan.pending) == ("adopt", [], pending)


@pytest.mark.parametrize("states", [("adopted", "adopted"), ("adopted", "managed"), ("managed", "managed")])
def test_a_finished_adoption_does_nothing(states: tuple[str, str]) -> None:
    plane, worker = nodes(*states)
    store(plane, "10.0.0.100:8443")
    assert subject.plan_adoption(request(plane, worker)) == subject.AdoptionPlan("nothing")


def test_check_mode_gets_no_group_that_changes_a_host() -> None:
    given = described(request(*nodes()))
    plan = subject.operation_plan(given, subject.plan_adoption(given))
    checked = ["kube_adopt_locked", "kube_adopt_checked"]
    assert [(member["name"], member["groups"]) for member in plan.members(check_mode=True)] == [
        ("w1", ["kube_node", *checked]),
        ("cp1", ["kube_control_plane", *checked]),
    ]
    assert [member["name"] for member in plan.members() if "kube_adopt_pending" in member["groups"]] == ["w1", "cp1"]


def test_the_inventory_must_have_the_nodes_under_their_names() -> None:
    plane, worker = nodes()
    assert "the node w1 (10.0.0.41) is not in the inventory" in refusals(request(plane))
    assert "no host is a kubeadm control plane node" in refusals(request(worker))
    assert refusals(request(plane, unread={"w1": "timeout"})) == "w1: it could not be read: timeout"
    assert "other: it is the node w1" in refusals(
        subject.AdoptionRequest({"cp1": plane.survey(), "other": worker.survey()})
    )
    assert "cp1: it is in the group kube_node" in refusals(request(plane, worker, groups={"kube_node": ["cp1"]}))
    assert "kube_lb is not empty" in refusals(request(plane, worker, groups={"kube_lb": ["cp1"]}))


def test_unhealthy_and_half_upgraded_clusters_are_refused() -> None:
    plane, worker = nodes()
    plane.nodes["w1"]["ready"], worker.versions["kubelet"] = False, "1.35.4"
    assert "w1: the node is not Ready" in refusals(request(plane, worker))
    assert "w1: it has kubelet 1.35.4, but the cluster runs 1.36.3" in refusals(request(plane, worker))
    plane.top["problem"] = "no API server answers"
    assert "no API server answers" in refusals(request(plane, worker))
    assert "no API server answers" in refusals(request(plane, worker, rollback=True))


def test_a_flag_on_only_one_control_plane_is_refused() -> None:
    (first, worker), second = nodes(), HandBuiltNode("cp2")
    first.nodes["cp2"] = {"ready": True, "address": "10.0.0.22", "is_tainted": False}
    for plane in (first, second):
        plane.cluster["controlPlaneEndpoint"] = "10.0.0.100:6443"
    assert refusals(request(first, second, worker)) == ""
    second.add_flags(API, "--event-ttl=2h")
    assert "cp2: it needs another kube_control_plane_api_server_args" in refusals(request(first, second, worker))


@pytest.mark.parametrize(
    ("variables", "is_refused"),
    [
        ({"kube_api_port": "6443", "kube_proxy": "true"}, False),
        ({"kube_control_plane_api_server_args": {"event-ttl": "2h", "v": 2}}, False),
        ({"kube_control_plane_api_server_args": {"v": 2}}, True),
        ({"kube_control_plane_api_server_args": "text"}, True),
        ({"kube_control_plane_encryption_at_rest": True}, True),
        ({"kube_cni": "flannel"}, True),
    ],
)
def test_the_inventory_may_add_settings_but_not_drop_them(variables: dict[str, Any], is_refused: bool) -> None:
    plane, worker = nodes()
    plane.add_flags(API, "--event-ttl=2h")
    assert ("does not describe the cluster" in refusals(request(plane, worker, given={"cp1": variables}))) == is_refused


def test_a_rollback_is_possible_until_something_irreversible_happens() -> None:
    plane, worker = nodes("adopted", "adopted")
    store(plane)
    before = described(request(plane, worker, rollback=True))
    assert subject.plan_adoption(before) == subject.AdoptionPlan("rollback", [], ["w1", "cp1"])
    assert "does not describe the cluster" in refusals(request(plane, worker, rollback=True))
    store(plane, "10.0.0.100:8443")
    plane.add_flags(API, "--encryption-provider-config=/a")
    plane.top["versions"], worker.top["state"] = {**plane.versions, "kubelet": "1.37.3"}, "managed"
    found = refusals(replace(before, surveys=request(plane, worker).surveys))
    for words in ("is now 10.0.0.100:8443", "encryption at rest", "kubelet was 1.36.3", "w1: it has no saved files"):
        assert words in found


def test_an_interrupted_rollback_resumes() -> None:
    assert subject.plan_adoption(described(request(*nodes("started"), rollback=True))).pending == ["cp1"]
    assert subject.plan_adoption(request(*nodes(), rollback=True)).action == "nothing"


def test_the_path_is_highly_available_first_then_current() -> None:
    text = "\n".join(report.path_lines(request(*nodes()), ["hosts"]))
    order = [
        "kubeadm.adopt -i hosts",
        "change_endpoint",
        "add_nodes",
        "rolling_restart",
        f"kube_version={DEFAULT_VERSION}",
    ]
    assert sorted(order, key=text.index) == order


def test_an_old_release_gets_kubeadms_commands() -> None:
    plane, worker = nodes()
    plane.container(API)["image"] = "registry.k8s.io/kube-apiserver:v1.29.3"
    given = request(plane, worker)
    assert "Kubernetes 1.29.3 is not supported" in refusals(given)
    text = "\n".join(report.kubeadm_lines(given))
    assert f"to {supported()[0]} first, through each minor version: 1.30, 1.31" in text
    assert "kubeadm upgrade apply" in text
    assert list(report.kubeadm_lines(request(*nodes()))) == []


def test_a_value_from_a_node_is_never_a_template() -> None:
    assert "a: !unsafe '{{ b }}'" in inventory_file.render({"a": "{{ b }}"})
    assert yaml.safe_load(inventory_file.render({"a": "off", "b": "1.30"})) == {"a": "off", "b": "1.30"}


def test_the_inventory_file_is_written_once_and_never_replaced(tmp_path: Path) -> None:
    hosts = tmp_path / "hosts"
    hosts.touch()
    path = inventory_file.location([str(hosts)])
    assert path == inventory_file.location([str(tmp_path)]) == tmp_path / "adopted.yml"
    assert inventory_file.with_file([str(hosts)], path) == [str(path), str(hosts)]
    assert inventory_file.with_file([str(tmp_path)], path) == [str(tmp_path)]
    assert [inventory_file.write(path, "a", ["kube_vip"]) for _run in range(2)] == [True, False]
    with pytest.raises(RefusedError, match="lacks kube_vip"):
        inventory_file.write(path, "b", ["kube_vip"])


def test_newer_packages_are_never_downgraded() -> None:
    plane, worker = nodes()
    worker.versions |= {"kubelet": "1.36.4", "kubeadm": "1.36.4"}
    (refusal,) = subject.plan_adoption(request(plane, worker)).refusals
    assert "kubeadm upgrade apply v1.36.4" in refusal.next_step


@pytest.mark.parametrize(
    ("listed", "node_ip"), [("10.9.0.1,10.0.0.21", "10.0.0.21"), ("10.0.0.21,fd00::21,fd00::9", "10.0.0.21,fd00::21")]
)
def test_a_node_keeps_one_address_of_each_family(listed: str, node_ip: str) -> None:
    plane, worker = nodes()
    plane.nodes["cp1"]["address"] = listed
    assert subject.host_variables(request(plane, worker), "cp1")["kube_node_ip"] == node_ip
    assert refusals(request(plane, worker)) == ""


@pytest.mark.parametrize(("resolved", "needs_vip"), [("10.0.0.21", True), ("10.0.0.100", False)])
def test_the_path_has_a_vip_if_the_name_leads_to_a_control_plane(resolved: str, needs_vip: bool) -> None:
    plane, worker = nodes()
    plane.cluster["controlPlaneEndpoint"], plane.plane["endpoint_addresses"] = "k8scp:6443", [resolved]
    assert ("change_endpoint" in "\n".join(report.path_lines(request(plane, worker), ["hosts"]))) == needs_vip
