#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation and options of the adopt_plan action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: adopt_plan
short_description: (Internal) Plan the adoption of a cluster, and write its inventory
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Reads the results of M(quorum.kubeadm.adopt_info) that the hosts have registered, and prints the plan.
  - Writes C(adopted.yml) next to the inventory if variables are missing. Changes no host.
options:
  hosts:
    description: The hosts that were read.
    type: list
    elements: str
    required: true
  rollback:
    description: Plan the rollback of an adoption.
    type: bool
    default: false
  reloaded:
    description: Ansible has read the inventory again. Prints nothing, and fails if variables are still missing.
    type: bool
    default: false
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
"""

EXAMPLES = r"""
- name: Plan the adoption
  quorum.kubeadm.adopt_plan:
    hosts: [cp1, w1]
  run_once: true
"""

RETURN = r"""
action:
  description: V(adopt), V(rollback) or V(nothing).
  returned: success
  type: str
members:
  description: The nodes in order, each with C(name) and the C(groups) of the later plays.
  returned: success
  type: list
  elements: dict
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

SPEC: dict[str, Any] = {
    "hosts": {"type": "list", "elements": "str", "required": True},
    "rollback": {"type": "bool", "default": False},
    "reloaded": {"type": "bool", "default": False},
}


def main() -> None:
    """The action plugin of the same name does the work, so Ansible never runs this file."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="adopt_plan is an action plugin. Call it from a playbook task")


if __name__ == "__main__":
    main()
