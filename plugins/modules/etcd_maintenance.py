#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compact or defragment an etcd cluster, clear its alarms, or transfer leadership."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_maintenance
short_description: Compact or defragment an etcd cluster, clear its alarms, or transfer leadership
version_added: 0.1.0
description:
  - Before each step, checks that it is safe with the members that are currently healthy. Nothing starts if a later step
    would be refused. Refuses all changes if members have different data or the CORRUPT alarm is active.
  - A member is unresponsive during defragmentation, so the same rules apply as for a restart. Members are defragmented
    one at a time. The leader goes last, after transferring leadership.
  - An alarm is cleared only once its cause is resolved. For NOSPACE, every responding member must use at most 90% of
    its quota on disk. For CORRUPT, all voters must have the same data at one revision.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  action:
    description:
      - V(compact) discards key history before a revision.
      - V(defragment) releases unused disk space on one member (O(name)) or on all members that exceed the thresholds.
      - V(disarm) clears alarms whose cause is resolved, including cluster-wide alarms and those of removed members.
      - V(move_leader) transfers leadership to O(name) or, by default, to the healthy voter with the least lag.
      - V(auto) clears NOSPACE. It compacts, defragments the members near their quota, and disarms the alarm. It does
        nothing unless NOSPACE is active. Because etcd rejects writes during this alarm anyway, failed members and
        learners do not block the defragmentation.
    type: str
    required: true
    choices: [compact, defragment, disarm, move_leader, auto]
  name:
    description: Exact name of the member to defragment, or of the new leader.
    type: str
    default: ""
  away_from:
    description: With V(move_leader), transfer leadership only if the member with this exact name is the leader.
    type: str
    default: ""
  alarm:
    description:
      - With V(disarm), clear only this alarm. By default all alarms are cleared, or none if any of them must stay.
    type: str
    choices: [NOSPACE, CORRUPT]
  revision:
    description: Compact to this revision, which stays readable. V(0) keeps the last O(keep) revisions.
    type: int
    default: 0
  keep:
    description: Number of old revisions to keep when O(revision) is not set. Current values are always kept.
    type: int
    default: 0
  min_size_mib:
    description: With V(defragment), skip databases smaller than this many MiB.
    type: float
    default: 100.0
  min_free_percent:
    description: With V(defragment), skip databases with a lower percentage of free space.
    type: float
    default: 30.0
  allow_downtime:
    description:
      - Allow etcd to be unavailable while a member is defragmented. Applies only to clusters of one or two members,
        except with V(auto), where it applies to any cluster size.
    type: bool
    default: false
  wait_seconds:
    description: Seconds to allow for each compaction or defragmentation, and for the cluster to recover afterwards.
    type: float
    default: 120.0
extends_documentation_fragment:
  - quorum.kubeadm.etcd_api
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details:
      - Predicts the steps. The space that a compaction frees is known only in a real run.
      - With O(action=auto), members that appear too full are made to refresh their size in use, even in check mode.
        This changes no data.
  diff_mode:
    support: full
    details: Shows the size and the alarms of each member, and the leader, before and after.
"""

EXAMPLES = r"""
- name: Recover from a NOSPACE alarm
  quorum.kubeadm.etcd_maintenance:
    action: auto

- name: Clear CORRUPT after removing the corrupt member, even if NOSPACE is also active
  quorum.kubeadm.etcd_maintenance:
    action: disarm
    alarm: CORRUPT

- name: Release unused disk space, one member at a time
  quorum.kubeadm.etcd_maintenance:
    action: defragment

- name: Transfer leadership away from cp1 before taking it down
  quorum.kubeadm.etcd_maintenance:
    action: move_leader
    away_from: cp1
"""

RETURN = r"""
steps:
  description: The steps that were taken, or would be taken in check mode, in order.
  returned: success
  type: list
  elements: str
  sample: ["compact to revision 5042", 'defragment "cp2"', 'disarm NOSPACE of "cp2"']
arithmetic:
  description: Summary of the healthy voters, quorum and failure tolerance afterwards.
  returned: success
  type: str
  sample: 3 of 3 voters healthy, quorum 2, tolerance 1
safety_warnings:
  description: Warnings that did not block a step.
  returned: success
  type: list
  elements: str
freed:
  description: Total disk space released by the members' databases, in bytes. An estimate in check mode.
  returned: success
  type: int
summary:
  description: The space each member released, and its new database size. Empty if there was nothing to do.
  returned: success
  type: list
  elements: str
  sample: ['"cp1": 1490.2 MiB freed, 412.5 MiB on disk']
"""
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.health import Sample, observe
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.maintenance import (
    ACTIONS,
    MaintenanceRequest,
    plan_maintenance,
    plan_result,
    run_plan,
    sample_for_plan,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.membership_run import (
    MembershipRunner,
    MembershipTimeouts,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.options import OPTIONS, connector
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import operation

# etcd acknowledges a change only after a majority has written it to disk.
CHANGE_SECONDS = 10.0
OWN = {
    "action": {"type": "str", "required": True, "choices": list(ACTIONS)},
    "name": {"type": "str", "default": ""},
    "away_from": {"type": "str", "default": ""},
    "alarm": {"type": "str", "choices": ["NOSPACE", "CORRUPT"]},
    "revision": {"type": "int", "default": 0},
    "keep": {"type": "int", "default": 0},
    "min_size_mib": {"type": "float", "default": 100.0},
    "min_free_percent": {"type": "float", "default": 30.0},
    "allow_downtime": {"type": "bool", "default": False},
    "wait_seconds": {"type": "float", "default": 120.0},
}


def parse_request(params: dict[str, Any]) -> MaintenanceRequest:
    for option in ("revision", "keep", "min_size_mib", "min_free_percent", "wait_seconds"):
        if params[option] < 0:
            raise InputError(
                f"Invalid value for {option}", where=option, found=str(params[option]), next_step="Specify 0 or more"
            )
    return MaintenanceRequest(
        params["action"],
        params["name"],
        params["away_from"],
        params["revision"],
        params["keep"],
        int(params["min_size_mib"] * (1 << 20)),
        params["min_free_percent"] / 100,
        params["allow_downtime"],
        params["alarm"] or "",
    )


def run(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    request = parse_request(params)
    read, change = connector(params), connector(dict(params, timeout=max(params["timeout"], CHANGE_SECONDS)))

    def observe_with_hashes() -> Sample:
        # A leadership transfer does not touch the data, so there is no need to compare hashes.
        return observe(params["endpoints"], read, hashes=request.action != "move_leader")

    runner = MembershipRunner(
        observe=lambda: observe(params["endpoints"], read),
        connect=change,
        accepts_connections=lambda _url: False,
        timeouts=MembershipTimeouts(wait=params["wait_seconds"]),
    )

    def is_compacted(to: int) -> bool:
        return bool(runner.call_any_member(lambda api: api.compacted(to)))

    sample = sample_for_plan(runner, request, observe_with_hashes, is_compacted)
    plan = plan_maintenance(sample, request, is_compacted)
    return plan_result(plan, run_plan(plan, runner, observe_with_hashes) if not check_mode and plan.steps else None)


def main() -> None:
    module = AnsibleModule(argument_spec={**OWN, **OPTIONS}, supports_check_mode=True)
    params = module.params
    try:
        if module.check_mode:
            result = run(params, check_mode=True)
        else:
            with operation(params["wait_seconds"]):
                result = run(params, check_mode=False)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(**result)


if __name__ == "__main__":
    main()
