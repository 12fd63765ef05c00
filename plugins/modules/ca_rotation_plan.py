#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation and options of the ca_rotation_plan action."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ca_rotation_plan
short_description: (Internal) Plan a CA rotation
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Reads the results of M(quorum.kubeadm.ca_rotation_info), and prints the plan or fails with the refusals.
options:
  roles:
    description: The roles of each host, as in the cluster's layout.
    type: dict
    required: true
  subjects:
    description: What to rotate. Empty means everything, or what the rotation in progress has.
    type: list
    elements: str
    default: []
  mode:
    description: The value of C(rotate_mode), if it is set.
    type: str
    choices: [rotate, extend, leak]
  drop:
    description: Drop the old keys.
    type: bool
    default: false
  rollback:
    description: Return to the old keys.
    type: bool
    default: false
  force:
    description: Drop the old keys even if something depends on them.
    type: bool
    default: false
  reissue_secrets:
    description: Reissue the token Secrets that the old key has signed.
    type: bool
    default: false
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
"""

EXAMPLES = r"""
- name: Plan the rotation of the etcd CA
  quorum.kubeadm.ca_rotation_plan:
    roles: {cp1: [control_plane, etcd]}
    subjects: [etcd]
"""

RETURN = r"""
plan:
  description: The inputs of the later plays.
  returned: success
  type: dict
members:
  description: Each host with a group that it belongs in. Empty in check mode.
  returned: success
  type: list
  elements: dict
findings:
  description: Refusals and warnings.
  returned: always
  type: list
  elements: dict
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

SPEC: dict[str, Any] = {
    "roles": {"type": "dict", "required": True},
    "subjects": {"type": "list", "elements": "str", "default": []},
    "mode": {"type": "str", "choices": ["rotate", "extend", "leak"]},
    "drop": {"type": "bool", "default": False},
    "rollback": {"type": "bool", "default": False},
    "force": {"type": "bool", "default": False},
    "reissue_secrets": {"type": "bool", "default": False, "no_log": False},
}


def main() -> None:
    """The action plugin of the same name does the work, so Ansible never runs this file."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="ca_rotation_plan is an action plugin. Call it from a playbook task")


if __name__ == "__main__":
    main()
