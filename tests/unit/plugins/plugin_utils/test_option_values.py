# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The `option` lookup: every released name keeps working, and a common name counts only where it is safe."""

from __future__ import annotations

from typing import Any

import pytest
from ansible.errors import AnsibleLookupError
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ansible_collections.quorum.kubeadm.plugins.lookup import option
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import specs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.extra_variables import ExtraVariables
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.given_options import GivenOptions
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.option_values import OptionVariables

UPGRADES = ("upgrade", "rolling_restart", "upgrade_containerd")
# The common name, then each released name with the playbooks that had it.
RELEASED: dict[str, dict[str, tuple[str, ...]]] = {
    "nodes": {
        "node": ("remove_node", "replace_node", "move_node"),
        "reset_hosts": ("reset",),
        "reboot_hosts": ("reboot",),
        "restart_nodes": ("rolling_restart",),
        "drill_host": ("drill",),
    },
    "confirm": {
        "reset_confirm": ("reset",),
        "shutdown_confirm": ("shutdown",),
        "drill_confirm": ("drill",),
        "addon_confirm": ("remove_addon",),
        "restore_acknowledge": ("restore_etcd", "restore_cluster"),
        "recover_acknowledge": ("recover_quorum",),
    },
    "allow_downtime": {
        "upgrade_allow_downtime": (*UPGRADES, "enable_encryption", "rotate_encryption_key"),
        "reboot_allow_downtime": ("reboot",),
        "renew_allow_downtime": ("renew_certificates",),
        "rotate_allow_downtime": ("rotate_ca",),
        "move_allow_downtime": ("move_node",),
        "free_allow_downtime": ("free_etcd_space",),
    },
    "roll_batch": {
        "upgrade_batch": UPGRADES,
        "migrate_batch": ("migrate_cni",),
        "reboot_batch": ("reboot",),
        "endpoint_batch": ("change_endpoint",),
        "rotate_batch": ("rotate_ca",),
        "kube_worker_batch": ("site", "add_nodes"),
    },
    "roll_until": {"upgrade_until": UPGRADES, "migrate_until": ("migrate_cni",)},
    "lost_nodes": {"restore_lost": ("restore_etcd",), "recover_lost": ("recover_quorum",)},
    "output": {
        "verify_output": ("verify", "site"),
        "diff_output": ("diff",),
        "kube_certificates_output": ("certificates",),
    },
    "output_file": {
        "verify_output_file": ("verify", "upgrade"),
        "diff_output_file": ("diff",),
        "kube_certificates_output_file": ("certificates",),
    },
}
CASES = [(playbook, name, old) for name, olds in RELEASED.items() for old, users in olds.items() for playbook in users]
ORIGINS = ("inventory", "play", "file", "typed")


class Run:
    """A playbook's variables on the host w1, by origin."""

    def __init__(self, playbook: str, **origins: dict[str, Any]) -> None:
        inventory, play, file, typed = (origins.get(origin, {}) for origin in ORIGINS)
        self.extra = ExtraVariables(file | typed, frozenset(typed))
        self.variables = {
            "inventory_hostname": "w1",
            "hostvars": {"w1": inventory | file | typed},
            "__options": {"playbook": playbook},
            **inventory | play | file | typed,
        }
        self.given = GivenOptions(playbook, OptionVariables(self.variables, self.extra), lambda value: value)

    def read(self, name: str, **arguments: Any) -> Any:
        lookup = option.LookupModule(DataLoader(), Templar(variables=self.variables))
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(option, "read_extra_variables", lambda _loader: self.extra)
            return lookup.run([name], self.variables, **arguments)[0]


def sample(name: str) -> Any:
    return True if name == "allow_downtime" else "given"


@pytest.mark.parametrize(("playbook", "name", "old"), CASES)
def test_a_released_name_works_wherever_it_is_set(playbook: str, name: str, old: str) -> None:
    for origin in ORIGINS:
        assert Run(playbook, **{origin: {old: sample(name)}}).read(name) == sample(name), origin


@pytest.mark.parametrize(("playbook", "name", "old"), CASES)
def test_a_common_name_works_in_the_command_but_not_in_the_inventory(playbook: str, name: str, old: str) -> None:
    for origin in ("typed", "play"):
        assert Run(playbook, inventory={old: False}, **{origin: {name: sample(name)}}).read(name) == sample(name)
    run = Run(playbook, inventory={name: sample(name)})
    assert run.read(name) == Run(playbook).read(name)
    assert run.given.values(["w1"]) == {}


@pytest.mark.parametrize(("playbook", "name", "old"), CASES)
def test_a_released_name_is_deprecated_only_where_the_common_one_works(playbook: str, name: str, old: str) -> None:
    for origin in ORIGINS:
        given = Run(playbook, **{origin: {old: sample(name)}}).given
        works = Run(playbook, **{origin: {name: sample(name)}}).read(name) == sample(name)
        assert list(given.deprecated(given.values(["w1"]))) == ([(old, name)] if works else []), origin


@pytest.mark.parametrize("playbook", specs.public_playbooks())
def test_a_file_never_confirms_and_selects_only_to_add_or_to_narrow(playbook: str) -> None:
    run = Run(playbook, file={"nodes": "w3", "confirm": "kubernetes"})
    narrows = specs.entry(playbook).get("changes_all_machines") and "nodes" in specs.own_options(playbook)
    assert run.read("confirm") == ""
    assert run.read("nodes") == ("w3" if narrows or playbook == "add_nodes" else "")


def test_add_nodes_still_takes_nodes_from_the_inventory() -> None:
    assert Run("add_nodes", inventory={"nodes": "w3"}).read("nodes") == "w3"


@pytest.mark.parametrize("origin", ORIGINS)
def test_nodes_in_a_file_yields_to_the_playbooks_own_selector(origin: str) -> None:
    origins: dict[str, dict[str, Any]] = {"file": {"nodes": "w3"}}
    origins.setdefault(origin, {})["reboot_hosts"] = "w1"
    run = Run("reboot", **origins)
    run.given.check_conflicts()
    assert run.read("nodes") == "w1"


def test_all_overrides_the_selection_in_a_file() -> None:
    assert Run("rolling_restart", file={"nodes": "w3"}, typed={"nodes": "all"}).read("nodes", default=None) is None
    assert Run("reset", typed={"nodes": "all"}).read("nodes") == "all"


def test_both_names_may_be_set_if_they_agree() -> None:
    same = {"nodes": ["w1", "w2"], "reboot_hosts": "w1, w2", "allow_downtime": "yes", "reboot_allow_downtime": True}
    Run("reboot", typed=same).given.check_conflicts()
    with pytest.raises(InputError, match="roll_batch is 1 and reboot_batch is 2"):
        Run("reboot", typed={"roll_batch": 1}, file={"reboot_batch": 2}).given.check_conflicts()


def test_an_imported_playbook_gets_a_common_name_only_if_the_running_one_has_no_use_for_it() -> None:
    assert Run("add_nodes", typed={"roll_batch": 3}).read("roll_batch", playbook="site") == 3
    assert Run("change_endpoint", typed={"roll_batch": 3}).read("roll_batch", playbook="site") == 100
    assert Run("change_endpoint", typed={"kube_worker_batch": 3}).read("roll_batch", playbook="site") == 3
    assert Run("replace_node", typed={"nodes": "w1"}).read("nodes", playbook="site") == ""


def test_another_playbooks_old_name_has_no_effect() -> None:
    assert Run("reboot", typed={"upgrade_allow_downtime": True}).read("allow_downtime") is False


def test_a_mistake_in_a_playbook_is_an_error() -> None:
    with pytest.raises(AnsibleLookupError, match="No playbook has the option drain_polcy"):
        Run("reboot").read("drain_polcy")
    with pytest.raises(AnsibleLookupError, match="Pass playbook=NAME"):
        Run("").read("nodes")
