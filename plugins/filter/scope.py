# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters: the hosts that a run needs when machines join or leave, and the error for a run without any."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from ansible import context
from ansible.errors import AnsibleFilterError
from ansible.utils.display import Display

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster import scope
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.group_names import misnamed_groups, no_hosts_error
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.user_text import encoding_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.selection import check_task_filters

# With these options Ansible runs nothing, and may have no inventory.
LISTINGS = ("syntax", "listhosts", "listtasks", "listtags")
# Optional groups. Ansible warns about a pattern that names an unknown group.
OPTIONAL_GROUPS = ("etcd", "kube_lb", "kube_monitor", "kube_node")


def join_scope(
    groups: Mapping[str, Sequence[str]], names: str, hostvars: Mapping[str, Mapping[str, Any]] | None = None
) -> list[str]:
    """The hosts that site has to run on so that these can join. None without names.

    If the collection manages the firewalls, that is every host, because each must admit the new machines.
    """
    joining = as_names(names)
    known = [hostvars[name] for name in joining if name in hostvars] if hostvars else []
    if any(variables.get("kube_host_firewall") == "manage" for variables in known):
        return list(dict.fromkeys([*joining, *scope.every_machine(groups)]))
    return scope.join_scope(groups, joining) if joining else []


def removal_scope(groups: Mapping[str, Sequence[str]], names: str, replacement: str = "") -> list[str]:
    """The hosts to check before these are removed."""
    return scope.removal_scope(groups, as_names(names), replacement.strip())


def unknown_names(groups: Mapping[str, Sequence[str]], names: str) -> list[str]:
    return scope.unknown_names(groups, as_names(names))


def unreadable_inventory(sources: Sequence[str]) -> str:
    """Explain from its first bytes why Ansible could not read an inventory."""
    for source in sources:
        path = Path(source)
        if path.is_file():
            with path.open("rb") as stream:
                encoding, mark = encoding_of(stream.read(4))
            if encoding != "utf-8" or mark:
                return f"{source} is in {encoding.upper()}{' with a byte-order mark' if mark else ''}"
    return ""


def _refuse_task_filters() -> None:
    """Tags can skip any task, but not the template of a play's hosts."""
    try:
        check_task_filters(context.CLIARGS)
    except InputError as exc:
        raise AnsibleFilterError(str(exc)) from None


def require_hosts(
    names: Sequence[str],
    groups: Mapping[str, Sequence[str]],
    hosts: Sequence[str],
    reason: str = "",
    *,
    quiet: bool = False,
) -> Sequence[str]:
    """hosts: all within --limit. quiet: the play's own checks report misnamed groups."""
    known = [name for name in names if name not in OPTIONAL_GROUPS or name in groups or name in hosts]
    names = known or names
    options = context.CLIARGS
    limit = str(options.get("subset") or "")
    if any(options.get(name) for name in LISTINGS):
        return names
    _refuse_task_filters()
    # The implicit localhost is in no group.
    if "localhost" in names and (not limit or "localhost" in re.split(r"[,:]", limit)):
        return names
    if {host for name in names for host in groups.get(name) or [name]} & set(hosts):
        for group in () if quiet else misnamed_groups(groups):
            if not groups.get(group.meant):
                Display().warning(str(group))
        return names
    sources = [str(source) for source in options.get("inventory") or []]
    unreadable = unreadable_inventory(sources)
    error = no_hosts_error(names, groups, limit=limit, sources=sources, unreadable=unreadable, reason=reason)
    raise AnsibleFilterError(str(error))


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {
            "join_scope": join_scope,
            "removal_scope": removal_scope,
            "require_hosts": require_hosts,
            "unknown_names": unknown_names,
        }
