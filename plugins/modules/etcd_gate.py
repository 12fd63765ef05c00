#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check whether an etcd operation is safe to run now."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_gate
short_description: Check whether an etcd operation is safe to run now
version_added: 0.1.0
description:
  - Calculates whether etcd would keep quorum with the members that are currently healthy. If not, it fails and reports
    the voter counts. Never changes anything.
  - Run it on a host with an etcd member. It uses the certificates that kubeadm created.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  action:
    description:
      - The operation to check. A promotion requires two samples in which the learner has caught up. A defragmentation
        must free enough space, and the leader must go last.
      - Use V(take_down) before stopping a whole control plane node, including its stacked etcd member.
    type: str
    required: true
    choices: [add_learner, restart, remove, promote, defragment, take_down]
  name:
    description: Exact name of the member or control plane node, which is its inventory hostname.
    type: str
    required: true
  peer_url:
    description: Peer URL of the member to add. Required for V(add_learner).
    type: str
    default: ""
  resumes:
    description:
      - Set to V(true) when resuming an interrupted join on a host that has its etcd data. The member is then allowed to
        exist already.
    type: bool
    default: false
  allow_downtime:
    description:
      - Allow etcd or the API to become unavailable. Applies only to one or two members, or a single control plane node.
    type: bool
    default: false
  restarting:
    description: Names of the members that are currently restarting.
    type: list
    elements: str
    default: []
  control_planes:
    description:
      - For V(take_down), which components are responding on each control plane node.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: Name of the control plane node.
        type: str
        required: true
      api:
        description: Whether its API server responds.
        type: bool
        default: false
      controller_manager:
        description: Whether its controller manager responds.
        type: bool
        default: false
      scheduler:
        description: Whether its scheduler responds.
        type: bool
        default: false
      etcd:
        description: Whether the etcd used by its API server responds.
        type: bool
        default: false
  backends_up:
    description: For V(take_down), the number of API servers in service on the load balancer that has the fewest.
    type: int
    default: 0
  load_balancer:
    description: For V(take_down), the name of that load balancer, which a refusal includes.
    type: str
    default: ""
    version_added: 0.6.0
  moves_leader:
    description: For V(take_down) and V(restart), whether leadership will be transferred before the member restarts.
    type: bool
    default: false
  wait_seconds:
    description: Seconds to wait for the operation to become safe, for example while a new member settles.
    type: float
    default: 0.0
extends_documentation_fragment:
  - quorum.kubeadm.etcd_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Check whether cp3 can join
  quorum.kubeadm.etcd_gate:
    action: add_learner
    name: cp3
    peer_url: https://192.0.2.13:2380
  delegate_to: cp1
"""

RETURN = r"""
arithmetic:
  description: Summary of the current healthy voters, quorum and failure tolerance.
  returned: success
  type: str
  sample: 3 of 3 voters healthy, quorum 2, tolerance 1
safety_warnings:
  description: Warnings that do not block the operation.
  returned: success
  type: list
  elements: str
"""
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.control_plane_check import ControlPlane
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.health import Sample, observe
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.membership_plan import quorum_summary
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.options import OPTIONS, connector
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.safety_checks import (
    ACTIONS,
    CheckRequest,
    wait_until_allowed,
)

PARTS = ("api", "controller_manager", "scheduler", "etcd")
PLANE = {"name": {"type": "str", "required": True}, **{part: {"type": "bool", "default": False} for part in PARTS}}


def parse_request(params: dict[str, Any]) -> CheckRequest:
    return CheckRequest(
        action=params["action"],
        name=params["name"],
        peer_url=params["peer_url"],
        allow_downtime=params["allow_downtime"],
        resumes=params["resumes"],
        restarting=tuple(params["restarting"]),
        control_planes=tuple(ControlPlane(**plane) for plane in params["control_planes"]),
        backends_up=params["backends_up"],
        balancer=params["load_balancer"],
        moves_leader=params["moves_leader"],
    )


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "action": {"type": "str", "required": True, "choices": list(ACTIONS)},
            "name": {"type": "str", "required": True},
            "peer_url": {"type": "str", "default": ""},
            "resumes": {"type": "bool", "default": False},
            "allow_downtime": {"type": "bool", "default": False},
            "restarting": {"type": "list", "elements": "str", "default": []},
            "control_planes": {"type": "list", "elements": "dict", "default": [], "options": PLANE},
            "backends_up": {"type": "int", "default": 0},
            "load_balancer": {"type": "str", "default": ""},
            "moves_leader": {"type": "bool", "default": False},
            "wait_seconds": {"type": "float", "default": 0.0},
            **OPTIONS,
        },
        required_if=[("action", "add_learner", ["peer_url"])],
        supports_check_mode=True,
    )
    params = module.params
    try:
        connect = connector(params)

        def sample_now() -> Sample:
            return observe(params["endpoints"], connect)

        sample, check = wait_until_allowed(sample_now, parse_request(params), params["wait_seconds"])
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(changed=False, arithmetic=quorum_summary(sample.cluster), safety_warnings=list(check.warnings))


if __name__ == "__main__":
    main()
