#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the facts of a host that show its health."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_health_info
short_description: (Internal) Read the facts of a host that show its health
version_added: 0.5.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - A smaller variant of M(quorum.kubeadm.node_info), whose action plugin selects it. Call that module instead.
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.node_facts
  - quorum.kubeadm.node_facts.health
"""

EXAMPLES = r"""
- name: Read the facts of the host
  quorum.kubeadm.node_health_info:
    health: true
"""

RETURN = r"""
node:
  description: See M(quorum.kubeadm.node_info).
  returned: success
  type: dict
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils import fast_imports  # noqa: F401 - side effect  # pylint: disable=unused-import
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.node_facts import health
from ansible_collections.quorum.kubeadm.plugins.module_utils.node_facts.collect import read_node
from ansible_collections.quorum.kubeadm.plugins.module_utils.node_facts.options import (
    COMMON_OPTIONS,
    HEALTH_OPTIONS,
)

SPEC = {**COMMON_OPTIONS, **HEALTH_OPTIONS}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        result = read_node(module.params, health.READERS)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(**result)


if __name__ == "__main__":
    main()
