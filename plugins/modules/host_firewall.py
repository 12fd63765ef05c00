#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Open ports in a host's firewall, only to the sources that need them."""

from __future__ import annotations

DOCUMENTATION = r"""
module: host_firewall
short_description: (Internal) Open ports in a host's existing firewall
version_added: 0.2.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Adds rules to firewalld, ufw or nftables, and removes rules that it added earlier and that are no longer in
    O(openings). It marks its rules and never changes any others.
  - Does not install or enable a firewall.
  - The rules take effect immediately and persist across reboots.
options:
  openings:
    description: All traffic that the firewall should allow. An empty list removes all rules that this module added.
    type: list
    elements: dict
    required: true
    suboptions:
      program:
        description: The firewall to add the rule to.
        type: str
        choices: [firewalld, ufw, nftables]
        required: true
      place:
        description:
          - For firewalld, a zone. All traffic from a source in the V(trusted) zone is accepted and forwarded.
          - For ufw, V(input) or V(forward).
          - For nftables, the family, table and chain, such as V(inet filter input). The rule is inserted at the top.
        type: str
        required: true
      source:
        description: Source address or CIDR.
        type: str
        default: ""
      destination:
        description: Destination address or CIDR, for forwarded traffic.
        type: str
        default: ""
      protocol:
        description:
          - The protocol. Empty for all protocols.
          - V(cilium-proxy) stands for the packets that Cilium has marked for its L7 proxy. It needs nftables.
        type: str
        choices: ["", tcp, udp, vrrp, esp, cilium-proxy]
        default: ""
      ports:
        description: Port ranges, each given as its first and last port. Empty for all ports.
        type: list
        elements: list
        default: []
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Firewall | Let the other machines reach the kubelet
  quorum.kubeadm.host_firewall:
    openings:
      - {program: ufw, place: input, source: 192.0.2.0/24, protocol: tcp, ports: [[10250, 10250]]}
"""

RETURN = r"""
steps:
  description: The commands that were run, and the files that were written or removed.
  returned: success
  type: list
  elements: str
"""

import ipaddress
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.host import apply_plan, make_plan
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.openings import Opening
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host

SPEC: dict[str, Any] = {
    "openings": {
        "type": "list",
        "elements": "dict",
        "required": True,
        "options": {
            "program": {"type": "str", "required": True, "choices": ["firewalld", "ufw", "nftables"]},
            "place": {"type": "str", "required": True},
            "source": {"type": "str", "default": ""},
            "destination": {"type": "str", "default": ""},
            "protocol": {"type": "str", "default": "", "choices": ["", "tcp", "udp", "vrrp", "esp", "cilium-proxy"]},
            "ports": {"type": "list", "elements": "list", "default": []},
        },
    }
}


def parse_opening(given: dict[str, Any]) -> Opening:
    try:
        source, destination = (_network(given[name]) for name in ("source", "destination"))
        ports = tuple((int(low), int(high)) for low, high in given["ports"])
    except ValueError as exc:
        raise InputError("Invalid firewall opening", found=str(exc)[:200], next_step="Correct `openings`") from exc
    return Opening(given["program"], given["place"], source, destination, given["protocol"], ports)


def _network(text: str) -> str:
    return str(ipaddress.ip_network(text)) if text else ""


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    host = Host()
    try:
        plan = make_plan(host, map(parse_opening, module.params["openings"]))
        if not module.check_mode:
            apply_plan(host, plan)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    steps = plan.steps()
    module.exit_json(changed=bool(steps), steps=steps)


if __name__ == "__main__":
    main()
