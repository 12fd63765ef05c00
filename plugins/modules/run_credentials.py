#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation for the run_credentials action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: run_credentials
short_description: (Internal) Fetch the administrator's credentials for the duration of a run
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Copies a control plane's kubeconfig into Ansible's private temporary directory, also in check mode. The copy is
    deleted when the run exits or is killed.
  - Does nothing if the run already has a copy that works, so a loop over the control planes stops at the first good
    one. A host that is down or has no kubeconfig does not fail the task.
options:
  src:
    description: Path on the host.
    type: str
    default: /etc/kubernetes/admin.conf
  endpoints:
    description: URLs of the API servers, to test an earlier copy. Empty if the controller cannot reach them.
    type: list
    elements: str
    default: []
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
attributes:
  action:
    details: Runs on the controller; one remote call reads the file.
"""

EXAMPLES = r"""
- name: Fetch credentials from the first control plane that has them
  quorum.kubeadm.run_credentials:
    endpoints: [https://192.0.2.10:6443]
  delegate_to: "{{ item }}"
  loop: [cp1, cp2, cp3]
  run_once: true
"""

RETURN = r"""
fetched:
  description: Whether the file was copied from this host.
  returned: success
  type: bool
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

SPEC: dict[str, Any] = {
    "src": {"type": "str", "default": "/etc/kubernetes/admin.conf"},
    "endpoints": {"type": "list", "elements": "str", "default": []},
}


def main() -> None:
    """This file only holds the documentation. The action plugin of the same name does the work."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="run_credentials is an action plugin. Call it in a task of a playbook")


if __name__ == "__main__":
    main()
