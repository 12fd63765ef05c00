# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's inventory settings, in the form that kube_node and the join tasks use."""

from __future__ import annotations

from typing import Any

import pytest
from ansible.errors import AnsibleFilterError

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.node_settings import (
    control_plane_schedulable,
    node_settings,
)

GROUPS = {"kube_control_plane": ["cp1", "cp2"], "kube_node": ["cp2", "w1"]}
TAINT = {"key": "dedicated", "effect": "NoSchedule"}


def test_without_groups_only_labels_and_taints_are_told() -> None:
    hostvars: dict[str, Any] = {"cp2": {"kube_node_labels": {"a": "b"}}, "w1": {"kube_node_taints": [TAINT]}}
    assert node_settings(["cp2", "w1"], hostvars) == {
        "cp2": {"labels": {"a": "b"}, "taints": []},
        "w1": {"labels": {}, "taints": [TAINT]},
    }


def test_a_control_plane_in_kube_node_takes_workloads() -> None:
    hostvars: dict[str, Any] = {"cp1": {}, "cp2": {}, "w1": {}}
    nothing: dict[str, Any] = {"labels": {}, "taints": []}
    assert node_settings(["cp1", "cp2", "w1"], hostvars, GROUPS, ["cp2", "w1"]) == {
        "cp1": {**nothing, "workloads": False, "joined": False},
        "cp2": {**nothing, "workloads": True, "joined": True},
        "w1": nothing,
    }
    assert [control_plane_schedulable(name, hostvars, GROUPS) for name in ("cp1", "cp2")] == [False, True]


@pytest.mark.parametrize(("given", "expected"), [("no", False), ("true", True), (False, False), (True, True)])
def test_the_variable_has_the_last_word_also_as_text(given: Any, expected: bool) -> None:
    """In an INI inventory, every group variable is a string."""
    hostvars = {name: {"kube_control_plane_schedulable": given} for name in ("cp1", "cp2")}
    assert [control_plane_schedulable(name, hostvars, GROUPS) for name in hostvars] == [expected, expected]
    told = {name: one["workloads"] for name, one in node_settings(["cp1", "cp2"], hostvars, GROUPS).items()}
    assert told == ({"cp1": None, "cp2": True} if expected else {"cp1": False, "cp2": False})
    alone = {name: one.get("schedulable") for name, one in node_settings(["cp1", "cp2"], hostvars, GROUPS).items()}
    assert alone == {"cp1": True if expected else None, "cp2": None}


def test_what_is_neither_true_nor_false_is_refused() -> None:
    with pytest.raises(AnsibleFilterError, match="kube_control_plane_schedulable"):
        control_plane_schedulable("cp1", {"cp1": {"kube_control_plane_schedulable": "perhaps"}}, GROUPS)
