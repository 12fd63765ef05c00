#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adapt a node to flannel's new backend."""

from __future__ import annotations

DOCUMENTATION = r"""
module: flannel_host
short_description: (Internal) Adapt a node to flannel's new backend
version_added: 0.6.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - A node's steps in a switch of flannel's backend.
options:
  state:
    description:
      - V(started) records that a switch is unfinished.
      - V(adjusted) waits until flannel uses O(backend), and gives the running pods its MTU.
      - V(finished) deletes the other backend's devices with their routes, and the record.
    type: str
    choices: [started, adjusted, finished]
    required: true
  backend:
    description: The new backend.
    type: str
    choices: [vxlan, wireguard]
    required: true
  seconds:
    description: How long to wait for flannel.
    type: float
    default: 60.0
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Give the running pods the MTU of WireGuard
  quorum.kubeadm.flannel_host:
    state: adjusted
    backend: wireguard
"""

RETURN = r"""
steps:
  description: What was done, or what a real run would do.
  returned: success
  type: list
  elements: str
  sample: [ip link delete flannel.1]
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.backend_host import BackendHost

SPEC: dict[str, Any] = {
    "state": {"type": "str", "choices": ["started", "adjusted", "finished"], "required": True},
    "backend": {"type": "str", "choices": ["vxlan", "wireguard"], "required": True},
    "seconds": {"type": "float", "default": 60.0},
}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    node = BackendHost(Host(), module.params["backend"], module.check_mode)
    try:
        if module.params["state"] == "started":
            node.begin()
        elif module.params["state"] == "adjusted":
            node.adjust_mtu(module.params["seconds"])
        else:
            node.finish()
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    for warning in node.warnings:
        module.warn(warning)
    module.exit_json(changed=bool(node.steps), steps=node.steps)


if __name__ == "__main__":
    main()
