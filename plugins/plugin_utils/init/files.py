# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write the inventory directory and ansible.cfg. Only init_add edits a file that exists."""

from __future__ import annotations

import os
import shlex
import stat
import tempfile
from collections.abc import Callable, Mapping
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import OR, NextStep, Playbook, Rerun
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.atomic_write import make_folders, move, write_file

# The checkout's ansible.cfg and the manual repeat this file. A test keeps them equal.
RECOMMENDED = Path(__file__).with_name("ansible.cfg")


def _unwritable(directory: str, exc: OSError) -> InputError:
    step = NextStep("Choose another directory: ", Rerun(init_dir="PATH"))
    return InputError(
        "The inventory cannot be written", where=directory, found=exc.strerror or str(exc), next_step=step
    )


def require_unused(directory: str) -> None:
    """An empty directory is fine, unless it is the current one, which the user's shell would lose."""
    path = Path(directory).resolve()
    try:
        if not path.exists() or (path.is_dir() and path != Path.cwd() and not any(path.iterdir())):
            return
    except OSError as exc:
        raise _unwritable(directory, exc) from exc
    step = NextStep("Choose another directory: ", Rerun(init_dir="PATH"))
    if (path / "hosts.yml").exists():
        add = Playbook("init", inventory=[directory], init_add="HOST")
        step = NextStep(
            step,
            OR,
            ". To add a machine, run ",
            add,
            OR,
            ". To use that inventory, run ",
            Playbook("site", inventory=[directory]),
        )
    raise RefusedError(
        "init never overwrites an inventory. Nothing was written", where=directory, found="it exists", next_step=step
    )


def write_inventory(directory: str, files: Mapping[str, str]) -> None:
    """The directory appears complete or not at all. The rename fails if another run has filled it in the meantime."""
    path = Path(directory).resolve()
    try:
        make_folders(str(path.parent))
        with tempfile.TemporaryDirectory(dir=path.parent, prefix=".init-") as temporary:
            staged = Path(temporary, "inventory")
            for name, content in files.items():
                make_folders(str((staged / name).parent))
                write_file(str(staged / name), content, None)
            move(str(staged), str(path))
    except OSError as exc:
        require_unused(directory)
        raise _unwritable(directory, exc) from exc


def edit_hosts_file(path: str, edit: Callable[[str], str], *, check_mode: bool) -> None:
    """The file keeps its mode and its line endings, and a link to it stays a link."""
    real = Path(path).resolve()
    try:
        edited = edit(real.read_bytes().decode("utf-8", "surrogateescape"))
        if not check_mode:
            write_file(str(real), edited, stat.S_IMODE(real.stat().st_mode))
    except OSError as exc:
        step = "Add the machines above yourself"
        raise InputError("The inventory cannot be edited", where=path, found=str(exc.strerror), next_step=step) from exc


def provide_configuration(in_effect: str, *, is_recommended: bool, check_mode: bool) -> list[str]:
    """Write ansible.cfg into the current directory if no such file is in effect. Returns what to tell the user."""
    path = Path.cwd() / "ansible.cfg"
    compare = f"The recommended settings are in {RECOMMENDED}."
    if in_effect:
        return [] if is_recommended else [f"{in_effect} is in effect, and is left as it is. {compare}"]
    lines = []
    if not os.path.lexists(path):
        try:
            if not check_mode:
                write_file(str(path), RECOMMENDED.read_text(encoding="utf-8"), None)
        except OSError as exc:
            return [f"{path} cannot be written: {exc.strerror}. {compare}"]
        lines.append(f"{'Would write' if check_mode else 'Wrote'} ansible.cfg. Run the playbooks from this directory.")
    if path.parent.stat().st_mode & stat.S_IWOTH:
        export = f"export ANSIBLE_CONFIG={shlex.quote(str(path))}"
        lines.append(f"Ansible ignores ansible.cfg in a directory that everyone can write to. Run: {export}")
    return lines
