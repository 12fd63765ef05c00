#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation and options of the addon_gate action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_gate
short_description: (Internal) Wait until the installed add-ons allow a drain
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Reads the records of the installed add-ons from the cluster, and evaluates their C(gates) on the Ansible host. The
    Python package C(jmespath) is needed only if an add-on has gates.
  - Gates do not apply if all O(nodes) are dead, or were cordoned by an earlier drain.
options:
  state:
    description:
      - V(open) waits until all gates hold. V(checked) evaluates them once, lists the add-ons, and changes nothing.
    type: str
    choices: [open, checked]
    default: open
  nodes:
    description: The nodes that are about to be drained.
    type: list
    elements: str
    default: []
  wait_seconds:
    description: How long to wait. The limit is two minutes while an interrupted run keeps another node cordoned.
    type: int
    default: 3600
  skip:
    description: Names of add-ons whose gates do not apply.
    type: list
    elements: str
    default: []
  leaving:
    description: Nodes that stay cordoned because this run removes them.
    type: list
    elements: str
    default: []
  resume:
    description:
      - If a gate does not hold, uncordon the Ready nodes that an interrupted run left cordoned. The gate may be waiting
        for their pods.
    type: bool
    default: false
attributes:
  check_mode:
    details: Behaves like O(state=checked).
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
"""

EXAMPLES = r"""
- name: Wait until the add-ons allow a drain
  quorum.kubeadm.addon_gate:
    kubeconfig: ./admin.conf
    nodes: [w1]
  delegate_to: localhost
"""

RETURN = r"""
installed:
  description: The C(name), C(version) and supported C(kubernetes) versions of each add-on.
  returned: O(state=checked)
  type: list
  elements: dict
gated:
  description: Names of the add-ons whose gates apply.
  returned: O(state=checked)
  type: list
  elements: str
closed:
  description: The gates that do not hold now, each with C(addon), C(found) and C(hint).
  returned: O(state=checked)
  type: list
  elements: dict
findings:
  description: Warnings about closed and skipped gates.
  returned: O(state=checked)
  type: list
  elements: dict
steps:
  description: The nodes that were uncordoned.
  returned: O(state=open)
  type: list
  elements: str
seconds:
  description: How long the gates took to open.
  returned: O(state=open)
  type: float
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS

NAMES: dict[str, Any] = {"type": "list", "elements": "str", "default": []}
SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    state={"type": "str", "choices": ["open", "checked"], "default": "open"},
    nodes=NAMES,
    wait_seconds={"type": "int", "default": 3600},
    skip=NAMES,
    leaving=NAMES,
    resume={"type": "bool", "default": False},
)


def main() -> None:
    """The action plugin of the same name does the work, so Ansible never runs this file."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="addon_gate is an action plugin. Call it from a playbook task")


if __name__ == "__main__":
    main()
