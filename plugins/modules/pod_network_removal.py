#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove a pod network that is no longer in use."""

from __future__ import annotations

DOCUMENTATION = r"""
module: pod_network_removal
short_description: (Internal) Remove a pod network that is no longer in use
version_added: 0.2.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - The last step of a migration between flannel and Cilium. Deletes the provider's objects, its record and the
    migration's node labels. Removing Cilium also removes its taint from the nodes.
  - Fails if a pod still uses this network, or if the other network does not serve all nodes yet.
  - Cilium's CustomResourceDefinitions are kept, because your policies may depend on them.
options:
  provider:
    description: The pod network to remove.
    type: str
    choices: [cilium, flannel]
    required: true
  objects:
    description: Its objects, as they were applied.
    type: list
    elements: dict
    required: true
  restored:
    description: Ignore the addresses of the pods, because they come from a snapshot that was just restored.
    type: bool
    default: false
attributes:
  check_mode:
    details: The API server does a dry run.
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Pod network | Remove flannel
  quorum.kubeadm.pod_network_removal:
    kubeconfig: ./admin.conf
    provider: flannel
    objects: "{{ lookup('ansible.builtin.template', 'flannel.yaml.j2') | from_yaml_all | list }}"
  delegate_to: localhost
"""

RETURN = r"""
steps:
  description: What was removed, or what a real run would remove.
  returned: success
  type: list
  elements: str
  sample: [delete DaemonSet kube-flannel/flannel]
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.network_record import remove_recorded
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.manifest import flatten
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.removal import remove_network

SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    provider={"type": "str", "choices": ["cilium", "flannel"], "required": True},
    objects={"type": "list", "elements": "dict", "required": True},
    restored={"type": "bool", "default": False},
)


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    api = open_api(params, dry_run=check_mode)
    provider, objects = params["provider"], flatten(params["objects"])
    steps = remove_network(api, provider, objects, restored=params["restored"])
    steps += remove_recorded(api, provider, objects, params["timeout"])
    return {"changed": bool(steps), "steps": steps}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        module.exit_json(**call(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
