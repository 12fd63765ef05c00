# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Extra variables that a playbook would ignore: which are refused, which get a warning, and which are left alone."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import specs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.extra_variables import ExtraVariables
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.unknown_options import UnknownOptions, own_words
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.role_arguments import all_options

CHANGE_ALL = [name for name in specs.public_playbooks() if specs.entry(name).get("changes_all_machines")]


def check(playbook: str, file: dict[str, Any] | None = None, inventory: str = "", **typed: Any) -> list[str]:
    """inventory: an option that the inventory sets."""
    extra = ExtraVariables((file or {}) | typed, frozenset(typed), bool(file))
    accepted = specs.by_spelling(specs.accepted_options(playbook))
    given = [name for name in accepted if extra.values.get(name) or name == inventory]
    return UnknownOptions(playbook, extra, all_options(), {"cp1", "w1", "w2", "ingress"}).check(given)


@pytest.mark.parametrize(
    ("playbook", "name"),
    [
        ("rolling_restart", "restart_hosts"),
        ("rolling_restart", "rolling_restart_nodes"),
        ("rolling_restart", "reboot_hosts"),
        ("reboot", "reboot_nodes"),
        ("reboot", "reboot_host"),
        ("reboot", "rebot_hosts"),
        ("reboot", "node"),
        ("reboot", "ndoes"),
        ("reboot", "NODES"),
        ("reboot", "host"),
        ("reboot", "upgrade_until"),
        ("upgrade", "upgrade_nodes"),
        ("upgrade", "upgrade_only"),
        ("upgrade", "migrate_until"),
        ("upgrade_etcd", "etcd_remove"),
    ],
)
def test_a_selector_that_would_be_ignored_is_refused(playbook: str, name: str) -> None:
    with pytest.raises(InputError, match=f"{playbook} has no option {name}, and would run on every machine") as error:
        check(playbook, **{name: "w1"})
    assert "-e roll_only=GROUP" in error.value.next_step
    with pytest.raises(InputError, match=f"add -e {name}= at the end"):
        check(playbook, {name: ["w1"]})
    assert check(playbook, {name: ["w1"]}, **{name: ""}) == []


@pytest.mark.parametrize("playbook", CHANGE_ALL)
def test_no_playbook_ignores_a_typed_selector_and_changes_every_machine(playbook: str) -> None:
    with pytest.raises(InputError, match="every machine"):
        check(playbook, node="w1")


def test_the_playbooks_own_selector_prevents_the_refusal() -> None:
    assert check("reboot", {"node": "cp1"}, reboot_hosts="w1") == []
    assert check("reboot", {"node": "cp1"}, inventory="roll_only") == []
    (warning,) = check("upgrade", node="w1", roll_only="ingress")
    assert warning.startswith("upgrade has no option node, and ignores it. To select machines, use -e nodes=NAME")


def test_an_empty_selector_or_one_in_the_inventory_does_not_excuse_a_typed_mistake() -> None:
    with pytest.raises(InputError):
        check("reboot", reboot_nodes="w1", reboot_hosts="")
    with pytest.raises(InputError):
        check("reboot", inventory="roll_only", reboot_nodes="w1")


@pytest.mark.parametrize("playbook", ["verify", "backup_etcd", "site", "renew_certificates", "shutdown"])
def test_a_shared_file_works_with_playbooks_that_have_no_selector(playbook: str) -> None:
    assert check(playbook, {"node": "cp1", "nodes": "w2", "drain_policy": "wait", "upgrade_until": "w1"}) == []


@pytest.mark.parametrize(
    ("playbook", "name", "advice"),
    [
        ("verify", "node", "It has no option that selects machines"),
        ("reset", "reset_nodes", "To select machines, use -e nodes=NAME"),
        ("reboot", "upgrade_batch", "Use roll_batch"),
        ("reboot", "upgrade_allow_downtime", "Use allow_downtime"),
        ("reboot", "batch", "Use roll_batch"),
        ("reboot", "drain_polcy", "Use drain_policy"),
        ("upgrade", "kubernetes_version", "Use kube_version"),
        ("init", "cni", "Use kube_cni"),
        ("site", "ticket", "If it is your own variable, pass it in a file: -e @FILE"),
        ("verify", "rotate_drop", "It is an option of rotate_ca"),
    ],
)
def test_other_unknown_options_get_a_warning(playbook: str, name: str, advice: str) -> None:
    assert check(playbook, **{name: "w1"}) == [f"{playbook} has no option {name}, and ignores it. {advice}."]


@pytest.mark.parametrize("playbook", specs.public_playbooks())
def test_role_inputs_and_the_users_own_variables_get_no_warning(playbook: str) -> None:
    own = {"ansible_host": "w1", "ntp_hosts": "w1", "etcd_hosts": "cp1", "target": "production", "notes": "w1"}
    assert check(playbook, {**own, "site_name": "a", "dry_run": False}, **dict.fromkeys(all_options(), "w1")) == []


@pytest.mark.parametrize("value", ["true", "false", ""])
@pytest.mark.parametrize(
    "name", ["dry_run", "dryRun", "dry-run", "check", "ansible_check_mode", "reboot_plan_only", "help"]
)
def test_a_dry_run_is_refused_whatever_its_value(name: str, value: Any) -> None:
    with pytest.raises(InputError, match="use --check"):
        check("reboot", **{name: value})


@pytest.mark.parametrize("value", ["10.0.0.22", "w9", ""])
def test_a_typed_selector_is_refused_whatever_its_value(value: str) -> None:
    with pytest.raises(InputError, match="every machine"):
        check("reboot", host=value)


def test_the_variables_of_a_task_file_keep_working_except_for_a_dry_run(tmp_path: Path) -> None:
    tasks = tmp_path / "tasks.yml"
    tasks.write_text("- command: flash {{ target }}\n  when:\n    - not dry_run\n- name: Check the host\n")
    words = own_words(["quorum.kubeadm.maintain"], {"roll_drained_tasks": [json.dumps(str(tasks))]})

    def warnings(**typed: str) -> list[str]:
        return UnknownOptions("maintain", ExtraVariables(typed, frozenset(typed)), (), (), words).check([])

    assert warnings(target="bios", dry_run="false") == []
    for typed in ({"dry_run": "true"}, {"host": "a"}):
        with pytest.raises(InputError):
            warnings(**typed)
