#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restart a kubelet that is out of date, and wait until its node is stable."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_settled
short_description: (Internal) Restart a kubelet that is out of date, and wait until its node is stable
version_added: 0.1.0
description:
  - Restarts the kubelet if its binary, unit, flags or configuration changed after it started.
  - Then waits until the node is Ready and reports O(version). On a control plane node, the API server, controller
    manager, scheduler and etcd must also respond on their ports, and the API must show their pods as ready with the
    images from their manifests.
  - All of this must hold for O(stable_seconds) without a restart, because the kubelet may start static pods late and
    more than once.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  node:
    description: Name of the node, which is the host's name in the inventory.
    type: str
    required: true
  version:
    description: Expected version of the kubelet.
    type: str
    required: true
  restart:
    description: Restart the kubelet even if it is up to date.
    type: bool
    default: false
  stable_seconds:
    description: How long the node must stay healthy, in seconds.
    type: float
    default: 15.0
  timeout:
    description: Seconds to wait for the node to become healthy.
    type: float
    default: 180.0
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Returns whether the kubelet would be restarted. Does not wait.
"""

EXAMPLES = r"""
- name: Upgrade | Restart the kubelet and wait
  quorum.kubeadm.node_settled:
    node: cp1
    version: 1.36.3
"""

RETURN = r"""
restarted:
  description: Why the kubelet was restarted; empty when it was not.
  returned: success
  type: str
seconds:
  description: Seconds until the node was healthy, excluding O(stable_seconds).
  returned: success
  type: float
"""

import time
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.kubelet import KubeletService
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.node_health import NodeHealthCheck
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.node_settled import wait_until_settled


def run(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    kubelet = KubeletService()
    reason = "requested" if params["restart"] else kubelet.restart_reason()
    if check_mode:
        return {"changed": bool(reason), "restarted": reason, "seconds": 0.0}
    # A handler or kubeadm may have restarted the kubelet just before.
    since = time.time() if reason else kubelet.recent_start()
    if reason:
        kubelet.restart()
    # A kubelet that has restarted reads all manifests again, and may pick another one for the same pod.
    check = NodeHealthCheck(params["node"], params["version"], since, compare_manifests=True)
    seconds = wait_until_settled(check, params["stable_seconds"], params["timeout"], kubelet.recent_log)
    return {"changed": bool(reason), "restarted": reason, "seconds": seconds}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "node": {"type": "str", "required": True},
            "version": {"type": "str", "required": True},
            "restart": {"type": "bool", "default": False},
            "stable_seconds": {"type": "float", "default": 15.0},
            "timeout": {"type": "float", "default": 180.0},
        },
        supports_check_mode=True,
    )
    try:
        module.exit_json(**run(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
