#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Add or remove etcd cluster members."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_member
short_description: Add or remove etcd cluster members
version_added: 0.1.0
description:
  - Before each step, checks that it is safe with the members that are currently healthy. Nothing starts if a later step
    would be refused. A new member joins as a learner and does not vote until it has caught up.
  - After an interruption, run it again with the same options to continue.
  - A running join holds a lock in etcd and renews its lease, so that no other host removes its learner.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  state:
    description:
      - V(present) adds a member, at least as a learner. V(promoted) adds a voter. V(absent) removes a member.
      - V(orphans_removed) removes members that never started, whose peer URL does not respond, and whose join was
        abandoned.
    type: str
    choices: [present, promoted, absent, orphans_removed]
    required: true
  name:
    description: Exact name of the member. It must be the name of its host in the inventory.
    type: str
    default: ""
  peer_urls:
    description: The member's peer URLs, which identify it. Required to join. With V(absent) they select the member.
    type: list
    elements: str
    default: []
  member_id:
    description: Hexadecimal ID of the member to remove. Needed if it has no name, or if two members have the same one.
    type: str
    default: ""
  unit:
    description:
      - The member's systemd unit on this host. It is started after the member is added.
      - Leave it empty if something else starts etcd. With O(state=promoted), the module then waits for etcd to start.
    type: str
    default: ""
  initial_file:
    description: Environment file that the unit reads at its first start. It is removed when the member is healthy.
    type: path
    default: /etc/etcd/initial.env
  data_dir:
    description:
      - etcd's data directory. The module fails if it holds data of a member that is not in the cluster. The data of a
        learner that fails to join is renamed.
    type: path
    default: /var/lib/etcd
  joining:
    description: Hosts that are currently joining, by name, address or peer URL. Their members are not removed.
    type: list
    elements: str
    default: []
  wait_seconds:
    description: Seconds to wait for a member to start and catch up. A learner that takes longer is removed.
    type: float
    default: 120.0
  sample_seconds:
    description: Seconds between the two samples that must agree before a member is removed.
    type: float
    default: 5.0
  orphan_seconds:
    description: Seconds without join activity after which an unstarted member counts as an orphan.
    type: int
    default: 120
  confirm_no_tolerance:
    description: Remove a healthy voter even if the cluster can then tolerate no further failures.
    type: bool
    default: false
extends_documentation_fragment:
  - quorum.kubeadm.etcd_api
  - quorum.kubeadm.attributes
attributes:
  diff_mode:
    support: full
    details: Shows the members before and after.
"""

EXAMPLES = r"""
- name: Join etcd4 to the cluster (run on etcd4)
  quorum.kubeadm.etcd_member:
    state: promoted
    name: etcd4
    peer_urls: ["https://192.0.2.24:2380"]
    unit: etcd.service
    endpoints: "{{ etcd_member_urls }}"

- name: Remove the member of a dead machine, through another member
  quorum.kubeadm.etcd_member:
    state: absent
    name: etcd2
  delegate_to: etcd1

- name: Remove members left behind by interrupted joins
  quorum.kubeadm.etcd_member:
    state: orphans_removed
    joining: "{{ __joining }}"
"""

RETURN = r"""
steps:
  description: The steps that were taken, or would be taken in check mode, in order.
  returned: success
  type: list
  elements: str
  sample: ['add the learner "etcd4" (https://192.0.2.24:2380)', 'start etcd on "etcd4"', 'promote the learner "etcd4"']
arithmetic:
  description: Summary of the healthy voters, quorum and failure tolerance afterwards.
  returned: success
  type: str
  sample: 4 of 4 voters healthy, quorum 3, tolerance 1
safety_warnings:
  description: Warnings that did not block a step, and the reasons why members were kept.
  returned: success
  type: list
  elements: str
members:
  description:
    - The resulting members, sorted by name. In check mode, RV(members[].id) is null for a member that would be added.
  returned: success
  type: list
  elements: dict
  contains:
    id:
      description: Hexadecimal ID.
      type: str
    name:
      description: Name. Empty for a member that never started.
      type: str
    peer_urls:
      description: Peer URLs.
      type: list
      elements: str
    learner:
      description: Whether it is a learner, which does not vote.
      type: bool
    started:
      description: Whether it has ever started.
      type: bool
"""

import platform
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.health import observe
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.member import OPTIONS as OWN
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.member import parse_request, parse_timeouts, run
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.membership_run import MembershipRunner
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.options import OPTIONS, connector
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.service import EtcdService, accepts_connections
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import operation

# etcd acknowledges a change only after a majority has written it to disk.
CHANGE_SECONDS = 10.0


def create_runner(params: dict[str, Any]) -> MembershipRunner:
    read, change = connector(params), connector(dict(params, timeout=max(params["timeout"], CHANGE_SECONDS)))
    service = (
        EtcdService(Host(), params["unit"], params["initial_file"], params["data_dir"]) if params["unit"] else None
    )
    return MembershipRunner(
        observe=lambda: observe(params["endpoints"], read),
        connect=change,
        accepts_connections=accepts_connections,
        timeouts=parse_timeouts(params),
        service=service,
        host=platform.node(),
    )


def main() -> None:
    module = AnsibleModule(
        argument_spec={**OWN, **OPTIONS},
        required_if=[("state", "present", ["name", "peer_urls"]), ("state", "promoted", ["name", "peer_urls"])],
        supports_check_mode=True,
    )
    params = module.params
    try:
        request = parse_request(params)
        if module.check_mode:
            result = run(create_runner(params), request, check_mode=True)
        else:
            with operation(params["wait_seconds"]):
                result = run(create_runner(params), request, check_mode=False)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(**result.result())


if __name__ == "__main__":
    main()
