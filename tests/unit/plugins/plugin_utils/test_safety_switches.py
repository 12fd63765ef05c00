# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""No inventory turns off a safety check silently."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.extra_variables import ExtraVariables
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.given_options import GivenOptions
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.option_values import OptionVariables
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.safety_switches import check_safety_switches

PLACES = ("cp1", "cp2", "typed", "file", "import")


def check(playbook: str, place: str, name: str, value: Any) -> list[str]:
    """Set one variable for a host, as an extra variable, or in the `vars` of an import."""
    variable = {name: value}
    extra = variable if place in ("typed", "file") else {}
    hostvars: dict[str, dict[str, Any]] = {host: {"inventory_hostname": host, **extra} for host in ("cp1", "cp2")}
    hostvars.get(place, {}).update(variable)
    variables = {**hostvars["cp1"], "hostvars": hostvars, "ansible_play_hosts_all": list(hostvars)}
    variables |= variable if place == "import" else {}
    task = OptionVariables(variables, ExtraVariables(extra, frozenset(extra if place == "typed" else ())))
    given = GivenOptions(playbook, task, lambda template: template).values(list(hostvars))
    return check_safety_switches(playbook, task, given)


@pytest.mark.parametrize(("name", "value"), [("etcd_stop_enforced", False), ("service_gated", "no")])
def test_an_internal_parameter_is_refused_unless_it_is_typed_or_passed_by_a_play(name: str, value: Any) -> None:
    with pytest.raises(InputError, match=f"{name} in the inventory, for cp2"):
        check("site", "cp2", name, value)
    with pytest.raises(InputError, match=f"{name} in an `-e @file`"):
        check("site", "file", name, value)
    assert "internal parameter" in check("site", "typed", name, value)[0]
    assert check("site", "import", name, value) == []


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.parametrize(
    ("playbook", "name", "value"),
    [
        ("shutdown", "shutdown_backup", "no"),
        ("upgrade", "upgrade_allow_downtime", True),
        ("upgrade", "upgrade_drain_policy", "force"),
        ("reboot", "daemon_set_seconds", 0),
        ("reboot", "addon_gates_skip", ["rook-ceph"]),
        ("reset", "reset_confirm", "kubernetes"),
        ("site", "etcd_allow_downtime", True),
        ("upgrade_etcd", "etcd_allow_downtime", True),
    ],
)
def test_a_public_switch_gets_one_warning_in_the_inventory(playbook: str, name: str, value: Any, place: str) -> None:
    warned = [text.partition(",")[0] for text in check(playbook, place, name, value)]
    assert warned == ([f"The inventory sets {name}"] if place.startswith("cp") else [])


@pytest.mark.parametrize(
    ("playbook", "name", "value"),
    [
        ("site", "etcd_stop_enforced", "yes"),
        ("site", "rotate_force", True),
        ("shutdown", "shutdown_backup", True),
        ("upgrade", "drain_policy", "wait"),
        ("upgrade", "allow_downtime", True),
        ("reboot", "addon_gates_skip", []),
    ],
)
def test_a_value_that_turns_off_nothing_is_accepted(playbook: str, name: str, value: Any) -> None:
    assert check(playbook, "cp1", name, value) == []
