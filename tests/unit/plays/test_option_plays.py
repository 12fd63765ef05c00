# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The common options through Ansible: where each name counts, and which playbook gets it."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.unit.plays.rehearsal import Rehearsal, serving
from tests.unit.plays.test_wrapper_plays import wrap

GENERIC = {"nodes": {"a": 1}, "confirm": [], "output": "/tmp", "output_file": "/no/such/file", "roll_batch": "x"}


def read(plays: Rehearsal, playbook: str, *names: str, passed: dict[str, Any], words: tuple[str, ...] = ()) -> Any:
    """Start the playbook, and return the values of these options on w1."""
    values = {name: f"{{{{ lookup('quorum.kubeadm.option', '{name}') }}}}" for name in names}
    start = {"import_playbook": "phases/start.yml", "vars": {"start_playbook": playbook, **passed}}
    report = {"hosts": "w1", "vars": passed, "tasks": [{"quorum.kubeadm.kube_request": values}]}
    assert plays.play(wrap(plays, start, report), *words) == 0, plays.output
    return plays.of("kube_request")[0].arguments


def test_the_inventory_sets_only_the_old_names(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    plays.variables = {**GENERIC, "allow_downtime": True, "reboot_batch": "{{ inventory_hostname | length }}"}
    values = read(plays, "reboot", "nodes", "allow_downtime", "roll_batch", "output", passed={})
    assert values == {"nodes": "", "allow_downtime": False, "roll_batch": 2, "output": "table"}
    assert "WARNING" not in plays.output


def test_the_inventory_cannot_turn_off_the_quorum_check(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    plays.variables = {"etcd_stop_enforced": False}
    assert plays.play("rolling_restart") != 0
    assert "etcd_stop_enforced in the inventory" in " ".join(plays.output.split())
    assert not plays.calls


def test_the_vars_of_an_import_and_extra_variables_override_the_inventory(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    plays.variables = {"nodes": "cp1", "reboot_hosts": "cp2", "reboot_allow_downtime": False, "reboot_batch": 3}
    names, words = ("nodes", "allow_downtime", "roll_batch"), ("-e", "allow_downtime=yes reboot_batch=2")
    values = read(plays, "reboot", *names, passed={"nodes": ["w1", "w2"], "roll_batch": 5}, words=words)
    assert values == {"nodes": "w1,w2", "allow_downtime": True, "roll_batch": "2"}
    assert "`reboot_batch` is now called `roll_batch`" in plays.output


@pytest.mark.parametrize("playbook", ["reset", "remove_node"])
def test_a_shared_file_neither_selects_nor_confirms_a_removal(tmp_path: Path, playbook: str) -> None:
    plays = serving(tmp_path)
    (tmp_path / "shared.yml").write_text(yaml.safe_dump({"nodes": "w2", "confirm": "kubernetes"}))
    assert plays.play(playbook, "-e", f"@{tmp_path}/shared.yml") != 0
    assert f"{playbook} ignores nodes in an `-e @file`" in plays.output, plays.output
    assert not plays.order()


def test_different_values_of_both_names_are_refused(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    assert plays.play("reboot", "-e", "nodes=w1", "-e", "reboot_hosts=w2") != 0
    assert "nodes is 'w1' and reboot_hosts is 'w2'" in plays.output, plays.output
    assert not plays.calls


@pytest.mark.parametrize("prefix", ["", "kube_certificates_"])
def test_the_certificate_report_has_both_names(tmp_path: Path, prefix: str) -> None:
    """Its old names are variables of a role, which has defaults for them."""
    plays = serving(tmp_path)
    words = ("-e", f"{prefix}output=json {prefix}output_file={tmp_path}/report.json", "--limit", "cp1")
    assert plays.play("certificates", *words) == 0, plays.output
    (report,) = plays.of("certificate_report")
    assert (report.arguments["output"], report.arguments["output_file"]) == ("json", f"{tmp_path}/report.json")
