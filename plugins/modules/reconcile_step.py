#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run one step of making a restored cluster match its hosts."""

from __future__ import annotations

DOCUMENTATION = r"""
module: reconcile_step
short_description: (Internal) Run one step of making a restored cluster match its hosts
version_added: 0.4.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - A restore rewinds the objects that describe the hosts, but not the hosts. Results never contain a setting's value.
options:
  state:
    description:
      - V(recorded) writes the record of an unfinished restore on a control plane node.
      - V(queried) reads the record, the node's pod network and, on a control plane node, that of the cluster.
      - V(reconciled) makes C(kubeadm-config), C(kubelet-config), the published CAs, the state of a CA rotation and the
        API endpoint match this control plane node.
      - V(moved) moves flannel's pods on this node into O(subnets).
      - V(announced) runs on a control plane node, and makes flannel on all nodes read each Node's subnets again.
      - V(finished) deletes the record, the copy of the snapshot, and the hold of static pods that have all started.
    type: str
    required: true
    choices: [recorded, queried, reconciled, moved, announced, finished]
  playbook:
    description: For V(recorded), the playbook that resumes the restore.
    type: str
  playbook_options:
    description: The options of O(playbook). Empty ones are left out.
    type: dict
    default: {}
  config:
    description: For V(reconciled), the inventory's kubeadm documents.
    type: list
    elements: dict
  endpoint:
    description: For V(reconciled), the inventory's API endpoint, with C(vip), C(port), C(server) and C(proxy_port).
    type: dict
  network:
    description: For V(finished), the pod network whose CNI configuration stays. If empty, all files stay.
    type: str
    default: ""
  subnets:
    description: For V(moved), the C(podCIDRs) of this host's Node.
    type: list
    elements: str
    default: []
  timeout:
    description: Seconds to wait for the API server, and for kubeadm's dry run.
    type: int
    default: 30
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Returns the steps, and sends its updates as dry runs.
"""

EXAMPLES = r"""
- name: Find out whether a restore is unfinished
  quorum.kubeadm.reconcile_step:
    state: queried
"""

RETURN = r"""
node:
  description: The record, the pod networks, and the version and state of the API server.
  returned: with O(state=queried)
  type: dict
steps:
  description: What was changed.
  returned: except with O(state=recorded) and O(state=queried)
  type: list
  elements: str
notes:
  description: What the operator must know, and the commands for what remains to be done.
  returned: with O(state=reconciled), O(state=moved) and O(state=announced)
  type: list
  elements: str
subnets:
  description: The C(podCIDRs) of each Node.
  returned: with O(state=reconciled)
  type: dict
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils import fast_imports  # noqa: F401 - side effect  # pylint: disable=unused-import
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pod_host import StaticPodHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.endpoint_change import Endpoint
from ansible_collections.quorum.kubeadm.plugins.module_utils.reconcile.cluster import Reconciler, reconcile
from ansible_collections.quorum.kubeadm.plugins.module_utils.reconcile.flannel_routes import announce_subnets
from ansible_collections.quorum.kubeadm.plugins.module_utils.reconcile.host import (
    finish,
    own_api,
    read_node,
    write_record,
    writer,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.reconcile.pod_subnet import PodSubnet

STATES = ["recorded", "queried", "reconciled", "moved", "announced", "finished"]
SPEC: dict[str, Any] = {
    "state": {"type": "str", "required": True, "choices": STATES},
    "playbook": {"type": "str"},
    "playbook_options": {"type": "dict", "default": {}},
    "config": {"type": "list", "elements": "dict"},
    "endpoint": {"type": "dict"},
    "network": {"type": "str", "default": ""},
    "subnets": {"type": "list", "elements": "str", "default": []},
    "timeout": {"type": "int", "default": 30},
}
REQUIRED = [("state", "recorded", ["playbook"]), ("state", "reconciled", ["config", "endpoint"])]


def run(host: Host, params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    state, timeout, write = params["state"], params["timeout"], writer(host, check_mode=check_mode)
    if state == "recorded":
        return {"changed": write_record(host, write, params["playbook"], params["playbook_options"])}
    if state == "queried":
        return {"changed": False, "node": read_node(host, lambda: own_api(host, timeout, dry_run=True))}
    if state == "moved":
        steps, notes = PodSubnet(host, params["subnets"], check_mode).restore()
        return {"changed": bool(steps), "steps": steps, "notes": notes}
    if state == "announced":
        steps, notes = announce_subnets(own_api(host, timeout, dry_run=check_mode))
        return {"changed": bool(steps), "steps": steps, "notes": notes}
    if state == "finished":
        steps = finish(host, write, params["network"])
        return {"changed": bool(steps), "steps": steps}

    def generate(documents: list[dict[str, Any]]) -> dict[str, str]:
        return StaticPodHost().generate_manifests("kubeadm", documents, timeout)

    api = own_api(host, timeout, dry_run=check_mode)
    return reconcile(Reconciler(host, write, api, generate, params["config"], Endpoint(**params["endpoint"])))


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, required_if=REQUIRED, supports_check_mode=True)
    try:
        module.exit_json(**run(Host(), module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
