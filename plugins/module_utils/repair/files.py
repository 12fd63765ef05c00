# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restore a file that the operator has named, keep its previous content, and make its component read it."""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from typing import Any

from ..common.next_steps import NextStep, Rerun
from ..common.paths import STATIC_PODS
from ..errors import RefusedError
from ..host import config_catalog as catalog
from ..host.atomic_write import make_folders, write_file
from ..host.damaged_files import CRITICAL_FILES, damage
from ..host.file_specs import FilePlan
from ..host.files import Files
from ..host.host import Host
from ..host.key_pairs import NewFile, replace_files
from ..host.kubeadm_files import KUBELET_CONFIG
from ..host.written_state import read_written
from ..kubeadm.durability import synced_changes
from .actions import run_command
from .manifest import KUBEADM, keep_replaced, rewrite_manifest


def _write_kubelet_config(host: Host) -> None:
    """kubeadm first makes a backup of the file, which fails if there is none."""
    if not host.exists(KUBELET_CONFIG):
        write_file(host.real(KUBELET_CONFIG), "")
    with synced_changes(host):
        run_command(host, KUBEADM, "upgrade", "node", "phase", "kubelet-config")


def _reload(host: Host, components: Mapping[str, str]) -> None:
    """The kubelet notices a new manifest without a restart."""
    if host.which("restorecon"):
        host.run(["restorecon", *components])
    commands = (
        catalog.reload_commands(path, name) for path, name in components.items() if not path.startswith(STATIC_PODS)
    )
    for command in dict.fromkeys(tuple(command) for listed in commands for command in listed):
        run_command(host, *command)


def _components(paths: Sequence[str]) -> dict[str, str]:
    return {path: entry.component for path in paths if (entry := catalog.entry_of(path))}


def _is_unusable(path: str, content: bytes) -> bool:
    return not content or (path in CRITICAL_FILES and bool(damage(path, content.decode("utf-8", "replace"))))


def copy_files(host: Host, copies: Mapping[str, bytes]) -> None:
    """A certificate and its key change at once."""
    if unusable := [path for path, content in copies.items() if _is_unusable(path, content)]:
        raise RefusedError(
            "The source does not have the file, or it is empty or damaged. Nothing was changed",
            where="repair_source",
            found=", ".join(unusable),
            next_step=NextStep("Choose another machine: ", Rerun(repair_source="HOST")),
        )
    for path, content in copies.items():
        keep_replaced(host, path, content)
    replace_files(
        {host.real(path): NewFile.replacing(host.real(path), content, 0o600) for path, content in copies.items()}
    )
    _reload(host, _components(list(copies)))


def restore_files(host: Host, paths: Sequence[str], config: Sequence[dict[str, Any]]) -> None:
    """config: kubeadm's documents from the inventory, on a control plane."""
    written, components = read_written(host), _components(paths)
    generated = [path for path in paths if path == KUBELET_CONFIG or path.startswith(STATIC_PODS)]
    if unknown := [path for path in paths if path not in (*written.paths, *generated)]:
        raise RefusedError(
            "This host has no record of what a playbook wrote into the file. Nothing was changed",
            where="repair_files",
            found=", ".join(unknown),
            next_step=NextStep("Copy it from a healthy machine: ", Rerun(repair_source="HOST")),
        )
    for path in paths:
        if path.startswith(STATIC_PODS):
            rewrite_manifest(host, components[path], config=config)
        elif path == KUBELET_CONFIG:
            keep_replaced(host, path)
            _write_kubelet_config(host)
        elif path in written.changes:
            keep_replaced(host, path)
            make_folders(os.path.dirname(host.real(path)))
            Files(host).apply(FilePlan(files=[written.changes[path]]))
    _reload(host, components)
