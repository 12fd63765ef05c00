#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a node that another tool has set up."""

from __future__ import annotations

DOCUMENTATION = r"""
module: adopt_info
short_description: (Internal) Derive inventory variables from a node that kubeadm has set up
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Reads the kubelet, containerd, the static pod manifests and kubeadm's ConfigMaps. Changes nothing.
  - Compares the manifests with a dry run of kubeadm, so that manual edits are found too.
  - The files are evaluated on the Ansible host and may contain secrets, so set C(no_log) on the task.
  - With O(containerd) or O(kubelet), it instead compares the effective configuration of that service with the planned
    one, and fails if they differ. Only the names of settings then leave the host.
options:
  containerd:
    description: The planned configuration of containerd.
    type: dict
    suboptions:
      files:
        description: The content of the role's files, by path.
        type: dict
        required: true
      pulls:
        description: Check that a new sandbox image can be pulled. The image is removed again.
        type: bool
        default: false
  kubelet:
    description: The planned settings of the kubelet, as in C(kubelet_config) of M(quorum.kubeadm.host_config).
    type: dict
  config:
    description: Instead of reading the node, return the manifests that kubeadm would write from these documents.
    type: list
    elements: dict
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Read the node
  quorum.kubeadm.adopt_info:
  register: __adopt_survey
  no_log: true
"""

RETURN = r"""
survey:
  description: The node's state, its variables, its differences, and what prevents its adoption.
  returned: without options
  type: dict
"""

from functools import partial

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.equivalence import (
    compare_containerd,
    compare_kubelet,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.layout import program
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.node_files import connect, read_node_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.host_timeouts import scaled
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pod_host import StaticPodHost

KUBEADM_SECONDS = scaled(60.0)
CONTAINERD_OPTIONS = {"files": {"type": "dict", "required": True}, "pulls": {"type": "bool", "default": False}}
SPEC = {
    "config": {"type": "list", "elements": "dict"},
    "containerd": {"type": "dict", "options": CONTAINERD_OPTIONS},
    "kubelet": {"type": "dict"},
}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    containerd, kubelet = module.params["containerd"], module.params["kubelet"]
    generate = partial(StaticPodHost().generate_manifests, program(Host(), "kubeadm"), timeout=KUBEADM_SECONDS)
    try:
        if containerd:
            compare_containerd(Host(), containerd["files"], pulls=containerd["pulls"])
        if kubelet:
            compare_kubelet(Host(), partial(connect, Host()), kubelet)
        if containerd or kubelet:
            module.exit_json(changed=False)
        if module.params["config"]:
            module.exit_json(changed=False, manifests=generate(module.params["config"]))
        files = read_node_files(Host(), partial(connect, Host()), generate)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(changed=False, files=files)


if __name__ == "__main__":
    main()
