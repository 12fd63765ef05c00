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
    description: The new endpoint as an address or a name, with an optional port. It may be empty.
    type: str
    required: true
  vip:
    description: The new VIP. It may be empty.
    type: str
    required: true
  port:
    description: The port at the new VIP.
    type: int
    required: true
  proxy_port:
    description: The new port of the local proxies, or V(0) for none.
    type: int
    default: 0
  address:
    description: The address of this host's API server. Only for control plane nodes.
    type: str
  bind_port:
    description: The port of this host's API server.
    type: int
    default: 6443
  watch_seconds:
    description: How long a load balancer or a local proxy watches for clients of the previous endpoint.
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

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.urls import with_port
from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint.balancer import watch_clients
from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint.host import EndpointHost, served_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import LOCK, still_busy
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.endpoint_change import (
    Endpoint,
    latest_change,
)

SETTLE_SECONDS = 120.0
SPEC: dict[str, Any] = {
    "endpoint": {"type": "str", "required": True},
    "vip": {"type": "str", "required": True},
    "port": {"type": "int", "required": True},
    "proxy_port": {"type": "int", "default": 0},
    "address": {"type": "str"},
    "bind_port": {"type": "int", "default": 6443},
    "watch_seconds": {"type": "int", "default": 0},
}


def previous_ports(facts: dict[str, Any], target: Endpoint) -> list[int]:
    """The ports of this host whose clients a retirement may cut off."""
    change, balancer = latest_change([facts["change"]]), facts["balancer"]
    if change is None:
        # A load balancer that has left the inventory's groups gets no record.
        return [balancer["port"]] if balancer and balancer["vip"] != target.vip and target.proxy_port else []
    proxies = [port for port in facts["proxy_ports"] if port != target.proxy_port]
    return [change.previous.port, *proxies] if balancer else proxies


def run(host: Host, params: dict[str, Any]) -> dict[str, Any]:
    # The step of a killed run may still be in progress.
    still_busy(SETTLE_SECONDS, host.real(LOCK))
    server = with_port(params["endpoint"], params["port"])
    target = Endpoint(params["vip"], params["port"], server, proxy_port=params["proxy_port"])
    servers = dict.fromkeys(filter(None, [server, target.address, target.node_server]))
    facts = EndpointHost(host, 0).read(list(servers))
    if params["address"]:
        facts["certificate_names"] = sorted(served_names(params["address"], params["bind_port"]))
    if (ports := previous_ports(facts, target)) and params["watch_seconds"]:
        facts["clients"] = watch_clients(host, ports, params["watch_seconds"], time.sleep)
    return {"changed": False, "endpoint": facts}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        module.exit_json(**run(Host(), module.params))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
