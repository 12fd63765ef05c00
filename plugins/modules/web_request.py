#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Send one request of an add-on's proof from a node."""

from __future__ import annotations

DOCUMENTATION = r"""
module: web_request
short_description: (Internal) Request a page at an address, under any host name
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - M(quorum.kubeadm.addon_verify) calls this module when the Ansible host has no route to a load balancer's address.
  - Sends C(GET /) without a proxy. Does not fail if there is no response.
options:
  address:
    description: The address to connect to.
    type: str
    required: true
  port:
    description: The port to connect to.
    type: int
    required: true
  host:
    description: The name in the C(Host) header and in the TLS handshake.
    type: str
    required: true
  ca:
    description: If set, use TLS and trust only this certificate, in PEM.
    type: str
    default: ""
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Request a page from the ingress controller
  quorum.kubeadm.web_request:
    address: 192.0.2.200
    port: 80
    host: www.example.com
"""

RETURN = r"""
response:
  description: Whether the connection was accepted, and the error or the status, the start of the body and the redirect.
  returned: success
  type: dict
"""

from dataclasses import asdict
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.web_request import WebRequest, fetch

SPEC: dict[str, Any] = {
    "address": {"type": "str", "required": True},
    "port": {"type": "int", "required": True},
    "host": {"type": "str", "required": True},
    "ca": {"type": "str", "default": ""},
}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.exit_json(changed=False, response=asdict(fetch(WebRequest(**module.params))))


if __name__ == "__main__":
    main()
