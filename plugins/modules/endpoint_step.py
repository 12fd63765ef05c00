#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run one step of an endpoint change on a host."""

from __future__ import annotations

DOCUMENTATION = r"""
module: endpoint_step
short_description: (Internal) Run one step of an endpoint change on a host
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Performs no safety check. The C(change_endpoint) playbook first checks that each step is safe.
options:
  step:
    description:
      - V(record) stores O(change), or deletes the record if it is empty.
      - V(certificate) reissues the API server's certificate, and waits until the API server has reloaded it.
      - V(reach) fails unless an API server of this cluster is ready at each of O(servers).
      - V(admins) writes O(server) into C(admin.conf) and C(super-admin.conf).
      - V(kubelet) restarts the kubelet with O(server), and rolls back unless it renews its Lease.
    type: str
    required: true
    choices: [record, certificate, reach, admins, kubelet]
  change:
    description: The record, from the step C(endpoint_plan).
    type: dict
    default: {}
  server:
    description: The new endpoint, as HOST:PORT.
    type: str
  servers:
    description: The endpoints to reach, each as HOST:PORT.
    type: list
    elements: str
    default: []
  names:
    description: Names to add to the certificate. It keeps the ones that it has.
    type: list
    elements: str
    default: []
  dropped_names:
    description: Names to remove from the certificate.
    type: list
    elements: str
    default: []
  config:
    description: The documents for C(kubeadm init) on this control plane node.
    type: list
    elements: dict
    default: []
  timeout:
    description: Seconds to wait for the step to take effect.
    type: int
    default: 90
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    support: none
    details: The step C(endpoint_plan) lists the steps instead.
"""

EXAMPLES = r"""
- name: Point the kubelet to the new VIP
  quorum.kubeadm.endpoint_step:
    step: kubelet
    server: 192.0.2.10:6443
"""

RETURN = r"""
changed:
  description: Whether the step had anything to do.
  returned: success
  type: bool
"""

from functools import partial
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.host import RenewalHost, RenewalSettings
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.machine_roles import CONTROL_PLANE
from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint.edits import changed_names, has_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint.host import EndpointHost, served_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import LOCK, operation

SPEC: dict[str, Any] = {
    "step": {"type": "str", "required": True, "choices": ["record", "certificate", "reach", "admins", "kubelet"]},
    "change": {"type": "dict", "default": {}},
    "server": {"type": "str"},
    "servers": {"type": "list", "elements": "str", "default": []},
    "names": {"type": "list", "elements": "str", "default": []},
    "dropped_names": {"type": "list", "elements": "str", "default": []},
    "config": {"type": "list", "elements": "dict", "default": []},
    "timeout": {"type": "int", "default": 90},
}


def reissue(host: EndpointHost, params: dict[str, Any], lock: int) -> bool:
    own = next(one["localAPIEndpoint"] for one in params["config"] if "localAPIEndpoint" in one)
    address, port, names, dropped = own["advertiseAddress"], own["bindPort"], params["names"], params["dropped_names"]
    renewal = RenewalHost(RenewalSettings([CONTROL_PLANE], address, params["config"]), params["timeout"], lock)
    issue = partial(renewal.make_api_certificate, partial(changed_names, add=names, drop=dropped))
    return host.reissue(issue, lambda: has_names(served_names(address, port), names, dropped))


def run(machine: Host, params: dict[str, Any]) -> bool:
    host, step = EndpointHost(machine, params["timeout"]), params["step"]
    if step == "reach":
        host.require_reachable(params["servers"])
        return False
    with operation(params["timeout"], machine.real(LOCK)) as lock:
        if step == "record":
            return host.record(params["change"])
        if step == "certificate":
            return reissue(host, params, lock)
        return (host.switch_admins if step == "admins" else host.switch_kubelet)(params["server"])


def main() -> None:
    required = [("step", "admins", ["server"]), ("step", "kubelet", ["server"])]
    module = AnsibleModule(argument_spec=SPEC, required_if=required)
    try:
        module.exit_json(changed=run(Host(), module.params))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
