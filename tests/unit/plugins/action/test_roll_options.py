# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pools, batch sizes and task files, from the hosts' options to the plans."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.pools import Pools, batch_sizes
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.operations import ContainerdUpgrade, RollingRestart
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import ROLL_OPTIONS, ROLL_PENDING
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.option_checks import expected
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.roll_options import (
    digest,
    read_pools,
    task_files,
)
from tests.unit.upgrade_world import NEW, inspection, planned

WORKERS = [f"w{number}" for number in range(1, 7)]
GROUPS = {
    "kube_control_plane": ["cp1", "cp2", "cp3"],
    "ingress": ["w3", "w6"],
    "general": ["w1", "w2", "w4", "w5"],
    "zone_a": WORKERS[:3],
    "zone_b": WORKERS[3:],
    "kube_lb": ["lb1"],
}


def pools_of(own: dict[str, dict[str, Any]] | None = None, pending: str = "", **options: Any) -> Pools:
    stages = {"before_tasks": [], "drained_tasks": [], "after_tasks": []}
    unset = {"pools": [], "only": [], "batches": {}, "batch": 1, **stages}
    hostvars = {
        name: {
            ROLL_OPTIONS: unset | options | (own or {}).get(name, {}),
            ROLL_PENDING: {"steps": ["remove"] if name == pending else []},
        }
        for name in (*GROUPS["kube_control_plane"], *WORKERS)
    }
    return read_pools(hostvars, {"hostvars": hostvars, "groups": GROUPS})


def batches(pools: Pools, *unfinished: str) -> list[str]:
    hosts = pools.arrange(WORKERS, unfinished)[0]
    return [" ".join(hosts.pop(0) for _host in range(size)) for size in pools.serial(hosts)]


@pytest.mark.parametrize(
    ("options", "wanted"),
    [
        ({}, WORKERS),
        ({"batch": "4"}, ["w1 w2 w3 w4", "w5 w6"]),
        ({"batch": 3, "pools": ["ingress"]}, ["w3 w6", "w1 w2 w4", "w5"]),
        ({"only": ["ingress"]}, ["w3", "w6"]),
        ({"only": ["zone_b", "zone_a"], "batch": "100%"}, ["w4 w5 w6", "w1 w2 w3"]),
        ({"batches": {"general": [1, "75%"]}}, ["w1", "w2 w4 w5", "w3", "w6"]),
        ({"pools": ["zone_b"], "batches": {"ingress": 1}, "batch": 5}, ["w6", "w4 w5", "w3", "w1 w2"]),
        ({"only": ["zone_a"], "batches": {"zone_a": 3, "ingress": 1}}, ["w1 w2", "w3"]),
    ],
)
def test_order_and_batches(options: dict[str, Any], wanted: list[str]) -> None:
    assert batches(pools_of(**options)) == wanted


def test_a_node_that_an_earlier_run_started_on_goes_first_even_outside_the_selection() -> None:
    assert batches(pools_of(only=["ingress"]), "w5") == ["w5", "w3", "w6"]
    assert batches(pools_of(only=["ingress"], pending="w4")) == ["w4", "w3", "w6"]


def test_a_host_with_its_own_batch_size_shares_no_larger_batch() -> None:
    assert batches(pools_of({"w2": {"batch": 1}}, batch=6)) == ["w1", "w2", "w3 w4 w5 w6"]


@given(st.lists(st.integers(0, 9) | st.integers(0, 120).map("{}%".format), max_size=3), st.integers(0, 50))
def test_the_batches_cover_every_host_once(steps: list[int | str], total: int) -> None:
    sizes = batch_sizes(steps, total)
    assert sum(sizes) == total
    assert 0 not in sizes


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ({"pools": ["ingres"]}, 'roll_pools names an unknown pool.*no group "ingres".*ingress'),
        ({"only": ["w1"]}, "roll_only names an unknown pool"),
        ({"batches": {"gpu": 2}}, "roll_batches names an unknown pool"),
        ({"only": ["kube_lb"]}, "selects no host"),
        ({"only": ["ingress"], "own": {"w1": {"only": ["general"]}}}, "roll_only differs between hosts"),
    ],
)
def test_invalid_pools_are_refused(options: dict[str, Any], words: str) -> None:
    with pytest.raises(InputError, match=words):
        pools_of(**options)


@pytest.mark.parametrize("value", ["ingress=1", {"a": 0}, {"a": "0%"}, {"a": "101%"}, {"a": []}, {"a": None}, [1]])
def test_invalid_batch_sizes_are_refused(value: object) -> None:
    option = {"type": "raw", "format": "batch_by_pool"}
    assert expected(option, value)
    assert not expected(option, {"a": 2, "b": "25%", "c": [1, "100%"]})


@pytest.mark.parametrize(
    ("text", "words"),
    [(None, "no such file"), ("---\n", "no tasks"), ("a: b", "not a list"), ("- hosts: all", "a playbook")],
)
def test_an_unusable_task_file_is_refused(tmp_path: Path, text: str | None, words: str) -> None:
    path = tmp_path / "hook.yml"
    if text:
        path.write_text(text)
    with pytest.raises(InputError, match=f"roll_after_tasks.*{path}.*{words}"):
        task_files("roll_after_tasks", str(path), lambda name: yaml.safe_load(Path(name).read_text()))


def test_workers_are_not_upgraded_before_the_control_planes() -> None:
    (finding,) = planned(inspection(), pools=pools_of(only=["general"])).findings
    assert (finding.level, finding.next_step) == ("fatal", "Add kube_control_plane to roll_only")
    plan = planned(inspection(), pools=pools_of(only=["kube_control_plane"]))
    assert not plan.is_refused
    assert [plan.values[key] for key in ("workers", "later", "addons")] == [[], ["w1"], []]
    assert planned(inspection(), pools=pools_of(only=["kube_control_plane"]), until="w1").is_refused


def test_the_plan_names_the_operation() -> None:
    text = planned(inspection(NEW), RollingRestart(NEW, ["w1"])).text()
    assert text.startswith(f"Rolling restart of Kubernetes {NEW}: 0 control plane nodes and 1 worker to restart")
    text = planned(inspection(NEW), ContainerdUpgrade(NEW, nodes=["w1"])).text(200)
    assert text.startswith("Upgrade containerd to 2.")
    assert "upgrade containerd and runc" in text


@pytest.mark.parametrize(
    ("variable", "name", "words"),
    [
        ("roll_drained_tasks", "quorum.kubeadm.debian13", "Use a path, or quorum.kubeadm.debian_13"),
        ("roll_before_tasks", "quorum.kubeadm.debian_13", "must run while the machine is out of service"),
    ],
)
def test_a_published_task_file_needs_its_name_and_a_drained_machine(variable: str, name: str, words: str) -> None:
    with pytest.raises(InputError, match=words):
        task_files(variable, name, lambda _path: [{}])


def test_task_files_are_identified_by_their_content(tmp_path: Path) -> None:
    for name, content in (("a", "one"), ("copy", "one"), ("b", "two")):
        (tmp_path / name).write_text(content)
    first, copy, other = (digest([str(tmp_path / name)]) for name in ("a", "copy", "b"))
    assert first == copy != other
    assert digest([]) == ""
