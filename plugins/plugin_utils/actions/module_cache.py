# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Caches work that Ansible would repeat in every run, in every worker process or in every call on a host.

Ansible packs each module again in every run, forks a worker for each task and host, and lets the host compile all of a
module in every call. Together this takes seconds in which nothing happens on any host.
"""

from __future__ import annotations

import contextlib
import dataclasses
import hashlib
import os
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ansible import constants, release
from ansible.plugins.action.normal import ActionModule as ModuleAction
from ansible.plugins.loader import connection_loader, module_utils_loader, test_loader

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.old_names import add_old_results
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.timeout_factor import TimeoutsAction

COLLECTION = "ansible_collections.quorum.kubeadm"
PLUGINS = Path(__file__).resolve().parents[2]
# Cached versions of the sources: the user may switch between checkouts.
KEPT_STATES = 3
# Where Ansible's program for the host begins its work. What stands before it, only defines functions.
START = b'\nif __name__ == "__main__":\n'

# The controller imports an action before it forks workers for it, so they do not have to load these plugins again.
connection_loader.get("ssh", class_only=True)
test_loader.get("defined")


def fingerprint() -> str:
    """A digest that changes with every file that Ansible may pack with a module of this collection."""
    searched = [PLUGINS / "modules", PLUGINS / "module_utils", *module_utils_loader.print_paths().split(os.pathsep)]
    found = hashlib.sha256(release.__version__.encode())
    for path in sorted(path for directory in searched for path in Path(directory).rglob("*.py")):
        status = path.stat()
        found.update(f"{path} {status.st_size} {status.st_mtime_ns}\n".encode())
    return found.hexdigest()[:16]


def cache_directory(home: Path) -> Path:
    """The cache directory for the present sources. Creates it if necessary, and removes the oldest ones."""
    directory = home / fingerprint()
    if not directory.is_dir():
        directory.mkdir(mode=0o700, parents=True, exist_ok=True)
        states = sorted(home.iterdir(), key=lambda path: path.stat().st_mtime, reverse=True)
        for old in states[KEPT_STATES:]:
            shutil.rmtree(old, ignore_errors=True)
    # Ansible runs code from this directory.
    status = directory.stat()
    if status.st_uid != os.getuid() or status.st_mode & 0o022:
        raise PermissionError(f"{directory} is writable by other users")
    return directory


def link_packed(name: str, source: Path, target: Path) -> None:
    """Link the packed module into the other directory. Ansible does not change it once it is complete."""
    target.mkdir(mode=0o700, parents=True, exist_ok=True)
    # Only modules without a debugger, because its paths are packed as well.
    for path in source.glob(f"{name}-*-none"):
        with contextlib.suppress(FileExistsError):
            (target / path.name).hardlink_to(path)


@contextlib.contextmanager
def packed(module: str, run: Path, home: Path) -> Iterator[None]:
    """Let Ansible use the packed module from an earlier run, or keep the one that it packs now.

    run: this run's directory for packed modules. home: the cache. Errors are ignored: then Ansible packs the module.
    """
    name = f"{COLLECTION}.plugins.modules.{module}"
    if any(run.glob(f"{name}-*")):
        yield
        return
    kept = None
    with contextlib.suppress(OSError):
        kept = cache_directory(home)
        link_packed(name, kept, run)
    yield
    with contextlib.suppress(OSError):
        if kept:
            link_packed(name, run, kept)


def with_importer(program: bytes) -> bytes:
    """Ansible's program for the host, with an importer that keeps the bytecode of the module there."""
    source = (PLUGINS / "module_utils" / "host" / "module_importer.py").read_bytes()
    # Ansible's program begins with the same line, and Python allows it only there.
    importer = source.partition(b"from __future__ import annotations\n")[2]
    return program.replace(START, importer + b"\n\nsys.path_hooks.insert(0, ModuleImporter)\n" + START, 1)


class CachedModuleAction(TimeoutsAction):
    """Runs modules of this collection from the cache."""

    TRANSFERS_FILES = False

    def _configure_module(self, *args: Any, **given: Any) -> tuple[Any, str]:
        built, path = super()._configure_module(*args, **given)
        return dataclasses.replace(built, b_module_data=with_importer(built.b_module_data)), path

    def _execute_module(self, *args: Any, **given: Any) -> dict[str, Any]:
        module = str(given.get("module_name") or self._task.action).rpartition(".")[2]
        if self.timeout_factor > 1:
            arguments = given.get("module_args")
            given["module_args"] = self.with_timeouts(module, self._task.args if arguments is None else arguments)
        run = Path(constants.DEFAULT_LOCAL_TMP, "ansiballz_cache")
        with packed(module, run, Path(constants.ANSIBLE_HOME, "quorum.kubeadm", "packed")):
            executed: dict[str, Any] = super()._execute_module(*args, **given)
        return add_old_results(module, executed)


class CachedModule(CachedModuleAction, ModuleAction):
    """Runs the module with the task's name."""
