"""Run a plan step in a real ansible-playbook process."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]


def play_plan(
    folder: Path, step: str, arguments: dict[str, Any], hosts: dict[str, Any], *words: str
) -> tuple[int, str, dict[str, Any]]:
    """Return the exit code, the output and the registered result. hosts: the variables of each host."""
    decide = {"name": "Plan | Decide", f"quorum.kubeadm.{step}": arguments, "register": "__decided"}
    show = {"name": "Plan | Show", "ansible.builtin.debug": {"msg": "RESULT={{ __decided | to_json }}"}}
    tasks = [{"run_once": True, "ignore_errors": True, **task} for task in (decide, show)]
    (folder / "hosts.json").write_text(json.dumps({"all": {"hosts": hosts}}))
    (folder / "play.json").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": tasks}]))
    (folder / "ansible.cfg").write_text("")
    environment = {
        **os.environ,
        "ANSIBLE_COLLECTIONS_PATH": str(ROOT / ".build" / "collections"),
        "ANSIBLE_LOCALHOST_WARNING": "False",
        "ANSIBLE_NOCOLOR": "1",
        "ANSIBLE_CONFIG": str(folder / "ansible.cfg"),
        "ANSIBLE_CALLBACK_RESULT_FORMAT": "json",
        "COLUMNS": "160",
    }
    program = str(Path(sys.executable).parent / "ansible-playbook")
    command = [program, "-i", str(folder / "hosts.json"), str(folder / "play.json"), *words]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=120, check=False)
    shown = re.search(r'^    "msg": ("RESULT=.*")$', done.stdout, re.MULTILINE)
    assert shown, done.stdout + done.stderr
    result: dict[str, Any] = json.loads(json.loads(shown.group(1)).removeprefix("RESULT="))
    return done.returncode, done.stdout, result
