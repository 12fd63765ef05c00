#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation and options of the drift_plan action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: drift_plan
short_description: (Internal) Print the manual changes that a run will discard
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Reads the results of M(quorum.kubeadm.node_info) and M(quorum.kubeadm.drift_info) that the hosts have registered.
options:
  operation:
    description: The operation, which decides which files are rewritten.
    type: str
    required: true
    choices: [upgrade, restart, replace, etcd_servers]
  nodes:
    description: The nodes that the operation changes.
    type: list
    elements: str
    required: true
  control_planes:
    description: All control planes. Their facts include the inventory's KubeletConfiguration.
    type: list
    elements: str
    required: true
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
"""

EXAMPLES = r"""
- name: Print the manual changes that the upgrade discards
  quorum.kubeadm.drift_plan:
    operation: upgrade
    nodes: [cp1, w1]
    control_planes: [cp1]
  run_once: true
"""

RETURN = r"""
discarded:
  description: The changes, each with C(host), C(id), C(found) and C(keep).
  returned: success
  type: list
  elements: dict
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

SPEC: dict[str, Any] = {
    "operation": {"type": "str", "required": True, "choices": ["upgrade", "restart", "replace", "etcd_servers"]},
    "nodes": {"type": "list", "elements": "str", "required": True},
    "control_planes": {"type": "list", "elements": "str", "required": True},
}


def main() -> None:
    """The action plugin of the same name does the work, so Ansible never runs this file."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="drift_plan is an action plugin. Call it from a playbook task")


if __name__ == "__main__":
    main()
