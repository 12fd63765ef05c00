#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of the action plugin api_route."""

from __future__ import annotations

DOCUMENTATION = r"""
module: api_route
short_description: (Internal) Check whether the controller can reach the API servers' machines
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Connects to the ports of the API servers. A refused connection counts as reached, because the machine has answered.
    The check therefore works before the cluster exists.
  - Behind a jump host, the machines are reachable only over SSH, so a control plane must call the API.
options:
  endpoints:
    description: URLs of the API servers.
    type: list
    elements: str
    required: true
  kubeconfig:
    description: The administrator's kubeconfig on the controller, to check whether the run has working credentials.
    type: path
  only_if_listening:
    description: URLs of API servers. If none listens, the run needs no credentials, because it creates the cluster.
    type: list
    elements: str
    default: []
  timeout:
    description: Seconds to wait for the first answer.
    type: float
    default: 2.0
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
"""

EXAMPLES = r"""
- name: Cluster | Check the route to the API
  quorum.kubeadm.api_route:
    endpoints: [https://192.0.2.10:6443, https://192.0.2.21:6443]
  register: route
  run_once: true
"""

RETURN = r"""
reached:
  description: Whether one of the machines has answered.
  returned: success
  type: bool
needs_credentials:
  description: Whether O(kubeconfig) is missing, unreadable, expired or for another cluster.
  returned: success
  type: bool
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

SPEC: dict[str, Any] = {
    "endpoints": {"type": "list", "elements": "str", "required": True},
    "kubeconfig": {"type": "path"},
    "only_if_listening": {"type": "list", "elements": "str", "default": []},
    "timeout": {"type": "float", "default": 2.0},
}


def main() -> None:
    """The action plugin with the same name does the work. This file only has its documentation."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="api_route is an action plugin. Call it in a task of a playbook")


if __name__ == "__main__":
    main()
