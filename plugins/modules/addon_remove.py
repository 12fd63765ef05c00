#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation and options of the addon_remove action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_remove
short_description: (Internal) Remove an add-on that nothing depends on
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Deletes the objects in the add-on's record, or those with its label if it has no record. Custom objects go first,
    then webhooks and APIServices, the workloads, the rest, and finally the record.
  - Refuses while the add-on is in C(kube_addons), while another add-on requires it, and while other objects depend on
    it.
  - Keeps and lists CustomResourceDefinitions, namespaces, claims, volumes and the kinds that the add-on keeps.
options:
  name:
    description: The add-on.
    type: str
    required: true
  cluster:
    description: The cluster's name.
    type: str
    required: true
  confirm:
    description: The cluster's name, repeated by the user. Not needed in check mode.
    type: str
    default: ""
  wait_seconds:
    description: How long to wait for finalizers.
    type: int
    default: 600
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Add-on | Remove MetalLB
  quorum.kubeadm.addon_remove:
    kubeconfig: ./admin.conf
    name: metallb
    cluster: kubernetes
    confirm: kubernetes
  delegate_to: localhost
  run_once: true
"""

RETURN = r"""
deleted:
  description: The objects that were deleted, or that a real run would delete.
  returned: success
  type: list
  elements: str
  sample: [Deployment metallb-system/controller]
kept:
  description: The add-on's objects that remain.
  returned: success
  type: list
  elements: str
  sample: [Namespace metallb-system]
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS

SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    name={"type": "str", "required": True},
    cluster={"type": "str", "required": True},
    confirm={"type": "str", "default": ""},
    wait_seconds={"type": "int", "default": 600},
)


def main() -> None:
    """The action plugin of the same name does the work, so Ansible never runs this file."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="addon_remove is an action plugin. Call it from a playbook task")


if __name__ == "__main__":
    main()
