# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Python is discovered without a warning, and an interpreter that the user has chosen is kept."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.interpreter import with_silent_discovery
from tests.ansible_run import COLLECTIONS

NAME = "ansible_python_interpreter"


@pytest.mark.parametrize(
    ("setting", "variables", "expected"),
    [("auto", {}, "auto_silent"), ("auto", {NAME: "/opt/python"}, "/opt/python"), ("/usr/bin/python3", {}, None)],
)
def test_only_the_default_is_replaced(
    monkeypatch: pytest.MonkeyPatch, setting: str, variables: dict[str, str], expected: str | None
) -> None:
    monkeypatch.setenv("ANSIBLE_PYTHON_INTERPRETER", setting)
    assert with_silent_discovery(variables).get(NAME) == expected
    delegated = with_silent_discovery({"ansible_delegated_vars": {"cp1": variables}})
    assert delegated["ansible_delegated_vars"]["cp1"].get(NAME) == expected


@pytest.mark.slow
def test_a_run_without_a_configuration_has_no_warning(tmp_path: Path) -> None:
    tasks = [{"quorum.kubeadm.host_config": {"files": []}}, {"ansible.builtin.slurp": {"src": __file__}}]
    (tmp_path / "play.yml").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": tasks}]))
    (tmp_path / "ansible.cfg").write_text("")
    environment = {
        **os.environ,
        # Discovery must not find a shim of pyenv that has no Python behind it.
        "PATH": f"{Path(sys.executable).parent}{os.pathsep}{os.defpath}",
        "ANSIBLE_COLLECTIONS_PATH": str(COLLECTIONS),
        "ANSIBLE_CONFIG": str(tmp_path / "ansible.cfg"),
    }
    command = [Path(sys.executable).with_name("ansible-playbook"), "-vv", "-C", "-c", "local", "-i", "w1,", "play.yml"]
    done = subprocess.run(
        command, cwd=tmp_path, env=environment, capture_output=True, text=True, timeout=60, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr
    assert "discovered_interpreter_python" in done.stdout
    assert "WARNING" not in done.stdout + done.stderr
