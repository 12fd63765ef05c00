#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation and options of the ca_rotation_keys action."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ca_rotation_keys
short_description: (Internal) Generate or collect the keys of a CA rotation
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Generates the keys of a new rotation in memory, or takes those of the rotation in progress from the hosts.
  - Reads the results of M(quorum.kubeadm.ca_rotation_info). The task needs C(no_log).
options:
  roles:
    description: The roles of each host, as in the cluster's layout.
    type: dict
    required: true
  plan:
    description: The result of M(quorum.kubeadm.ca_rotation_plan).
    type: dict
    required: true
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
"""

EXAMPLES = r"""
- name: Generate the keys
  quorum.kubeadm.ca_rotation_keys:
    roles: {cp1: [control_plane, etcd]}
    plan: "{{ planned.plan }}"
  no_log: true
"""

RETURN = r"""
record:
  description: The public record that every host gets.
  returned: success
  type: str
private:
  description: The old and the new private key of each subject.
  returned: success
  type: dict
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

SPEC: dict[str, Any] = {"roles": {"type": "dict", "required": True}, "plan": {"type": "dict", "required": True}}


def main() -> None:
    """The action plugin of the same name does the work, so Ansible never runs this file."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="ca_rotation_keys is an action plugin. Call it from a playbook task")


if __name__ == "__main__":
    main()
