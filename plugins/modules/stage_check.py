#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation and options of the stage_check action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: stage_check
short_description: (Internal) Refuse a run that a later stage would refuse
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Checks the inventory and the facts that the hosts have registered, before the playbook changes anything.
options:
  stages:
    description: The hosts to check, by stage.
    type: dict
    required: true
  monitors:
    description: Results of a M(quorum.kubeadm.node_info) loop over monitors, with C(__monitor) as the loop variable.
    type: list
    elements: dict
    default: []
  replaced:
    description: An etcd member that is removed before the joins.
    type: str
    default: ""
  operation:
    description: For the C(origin) stage, the operation that a cluster of another tool does not support.
    type: str
    default: ""
  leaving:
    description: For the C(origin) stage, the comma-separated hosts that will be reset.
    type: str
    default: ""
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
"""

EXAMPLES = r"""
- name: Refuse a run that a later stage would refuse
  quorum.kubeadm.stage_check:
    stages:
      backups: [cp1, cp2, cp3]
  run_once: true
"""

RETURN = r"""
findings:
  description: Findings that do not stop the run.
  returned: success
  type: list
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

SPEC: dict[str, Any] = {
    "stages": {"type": "dict", "required": True},
    "monitors": {"type": "list", "elements": "dict", "default": []},
    "replaced": {"type": "str", "default": ""},
    "operation": {"type": "str", "default": ""},
    "leaving": {"type": "str", "default": ""},
}


def main() -> None:
    """The action plugin of the same name does the work, so Ansible never runs this file."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="stage_check is an action plugin. Call it from a playbook task")


if __name__ == "__main__":
    main()
