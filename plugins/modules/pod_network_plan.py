#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of the action plugin pod_network_plan."""

from __future__ import annotations

DOCUMENTATION = r"""
module: pod_network_plan
short_description: (Internal) Plan the upgrade of the pod network, or the migration to another one
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Compares what the cluster runs with the inventory, and prints what will be done. Fails if that is not possible.
  - Runs on the controller and connects to nothing. Use it with C(run_once).
options:
  operation:
    description: V(upgrade) keeps the provider, V(migrate) moves from flannel to Cilium or rolls that back.
    type: str
    choices: [upgrade, migrate]
    required: true
  running:
    description: RV(quorum.kubeadm.pod_network_info#module:network).
    type: dict
    required: true
  variables:
    description: The variables of the roles C(kube_inputs) and C(kube_cni) by name.
    type: dict
    required: true
  control_planes:
    description: Names of the control planes, for V(migrate).
    type: list
    elements: str
    default: []
  workers:
    description: Names of the workers.
    type: list
    elements: str
    default: []
  others:
    description: The networks and addresses that Cilium's pod CIDR must not overlap, by name.
    type: dict
    default: {}
  last:
    description: The last node of this run. Empty for all nodes.
    type: str
    default: ""
  drains:
    description: RV(quorum.kubeadm.kube_drain#module:blocked) for the nodes.
    type: list
    elements: dict
    default: []
  policy:
    description: The drain policy. With V(fail), a pod that cannot be evicted now is a fatal finding.
    type: str
    choices: [fail, wait, force]
    default: fail
  image_repository:
    description: The repository of the Kubernetes images. If set, RV(probe_image) is returned.
    type: str
    default: ""
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
"""

EXAMPLES = r"""
- name: Plan | Plan the upgrade of the pod network
  quorum.kubeadm.pod_network_plan:
    operation: upgrade
    running: "{{ network_result.network }}"
    variables: {kube_cni: cilium, kube_version: 1.36.3}
  run_once: true
"""

RETURN = r"""
probe_image:
  description: The default image of the test pods.
  returned: with O(image_repository)
  type: str
members:
  description: The hosts of each play in order, each with its C(name) and C(group). Empty in check mode.
  returned: for a migration
  type: list
  elements: dict
plan:
  description:
    - For an upgrade C(provider), and the versions C(running) and C(target).
    - For a migration C(target), the provider; C(nodes), C(done) and C(later), node names in order; C(pool), Cilium's
      pod CIDR; C(has_work) (formerly C(works)), whether there is anything to do.
    - C(serial), the sizes of the batches.
    - C(prepares), whether Cilium must start alongside flannel; C(node_config) enables it on labeled nodes.
    - C(finishes), whether the provider in C(removed) is removed. C(leftovers), the files that it leaves on nodes.
  returned: success
  type: dict
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

SPEC: dict[str, Any] = {
    "operation": {"type": "str", "choices": ["upgrade", "migrate"], "required": True},
    "running": {"type": "dict", "required": True},
    "variables": {"type": "dict", "required": True},
    "control_planes": {"type": "list", "elements": "str", "default": []},
    "workers": {"type": "list", "elements": "str", "default": []},
    "others": {"type": "dict", "default": {}},
    "last": {"type": "str", "default": ""},
    "drains": {"type": "list", "elements": "dict", "default": []},
    "policy": {"type": "str", "choices": ["fail", "wait", "force"], "default": "fail"},
    "image_repository": {"type": "str", "default": ""},
}


def main() -> None:
    """An action plugin of the same name does the work; Ansible never sends this file to a host."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="pod_network_plan runs on the controller only, as an action of a playbook's task")


if __name__ == "__main__":
    main()
