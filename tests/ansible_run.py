# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run tasks with the real ansible-playbook, on the controller or on a "remote" host that is really this machine.

The host `far` is reached through a stand-in for ssh, and its Python cannot import the cryptography package. Everything
that Ansible sends to it is recorded.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any

COLLECTIONS = Path(__file__).parents[1] / ".build" / "collections"
FAKE_SSH = """#!/bin/sh
for command in "$@"; do :; done
tee -a {folder}/sent | PYTHONPATH={folder}/blocked /bin/sh -c "$command"
"""


@dataclass(frozen=True)
class PlayRun:
    """`results` has one entry per task, `output` is Ansible's at -vvv, and `sent` is what the host received."""

    results: list[dict[str, Any]]
    output: str
    sent: str


def run_tasks(
    folder: Path, host: str, tasks: list[dict[str, Any]], *, python: str = sys.executable, **keywords: Any
) -> PlayRun:
    """Run the tasks delegated to `host`, which is localhost or far. A failed task does not stop the play."""
    (folder / "blocked").mkdir(parents=True)
    (folder / "blocked" / "cryptography.py").write_text("raise ImportError('not installed on this host')\n")
    (folder / "sent").touch()
    ssh = folder / "ssh"
    ssh.write_text(FAKE_SSH.format(folder=folder))
    ssh.chmod(0o755)
    names = [f"result_{number}" for number in range(len(tasks))]
    steps = [
        {**task, "delegate_to": host, "register": name, "ignore_errors": True}
        for name, task in zip(names, tasks, strict=True)
    ]
    content = "{{ [" + ", ".join(names) + "] | to_json }}"
    steps.append({"ansible.builtin.copy": {"content": content, "dest": str(folder / "results")}, "no_log": True})
    play = {"hosts": "localhost", "gather_facts": False, **keywords, "tasks": steps}
    (folder / "play.yml").write_text(json.dumps([play]))
    (folder / "hosts").write_text(f"far ansible_host=127.0.0.2 ansible_python_interpreter={python}\n")
    (folder / "ansible.cfg").write_text(f"[defaults]\nremote_tmp = {folder}/tmp\n")
    environment = {
        **os.environ,
        "ANSIBLE_COLLECTIONS_PATH": str(COLLECTIONS),
        "ANSIBLE_CONFIG": str(folder / "ansible.cfg"),
        "ANSIBLE_PIPELINING": "1",
        "ANSIBLE_SSH_ARGS": "-o BatchMode=yes",
        "ANSIBLE_SSH_EXECUTABLE": str(ssh),
    }
    command = [str(Path(sys.executable).with_name("ansible-playbook")), "-vvv", "-i", "hosts", "play.yml"]
    done = subprocess.run(
        command, cwd=folder, env=environment, capture_output=True, text=True, timeout=300, check=False
    )
    output = done.stdout + done.stderr
    assert done.returncode == 0, output[-5000:]
    return PlayRun(json.loads((folder / "results").read_text()), output, (folder / "sent").read_text())
