#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install missing distribution packages."""

from __future__ import annotations

DOCUMENTATION = r"""
module: host_packages
short_description: (Internal) Install missing packages
version_added: 0.1.0
description:
  - Updates the package index first, because it is often empty on fresh machines. Needs no Python package on the host.
  - Waits up to 15 minutes if the package manager is locked, for example by a fresh machine's first automatic upgrade.
  - Repairs an installation that was interrupted, for example by a power cut.
  - If no package is missing, it does not connect to the host.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  names:
    description: The packages to install, in any version.
    type: list
    elements: str
    required: true
  installed:
    description: Packages that are already installed, from C(node.packages) of M(quorum.kubeadm.node_info).
    type: list
    elements: str
    default: []
  manager:
    description: The package manager.
    type: str
    required: true
    choices: [apt, dnf]
  recommended:
    description: Whether to also install recommended packages (weak dependencies).
    type: bool
    default: true
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
attributes:
  check_mode:
    details: Reports missing packages, without contacting the package repositories.
  action:
    details: Finds missing packages on the Ansible host.
"""

EXAMPLES = r"""
- name: Install the load balancer packages
  quorum.kubeadm.host_packages:
    names: [haproxy, keepalived]
    installed: "{{ __node.node.packages | dict2items | selectattr('value') | map(attribute='key') }}"
    manager: apt
"""

RETURN = r"""
missing:
  description: The packages that were missing.
  returned: always
  type: list
  elements: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.package_manager import install_from_distribution
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.package_transactions import (
    PackageTransactions,
    read_finished_packages,
)

SPEC: dict[str, Any] = {
    "names": {"type": "list", "elements": "str", "required": True},
    "installed": {"type": "list", "elements": "str", "default": []},
    "manager": {"type": "str", "required": True, "choices": ["apt", "dnf"]},
    "recommended": {"type": "bool", "default": True},
}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    host, names = Host(), [name for name in module.params["names"] if name not in module.params["installed"]]
    missing = [name for name, version in read_finished_packages(host, names).items() if not version]
    try:
        if missing and not module.check_mode:
            manager, recommended = module.params["manager"], module.params["recommended"]
            transactions = PackageTransactions(host, manager)
            transactions.recover()
            with transactions.recorded(missing):
                warning = install_from_distribution(host, manager, missing, recommended=recommended)
            if warning:
                module.warn(warning)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(changed=bool(missing), missing=missing)


if __name__ == "__main__":
    main()
