"""The example in docs/extending.md obeys the repository's rules. test_new_operation_plays.py rehearses it."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.consistency.recipe import add_example
from tests.consistency.repo import ROOT

GENERATED = ["docs/playbooks.md", "docs/unfinished.md", "playbooks/README.md", "requirements/completion-words"]
# The unit tests that apply to every public playbook.
EVERY_PLAYBOOK = (
    "tests/unit/plugins/action/test_playbook_selection.py",
    "tests/unit/plugins/plugin_utils/test_option_values.py",
    "tests/unit/plugins/plugin_utils/test_unknown_options.py",
)


def run(checkout: Path, *command: str) -> str:
    collections = str(checkout / ".build" / "collections")
    environment = {**os.environ, "PYTHONPATH": collections, "ANSIBLE_COLLECTIONS_PATH": collections}
    result = subprocess.run(command, cwd=checkout, env=environment, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    """A copy of the working tree, with all its files in Git's index."""
    copy = tmp_path / "checkout"
    for name in run(ROOT, "git", "ls-files", "--cached", "--others", "--exclude-standard").splitlines():
        if os.path.lexists(ROOT / name):
            (copy / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(ROOT / name, copy / name, follow_symlinks=False)
    link = copy / ".build" / "collections" / "ansible_collections" / "quorum" / "kubeadm"
    link.parent.mkdir(parents=True)
    link.symlink_to(copy)
    run(copy, "git", "init", "--quiet")
    run(copy, "git", "add", "--all")
    return copy


@pytest.mark.slow
def test_the_example_passes_the_rules_of_make_test(checkout: Path) -> None:
    written = add_example(checkout)
    run(checkout, sys.executable, "-m", "docs.generate")
    assert run(checkout, "git", "diff", "--name-only").split() == GENERATED
    run(checkout, sys.executable, "-m", "ruff", "check", *(name for name in written if name.endswith(".py")))
    run(checkout, sys.executable, "-m", "yamllint", "--strict", *(name for name in written if name.endswith(".yml")))
    run(checkout, sys.executable, "-m", "pytest", "-q", "-m", "not slow", "tests/consistency", *EVERY_PLAYBOOK)
