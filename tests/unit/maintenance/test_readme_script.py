"""The script of the README's quick start, in a directory where every program is a stub."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

import pytest

from maintenance import quick_start as subject

CALLS = [
    "make install",
    "ansible-playbook quorum.kubeadm.init -i ubuntu.example.com, -u runner",
    "cp -R /srv/extra file.json cluster/",
    "ansible-playbook quorum.kubeadm.site -i cluster",
    "kubectl --kubeconfig cluster/.kube/config get nodes",
]


@pytest.mark.parametrize(("failing", "count"), [("", 5), ("make", 1), ("ansible-playbook", 2), ("kubectl", 5)])
def test_the_commands_run_in_order_until_one_fails(tmp_path: Path, failing: str, count: int) -> None:
    venv = tmp_path / ".venv" / "bin"
    venv.mkdir(parents=True)
    (venv / "activate").write_text(f"PATH={venv}:$PATH\n")
    for stub in (tmp_path / "make", tmp_path / "cp", tmp_path / "kubectl", venv / "ansible-playbook"):
        stub.write_text(f'#!/bin/sh\necho {stub.name} "$@" >>calls\nexit {3 if stub.name == failing else 0}\n')
        stub.chmod(0o755)
    script = subject.script("ubuntu.example.com", "runner", [Path("/srv/extra file.json")])
    command = [str(shutil.which("bash")), "-c", script]
    done = subprocess.run(command, cwd=tmp_path, env={"PATH": str(tmp_path)}, stdin=subprocess.DEVNULL, check=False)
    assert done.returncode == (3 if failing else 0)
    assert (tmp_path / "calls").read_text().splitlines() == CALLS[:count]
