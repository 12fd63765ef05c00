#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Delete a node from the API."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kube_node_absent
short_description: Delete a node from the API, with its Lease and, if its machine is dead, its pods
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Deletes the Node with exactly this name, and the Lease with the same name in C(kube-node-lease). Each is deleted
    only if it has not been replaced since it was checked.
  - If the machine is dead, the node's pods are force-deleted, because no kubelet is left to stop them. StatefulSets
    then recreate them on other nodes. Attached volumes are detached first, which takes up to 90 seconds. Kubernetes
    would otherwise hold them for 6 minutes.
  - Refuses to delete a node whose kubelet is running (the node is Ready and its Lease was renewed within the last 50
    seconds), unless it was drained and is cordoned.
  - Does not change etcd, see M(quorum.kubeadm.etcd_member). Nothing is changed on the machine.
options:
  node:
    description: Exact name of the node.
    type: str
    required: true
  drained:
    description: Set this if the node has already been drained with M(quorum.kubeadm.kube_drain).
    type: bool
    default: false
  dead:
    description:
      - Set this if the machine is dead or has been wiped, so that none of its pods can still be running.
    type: bool
    default: false
  wait:
    description:
      - With O(dead), seconds to wait for the node's Lease to confirm that the machine is dead. A kubelet renews its
        Lease every 10 seconds, and counts as stopped after 50 seconds without a renewal. With V(0), a node that may
        still be running is refused.
    type: int
    default: 0
attributes:
  check_mode:
    details: The API server does a dry run.
  diff_mode:
    support: full
    details: The objects that are deleted.
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Node | Delete the node of a dead machine
  quorum.kubeadm.kube_node_absent:
    kubeconfig: ./admin.conf
    node: w3
    dead: true
  delegate_to: localhost

- name: Node | Delete a drained node
  quorum.kubeadm.kube_node_absent:
    kubeconfig: ./admin.conf
    node: w4
    drained: true
  delegate_to: localhost
"""

RETURN = r"""
steps:
  description: What was deleted, or what a real run would delete, in order.
  returned: success
  type: list
  elements: str
  sample: [delete the Node w3, delete the Lease w3, delete the pod shop/db-0 by force]
forced:
  description: Pods that were deleted by force, as namespace and name.
  returned: success
  type: list
  elements: str
left:
  description: Pods of a drained node that were not deleted. The cluster deletes them within minutes.
  returned: success
  type: list
  elements: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node_deletion import delete_node

SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    node={"type": "str", "required": True},
    drained={"type": "bool", "default": False},
    dead={"type": "bool", "default": False},
    wait={"type": "int", "default": 0},
)


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    """Connect to the API and delete the node."""
    api = open_api(params, dry_run=check_mode)
    return delete_node(api, params["node"], drained=params["drained"], dead=params["dead"], wait=params["wait"])


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        result = call(module.params, check_mode=module.check_mode)
        for warning in result.pop("warnings", ()):
            module.warn(warning)
        module.exit_json(**result)
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
