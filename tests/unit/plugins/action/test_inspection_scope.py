# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""inspection_scope: what tasks/inspect.yml reads beyond the hosts and the nodes."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import read_snapshot
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.rolling.inspection_scope import (
    drainable,
    etcd_host,
    has_pool_options,
)
from tests.unit.plugins.module_utils.operation.test_operation import (
    DOWN,
    WORKERS,
    cluster,
    with_members_down,
    with_node,
)
from tests.unit.upgrade_world import PLANES


def test_etcd_is_queried_unless_every_member_is_known_to_be_healthy() -> None:
    assert etcd_host(cluster().snapshot()) == ""
    assert etcd_host(with_members_down("cp2").snapshot()) == "cp3"
    assert etcd_host(replace(cluster(), etcd={}, etcd_hosts=("e1", "e2")).snapshot()) == "e1"
    assert etcd_host(replace(cluster(), etcd={}, hosts=dict.fromkeys(PLANES, DOWN)).snapshot()) == ""


def test_the_dry_run_skips_only_healthy_workers_that_are_not_selected() -> None:
    snapshot = with_node("w3", ready=False).snapshot()
    assert drainable(snapshot, ["w1"]) == [*PLANES, "w1", "w3"]
    assert drainable(snapshot, None) == drainable(snapshot, ["typo"]) == [*PLANES, *WORKERS]
    assert drainable(replace(cluster(), api={"failed": True}).snapshot(), None) == []


@pytest.mark.parametrize(
    ("of_task", "of_worker", "expected"),
    [
        ({}, {"drain_policy": "wait"}, False),
        ({"roll_only": "gpu"}, {}, True),
        ({}, {"roll_after_tasks": "hook.yml"}, True),
        ({}, {"upgrade_batch": 2}, True),
        ({}, {"__roll_options": {"after_tasks": ["of an earlier playbook"]}}, True),
    ],
)
def test_a_pool_option_counts_on_any_host(of_task: dict[str, Any], of_worker: dict[str, Any], expected: bool) -> None:
    task_vars = {"__options": {"playbook": "upgrade"}, "hostvars": {"cp1": {}, "w1": of_worker}, **of_task}
    assert has_pool_options(["cp1", "w1"], task_vars) is expected


def test_a_node_that_is_not_in_the_play_is_unreachable_and_not_forgotten() -> None:
    layout = {
        "host_roles": {"cp1": ["control_plane"], "w1": ["worker"], "e1": ["etcd"]},
        "nodes": ["cp1", "w1"],
        "load_balancers": [],
        "control_plane_urls": {},
        "etcd_hosts": ["e1"],
        "vip_url": "https://[fd00::1]:6443",
    }
    hostvars = {"cp1": {"__kube_preflight_node": {"node": {}}}, "w1": {}}
    snapshot = read_snapshot({"__cluster": layout, "ansible_play_hosts_all": ["cp1"], "hostvars": hostvars})
    assert [(machine.name, bool(machine.problem)) for machine in snapshot.machines] == [("cp1", False), ("w1", True)]
    assert (snapshot.vip, snapshot.healthy_etcd_host()) == ("fd00::1", "e1")
