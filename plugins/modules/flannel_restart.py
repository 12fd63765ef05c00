#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restart flannel on all nodes at once."""

from __future__ import annotations

DOCUMENTATION = r"""
module: flannel_restart
short_description: (Internal) Restart flannel on all nodes at once
version_added: 0.6.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - One step of a switch of flannel's backend. Its ConfigMap must already have the new one.
options:
  state:
    description:
      - V(checked) fails if a node is not Ready or not in O(nodes), or if a webhook would keep flannel from starting.
      - V(restarted) deletes flannel's pods, and waits until every node uses O(backend).
    type: str
    choices: [checked, restarted]
    required: true
  backend:
    description: The new backend.
    type: str
    choices: [vxlan, wireguard]
    required: true
  nodes:
    description: The nodes of the inventory.
    type: list
    elements: str
    default: []
  seconds:
    description: How long to wait.
    type: float
    default: 300.0
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Restart flannel with WireGuard
  quorum.kubeadm.flannel_restart:
    kubeconfig: ./admin.conf
    state: restarted
    backend: wireguard
  delegate_to: localhost
"""

RETURN = r"""
steps:
  description: What was done, or what a real run would do.
  returned: success
  type: list
  elements: str
  sample: [restart flannel with wireguard]
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.backend_restart import (
    check_restart,
    restart_all,
)

SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    state={"type": "str", "choices": ["checked", "restarted"], "required": True},
    backend={"type": "str", "choices": ["vxlan", "wireguard"], "required": True},
    nodes={"type": "list", "elements": "str", "default": []},
    seconds={"type": "float", "default": 300.0},
)


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    api = open_api(params, dry_run=check_mode)
    if params["state"] == "checked":
        check_restart(api, params["nodes"])
        return {"changed": False, "steps": []}
    if not check_mode:
        restart_all(api, params["backend"], params["seconds"])
    return {"changed": True, "steps": [f"restart flannel with {params['backend']}"]}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        module.exit_json(**call(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
