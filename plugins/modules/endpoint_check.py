#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that this host can connect to the API endpoint."""

from __future__ import annotations

DOCUMENTATION = r"""
module: endpoint_check
short_description: (Internal) Check that this host can connect to the API endpoint
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - A step of the C(site) playbook. Opens a TCP connection to the VIP, and explains the likely causes if that fails.
  - HAProxy accepts connections before it has a backend, so this works before C(kubeadm init).
options:
  address:
    description: The VIP, or the name or address of an external load balancer.
    type: str
    required: true
  port:
    description: The port of the API at O(address).
    type: int
    required: true
  keepalived:
    description: Whether keepalived holds the address. This only selects the advice in the error message.
    type: bool
    default: true
  local_proxy:
    description: Whether O(address) is the host's own proxy. An API server must then respond through it.
    type: bool
    default: false
  timeout:
    description: Seconds to keep trying.
    type: float
    default: 30.0
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    support: none
    details: Does nothing in check mode, because the load balancers of a new cluster are not running yet.
"""

EXAMPLES = r"""
- name: Check that the node can reach the VIP
  quorum.kubeadm.endpoint_check:
    address: 192.0.2.10
    port: 6443
"""

RETURN = r"""
reached:
  description: Always true, because the module fails otherwise.
  returned: success
  type: bool
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.reachability import (
    wait_for_endpoint,
    wait_for_proxy,
)

SPEC: dict[str, Any] = {
    "address": {"type": "str", "required": True},
    "port": {"type": "int", "required": True},
    "keepalived": {"type": "bool", "default": True},
    "local_proxy": {"type": "bool", "default": False},
    "timeout": {"type": "float", "default": 30.0},
}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC)
    address, port, timeout = (module.params[name] for name in ("address", "port", "timeout"))
    try:
        if module.params["local_proxy"]:
            wait_for_proxy(address, port, timeout)
        else:
            wait_for_endpoint(address, port, timeout, keepalived=module.params["keepalived"])
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(changed=False, reached=True)


if __name__ == "__main__":
    main()
