# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Public names that were replaced by better ones. The old names still work, and Ansible shows a deprecation.

Modules know only the new names. Every module has an action plugin, so the old ones are replaced on the controller.
Ansible's `deprecated_aliases` are not shown by actions that run on the controller only, and do not exist for values.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible.utils.display import Display

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.interpreter import SilentDiscoveryAction

# Module, old option, new option.
OPTIONS = {
    "certificate_renewal": {"every": "renew_all"},
    "removal_plan": {"anew": "replace_working"},
    "reset_plan": {"wanted": "names"},
    "upgrade_record": {"told": "summary"},
}
# Module, option, old value, new value.
VALUES = {
    "encryption_key": {"state": {"seen": "queried"}},
    "etcd_backup": {"state": {"taken": "created", "met": "registered", "seen": "queried"}},
    "etcd_member": {"state": {"swept": "orphans_removed"}},
    "lb_backend": {"state": {"seen": "queried"}},
    "run_lock": {"state": {"claimed": "host_locked"}},
    "static_pods_hold": {"state": {"seen": "queried", "held": "stopped", "released": "started"}},
    "upgrade_record": {"event": {"begun": "started"}},
}
# Module, path of the new key in its result, old key beside it. Without a deprecation: Ansible would also show it to
# playbooks that only pass on the whole result.
RESULTS: dict[str, dict[tuple[str, ...], str]] = {
    "etcd_gate": {("safety_warnings",): "aloud"},
    "etcd_maintenance": {("safety_warnings",): "aloud"},
    "etcd_member": {("safety_warnings",): "aloud"},
    "recover_plan": {("plan", "confirmation"): "words", ("plan", "report"): "told", ("plan", "confirmed"): "works"},
    "renewal_plan": {("plan", "report"): "told", ("plan", "has_work"): "works", ("plan", "api_down"): "dead"},
    "pod_network_plan": {("plan", "has_work"): "works"},
    "upgrade_plan": {("plan", "has_work"): "works"},
    "restore_plan": {("plan", "confirmation"): "words", ("plan", "report"): "told", ("plan", "confirmed"): "works"},
}
# The steps whose `members` have one entry for each host and group, with the group's name in `group`.
ONE_GROUP_PER_MEMBER = ("encryption_plan", "endpoint_plan", "pod_network_plan", "renewal_plan", "upgrade_etcd_plan")
# Old variable of a role, new variable. The lookup `renamed` reads the old one in the default of the new one.
VARIABLES = {
    "etcd_renew_every": "etcd_renew_all",
    "kube_bundle_containerd_version": "kube_containerd_version",
    "kube_control_plane_held_pods": "kube_control_plane_static_pods",
    "kube_control_plane_keys_donor": "kube_control_plane_keys_source_host",
    "kube_control_plane_renew_every": "kube_control_plane_renew_all",
    "kube_lb_keepalived_fractions": "kube_lb_keepalived_subsecond_checks",
}
# Role, old entry point, new entry point. The old task file uses the lookup `renamed`, then includes the new one. Not in
# one task: Ansible shows no deprecations of tasks that include others.
ENTRY_POINTS = {
    "etcd": {
        "aside": "archive_data",
        "halt": "stop",
        "renewal": "renewal_check",
        "restore": "restore_prepare",
        "restored": "restore_activate",
    },
    "etcd_backup": {"seen": "status"},
    "kube_bundle": {
        "delivered": "copy_bundle",
        "programs": "install_programs",
        "published": "download_release",
        "pulls": "pull_images",
    },
    "kube_control_plane": {
        "hold": "stop_static_pods",
        "release": "start_static_pods",
        "renewal": "renewal_check",
    },
}


def deprecate(old: str, new: str) -> None:
    """Ansible shows it once in a run, however many hosts use the old name."""
    # Ansible requires a removal version. Old names are never removed, so this one is out of reach.
    Display().deprecated(f"{old} is now called `{new}`.", version="99.0.0", collection_name="quorum.kubeadm")


def new_arguments(module: str, arguments: Mapping[str, Any]) -> dict[str, Any]:
    """The arguments of a task with the new names. If both names of an option are given, the new one counts."""
    found = dict(arguments)
    for old, new in OPTIONS.get(module, {}).items():
        if old in found:
            deprecate(f"The option `{old}` of quorum.kubeadm.{module}", new)
            value = found.pop(old)
            found.setdefault(new, value)
    for option, values in VALUES.get(module, {}).items():
        value = found.get(option)
        if value in values:
            deprecate(f"`{option}: {value}` of quorum.kubeadm.{module}", f"{option}: {values[value]}")
            found[option] = values[value]
    return found


def add_old_results(module: str, result: dict[str, Any]) -> dict[str, Any]:
    """Add the old keys of a module's result."""
    for (*path, new), old in RESULTS.get(module, {}).items():
        inner: Any = result
        for key in path:
            inner = inner.get(key) or {}
        if new in inner:
            inner[old] = inner[new]
    if module in ONE_GROUP_PER_MEMBER and "members" in result:
        result["members"] = [
            {**member, "groups": [group], "group": group} for member in result["members"] for group in member["groups"]
        ]
    return result


class OldNamesAction(SilentDiscoveryAction):
    """Replaces old names in the task's arguments before the action reads them."""

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        self._task.args = new_arguments(self._task.action.rpartition(".")[2], self._task.args)
        result: dict[str, Any] = super().run(tmp, task_vars)
        return result
