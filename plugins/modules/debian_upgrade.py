#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Upgrade a machine from Debian 12 to Debian 13."""

from __future__ import annotations

DOCUMENTATION = r"""
module: debian_upgrade
short_description: (Internal) Upgrade a machine from Debian 12 to Debian 13
version_added: 0.5.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Does not drain or reboot the machine. Use it through the task file C(quorum.kubeadm.debian_13).
  - Continues an interrupted upgrade, and otherwise does nothing on Debian 13.
options:
  start:
    description: Whether to start or continue the upgrade, or only to wait for its result. The action plugin sets it.
    type: bool
    default: true
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    support: partial
    details: Runs only the checks that need no package index.
"""

EXAMPLES = r"""
- name: Upgrade a drained machine
  quorum.kubeadm.debian_upgrade:
"""

RETURN = r"""
removed:
  description: The packages that apt had to remove.
  returned: after an upgrade
  type: list
  elements: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.os_release import debian_upgrade


def run(host: Host, params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    if not check_mode:
        return debian_upgrade.advance(host, starts=params["start"])
    is_due = debian_upgrade.is_due(host)
    if is_due and not host.exists(debian_upgrade.RECORD):
        debian_upgrade.check_machine(host)
    return {"changed": is_due}


def main() -> None:
    module = AnsibleModule(argument_spec={"start": {"type": "bool", "default": True}}, supports_check_mode=True)
    try:
        module.exit_json(**run(Host(), module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
