# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible still finds every name in tests/released/names.yml."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from docs.reference import playbooks
from tests.ansible_run import COLLECTIONS
from tests.consistency.repo import ROOT, entry_playbooks, load
from tests.consistency.rules import rule

RELEASED = load(ROOT / "tests" / "released" / "names.yml")


def qualified(kind: str) -> list[str]:
    return [f"quorum.kubeadm.{name}" for name in RELEASED[kind]]


def ansible(folder: Path, binary: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    (folder / "ansible.cfg").touch()
    settings = {"ANSIBLE_COLLECTIONS_PATH": str(COLLECTIONS), "ANSIBLE_CONFIG": str(folder / "ansible.cfg")}
    command = [str(Path(sys.executable).with_name(binary)), *arguments]
    return subprocess.run(command, cwd=folder, env=os.environ | settings, capture_output=True, text=True, check=False)


def play(folder: Path, tasks: list[dict[str, Any]], *arguments: str) -> subprocess.CompletedProcess[str]:
    (folder / "play.yml").write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]))
    return ansible(folder, "ansible-playbook", "play.yml", *arguments)


def import_role(role: str, entry_point: str) -> dict[str, Any]:
    return {"ansible.builtin.import_role": {"name": f"quorum.kubeadm.{role}", "tasks_from": entry_point}}


@rule(RELEASED["options"])
def test_playbook_options_are_still_specified(playbook: str) -> None:
    specified = {option.name for option in playbooks.playbook(playbook).options}
    assert not set(RELEASED["options"][playbook]) - specified


@pytest.mark.slow
def test_modules_and_actions_resolve(tmp_path: Path) -> None:
    done = play(tmp_path, [{name: {}} for name in qualified("modules")], "--syntax-check")
    assert done.returncode == 0, done.stderr


@pytest.mark.slow
def test_role_entry_points_load(tmp_path: Path) -> None:
    tasks = [import_role(role, name) for role, names in RELEASED["entry_points"].items() for name in names]
    done = play(tmp_path, tasks, "--syntax-check")
    assert done.returncode == 0, done.stderr


@pytest.mark.slow
@pytest.mark.parametrize("task", [{"quorum.kubeadm.missing": {}}, import_role("etcd", "missing")])
def test_the_syntax_check_detects_a_missing_name(tmp_path: Path, task: dict[str, Any]) -> None:
    done = play(tmp_path, [task], "--syntax-check")
    assert done.returncode != 0
    assert "missing" in done.stderr


@pytest.mark.slow
def test_released_and_new_playbooks_load_without_a_warning(tmp_path: Path) -> None:
    names = {*qualified("playbooks"), *(f"quorum.kubeadm.{path.stem}" for path in entry_playbooks())}
    inventory = str(ROOT / "inventories" / "lab")
    done = ansible(tmp_path, "ansible-playbook", "--syntax-check", "-i", inventory, *sorted(names))
    assert (done.returncode, done.stderr) == (0, "")


@pytest.mark.slow
def test_filters_load(tmp_path: Path) -> None:
    conditions = [f"'{name}' is filter" for name in qualified("filters")]
    done = play(tmp_path, [{"ansible.builtin.assert": {"that": [*conditions, "'quorum.kubeadm.x' is not filter"]}}])
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["lookup", "callback"])
def test_lookups_and_callbacks_resolve(tmp_path: Path, kind: str) -> None:
    done = ansible(tmp_path, "ansible-doc", "--json", "--type", kind, *qualified(f"{kind}s"))
    assert sorted(json.loads(done.stdout)) == qualified(f"{kind}s"), done.stderr
