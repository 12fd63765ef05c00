# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a quorum recovery from the hosts' registered results, and report the data loss. Changes nothing.

Reads the results that the control planes and etcd hosts have registered under `data_register` and `etcd_register`.
Prints the state and the age of every host's data, what would be restored, what will be lost, the steps, and the text
that `acknowledge` has to repeat. Fails when a majority answers or could be started again; when an unreachable host is
not in `lost`, or a host in `lost` is reachable or still answers; when another survivor has newer data; and when
`acknowledge` is a different text. Never changes a host. Also fails if the controller's clock is wrong, or no control
plane has an encryption key that the snapshot needs.

Options:
    workers: Names of the workers. Their kubelets are restarted.
    balancers: Names of the load balancers.
    lost: Unreachable hosts that you confirm are permanently lost.
    etcd_register: Name under which the etcd hosts registered `etcd_info`.
    hosts: Names of all etcd hosts.
    control_planes: Names of all control planes.
    addresses: Addresses of all etcd hosts and control planes, by name.
    acknowledge: The confirmation text that a run without this option printed. It acknowledges the data loss.
    min_revision: Resume above this etcd revision, even if the clock suggests a lower one.
    ignore_keys: Encryption keys, like `secretbox:key1`, whose absence does not stop the restore.
    data_register: Name under which the control planes and etcd hosts registered `etcd_restore` with `state=examined`.
    survivor: Host whose data is kept. If empty, the host with the newest data is suggested.
    snapshot: Path of a snapshot on that host, which is restored instead of the host's own data.

Results:
    members: The loop of tasks/schedule.yml. Empty in check mode.
    plan: `survivor`; `confirmation`, the text that `acknowledge` has to repeat; `report`, `steps` and `refusals`, lists
        of lines for the user; `fence`, reachable hosts whose etcd is stopped; `others`, all other members;
        `dead_control_planes`; `token` of the new cluster. `groups`, group to hosts, for the plays that carry out the
        plan. Empty unless it is confirmed and allowed. `group_members`, the same as a list of `name` and `group`.
        `added_keys`, for each control plane the retired encryption keys that it gets, by name and source. `next`, the
        commands to run afterwards. `confirmed`, whether the plan is confirmed and allowed. `finishes`, whether it only
        starts what an interrupted run has stopped.
"""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Any, ClassVar

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import RESTORE
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore import play_groups
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.recover_facts import EtcdHost, RecoverRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.recover_plan import RecoverPlan, plan_recovery
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.restore.host_results import (
    data_result,
    etcd_host,
    held_pods,
    hosts_without_result,
    is_fresh,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.restore.plan_action import (
    InPlacePlanAction,
    extra_options,
    format_plan,
    inventory_hosts,
    lost_to_prove,
    new_token,
    with_credentials,
    with_keys,
    with_manifests,
)


def etcd_hosts(options: Mapping[str, Any], hostvars: Mapping[str, Any]) -> list[EtcdHost]:
    missing = hosts_without_result(options["hosts"], options, hostvars)
    return [etcd_host(name, hostvars[name], options, missing) for name in sorted(options["hosts"])]


def plan_text(plan: RecoverPlan, request: RecoverRequest, *, check_mode: bool = False, **extra: object) -> str:
    """Format the plan, including the complete command that confirms it."""
    options = {"survivor": plan.survivor, "snapshot": request.snapshot, "lost_nodes": request.lost, **extra}
    return format_plan(plan, "recover_quorum", options, check_mode=check_mode)


class Step(InPlacePlanAction):
    """Decides whether quorum is permanently lost, and which host to recover from."""

    OPTIONS: ClassVar[Mapping[str, Any]] = {
        "survivor": {"type": "str", "default": ""},
        "snapshot": {"type": "str", "default": ""},
    }
    REFUSED = "etcd cannot be recovered now; nothing was changed"

    def plan(self, options: Mapping[str, Any], hostvars: Mapping[str, Any], *, check_mode: bool) -> tuple[Any, str]:
        inventory = inventory_hosts(options)
        lost = lost_to_prove(options, hostvars, inventory.etcd)
        request = RecoverRequest(options["survivor"], options["snapshot"], lost, options["acknowledge"])
        names = (*inventory.control_planes, *inventory.etcd_machines)
        results = {name: data_result(options, hostvars[name]) for name in names}
        stopped = {name: held_pods(options, hostvars[name]) for name in inventory.control_planes}
        hosts, now = etcd_hosts(options, hostvars), time.time()
        is_recorded = any(RESTORE.name in result.get("unfinished", ()) for result in results.values())
        plan = plan_recovery(hosts, request, now, stopped, new_token(options, now), is_recorded=is_recorded)
        # A replacement that is already running has nothing to stop or start.
        reachable = [name for name, result in results.items() if "etcd" in result and not is_fresh(result)]
        snapshot = next((host.snapshot for host in hosts if host.name == plan.survivor and not plan.finishes), {})
        serving = play_groups.serving(plan, inventory, reachable)
        if plan.survivor or plan.refusals:
            starting = [plan.survivor, *serving] if plan.survivor else reachable
            plan = with_credentials(plan, snapshot, starting, options, hostvars)
        if plan.survivor and not plan.finishes:
            plan = with_manifests(plan, reachable, options, hostvars)
        plan, keys = with_keys(plan, snapshot, serving, options, hostvars)
        result = {
            **plan.as_dict(),
            "dead_control_planes": [name for name in inventory.control_planes if name in plan.others],
            "groups": play_groups.recover_groups(plan, inventory, reachable, tuple(keys.additions)),
            "added_keys": keys.as_dict(),
            "next": play_groups.after_recovery(plan, inventory, options["lost"], reachable) + keys.next_steps(),
        }
        return result, plan_text(
            plan, request, check_mode=check_mode, lost_nodes=options["lost"], **extra_options(options)
        )
