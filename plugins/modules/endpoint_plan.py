#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation and options of the endpoint_plan action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: endpoint_plan
short_description: (Internal) Plan a change of the API endpoint
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Reads the result of M(quorum.kubeadm.endpoint_info) that each host has registered.
  - Prints the findings and the plan. Fails if a finding is fatal.
options:
  roles:
    description: The roles of each host.
    type: dict
    required: true
  endpoint:
    description: The new endpoint as an address or a name, with an optional port.
    type: str
    required: true
  vip:
    description: The new VIP.
    type: str
    required: true
  port:
    description: The port at the new VIP.
    type: int
    required: true
  places:
    description: RV(quorum.kubeadm.endpoint_cluster#module:places).
    type: dict
    required: true
  references:
    description: RV(quorum.kubeadm.endpoint_cluster#module:references).
    type: list
    elements: str
    default: []
  certificate_names:
    description: The value of C(kube_control_plane_cert_sans).
    type: list
    elements: str
    default: []
  provider:
    description: The value of C(kube_cni).
    type: str
    default: none
  uses_proxy:
    description: Whether the nodes use an HTTP proxy.
    type: bool
    default: false
  retire:
    description: Retire the previous endpoint.
    type: bool
    default: false
  force:
    description: Retire it even if clients or objects still use it.
    type: bool
    default: false
  preview:
    description: Only return RV(plan), to find the addresses for O(references). Prints nothing and ignores the findings.
    type: bool
    default: false
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
"""

EXAMPLES = r"""
- name: Plan the change
  quorum.kubeadm.endpoint_plan:
    roles: {cp1: [control_plane, etcd], w1: [worker], lb1: [load_balancer]}
    endpoint: 192.0.2.10
    vip: 192.0.2.10
    port: 6443
    places: "{{ cluster.places }}"
  run_once: true
"""

RETURN = r"""
members:
  description: The hosts in order, each with its C(name) and C(group). Empty in check mode.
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
    "roles": {"type": "dict", "required": True},
    "endpoint": {"type": "str", "required": True},
    "vip": {"type": "str", "required": True},
    "port": {"type": "int", "required": True},
    "places": {"type": "dict", "required": True},
    "references": {"type": "list", "elements": "str", "default": []},
    "certificate_names": {"type": "list", "elements": "str", "default": []},
    "provider": {"type": "str", "default": "none"},
    "uses_proxy": {"type": "bool", "default": False},
    "retire": {"type": "bool", "default": False},
    "force": {"type": "bool", "default": False},
    "preview": {"type": "bool", "default": False},
}


def main() -> None:
    """The action plugin of the same name does the work, so Ansible never runs this file."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="endpoint_plan is an action plugin. Call it from a playbook task")


if __name__ == "__main__":
    main()
