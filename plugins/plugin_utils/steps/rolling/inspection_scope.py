# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what tasks/inspect.yml still has to read once it knows the hosts and the nodes.

Results:
    etcd_host: The host that queries etcd. Empty if a host has reported that every member is healthy.
    etcd_host_is_unknown: Whether that host is not in the play, so that it may be down.
    drainable: The nodes on which to try a drain. A dry run sends a request for every pod, so it skips healthy workers
        that the option `nodes` leaves out.
    has_pool_options: Whether any host has an option for pools, batches or task files.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.machine_roles import CONTROL_PLANE
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.pools import Pools
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.checks import Snapshot
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.order import select
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import ROLL_OPTIONS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import read_inspection
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import PlaybookStep
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import specs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.option_values import running_playbook
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.roll_options import POOL_OPTIONS


def etcd_host(snapshot: Snapshot) -> str:
    if snapshot.etcd.members and all(member.healthy for member in snapshot.etcd.members):
        return ""
    name = snapshot.healthy_etcd_host()
    return "" if any(machine.name == name for machine in snapshot.unreachable) else name


def drainable(snapshot: Snapshot, selection: Sequence[str] | None) -> list[str]:
    selected = set(snapshot.by_name)
    # The plan reports an invalid selection.
    with suppress(InputError):
        selected = set(select(list(snapshot.by_name), selection, Pools()))
    return [
        machine.name
        for machine in snapshot.nodes
        if machine.node and (machine.name in selected or CONTROL_PLANE in machine.roles or not machine.is_ready)
    ]


def has_pool_options(hosts: Sequence[str], task_vars: Mapping[str, Any]) -> bool:
    """The result of an earlier playbook in the same run counts too, because it has to be replaced."""
    playbook = running_playbook(task_vars)
    names = [name for option in POOL_OPTIONS for name in specs.spellings(option, specs.find_option(playbook, option))]
    scopes = (task_vars, *(untemplated(task_vars["hostvars"], host) for host in hosts))
    return any(name in variables for variables in scopes for name in (ROLL_OPTIONS, *names))


class Step(PlaybookStep):
    def plan(self, _options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        # An earlier playbook in the same run may have left its result of etcd_info.
        snapshot = replace(read_inspection(task_vars), etcd={}).snapshot()
        host = etcd_host(snapshot)
        return {
            "etcd_host": host,
            "etcd_host_is_unknown": bool(host) and host not in snapshot.by_name,
            "drainable": drainable(snapshot, self.selection(task_vars)),
            "has_pool_options": has_pool_options(list(snapshot.by_name), task_vars),
        }
