#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation and options of the diff_report action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: diff_report
short_description: (Internal) Report how the cluster differs from the inventory
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Reads the facts and the check mode results that the hosts of the play have registered, and prints the differences.
options:
  cluster:
    description: The C(layout) result of M(quorum.kubeadm.cluster_layout).
    type: dict
    required: true
  plan:
    description: The result of M(quorum.kubeadm.site_plan).
    type: dict
    required: true
  version:
    description: The inventory's Kubernetes version.
    type: str
    required: true
  api:
    description: The result of M(quorum.kubeadm.cluster_info).
    type: dict
    default: {}
  labels:
    description: The result of M(quorum.kubeadm.kube_node) in check mode.
    type: dict
    default: {}
  pod_network:
    description: The result of applying the pod network in check mode.
    type: dict
    default: {}
  core_addons:
    description: The result of M(quorum.kubeadm.core_addons) in check mode.
    type: dict
    default: {}
  addons:
    description: The result of M(quorum.kubeadm.addon_apply) in check mode.
    type: dict
    default: {}
  ignore:
    description: Shell patterns for differences that do not count. They match C(ID) or C(HOST:ID).
    type: list
    elements: str
    default: []
  fail:
    description: Fail if there is a difference, or if something could not be compared.
    type: bool
    default: false
  output:
    description: The format of the printed report.
    type: str
    choices: [text, json]
    default: text
  output_file:
    description: Also write the JSON document to this file on the controller.
    type: path
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
"""

EXAMPLES = r"""
- name: Report the differences
  quorum.kubeadm.diff_report:
    cluster: "{{ cluster.layout }}"
    plan: "{{ plan }}"
    version: 1.37.3
  run_once: true
"""

RETURN = r"""
report:
  description: The JSON document, with C(ok), C(differences), C(ignored), C(unchecked) and C(notes).
  returned: always
  type: dict
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

SPEC: dict[str, Any] = {
    "cluster": {"type": "dict", "required": True},
    "plan": {"type": "dict", "required": True},
    "version": {"type": "str", "required": True},
    "api": {"type": "dict", "default": {}},
    "labels": {"type": "dict", "default": {}},
    "pod_network": {"type": "dict", "default": {}},
    "core_addons": {"type": "dict", "default": {}},
    "addons": {"type": "dict", "default": {}},
    "ignore": {"type": "list", "elements": "str", "default": []},
    "fail": {"type": "bool", "default": False},
    "output": {"type": "str", "choices": ["text", "json"], "default": "text"},
    "output_file": {"type": "path"},
}


def main() -> None:
    """The action plugin of the same name does the work, so Ansible never runs this file."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="diff_report is an action plugin. Call it from a playbook task")


if __name__ == "__main__":
    main()
