# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""drain_options: both spellings of each option, and the warnings in a plan."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.drain_options import (
    VARIABLES,
    drain_variables,
    drain_warnings,
)


@pytest.mark.parametrize(
    "playbook", ["upgrade", "rolling_restart", "upgrade_containerd", "migrate_cni", "reboot", "move_node"]
)
@pytest.mark.parametrize(("option", "name"), VARIABLES.items())
def test_both_names_work_and_the_deprecated_one_wins(playbook: str, option: str, name: str) -> None:
    alias = f"upgrade_{name}"
    assert drain_variables({name: 1}, playbook) == {option: name}
    assert drain_variables({alias: 0}, playbook) == drain_variables({name: 1, alias: 0}, playbook) == {option: alias}


@pytest.mark.parametrize("playbook", ["remove_node", "replace_node"])
def test_a_removal_ignores_the_names_for_upgrades(playbook: str) -> None:
    assert drain_variables({"upgrade_drain_policy": "force"}, playbook) == {}


def test_a_plan_warns_about_the_vars_of_an_import() -> None:
    registered = {"playbook": "upgrade", "passed": {"drain_policy": "force"}}
    (finding,) = drain_warnings(["w1"], {"w1": {"__options": registered, "drain_policy": "wait"}})
    assert finding.found.startswith("drain_policy is force")


def test_a_plan_warns_about_non_default_behavior_on_the_nodes_that_it_drains() -> None:
    registered = {"__options": {"playbook": "upgrade"}}
    hostvars = {
        "cp1": registered | {"drain_policy": "fail", "drain_seconds": 5},
        "w1": registered | {"drain_policy": "force"},
        "w2": registered | {"drain_policy": "force", "upgrade_drain_unmanaged": "delete"},
        "w3": registered | {"drain_policy": "wait"},
    }
    found = drain_warnings(["cp1", "w1", "w2"], hostvars)
    assert [(one.host, one.level, one.found.partition(":")[0], one.next_step.split()[-1]) for one in found] == [
        ("w1, w2", "warning", "drain_policy is force", "drain_policy=fail"),
        ("w2", "warning", "upgrade_drain_unmanaged is delete", "upgrade_drain_unmanaged=fail"),
    ]
