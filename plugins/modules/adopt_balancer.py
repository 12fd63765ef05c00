#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Put a hand-built keepalived and HAProxy under the kube_lb role, or restore them."""

from __future__ import annotations

DOCUMENTATION = r"""
module: adopt_balancer
short_description: (Internal) Put a hand-built keepalived and HAProxy under the kube_lb role, or restore them
version_added: 0.5.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Keeps the original files in C(/var/lib/quorum-kubeadm/adopted-vip). The VRRP password never leaves the host.
options:
  state:
    description:
      - V(queried) only reads the host.
      - V(started) saves the original files and records the operation as unfinished. V(finished) ends it.
      - V(original), V(bridged) and V(managed) switch the files, reload HAProxy and restart keepalived. If the VIP
        suffers, the previous files are restored. A V(bridged) host also speaks the original VRRP.
    type: str
    required: true
    choices: [queried, started, original, bridged, managed, finished]
  vip:
    description: The VIP.
    type: str
    default: ""
  port:
    description: The API's port on the VIP.
    type: int
    default: 0
  backends:
    description: The address of each control plane node, by name.
    type: dict
    default: {}
  files:
    description: The files of the kube_lb role, each with C(path), C(content) and an optional C(mode).
    type: list
    elements: dict
    default: []
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Read the load balancer
  quorum.kubeadm.adopt_balancer:
    state: queried
    vip: 192.0.2.100
    port: 8443
"""

RETURN = r"""
balancer:
  description: The state of the files, and why the C(original) ones cannot be replaced.
  returned: when O(state=queried)
  type: dict
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import balancer_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.balancer_switch import BalancerSwitch, SwitchIo
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host, labeller
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import operation

LOCK_SECONDS = 120
STATES = ["queried", "started", "original", "bridged", "managed", "finished"]


def reach(host: Host, params: dict[str, Any], io: SwitchIo) -> None:
    if params["state"] == "started":
        balancer_files.start(host, params["vip"], params["port"], params["backends"])
    elif params["state"] == "finished":
        balancer_files.finish(host)
    else:
        BalancerSwitch(host, params["files"], io).reach(params["state"])


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "required": True, "choices": STATES},
            "vip": {"type": "str", "default": ""},
            "port": {"type": "int", "default": 0},
            "backends": {"type": "dict", "default": {}},
            "files": {"type": "list", "elements": "dict", "default": []},
        },
        supports_check_mode=True,
    )
    params = module.params
    try:
        if params["state"] == "queried":
            module.exit_json(
                changed=False, balancer=balancer_files.read_balancer(Host(), params["vip"], params["port"])
            )
        if not module.check_mode:
            # A step of a killed run may still be running.
            with operation(LOCK_SECONDS):
                reach(Host(), params, SwitchIo(label=labeller(module)))
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(changed=True)


if __name__ == "__main__":
    main()
