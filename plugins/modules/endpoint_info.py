#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read where a host holds the API endpoint."""

from __future__ import annotations

DOCUMENTATION = r"""
module: endpoint_info
short_description: (Internal) Read where a host holds the API endpoint
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Reads the servers in the kubeconfigs, the names in the API server's certificate and the load balancer's VIP, and
    tries the new endpoint. The result contains no credentials.
options:
  endpoint:
    description: The new endpoint as an address or a name, with an optional port.
    type: str
    required: true
  vip:
    description: The new VIP.
    type: str
    required: true
  port:
    description: The port at the new VIP.
    type: int
    required: true
  address:
    description: The address of this host's API server. Only for control planes.
    type: str
  bind_port:
    description: The port of this host's API server.
    type: int
    default: 6443
  watch_seconds:
    description: How long a load balancer watches for clients of the previous endpoint.
    type: int
    default: 0
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Only reads.
"""

EXAMPLES = r"""
- name: Read a worker
  quorum.kubeadm.endpoint_info:
    endpoint: api.example.com
    vip: 192.0.2.10
    port: 6443
"""

RETURN = r"""
endpoint:
  description: The input of the step C(endpoint_plan).
  returned: success
  type: dict
"""

import time
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.urls import host_port, with_port
from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint.balancer import watch_clients
from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint.host import EndpointHost, served_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import LOCK, still_busy
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.endpoint_change import latest_change

SETTLE_SECONDS = 120.0
SPEC: dict[str, Any] = {
    "endpoint": {"type": "str", "required": True},
    "vip": {"type": "str", "required": True},
    "port": {"type": "int", "required": True},
    "address": {"type": "str"},
    "bind_port": {"type": "int", "default": 6443},
    "watch_seconds": {"type": "int", "default": 0},
}


def run(host: Host, params: dict[str, Any]) -> dict[str, Any]:
    # The step of a killed run may still be in progress.
    still_busy(SETTLE_SECONDS, host.real(LOCK))
    servers = dict.fromkeys([with_port(params["endpoint"], params["port"]), host_port(params["vip"], params["port"])])
    facts = EndpointHost(host, 0).read(list(servers))
    if params["address"]:
        facts["certificate_names"] = sorted(served_names(params["address"], params["bind_port"]))
    change = latest_change([facts["change"]])
    if change and facts["balancer"] and params["watch_seconds"]:
        facts["clients"] = watch_clients(host, [change.previous.port], params["watch_seconds"], time.sleep)
    return {"changed": False, "endpoint": facts}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        module.exit_json(**run(Host(), module.params))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
