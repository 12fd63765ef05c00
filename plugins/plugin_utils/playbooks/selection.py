# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the ansible-playbook options that select a part of a run: --tags, --skip-tags, --start-at-task and --limit."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import host_list
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.specs import (
    PLAYBOOKS,
    SUFFIX,
    entry,
    selector_usage,
)

CORE = ("kube_control_plane", "etcd", "kube_lb")
EVERY = (*CORE, "kube_node")
# These playbooks work on the hosts within --limit, or check the limit in their plan.
ANY_LIMIT = (
    "add_nodes", "approve_serving_certificates", "backup_etcd", "bundle", "certificates", "diff", "help", "init",
    "kubeconfig", "monitoring", "remove_addon", "scale_etcd", "site", "status", "support_bundle", "verify",
)  # fmt: skip
# The groups that --limit must include. Other playbooks need every host, and would take an excluded one for dead.
NEEDED_GROUPS: dict[str, Sequence[str]] = {
    **dict.fromkeys(ANY_LIMIT, ()),
    **dict.fromkeys(("enable_encryption", "remove_node", "replace_node", "reset", "rotate_encryption_key"), CORE),
    "free_etcd_space": ("kube_control_plane", "etcd"),
    "upgrade_etcd": ("etcd",),
}
# The options that name the hosts to work on, which --limit must include as well.
NAMING_OPTIONS = {
    **dict.fromkeys(("add_nodes", "remove_node", "reset"), ("nodes",)),
    "replace_node": ("nodes", "replacement"),
}


def _is_ours(playbook: str) -> bool:
    path = Path(playbook).resolve()
    public = path.parent == PLAYBOOKS and path.with_suffix(SUFFIX).exists()
    return playbook.startswith("quorum.kubeadm.") or public or path == PLAYBOOKS.parent / "site.yml"


def task_filters(arguments: Mapping[str, Any]) -> list[str]:
    """The options that leave out tasks, as the user typed them. arguments: those of ansible-playbook."""
    tags, skipped = set(arguments.get("tags") or ["all"]), arguments.get("skip_tags")
    found = [f"--tags {','.join(sorted(tags))}"] if tags != {"all"} else []
    found += [f"--skip-tags {','.join(sorted(skipped))}"] if skipped else []
    return found + (["--start-at-task"] if arguments.get("start_at_task") else [])


def check_task_filters(arguments: Mapping[str, Any]) -> None:
    """A user's playbook may have tags. Those on an import apply to all of our tasks, so they skip all or none."""
    playbooks = [str(name) for name in arguments.get("args") or ()]
    if (found := task_filters(arguments)) and playbooks and all(map(_is_ours, playbooks)):
        raise InputError(
            "The playbooks of quorum.kubeadm have no tags, and cannot be run in part. Nothing was changed",
            where="the command line, or the tag settings of Ansible's configuration",
            found=" ".join(found),
            next_step="Remove it. Each operation has its own playbook, which skips the work that is already done",
        )


def is_skipped_by_tags(import_tags: Collection[str], arguments: Mapping[str, Any]) -> bool:
    """Whether Ansible skips the tasks of a playbook that was imported with these tags."""
    own = {*import_tags, "tagged"} if import_tags else {"untagged"}
    selected = set(arguments.get("tags") or ["all"])
    runs = bool((own | {"all"}) & selected) if "never" not in own else bool(set(import_tags) & selected)
    return not runs or bool((own | {"all"}) & set(arguments.get("skip_tags") or ()))


def check_limit(
    playbook: str,
    limit: str,
    included: Collection[str],
    groups: Mapping[str, Sequence[str]],
    options: Mapping[str, Sequence[Any]],
) -> None:
    """Refuse a limit that excludes a host that the playbook needs. options: its options, with their values."""
    named = {
        name
        for option in NAMING_OPTIONS.get(playbook, ())
        for value in options.get(option, ())
        for name in as_names(str(value))
    }
    needed_groups = EVERY if "all" in named else NEEDED_GROUPS.get(playbook, EVERY)
    needed = {host for group in needed_groups for host in groups.get(group, ())}
    needed |= {host for group in EVERY for host in groups.get(group, ()) if host in named}
    if excluded := needed - set(included):
        instead = selector_usage(playbook) if entry(playbook).get("changes_all_machines") else ""
        raise InputError(
            f"--limit excludes hosts that {playbook} must inspect. Nothing was changed",
            where=f"--limit {limit}",
            found=f"it excludes {host_list(excluded)}",
            next_step="Run the same command without --limit"
            + (f". To change only some hosts, add {instead}" if instead else ""),
        )
