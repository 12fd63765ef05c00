#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Drop outside traffic to the cluster's ports and networks."""

from __future__ import annotations

DOCUMENTATION = r"""
module: packet_filter
short_description: (Internal) Drop outside traffic to the cluster's ports and networks
version_added: 0.6.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Manages the nftables table C(inet quorum-kubeadm-filter), and the units that load it at boot and after a flush.
  - Never changes another table. Established connections are not interrupted.
options:
  state:
    description:
      - V(present) installs the filter in O(config), and V(absent) removes it.
      - V(updated) changes only the machines of an existing filter, and does nothing on a host without one.
    type: str
    choices: [present, updated, absent]
    required: true
  config:
    description: The whole filter, as the JSON text that the plan of C(site) returns.
    type: str
    default: ""
  admit:
    description: The addresses of the machines to add or change, by inventory name.
    type: dict
    default: {}
  forget:
    description: The names of the machines to remove.
    type: list
    elements: str
    default: []
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Packet filter | Admit a new worker
  quorum.kubeadm.packet_filter:
    state: updated
    admit: {w3: [192.0.2.43]}
"""

RETURN = r"""
steps:
  description: What was done, or would be done in check mode.
  returned: success
  type: list
  elements: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.packet_filter import PacketFilter, parse_filter
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.packet_filter_host import (
    FilterChange,
    apply_change,
    plan_change,
    plan_update,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host

SPEC: dict[str, Any] = {
    "state": {"type": "str", "required": True, "choices": ["present", "updated", "absent"]},
    "config": {"type": "str", "default": ""},
    "admit": {"type": "dict", "default": {}},
    "forget": {"type": "list", "elements": "str", "default": []},
}


def _valid(text: str, option: str) -> PacketFilter:
    if config := parse_filter(text):
        return config
    raise InputError("Invalid packet filter", found=text[:200], next_step=f"Correct `{option}`")


def plan(host: Host, params: dict[str, Any]) -> FilterChange:
    if params["state"] == "updated":
        admitted = _valid(PacketFilter(params["admit"]).as_json(), "admit").machines
        return plan_update(host, admitted, params["forget"])
    return plan_change(host, _valid(params["config"], "config") if params["state"] == "present" else None)


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    host = Host()
    try:
        change = plan(host, module.params)
        if not module.check_mode:
            apply_change(host, change)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    steps = change.steps()
    module.exit_json(changed=bool(steps), steps=steps)


if __name__ == "__main__":
    main()
