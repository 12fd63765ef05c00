# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Commands in messages get the run's own inventory, whichever callback prints them."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path
from unittest.mock import MagicMock

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import fatal
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import (
    OWN_NAME,
    Manual,
    NextStep,
    Playbook,
    Rerun,
    steps_of_failure,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import findings_text
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.pasteable import RunContext
from tests import failed_runs

ROOT = Path(__file__).parents[4]
VARIABLES = {"ansible_inventory_sources": ["my hosts", "more"], "inventory_hostname": "w1"}


def test_an_error_from_a_host_gets_the_inventory_and_the_name_of_that_host() -> None:
    error = RefusedError("No", next_step=NextStep(Playbook("replace_node", nodes=OWN_NAME)))
    run = RunContext.of({**VARIABLES, "ansible_delegated_vars": {"cp2": {}}}, MagicMock())
    result = run.complete(json.loads(json.dumps(error.result())))
    assert result["msg"] == "No. Next: ansible-playbook quorum.kubeadm.replace_node -i 'my hosts' -i more -e nodes=cp2"
    assert [step.actions for _host, step in steps_of_failure(result)] == [(Playbook("replace_node", nodes="cp2"),)]


def test_a_users_text_in_a_result_is_not_changed() -> None:
    result = {"env": [{"name": "THIS_HOST", "value": "INVENTORY"}]}
    assert RunContext.of(VARIABLES, MagicMock()).complete(result) == result


def test_a_table_keeps_a_command_on_one_line() -> None:
    step = NextStep("Make some room, then run ", Playbook("remove_node", nodes="w1"), " again")
    screen = MagicMock()
    RunContext.of(VARIABLES, screen).display(findings_text([fatal("w1", "disk", "it is full", step)], 1, width=60))
    assert (
        "ansible-playbook quorum.kubeadm.remove_node -i 'my hosts' -i more -e nodes=w1\n"
        in screen.display.call_args[0][0]
    )


@pytest.mark.slow
def test_a_real_run_prints_and_records_its_next_steps(tmp_path: Path) -> None:
    parts = ["Repair it, then ", {"rerun": {}}, "OR", ", or run ", {"playbook": "reset", "options": {"nodes": "w1"}}]
    task = {"quorum.kubeadm.step": {"name": "message", "args": {"what": "It is down", "next": parts}}}
    (tmp_path / "play.yml").write_text(json.dumps([{"hosts": "w1", "gather_facts": False, "tasks": [task]}]))
    (tmp_path / "hosts").write_text("w1 ansible_connection=local\n")
    environment = {**os.environ, "ANSIBLE_STDOUT_CALLBACK": "default", **failed_runs.recording(tmp_path / "failures")}
    command = [Path(sys.executable).parent / "ansible-playbook", "-i", tmp_path / "hosts", tmp_path / "play.yml"]
    done = subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, text=True, timeout=600, check=False)
    assert f"or run ansible-playbook quorum.kubeadm.reset -i {tmp_path / 'hosts'} -e nodes=w1" in done.stdout
    ((host, step),) = failed_runs.next_steps(tmp_path / "failures")
    assert (host, step.alternatives) == ("w1", ((Manual("Repair it"), Rerun()), (Playbook("reset", nodes="w1"),)))
