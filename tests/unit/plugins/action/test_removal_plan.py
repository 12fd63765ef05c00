# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""removal_plan in a playbook. It reads registered results from variables, so no host is needed."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.removal import removal_plan as subject
from tests.unit.doubles.variables import RecordingVariables
from tests.unit.plan_play import play_plan
from tests.unit.removal_world import VIP, Removal


def arguments(world: Removal, names: str, **more: Any) -> dict[str, Any]:
    urls = {f"https://{world.address(name)}:6443": name not in world.silent for name in world.planes}
    urls[f"https://{VIP}:6443"] = True
    versions = {url: {"version": "1.36.3" if lives else "", "error": ""} for url, lives in urls.items()}
    return {
        "names": names,
        "groups": world.groups(),
        "vip": VIP,
        "vip_url": f"https://{VIP}:6443",
        "cluster": {"changed": False, "cluster": {**world.cluster(), "api_versions": versions}},
        **more,
    }


def variables(world: Removal) -> dict[str, dict[str, Any]]:
    """The results that earlier tasks have registered."""
    hosts: dict[str, dict[str, Any]] = {}
    for names in world.groups().values():
        for name in names:
            facts: dict[str, Any] = {"node": world.facts(name)}
            if name in world.away:
                facts = {"unreachable": True, "msg": "no route to host"}
            hosts[name] = {subject.SPEC["node_register"]["default"]: facts, "ansible_host": world.address(name)}
    for name, result in world.balancer_results().items():
        hosts[name][subject.SPEC["balancer_register"]["default"]] = result
    return hosts


def play(folder: Path, world: Removal, given: dict[str, Any], *words: str) -> tuple[str, dict[str, Any]]:
    """Return the output and the registered result."""
    return play_plan(folder, "removal_plan", given, variables(world), *words)[1:]


@pytest.mark.slow
@pytest.mark.parametrize("words", [[], ["--check"]])
def test_a_dead_control_plane_is_found_out(tmp_path: Path, words: list[str]) -> None:
    world = Removal(planes=("cp1", "cp2", "cp3", "cp4"), leader="cp1").lose("cp2")
    printed, result = play(tmp_path, world, arguments(world, "cp2"), *words)
    assert result.get("failed", False) is False, printed
    assert result["changed"] is False
    assert result["plan"]["machines"][0]["state"] == "dead"
    assert [one["name"] for one in result["plan"]["members"]] == ["cp2"]
    assert "To remove: cp2 (control plane and etcd member, dead)." in printed
    assert "Tolerance before: etcd 3 of 4 voters, 0 can fail, 3 API servers" in printed
    assert "Tolerance after: etcd 3 of 3 voters, 1 can fail, 3 API servers" in printed


@pytest.mark.slow
def test_a_refusal_names_every_reason_and_nothing_was_changed(tmp_path: Path) -> None:
    world = Removal()
    world.away.add("w1")
    printed, result = play(tmp_path, world, arguments(world, "cp3,w1"))
    assert result["failed"] is True
    assert "nothing was changed" in result["msg"]
    assert "-e remove_confirm_no_tolerance=true" in result["msg"]
    assert "Power the machine off, or repair its connection" in result["msg"]
    assert "FATAL" in printed


@pytest.mark.slow
def test_a_replacement_is_told_with_its_hosts(tmp_path: Path) -> None:
    world = Removal(leader="cp2").wipe("cp1")
    printed, result = play(tmp_path, world, arguments(world, "cp1", replacement="cp1"))
    assert result.get("failed", False) is False, printed
    hosts = [one["name"] for one in result["plan"]["groups"] if "kube_replace_hosts" in one["groups"]]
    assert sorted(hosts) == ["cp1", "cp2", "lb1", "lb2"]
    assert "cp1: a fresh machine responds at its address" in printed


@pytest.mark.slow
@pytest.mark.parametrize("names", ["", " , "])
def test_nobody_is_named(tmp_path: Path, names: str) -> None:
    world = Removal()
    _printed, result = play(tmp_path, world, arguments(world, names))
    assert "No machine was named" in result["msg"]


@pytest.mark.slow
def test_a_cluster_that_cannot_be_read(tmp_path: Path) -> None:
    world = Removal()
    failed = {"failed": False, "msg": "no endpoint answered"}
    _printed, result = play(tmp_path, world, arguments(world, "w1", cluster=failed))
    assert result["msg"].startswith("Cannot read the cluster; nothing was changed: no endpoint answered. Next: ")
    assert f"ansible-playbook quorum.kubeadm.recover_quorum -i {tmp_path}" in result["msg"]


def test_only_hosts_that_matter_are_read() -> None:
    """The control plane nodes are read, but none of the other workers."""
    world = Removal(workers=tuple(f"w{number}" for number in range(1, 200)))
    given = {key: option.get("default") for key, option in subject.SPEC.items()} | arguments(world, "w7")
    hostvars = RecordingVariables(variables(world))
    made = subject.inputs_of(given, hostvars)
    assert {name for name in hostvars.read if name.startswith("w")} == {"w7"}
    assert made.live_apis == {"cp1", "cp2", "cp3"}
    assert made.vip_responds
