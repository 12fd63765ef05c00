# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the pool and task file options of the rolling playbooks, and combine them for the plan."""

from __future__ import annotations

import hashlib
import os
from collections.abc import Callable, Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import paths
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Rerun
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.pools import HostRollOptions, Pool, Pools
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import host_list
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import ROLL_OPTIONS, ROLL_PENDING
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.specs import PLAYBOOKS

PENDING_FILE = paths.AFTER_TASKS_DUE
# The playbook options that tasks/roll/options.yml reads.
POOL_OPTIONS = (
    "roll_pools",
    "roll_only",
    "roll_batch",
    "roll_batches",
    "roll_before_tasks",
    "roll_drained_tasks",
    "roll_after_tasks",
)
# The collection's own task files are named like its playbooks.
COLLECTION_PREFIX, PUBLISHED = "quorum.kubeadm.", PLAYBOOKS / "task_files"
PLAY_KEYS = {"hosts", "import_playbook", "ansible.builtin.import_playbook"}


def task_files(variable: str, value: object, load: Callable[[str], object]) -> list[str]:
    """Return absolute paths, because Ansible would resolve relative ones inside the collection."""
    paths = [_path(variable, name) for name in as_names(value)]
    for path in paths:
        if problem := _file_problem(path, load):
            raise InputError(
                f"{variable} names a task file that cannot be used. Nothing was changed",
                where=path,
                found=problem,
                next_step="Name a YAML file with a list of tasks. A relative path starts at the current directory",
            )
    return paths


def digest(paths: Sequence[str]) -> str:
    """Identify task files by their content, which is the same on every controller. "" without any."""
    contents = b"\0".join(Path(path).read_bytes() for path in paths)
    return hashlib.sha256(contents).hexdigest()[:16] if paths else ""


def _path(variable: str, name: str) -> str:
    if not name.startswith(COLLECTION_PREFIX) or os.path.isfile(name):
        return os.path.abspath(os.path.expanduser(name))
    published = {COLLECTION_PREFIX + path.stem: str(path) for path in sorted(PUBLISHED.glob("*.yml"))}
    if name not in published:
        raise InputError(
            f"{variable} names a task file that the collection does not have. Nothing was changed",
            found=name,
            next_step=f"Use a path, or {' or '.join(published)}",
        )
    if variable != "roll_drained_tasks":
        raise InputError(
            f"{name} must run while the machine is out of service. Nothing was changed",
            where=variable,
            next_step=NextStep("Name it in another option: ", Rerun(roll_drained_tasks=name)),
        )
    return published[name]


def _file_problem(path: str, load: Callable[[str], object]) -> str:
    if not os.path.isfile(path):
        return "there is no such file"
    try:
        tasks = load(path)
    except ValueError as exc:
        return str(exc)
    if not tasks:
        return "it contains no tasks"
    if not isinstance(tasks, list) or not all(isinstance(task, Mapping) for task in tasks):
        return "it is not a list of tasks"
    return "it is a playbook, not a list of tasks" if any(PLAY_KEYS & set(task) for task in tasks) else ""


def _shared(results: Mapping[str, Mapping[str, Any]], key: str) -> Any:
    """The value of an option that applies to the whole run. It may be set on only some of the hosts."""
    given = [(name, result[key]) for name, result in results.items() if result[key]]
    if other := next((entry for entry in given if entry[1] != given[0][1]), None):
        raise InputError(
            f"roll_{key} differs between hosts. Nothing was changed",
            found=" and ".join(f"{value} on {name}" for name, value in (given[0], other)),
            next_step=f"Set roll_{key} once, for all hosts",
        )
    return given[0][1] if given else None


def _members(variable: str, names: Iterable[str], groups: Mapping[str, Sequence[str]]) -> dict[str, frozenset[str]]:
    for name in names:
        if name not in groups:
            raise InputError(
                f"{variable} names an unknown pool. Nothing was changed",
                found=f'the inventory has no group "{name}"',
                next_step=f"Use any of {', '.join(sorted(set(groups) - {'all', 'ungrouped'}))}",
            )
    return {name: frozenset(map(str, groups[name])) for name in names}


def _is_pending(result: Mapping[str, Any]) -> bool:
    """If the file could not be read, the tasks run again. The plan reports an unreachable host separately."""
    return bool(result.get("steps") or result.get("failed")) and not result.get("unreachable")


def read_pools(hosts: Iterable[str], task_vars: Mapping[str, Any]) -> Pools:
    """Combine the results that tasks/roll/options.yml has registered on these hosts."""
    hostvars, groups = task_vars.get("hostvars") or {}, task_vars.get("groups") or {}
    registered = {name: result_of(hostvars[name], [ROLL_OPTIONS]) for name in hosts if name in hostvars}
    results = {name: result for name, result in registered.items() if "batch" in result}
    ordered = _members("roll_pools", _shared(results, "pools") or (), groups)
    only = _members("roll_only", _shared(results, "only") or (), groups)
    batches = _shared(results, "batches") or {}
    sized = _members("roll_batches", batches, groups)
    selected = frozenset().union(*only.values())
    if only and not selected & set(registered):
        raise InputError(
            "roll_only selects no host that this playbook changes. Nothing was changed",
            found=f"{', '.join(only)}: {host_list(selected) or 'no hosts'}",
            next_step="Name a group that contains nodes",
        )
    return Pools(
        tuple(Pool(name, members) for name, members in (ordered | only).items()),
        tuple(Pool(name, members, batches[name]) for name, members in sized.items()),
        selected if only else None,
        {
            name: HostRollOptions(
                result["batch"],
                before_tasks=tuple(result["before_tasks"]),
                after_tasks=tuple(result["after_tasks"]),
                drained_tasks=tuple(result["drained_tasks"]),
                drained_digest=result.get("drained_digest", ""),
            )
            for name, result in results.items()
        },
        frozenset(name for name in results if _is_pending(result_of(hostvars[name], [ROLL_PENDING]))),
    )
