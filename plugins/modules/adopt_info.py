#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a node that another tool has set up."""

from __future__ import annotations

DOCUMENTATION = r"""
module: adopt_info
short_description: (Internal) Derive inventory variables from a node that kubeadm has set up
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Reads the kubelet, containerd, the static pod manifests and kubeadm's ConfigMaps. Changes nothing.
  - Compares the manifests with a dry run of kubeadm, so that manual edits are found too.
  - The files are evaluated on the controller and may contain secrets, so set C(no_log) on the task.
options:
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
  returned: success
  type: dict
"""

from functools import partial

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.layout import program
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.node_files import connect, read_node_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.timeouts import scaled
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pod_host import StaticPodHost

KUBEADM_SECONDS = scaled(60.0)


def main() -> None:
    module = AnsibleModule(argument_spec={"config": {"type": "list", "elements": "dict"}}, supports_check_mode=True)
    generate = partial(StaticPodHost().generate_manifests, program(Host(), "kubeadm"), timeout=KUBEADM_SECONDS)
    try:
        if module.params["config"]:
            module.exit_json(changed=False, manifests=generate(module.params["config"]))
        files = read_node_files(Host(), partial(connect, Host()), generate)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(changed=False, files=files)


if __name__ == "__main__":
    main()
