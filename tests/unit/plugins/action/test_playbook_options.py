# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook_options action: which values it accepts, and what its errors and warnings say."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.extra_variables import ExtraVariables
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.given_options import GivenOptions, check_values
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.option_values import OptionVariables
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.common import playbook_options as action


def check(playbook: str, **values: Any) -> None:
    check_values(playbook, {name: {json.dumps(value): ["cp1"]} for name, value in values.items()}, 1)


@pytest.mark.parametrize(
    ("playbook", "values"),
    [
        ("upgrade", {"upgrade_batch": "25%", "upgrade_stage_batch": 3, "upgrade_drain_seconds": "60"}),
        ("upgrade", {"upgrade_until": None, "upgrade_allow_downtime": "yes", "upgrade_worker_stable_seconds": "0.5"}),
        ("migrate_cni", {"migrate_batch": [1, "50%"], "drain_policy": "wait"}),
        ("rolling_restart", {"restart_pods": "etcd,kube-apiserver", "restart_kubelet": True}),
        ("rolling_restart", {"restart_pods": "", "verify_probe_pods": "no", "verify_output_file": ""}),
        ("rolling_restart", {"restart_pods": "[etcd, kube-apiserver]", "roll_only": "[a, b]"}),
        ("restore_etcd", {"restore_lost": "cp2,cp3", "restore_ignore_keys": ["a"], "restore_min_revision": 12}),
        ("bundle", {"kube_addons": [{"name": "metrics-server"}], "kube_bundle_skopeo_options": "['--a=b']"}),
    ],
)
def test_valid_values_pass(playbook: str, values: dict[str, Any]) -> None:
    check(playbook, **values)


@pytest.mark.parametrize(
    ("playbook", "name", "value", "fix"),
    [
        ("upgrade", "upgrade_batch", "two", "a number of nodes or a percentage"),
        ("upgrade", "upgrade_batch", None, "a number of nodes or a percentage"),
        ("upgrade", "upgrade_worker_stable_seconds", "5s", "a number without a unit"),
        ("upgrade", "upgrade_worker_stable_seconds", "inf", "a number without a unit"),
        ("upgrade", "drain_seconds", "-1", "0 or more"),
        ("upgrade", "upgrade_drain_policy", "evict", "fail, wait or force"),
        ("remove_node", "drain_seconds", "1.5", "a whole number without a unit"),
        ("remove_node", "node", ["cp1"], "a string, not a list or a mapping"),
        ("rolling_restart", "restart_pods", "apiserver", "any of etcd, kube-apiserver"),
        ("rolling_restart", "restart_kubelet", "maybe", "true or false"),
        ("rolling_restart", "restart_kubelet", [], "true or false"),
        ("restore_etcd", "restore_lost", {"cp1": 1}, "a list"),
        # add_nodes imports site, which imports verify.
        ("add_nodes", "verify_output", "yaml", "table or json"),
        ("add_nodes", "output", "yaml", "table or json"),
        ("reboot", "nodes", "", "at least one inventory name"),
        *(("reboot", "roll_only", empty, "at least one inventory group") for empty in ("", ",", "[]", [])),
    ],
)
def test_an_invalid_value_is_refused_with_the_fix(playbook: str, name: str, value: Any, fix: str) -> None:
    with pytest.raises(InputError) as error:
        check(playbook, **{name: value})
    assert error.value.where == f"playbook quorum.kubeadm.{playbook}"
    assert error.value.found == f"{name} is {'a mapping' if isinstance(value, dict) else repr(value)}"
    assert error.value.next_step.startswith(f"Set {name} to {fix}")


@pytest.mark.parametrize("empty", ["", []])
def test_an_empty_selection_is_refused_as_an_extra_variable_but_not_in_the_inventory(empty: object) -> None:
    def given(extra: dict[str, object]) -> dict[str, Any]:
        hostvars = {name: {"inventory_hostname": name, "roll_only": empty} for name in ("cp1", "w1")}
        task = OptionVariables({**hostvars["cp1"], "hostvars": hostvars}, ExtraVariables(extra, frozenset(extra)))
        return GivenOptions("reboot", task, lambda value: value).values(list(hostvars))

    assert given({}) == {}
    with pytest.raises(InputError, match="at least one inventory group"):
        check_values("reboot", given({"roll_only": empty}), 2)


def test_one_error_lists_every_invalid_value_and_its_hosts() -> None:
    workers = [f"w{number}" for number in range(1, 1000)]
    given = {"drain_seconds": {'"5m"': workers, "60": ["cp1"]}, "upgrade_batch": {'"x"': ["cp1", *workers]}}
    with pytest.raises(InputError) as error:
        check_values("upgrade", given, 1000)
    assert error.value.found == "drain_seconds is '5m' on w1, w2, w3 and 996 more; upgrade_batch is 'x'"


def test_output_paths_must_be_writable(tmp_path: Path) -> None:
    check("drill", drill_directory=f"{tmp_path}/a/b", verify_output_file=f"{tmp_path}/a")
    (tmp_path / "file").touch()
    for name, path in (("verify_output_file", "a/b"), ("verify_output_file", ""), ("drill_directory", "file/a")):
        with pytest.raises(InputError, match="writable"):
            check("drill", **{name: str(tmp_path / path)})


def test_old_ansible_is_refused_with_the_upgrade_command(tmp_path: Path) -> None:
    action.check_ansible_version({"major": 2, "minor": 19, "full": "2.19.0"})
    action.check_ansible_version({"major": 3, "minor": 0, "full": "3.0.0"})
    with pytest.raises(RefusedError, match=r"Found: ansible-core 2\.18\.9\..*pip install 'ansible-core>=2\.19'"):
        action.check_ansible_version({"major": 2, "minor": 18, "full": "2.18.9"}, tmp_path)
    (tmp_path / ".venv" / "bin").mkdir(parents=True)
    (tmp_path / ".venv" / "bin" / "activate").touch()
    with pytest.raises(RefusedError, match=rf"again: \. {tmp_path}/\.venv/bin/activate"):
        action.check_ansible_version({"major": 2, "minor": 18, "full": "2.18.9"}, tmp_path)


@pytest.mark.parametrize("name", ["group_vars", "host_vars"])
def test_variables_next_to_our_playbooks_are_refused(tmp_path: Path, name: str) -> None:
    (tmp_path / name).mkdir()
    action.refuse_variable_folders(tmp_path)
    (tmp_path / name / "all.yml").touch()
    with pytest.raises(InputError, match=f"{name}.*Move them next to the inventory"):
        action.refuse_variable_folders(tmp_path)
