#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation and options of the roll_scope action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: roll_scope
short_description: (Internal) Select the hosts that a rolling change checks and restarts
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Runs before M(quorum.kubeadm.upgrade_plan), and reads the facts that the hosts have registered.
options:
  cluster:
    description: The layout from M(quorum.kubeadm.cluster_layout).
    type: dict
    required: true
  operation:
    description: The kind of rolling change.
    type: str
    required: true
    choices: ["upgrade", "restart", "containerd"]
  version:
    description: The target Kubernetes version.
    type: str
    required: true
  containerd:
    description: For V(containerd), the version to install. If empty, the one that is pinned for O(version).
    type: str
    default: ""
  nodes:
    description: The nodes from M(quorum.kubeadm.cluster_info).
    type: list
    elements: dict
    default: []
  restart_nodes:
    description: For V(restart), the nodes to restart, separated by commas. Defaults to all.
    type: str
  restart_pods:
    description: For V(restart), the static pods to restart, separated by commas.
    type: str
    default: ""
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
"""

EXAMPLES = r"""
- name: Select the hosts that a rolling change checks and restarts
  quorum.kubeadm.roll_scope:
    cluster: "{{ layout }}"
    operation: restart
    version: 1.36.3
  run_once: true
"""

RETURN = r"""
etcd_host:
  description: The host that queries etcd.
  returned: success
  type: str
nodes:
  description: The nodes that are in both the cluster and the inventory.
  returned: success
  type: list
settings_only:
  description: Whether the Kubernetes version stays the same.
  returned: success
  type: bool
runs_kubeadm:
  description: Whether kubeadm runs on the changed nodes.
  returned: success
  type: bool
restart:
  description: The nodes to restart even though they run the target version.
  returned: success
  type: list
restart_pods:
  description: The static pods to restart.
  returned: success
  type: list
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

SPEC: dict[str, Any] = {
    "cluster": {"type": "dict", "required": True},
    "operation": {"type": "str", "required": True, "choices": ["upgrade", "restart", "containerd"]},
    "version": {"type": "str", "required": True},
    "containerd": {"type": "str", "default": ""},
    "nodes": {"type": "list", "elements": "dict", "default": []},
    "restart_nodes": {"type": "str"},
    "restart_pods": {"type": "str", "default": ""},
}


def main() -> None:
    """The action plugin of the same name does the work, so Ansible never runs this file."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="roll_scope is an action plugin. Call it from a playbook task")


if __name__ == "__main__":
    main()
