#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move a node's pods to the other pod network."""

from __future__ import annotations

DOCUMENTATION = r"""
module: pod_network_node
short_description: (Internal) Move a node's pods to the other pod network
version_added: 0.2.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - One step of a migration between flannel and Cilium. Both must be running, and the node should be drained.
options:
  state:
    description:
      - V(switched) sets the node's label and restarts its agents, so that new pods use the target network.
      - V(moved) deletes the pods that still use the previous network, and waits until none is left.
    type: str
    choices: [switched, moved]
    required: true
  node:
    description: Exact name of the node.
    type: str
    required: true
  provider:
    description: The pod network to move the node to.
    type: str
    choices: [cilium, flannel]
    required: true
  pool:
    description: Cilium's dedicated pod CIDR.
    type: str
    required: true
  seconds:
    description: How long to wait. On a busy node, the first pods on Cilium can take minutes to start.
    type: float
    default: 900.0
attributes:
  check_mode:
    details: The API server does a dry run, and the module does not wait.
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Node | Switch new pods to Cilium
  quorum.kubeadm.pod_network_node:
    kubeconfig: ./admin.conf
    state: switched
    node: w1
    provider: cilium
    pool: 10.245.0.0/16
  delegate_to: localhost
"""

RETURN = r"""
steps:
  description: What was done, or what a real run would do.
  returned: success
  type: list
  elements: str
  sample: [restart cilium on w1]
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.node_switch import NodeSwitch

SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    state={"type": "str", "choices": ["switched", "moved"], "required": True},
    node={"type": "str", "required": True},
    provider={"type": "str", "choices": ["cilium", "flannel"], "required": True},
    pool={"type": "str", "required": True},
    seconds={"type": "float", "default": 900.0},
)


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    api = open_api(params, dry_run=check_mode)
    switch = NodeSwitch(api, params["node"], params["provider"], params["pool"], params["seconds"])
    if params["state"] == "switched":
        switch.switch_agents()
    else:
        switch.move_pods()
    return {"changed": bool(switch.steps), "steps": switch.steps}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        module.exit_json(**call(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
