# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Select the task files in playbooks/tasks/service/ that apply to one machine. Pure.

Ansible forks a worker even for a task that it skips, so the conditions are here. The task files keep the order.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass

from .maintenance import KUBELET, MACHINE, Maintenance


@dataclass(frozen=True)
class Circumstances:
    """What matters besides the machine's roles."""

    is_leaving: bool = False
    has_external_etcd: bool = False
    has_local_proxies: bool = False
    has_monitors: bool = False
    has_addon_gates: bool = False
    keeps_silence: bool = False
    # The stages for which the operation or the user has a task file, such as `after_drain` and `before_tasks`.
    hooks: Collection[str] = ()


def select_checks(maintenance: Maintenance, run: Circumstances) -> list[str]:
    """The files that safety_checks.yml includes."""
    control_plane_stays = maintenance.checks_control_plane and not run.is_leaving
    return _selected(
        {
            "find_etcd_host": control_plane_stays and run.has_external_etcd,
            "check_control_plane": control_plane_stays,
            "check_last_api_server": maintenance.checks_control_plane and run.is_leaving,
            "check_etcd": maintenance.checks_etcd,
            "check_vip": maintenance.vip_peers,
        }
    )


def select_leave_steps(maintenance: Maintenance, run: Circumstances) -> list[str]:
    """The files that leave_steps.yml includes."""
    takes_time = maintenance.drains or "after_drain" in run.hooks or "drained_tasks" in run.hooks
    return _selected(
        {
            "addon_gates": maintenance.drains and run.has_addon_gates,
            # A removal silences its machines earlier, together with the dead ones.
            "silence": run.has_monitors and not run.is_leaving,
            # This step also records that the tasks after the change are due.
            "before_tasks": "before_tasks" in run.hooks or "after_tasks" in run.hooks,
            "undo_drain": maintenance.drain_on and not run.is_leaving,
            "first_checks": maintenance.has_checks,
            "await_proxies": maintenance.proxy_seconds,
            "before_drain": "before_drain" in run.hooks,
            "drain": maintenance.drains,
            "after_drain": "after_drain" in run.hooks,
            "safety_checks": maintenance.has_checks and takes_time,
            "release_kubeconfig": maintenance.other_control_planes and run.has_local_proxies,
            "drain_api_server": maintenance.drain_on,
            "release_etcd": maintenance.moves_leader,
            "release_vip": maintenance.vip_peers,
            "drained_tasks": "drained_tasks" in run.hooks,
        }
    )


def select_return_steps(maintenance: Maintenance, run: Circumstances) -> list[str]:
    """The files that return_steps.yml includes."""
    return _selected(
        {
            "start_keepalived": maintenance.vip_peers,
            "await_machine": maintenance.awaits == MACHINE,
            "await_kubelet": maintenance.awaits == KUBELET,
            "await_etcd": maintenance.stops_etcd,
            "enable_api_server": maintenance.restore_on,
            "before_uncordon": "before_uncordon" in run.hooks,
            "uncordon": maintenance.drains,
            "after_tasks": "after_tasks" in run.hooks,
            "silence_end": run.has_monitors and not run.keeps_silence,
        }
    )


def _selected(conditions: Mapping[str, object]) -> list[str]:
    return [name for name, applies in conditions.items() if applies]
