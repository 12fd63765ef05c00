# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the restore of a snapshot from the hosts' registered results, and report the data loss. Changes nothing.

Reads the results that the control planes and etcd hosts have registered under `data_register` and `etcd_register`.
Also looks for the snapshot on the controller.
Prints the state of every host, the age and the cluster of the snapshot, what will be lost, the steps, and the text that
`acknowledge` has to repeat. The members of the new cluster are all `hosts` that can start an etcd and are not in
`lost`. Fails when the snapshot is damaged, missing, or different on several hosts; when a host's etcdutl cannot restore
it or its disk is too full; when an unreachable host is not in `lost`, or a host in `lost` is reachable or still
answers; when a member is running that is not in the inventory; and when `acknowledge` is a different text. Never
changes a host. Also fails if the controller's clock is wrong, or no control plane has an encryption key that the
snapshot needs.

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
    snapshot: Path of the snapshot. A relative path is on the controller.
    snapshot_host: Host that has the snapshot, or `localhost` for the controller. If empty, all are searched.
    copy_path: Destination of the snapshot on hosts that do not have it.
    cluster: Name of the cluster, which is compared with the one in the snapshot's file name.

Results:
    members: The loop of tasks/schedule.yml. Empty in check mode.
    plan: `confirmation`, the text that `acknowledge` has to repeat; `report`, `steps` and `refusals`, lists of lines
        for the user. `source`, `path` and `sha256` of the snapshot (`source` is its host). `members`, name to peer URL,
        and `token` of the new cluster. The hosts that the snapshot is copied to (`copies`), that restore it
        (`prepare`), that are stopped first (`stop`), that start etcd (`start`) and the API server (`serve`), and that
        join afterwards (`later`). `files`, the path of the snapshot on each host that restores it. `copy_path` and
        `lost`, as in the options. `groups`, group to hosts, for the plays that carry out the plan. Empty unless it is
        confirmed and allowed. `group_members`, the same as a list of `name` and `group`. `added_keys`, for each control
        plane the retired encryption keys that it gets, by name and source. `next`, the commands to run afterwards.
        `confirmed`, whether the plan is confirmed and allowed. `finishes`, whether it only starts what an interrupted
        run has stopped. `on_controller`, whether the snapshot is copied from the controller.
"""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Any, ClassVar

from ansible_collections.quorum.kubeadm.plugins.module_utils.restore import play_groups
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.restore_facts import CONTROLLER, RestoreRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.restore_plan import RestorePlan, plan_restore
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.restore.host_results import restore_hosts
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
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.restore.snapshot_file import examine_controller


def plan_text(plan: RestorePlan, request: RestoreRequest, *, check_mode: bool = False, **extra: object) -> str:
    """Format the plan, including the complete command that confirms it."""
    options = {
        "snapshot": request.snapshot,
        "snapshot_host": request.snapshot_host,
        "lost_nodes": request.lost,
        **extra,
    }
    return format_plan(plan, "restore_etcd", options, check_mode=check_mode)


class Step(InPlacePlanAction):
    """Decides whether etcd may be restored from a snapshot, and on which hosts."""

    OPTIONS: ClassVar[Mapping[str, Any]] = {
        "snapshot": {"type": "str", "required": True},
        "snapshot_host": {"type": "str", "default": ""},
        "copy_path": {"type": "path", "default": "/var/lib/quorum-kubeadm/restore/snapshot.db"},
        "cluster": {"type": "str", "default": ""},
    }
    REFUSED = "etcd cannot be restored now; nothing was changed"

    def plan(self, options: Mapping[str, Any], hostvars: Mapping[str, Any], *, check_mode: bool) -> tuple[Any, str]:
        inventory, lost = inventory_hosts(options), tuple(options["lost"])
        checked = lost_to_prove(options, hostvars, (*inventory.etcd, *inventory.control_planes))
        request = RestoreRequest(
            options["snapshot"], options["snapshot_host"], checked, options["acknowledge"], options["cluster"]
        )
        # Read the clock before the file, which can take minutes: it is compared with the times that the hosts reported.
        now = time.time()
        hosts = restore_hosts(options, hostvars)
        controller = examine_controller(request.snapshot) if request.snapshot_host in ("", CONTROLLER) else None
        plan = plan_restore(hosts, request, now, new_token(options, now), controller)
        sources = [controller] if controller and plan.on_controller else hosts
        snapshot = next((host.snapshot for host in sources if host.name == plan.source), {})
        plan = with_credentials(plan, snapshot, [*plan.start, *plan.serve], options, hostvars)
        plan = with_manifests(plan, plan.stop, options, hostvars)
        plan, keys = with_keys(plan, snapshot, plan.serve, options, hostvars)
        result = {
            **plan.as_dict(),
            "files": {name: options["copy_path"] if name in plan.copies else plan.path for name in plan.prepare},
            "copy_path": options["copy_path"],
            "lost": lost,
            "groups": play_groups.restore_groups(plan, inventory, tuple(keys.additions)),
            "added_keys": keys.as_dict(),
            "next": play_groups.after_restore(plan, inventory, lost) + keys.next_steps(),
        }
        return result, plan_text(plan, request, check_mode=check_mode, lost_nodes=lost, **extra_options(options))
