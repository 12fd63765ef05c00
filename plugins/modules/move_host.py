#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Change a node's address in its files, its static pods and its etcd member."""

from __future__ import annotations

DOCUMENTATION = r"""
module: move_host
short_description: (Internal) Change a node's address in its files, static pods and etcd member
version_added: 0.3.0
description:
  - Replaces the address in the kubelet's flags. On a control plane node, it also replaces it in the certificates,
    kubeconfigs and manifests, updates the peer URL of a stacked etcd member, and restarts the static pods.
  - Rolls back if the static pods do not become healthy and the machine still has its old address.
  - Performs no safety check. The C(move_node) playbook first checks that the move is safe.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  state:
    description:
      - V(queried) only reads.
      - V(started) records the move on the host, so that a later run can resume it.
      - V(moved) changes the address. On a worker, the caller restarts the kubelet.
      - V(noted) runs on another control plane node, and updates the list of members in a comment of its etcd manifest.
      - V(recreated) records that the node's host-network pods have been recreated.
      - V(finished) deletes the record.
    type: str
    choices: [queried, started, moved, noted, recreated, finished]
    required: true
  addresses:
    description: The node's new addresses, one per IP family, with the primary one first.
    type: list
    elements: str
    default: []
  old:
    description: The moved node's old addresses, for V(noted).
    type: list
    elements: str
    default: []
  name:
    description: The name of the node's etcd member, for V(moved).
    type: str
    default: ""
  config:
    description: kubeadm's configuration documents, for the certificates of a control plane node.
    type: list
    elements: dict
    default: []
  etcd_endpoints:
    description: Client URLs of the other etcd members, followed by the local one.
    type: list
    elements: str
    default: []
  timeout:
    description: Seconds to wait for the static pods to stop, and again for them to become healthy.
    type: int
    default: 120
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: V(moved) issues the certificates in a temporary directory, and discards them.
"""

EXAMPLES = r"""
- name: Read what a move would change
  quorum.kubeadm.move_host:
    state: queried
    addresses: [192.0.2.141]
"""

RETURN = r"""
status:
  description: The C(old) and C(new) addresses, the progress of an earlier run, and anything that prevents the move.
  returned: with O(state=queried)
  type: dict
steps:
  description: What was done, or what a real run would do.
  returned: with O(state=moved)
  type: list
  elements: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import operation
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pod_host import StaticPodHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import ETCD, StaticPodRunner
from ansible_collections.quorum.kubeadm.plugins.module_utils.move.host import MoveHost, MoveSettings
from ansible_collections.quorum.kubeadm.plugins.module_utils.move.rewrite import Move, moved_peer
from ansible_collections.quorum.kubeadm.plugins.module_utils.move.switch import AddressSwitch


def note(pods: StaticPodHost, move: Move, *, check_mode: bool) -> bool:
    manifest = pods.manifests().get(ETCD, "")
    moved = moved_peer(manifest, move)
    if not check_mode and moved != manifest:
        pods.write_manifest(ETCD, moved)
    return moved != manifest


def execute(params: dict[str, Any], lock: int | None, *, check_mode: bool) -> dict[str, Any]:
    state, pods = params["state"], StaticPodHost()
    if state == "noted":
        return {"changed": note(pods, Move.between(params["old"], params["addresses"]), check_mode=check_mode)}
    host = MoveHost(MoveSettings(params["name"], params["config"], params["etcd_endpoints"], params["timeout"]), lock)
    if state == "finished":
        return {"changed": host.forget(check_mode=check_mode)}
    move = host.move_to(params["addresses"])
    if state in ("started", "recreated"):
        return {"changed": host.record(move, recreated=state == "recreated", check_mode=check_mode)}
    switch = AddressSwitch(host, StaticPodRunner(pods, params["timeout"]), alone=len(params["etcd_endpoints"]) <= 1)
    if state == "queried":
        return {"changed": False, "status": host.status(switch, move)}
    steps = switch.run(move, check_mode=check_mode)
    return {"changed": bool(steps), "steps": steps}


def run(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    """Even a query waits for the host's lock, because the restart of a killed run may still be in progress."""
    if check_mode:
        return execute(params, None, check_mode=True)
    with operation(params["timeout"]) as lock:
        return execute(params, lock, check_mode=False)


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {
                "type": "str",
                "choices": ["queried", "started", "moved", "noted", "recreated", "finished"],
                "required": True,
            },
            "addresses": {"type": "list", "elements": "str", "default": []},
            "old": {"type": "list", "elements": "str", "default": []},
            "name": {"type": "str", "default": ""},
            "config": {"type": "list", "elements": "dict", "default": []},
            "etcd_endpoints": {"type": "list", "elements": "str", "default": []},
            "timeout": {"type": "int", "default": 120},
        },
        supports_check_mode=True,
    )
    try:
        module.exit_json(**run(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
