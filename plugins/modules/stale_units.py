#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation for the stale_units action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: stale_units
short_description: (Internal) Restart or reload a unit that is running with an outdated configuration
version_added: 0.1.0
description:
  - For use in handlers. Calls M(ansible.builtin.systemd_service) only if the unit is in O(stale). A unit that was just
    started has read its new configuration and does not have to be restarted.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  name:
    description: Name of the unit, with its suffix.
    type: str
    required: true
  stale:
    description: The C(stale_units) result of M(quorum.kubeadm.host_config).
    type: list
    elements: str
    required: true
  state:
    description:
      - How to apply the configuration. V(reloaded) does not interrupt the service, for example a load balancer's
        connections.
    type: str
    required: true
    choices: [restarted, reloaded]
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
attributes:
  check_mode:
    details: Same as M(ansible.builtin.systemd_service).
  action:
    details: Decides on the Ansible host whether the unit is stale.
"""

EXAMPLES = r"""
- name: Restart containerd
  quorum.kubeadm.stale_units:
    name: containerd.service
    stale: "{{ __containerd_config.stale_units }}"
    state: restarted
"""

RETURN = r"""
state:
  description: The unit's new state, from M(ansible.builtin.systemd_service).
  returned: when the unit was stale
  type: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

SPEC: dict[str, Any] = {
    "name": {"type": "str", "required": True},
    "stale": {"type": "list", "elements": "str", "required": True},
    "state": {"type": "str", "required": True, "choices": ["restarted", "reloaded"]},
}


def main() -> None:
    """The action plugin of the same name does the work. This file only holds its documentation."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="stale_units is an action plugin. Call it from a handler in a playbook or role")


if __name__ == "__main__":
    main()
