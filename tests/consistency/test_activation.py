"""After activation, Ansible finds the collection from any directory, and the shell completes its commands."""

from __future__ import annotations

import shlex
import shutil
import subprocess
from pathlib import Path

import pytest

from docs.reference import completion
from tests.consistency.installer import Project
from tests.consistency.repo import ROOT

SHOW_ENVIRONMENT = '#!/bin/sh\necho "${ANSIBLE_CONFIG:-}|$PYTHONPATH|$*"\n'


def shell(program: str, script: str, cwd: Path) -> str:
    env = {"PATH": "/usr/bin:/bin"}
    done = subprocess.run([program, "-euc", script], cwd=cwd, env=env, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stderr) == (0, "")
    return done.stdout.strip()


@pytest.fixture
def project(tmp_path: Path) -> Project:
    """An installed checkout, whose ansible-playbook prints its configuration, Python path and arguments."""
    home = tmp_path / "it's home"
    home.mkdir()
    project = Project(home)
    assert project.make("install").returncode == 0
    (cached,) = home.glob(".cache/quorum-kubeadm/venv-*/bin")
    (cached / "activate").write_text("# cached\n")
    (cached / "ansible-playbook").write_text(SHOW_ENVIRONMENT)
    (cached / "ansible-playbook").chmod(0o755)
    shutil.rmtree(project.root / ".build")
    assert project.make("install").returncode == 0
    assert (cached / "activate").read_text() == "# cached\n", "other checkouts share this file"
    return project


@pytest.mark.slow
@pytest.mark.parametrize("program", ["sh", "bash"])
def test_commands_work_anywhere_and_leave_the_users_configuration_in_effect(project: Project, program: str) -> None:
    def run(prefix: str = "") -> str:
        return shell(program, f". .venv/bin/activate; cd ..; {prefix} ansible-playbook 'a b'", project.root)

    rest = f"{project.root}/.build/collections|a b"
    assert run() == f"{project.root}/ansible.cfg|{rest}"
    assert run("ANSIBLE_CONFIG=/mine") == f"/mine|{rest}"
    (project.home / "ansible.cfg").touch()
    assert run() == f"|{rest}"


@pytest.mark.slow
def test_a_copied_checkout_uses_its_own_collection(project: Project) -> None:
    copy = project.home / "copy"
    shutil.copytree(project.root, copy, symlinks=True)
    assert shell("bash", ". copy/.venv/bin/activate; ansible-playbook", project.home).startswith(f"{copy}/ansible.cfg|")


def test_the_completion_words_are_fresh() -> None:
    assert completion.PATH.read_text() == completion.render(), "run `make docs`"


@pytest.mark.parametrize(
    ("typed", "expected"),
    [
        ("quorum.kubeadm.repl", ["quorum.kubeadm.replace_node"]),
        ("-i cluster quorum.kubeadm.sta", ["quorum.kubeadm.startup", "quorum.kubeadm.status"]),
        ("quorum.kubeadm.shutdown -i cluster -e shutdown_b", ["shutdown_backup=false"]),
        ("quorum.kubeadm.upgrade -e drain_policy=f", ["fail", "force"]),
        ("quorum.kubeadm.upgrade  -e  verify_probe", ["verify_probe_pods=false"]),
        ("quorum.kubeadm.upgrade_cni -e upgrade_stage", []),
        ("quorum.kubeadm.help -e playbook=add", ["add_nodes"]),
        ("quorum.kubeadm.site -i q", []),
        ("mine.yml -e ", []),
    ],
)
def test_bash_completes_playbooks_options_and_values(typed: str, expected: list[str]) -> None:
    line = f"ansible-playbook {typed}"
    script = (
        f"_quorum_kubeadm_root=.; . requirements/completion.sh; COMP_LINE={shlex.quote(line)}; COMP_POINT={len(line)}; "
        'COMP_WORDBREAKS=" ="; _quorum_kubeadm_bash; echo "${COMPREPLY[@]}"'
    )
    assert shell("bash", script, ROOT).split() == expected
