"""sudo-rs, whose password prompt Ansible does not recognize."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.checks import unreachable_row
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.progress.text import login_problem
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.unreachable_hosts import problem_of
from tests.consistency.repo import ROOT
from tests.unit.preflight_world import blank

TIMEOUT = {"unreachable": True, "msg": "Task failed: Timeout (12s) waiting for privilege escalation prompt:"}
SETTING = "ansible_become_exe: sudo.ws"
# It ignores the options, and runs the command as the current user.
SUDO = '#!/bin/sh\nwhile [ "$1" != /bin/sh ]; do shift; done\nVIA=${0##*/} exec "$@"\n'


def test_every_report_of_the_timeout_names_the_setting() -> None:
    world = blank()
    del world.nodes["cp1"]
    world.hosts["cp1"]["unreachable"], world.hosts["cp1"]["problem"] = problem_of(TIMEOUT)
    assert SETTING in world.only_finding("facts").next_step
    assert SETTING in unreachable_row("cp1", problem_of(TIMEOUT)[1]).next_step
    assert SETTING in login_problem(TIMEOUT)
    assert not login_problem({"msg": "Missing sudo password"})


@pytest.mark.slow
@pytest.mark.parametrize("installed", [["sudo"], ["sudo", "sudo.ws"]])
def test_the_recommended_configuration_prefers_the_original_sudo(tmp_path: Path, installed: list[str]) -> None:
    for name in installed:
        (tmp_path / name).write_text(SUDO)
        (tmp_path / name).chmod(0o755)
    environment = {"ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"), "PATH": str(tmp_path), "HOME": str(tmp_path)}
    argv = [str(Path(sys.executable).parent / "ansible"), "all", "-i", "host,", "-c", "local", "--become"]
    argv += ["--become-user", "nobody", "-m", "raw", "-a", "echo via=$VIA"]
    done = subprocess.run(
        argv, env={**os.environ, **environment}, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
    )
    assert f"via={installed[-1]}" in done.stdout.split(), done.stdout + done.stderr
