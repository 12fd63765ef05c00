# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""upgrade_plan in a playbook. It reads registered results from variables, so no host is needed."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade import host_checks
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.node_checks import check_hosts
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.operations import KubernetesUpgrade
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import Inspection
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.legacy import upgrade_plan as subject
from tests.unit.plan_play import play_plan
from tests.unit.upgrade_world import NEW, OLD, PLANES, balancer_result, cluster_result, etcd_result, host_results

BALANCERS = ("lb1", "lb2")


class World:
    """The results that earlier tasks have registered."""

    def __init__(self, version: str = OLD) -> None:
        self.facts: dict[str, Any] = {name: {"node": node} for name, node in host_results(version).items()}
        self.facts |= {name: {"node": {}} for name in BALANCERS}
        self.seen = {name: balancer_result() for name in BALANCERS}
        self.arguments: dict[str, Any] = {
            "version": NEW,
            "control_planes": list(PLANES),
            "workers": ["w1"],
            "balancers": list(BALANCERS),
            "addresses": {name: f"https://{name}:6443" for name in PLANES},
            "cluster": {"changed": False, "cluster": cluster_result(version)},
            "etcd": etcd_result(version),
        }

    def play(self, folder: Path, *words: str) -> tuple[int, str, dict[str, Any]]:
        """Return the exit code, the output and the registered result."""
        hosts: dict[str, Any] = {name: {"__kube_preflight_node": facts} for name, facts in self.facts.items()}
        for name, seen in self.seen.items():
            hosts[name]["__kube_lb_seen"] = seen
        return play_plan(folder, "upgrade_plan", self.arguments, hosts, *words)


@pytest.mark.slow
@pytest.mark.parametrize("words", [[], ["--check"]])
def test_the_plan_of_a_cluster_that_is_well(tmp_path: Path, words: list[str]) -> None:
    _code, printed, result = World().play(tmp_path, *words)
    assert result.get("failed", False) is False, printed
    assert (result["changed"], result["findings"]) == (False, [])
    assert result["plan"]["todo"] == ["cp2", "cp3", "cp1", "w1"]
    assert result["plan"]["running"] == [OLD]
    assert result["plan"]["members"][0] == {
        "name": "cp2",
        "groups": ["kube_upgrade_stage", "kube_upgrade_control_plane"],
    }
    inputs = {"role": "control_plane", "balancers": list(BALANCERS), "drain_on": list(BALANCERS)}
    assert [member["inputs"] for member in result["members"][:1]] == ([] if words else [inputs])
    assert result["plan"]["helpers"] == [{"name": "cp1", "groups": ["kube_upgrade_addons"]}]
    assert "Preflight of 6 hosts: 0 fatal, 0 warnings" in printed
    assert f"Upgrade {OLD} -> {NEW}" in printed
    assert "2 of 3 API servers" in printed


@pytest.mark.slow
def test_every_fatal_finding_is_in_the_message_and_the_plan_is_told_all_the_same(tmp_path: Path) -> None:
    world = World()
    world.facts["w1"] = {"unreachable": True, "msg": "no route to host"}
    world.seen["lb2"] = {"answered": False, "servers": {}, "found": "No such file"}
    world.arguments["cluster"]["cluster"]["api_versions"]["https://cp3:6443"]["version"] = ""
    _code, printed, result = world.play(tmp_path)
    assert result["failed"] is True
    for words in ("w1: it does not respond: no route to host", "lb2: HAProxy does not respond", "cp3: its API server"):
        assert words in result["msg"]
    assert "nothing was changed" in result["msg"]
    assert result["plan"]["control_planes"] == ["cp2", "cp3", "cp1"]
    assert f"Upgrade {OLD} -> {NEW}" in printed


@pytest.mark.slow
def test_a_canary_is_the_last_node(tmp_path: Path) -> None:
    world = World()
    world.arguments["last"] = "cp2"
    _code, printed, result = world.play(tmp_path)
    assert (result["plan"]["todo"], result["plan"]["later"]) == (["cp2"], ["cp3", "cp1", "w1"]), printed


@pytest.mark.slow
def test_the_target_is_reached(tmp_path: Path) -> None:
    _code, _printed, result = World(NEW).play(tmp_path)
    assert (result["findings"], result["plan"]["todo"], result["plan"]["addons"]) == ([], [], [])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("version", "words"), [("latest", "not a version"), ("1.99.0", "Kubernetes 1.99.0 is not supported")]
)
def test_a_version_that_is_none_is_an_error_with_its_parts(tmp_path: Path, version: str, words: str) -> None:
    world = World()
    world.arguments["version"] = version
    _code, _printed, result = world.play(tmp_path)
    assert words in result["error"]["what"]
    assert result["error"]["where"] == "kube_version"


@pytest.mark.slow
def test_a_cluster_that_cannot_be_read(tmp_path: Path) -> None:
    world = World()
    world.arguments["cluster"] = {"failed": True, "msg": "no endpoint answered"}
    _code, _printed, result = world.play(tmp_path)
    assert result["msg"] == "Cannot read the cluster: no endpoint answered"


def test_a_host_without_facts_has_a_reason() -> None:
    hosts = {"a": {"node": {"x": 1}}, "b": {"msg": "boom"}}
    snapshot = Inspection(dict.fromkeys("abc", ("worker",)), hosts).snapshot()
    assert [(machine.report, machine.problem) for machine in snapshot.machines] == [
        ({"x": 1}, ""),
        ({}, "boom"),
        ({}, "the task did not run there"),
    ]


def test_deprecated_requests_and_hosts_are_judged(monkeypatch: pytest.MonkeyPatch) -> None:
    world, upgrade = World(), KubernetesUpgrade(NEW)
    variables = {"hostvars": {name: {"__kube_preflight_node": facts} for name, facts in world.facts.items()}}
    given = {key: option.get("default") for key, option in subject.SPEC.items()} | world.arguments
    row = {"group": "flowcontrol.apiserver.k8s.io", "version": "v1beta3", "resource": "x", "removed_release": "1.36"}
    given["cluster"]["cluster"]["deprecated_apis"] = [row]
    made = subject.inspection_of(given, variables).snapshot()
    assert [item.level for item in check_hosts(made, upgrade, allow_deprecated=False)] == ["fatal"]
    assert [item.level for item in check_hosts(made, upgrade, allow_deprecated=True)] == ["warning"]
    checked: list[str] = []
    monkeypatch.setattr(host_checks, "check_host", lambda facts, **_options: checked.append(facts.host) or [])
    for facts in world.facts.values():
        facts["node"]["upgrade"] = {}
    list(check_hosts(subject.inspection_of(given, variables).snapshot(), upgrade))
    assert sorted(checked) == [*PLANES, "w1"], "load balancers have nothing of Kubernetes"
