#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation and options of the addon_apply action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_apply
short_description: (Internal) Install, update and prune the add-ons in kube_addons
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Renders the add-ons in C(kube_addons) on the Ansible host and compares all of them with the cluster before it
    changes anything. Refuses objects that belong to a Helm release or another add-on, changes to immutable fields, and
    a skipped minor version if the add-on requires sequential upgrades.
  - Applies each add-on step by step. After a step, waits for its CustomResourceDefinitions, workloads and conditions.
    Once the add-on is healthy, deletes the objects that have left its release, except for CustomResourceDefinitions,
    namespaces, claims, volumes and the kinds that the add-on keeps.
  - Lists each add-on's objects in the ConfigMap C(kube-system/quorum-addon-NAME). The next run finishes one that was
    interrupted. An add-on without changes is not waited for.
  - Reads C(kube_addons) and the C(kube_source) variables itself, so that secret settings are never task arguments.
options:
  nodes:
    description: The names of the cluster's nodes in the inventory.
    type: list
    elements: str
    required: true
  wait_seconds:
    description: How long each wait may last without progress.
    type: int
    default: 600
  quiet:
    description: Print neither the plan nor warnings.
    type: bool
    default: false
  controller_kubeconfig:
    description:
      - A kubeconfig on the Ansible host that may be missing or outdated. If the API accepts it, requests are sent
        directly, which is much faster than relaying each one through the delegated host.
    type: path
  new_cluster:
    description: The cluster does not exist yet. Print what would be created. Requires check mode.
    type: bool
    default: false
attributes:
  check_mode:
    details:
      - The API server does a dry run. Objects whose namespace, kind or webhook is not available yet are not validated.
  diff_mode:
    support: full
    details: One entry for each object that changes. Values of Secrets and of secret settings are never shown.
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Add-ons | Apply the add-ons
  quorum.kubeadm.addon_apply:
    kubeconfig: ./admin.conf
    nodes: [cp1, w1, w2]
  delegate_to: localhost
  run_once: true
"""

RETURN = r"""
changed_addons:
  description: The add-ons whose objects were changed, or whose interrupted run was finished.
  returned: success
  type: list
  elements: str
  sample: [metallb]
plan:
  description: A line for each add-on, and for each object that is created, changed, pruned or kept.
  returned: success
  type: list
  elements: str
  sample: ["metallb 0.16.2: 1 to change", "  change  IPAddressPool metallb-system/main"]
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS

SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    nodes={"type": "list", "elements": "str", "required": True},
    wait_seconds={"type": "int", "default": 600},
    quiet={"type": "bool", "default": False},
    controller_kubeconfig={"type": "path"},
    new_cluster={"type": "bool", "default": False},
)


def main() -> None:
    """The action plugin of the same name does the work, so Ansible never runs this file."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="addon_apply is an action plugin. Call it from a playbook task")


if __name__ == "__main__":
    main()
