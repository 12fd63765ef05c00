#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the state of a host for a comparison with its peers."""

from __future__ import annotations

DOCUMENTATION = r"""
module: host_profile_info
short_description: (Internal) Read the state of a host for a comparison with its peers
version_added: 0.5.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Reads configuration files, routes, firewall rules, kernel settings, logs and recent package changes.
  - Changes nothing, and needs neither the API nor the kubelet. Secrets are redacted on the host.
options:
  address:
    description: The host's address in the cluster.
    type: str
    required: true
  config:
    description: kubeadm's configuration from the inventory, to return RV(manifests).
    type: list
    elements: dict
    default: []
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Read the host's state
  quorum.kubeadm.host_profile_info:
    address: 192.0.2.21
  register: __profile
"""

RETURN = r"""
profile:
  description:
    - C(files) by path, the paths that a playbook has C(written), and the C(edits) and C(setting_edits) since then.
    - C(settings) by kind and name, the packet C(filters), and the errors in the C(logs) by component.
    - The ages in seconds of the last C(boot) and of changes to C(packages).
  returned: success
  type: dict
manifests:
  description: The objects that kubeadm would create for C(kube-proxy) and C(coredns), as YAML.
  returned: success
  type: dict
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils import fast_imports  # noqa: F401 - side effect  # pylint: disable=unused-import
from ansible_collections.quorum.kubeadm.plugins.module_utils.compare.host_profile import (
    read_addon_manifests,
    read_profile,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "address": {"type": "str", "required": True},
            "config": {"type": "list", "elements": "dict", "default": []},
        },
        supports_check_mode=True,
    )
    try:
        profile, config = read_profile(Host(), module.params["address"]), module.params["config"]
        module.exit_json(changed=False, profile=profile, manifests=read_addon_manifests(config) if config else {})
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
