#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test whether packets for the cluster's ports get from one machine to another."""

from __future__ import annotations

DOCUMENTATION = r"""
module: port_probe
short_description: (Internal) Test whether packets for a port get through the network
version_added: 0.6.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - A step of C(init) and of the playbooks that join machines. No service needs to listen on the ports.
options:
  send:
    description: The probes to send, each with an C(address), a C(protocol) and a C(port).
    type: list
    elements: dict
    default: []
  trust_answers:
    description: Whether an answer is proof. It is not if another device may have the same address.
    type: bool
    default: true
  repeat_seconds:
    description: How long a background process repeats the probes in RV(unproven).
    type: float
    default: 30.0
  expect:
    description: The unproven probes that other hosts are sending to this one.
    type: list
    elements: dict
    default: []
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Probe the VXLAN port of another node
  quorum.kubeadm.port_probe:
    send: [{address: 192.0.2.22, protocol: udp, port: 8472}]
"""

RETURN = r"""
unproven:
  description: The probes that their target must confirm, each with its C(sender) address, empty without a route.
  returned: success
  type: list
  elements: dict
missing:
  description: The expected probes that did not arrive.
  returned: success
  type: list
  elements: dict
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.host import port_probe

SPEC: dict[str, Any] = {
    "send": {"type": "list", "elements": "dict", "default": []},
    "trust_answers": {"type": "bool", "default": True},
    "repeat_seconds": {"type": "float", "default": 30.0},
    "expect": {"type": "list", "elements": "dict", "default": []},
}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    params = module.params
    try:
        sent = port_probe.send(params["send"])
        unproven = [probe for probe in sent if not (probe["answered"] and params["trust_answers"])]
        if unproven:
            port_probe.repeat_in_background(unproven, params["repeat_seconds"])
        module.exit_json(changed=False, unproven=unproven, missing=port_probe.capture(params["expect"]))
    except OSError as exc:
        module.fail_json(msg=f"The ports cannot be probed: {exc}")


if __name__ == "__main__":
    main()
