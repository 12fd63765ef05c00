#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation and options of the power_plan action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: power_plan
short_description: (Internal) Plan a reboot, a shutdown or a startup
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Reads the results of M(quorum.kubeadm.node_info) and M(quorum.kubeadm.machine_info) that each host has registered.
  - Prints the findings and the plan. Fails if a finding is fatal.
options:
  operation:
    description: The playbook to plan.
    type: str
    required: true
    choices: [reboot, shutdown, startup]
  roles:
    description: The roles of each host.
    type: dict
    required: true
  vip:
    description: The VIP.
    type: str
    default: ""
  cluster:
    description: The result of M(quorum.kubeadm.cluster_info).
    type: dict
    default: {}
  preview:
    description: Only return RV(plan), to find the nodes for O(drains). Prints nothing and ignores the findings.
    type: bool
    default: false
  drains:
    description: RV(quorum.kubeadm.kube_drain#module:blocked) from a dry run.
    type: list
    elements: dict
    default: []
  policy:
    description: The drain policy.
    type: str
    choices: [fail, wait, force]
    default: fail
  addons:
    description: The result of M(quorum.kubeadm.addon_gate).
    type: dict
    default: {}
  hosts:
    description: The machines to reboot. A name that starts with V(!) is excluded. Defaults to all machines.
    type: list
    elements: str
  only_if_needed:
    description: Reboot only the machines on which updates are waiting for it.
    type: bool
    default: false
  upgrade_packages:
    description: Upgrade the OS packages before the reboot.
    type: bool
    default: false
  allow_downtime:
    description: Accept API downtime where a machine has no redundancy.
    type: bool
    default: false
  resume:
    description: Skip the machines that an interrupted run has rebooted.
    type: bool
    default: true
  cluster_name:
    description: The name of the cluster.
    type: str
    default: ""
  confirm:
    description: The confirmation of a shutdown, which must equal O(cluster_name).
    type: str
    default: ""
  backup:
    description: Take a backup before the shutdown.
    type: bool
    default: true
  skip_unreachable:
    description: Shut down even if some machines do not respond.
    type: bool
    default: false
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
"""

EXAMPLES = r"""
- name: Plan the startup
  quorum.kubeadm.power_plan:
    operation: startup
    roles: {cp1: [control_plane, etcd], w1: [worker]}
  run_once: true
"""

RETURN = r"""
members:
  description: The hosts in order, each with its C(name), C(groups) and C(inputs). Empty in check mode.
  returned: success, unless O(preview=true)
  type: list
plan:
  description: The values that apply to the whole run.
  returned: success
  type: dict
findings:
  description: The warnings and the fatal problems.
  returned: unless O(preview=true)
  type: list
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

SPEC: dict[str, Any] = {
    "operation": {"type": "str", "required": True, "choices": ["reboot", "shutdown", "startup"]},
    "roles": {"type": "dict", "required": True},
    "vip": {"type": "str", "default": ""},
    "cluster": {"type": "dict", "default": {}},
    "preview": {"type": "bool", "default": False},
    "drains": {"type": "list", "elements": "dict", "default": []},
    "policy": {"type": "str", "choices": ["fail", "wait", "force"], "default": "fail"},
    "addons": {"type": "dict", "default": {}},
    "hosts": {"type": "list", "elements": "str"},
    "only_if_needed": {"type": "bool", "default": False},
    "upgrade_packages": {"type": "bool", "default": False},
    "allow_downtime": {"type": "bool", "default": False},
    "resume": {"type": "bool", "default": True},
    "cluster_name": {"type": "str", "default": ""},
    "confirm": {"type": "str", "default": ""},
    "backup": {"type": "bool", "default": True},
    "skip_unreachable": {"type": "bool", "default": False},
}


def main() -> None:
    """The action plugin of the same name does the work, so Ansible never runs this file."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="power_plan is an action plugin. Call it from a playbook task")


if __name__ == "__main__":
    main()
