# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plans for upgrade_etcd and free_etcd_space."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.login_errors import NOT_ROOT
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import component
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.old_names import add_old_results
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.legacy.upgrade_etcd_plan import plan_etcd_upgrade
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.recovery.etcd_space_plan import member_with_quorum

VERSION = "1.36.3"
TARGET = component(VERSION, "etcd")
OUTDATED = f"{TARGET.rpartition('.')[0]}.0"


def member(name: str, version: str = OUTDATED, **more: Any) -> dict[str, Any]:
    return {"name": name, "id": name, "version": version, "healthy": True, "leader": False, **more}


def test_outdated_members_are_upgraded_with_the_leader_last() -> None:
    plan = plan_etcd_upgrade({"members": [member("e1", leader=True), member("e2", TARGET), member("e3")]}, VERSION)
    assert (plan.groups["kube_upgrade_etcd"], plan.groups["kube_upgrade_etcd_snapshot"]) == (["e3", "e1"], ["e3"])
    assert plan_etcd_upgrade({"members": [member("e1", TARGET)]}, VERSION).members() == []


def test_the_released_result_has_one_group_in_each_member() -> None:
    plan = plan_etcd_upgrade({"members": [member("e1", leader=True), member("e3")]}, VERSION)
    result = add_old_results("upgrade_etcd_plan", {"members": plan.members()})
    assert [(member["name"], member["group"]) for member in result["members"]] == [
        ("e3", "kube_upgrade_etcd"),
        ("e3", "kube_upgrade_etcd_snapshot"),
        ("e1", "kube_upgrade_etcd"),
    ]


def test_an_unhealthy_member_stops_the_upgrade() -> None:
    plan = plan_etcd_upgrade({"members": [member("e1"), member("e2", healthy=False)]}, VERSION)
    assert plan.is_refused
    assert "e2 is not healthy" in plan.findings[0].found


def test_space_is_freed_only_through_a_member_with_quorum() -> None:
    results = {
        "e1": {"unreachable": True},
        "e2": {"etcd": {"linearizable": False}},
        "e3": {"etcd": {"linearizable": True}},
    }
    hostvars = {name: {"__space_etcd": result} for name, result in results.items()}
    assert member_with_quorum(list(results), hostvars) == "e3"
    with pytest.raises(RefusedError, match="recover_quorum"):
        member_with_quorum(["e1", "e2"], hostvars)


def test_a_missing_become_is_not_taken_for_a_lost_quorum() -> None:
    with pytest.raises(RefusedError, match="ansible_become"):
        member_with_quorum(["e1"], {"e1": {"__space_etcd": {"msg": NOT_ROOT}}})
