#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recreate the host-network pods of a node that has a new address."""

from __future__ import annotations

DOCUMENTATION = r"""
module: move_pods
short_description: (Internal) Recreate the host-network pods of a node that has a new address
version_added: 0.3.0
description:
  - Waits until the Node no longer has an old address, deletes its host-network pods, and waits until those of
    DaemonSets are ready again. Static pods and pods without a controller are left alone.
  - Every call deletes the pods, because their status does not show which address they use.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  node:
    description: Exact name of the node.
    type: str
    required: true
  old:
    description: The node's old addresses.
    type: list
    elements: str
    required: true
  wait_seconds:
    description: Seconds to wait for the Node, and again for the pods.
    type: int
    default: 180
attributes:
  check_mode:
    details: The API server does a dry run, and the module does not wait.
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Recreate the pods that have the old address
  quorum.kubeadm.move_pods:
    kubeconfig: ./admin.conf
    node: w1
    old: [192.0.2.41]
  delegate_to: localhost
"""

RETURN = r"""
deleted:
  description: The pods that were deleted, as namespace and name.
  returned: success
  type: list
  elements: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.move.pods import recreate_pods

SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    node={"type": "str", "required": True},
    old={"type": "list", "elements": "str", "required": True},
    wait_seconds={"type": "int", "default": 180},
)


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    """Connect to the API and recreate the pods."""
    return recreate_pods(open_api(params, dry_run=check_mode), params["node"], params["old"], params["wait_seconds"])


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        module.exit_json(**call(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
