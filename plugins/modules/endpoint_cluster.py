#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and change the API endpoint in the cluster's objects."""

from __future__ import annotations

DOCUMENTATION = r"""
module: endpoint_cluster
short_description: (Internal) Read and change the API endpoint in the cluster's objects
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Covers C(kubeadm-config), C(cluster-info), kube-proxy, and flannel, Cilium or Calico.
options:
  state:
    description:
      - V(queried) reads the endpoint in each place. V(searched) finds the objects that contain one of O(addresses).
      - V(stored) updates C(kubeadm-config) and C(cluster-info).
      - V(switched) restarts kube-proxy and the pod network with the new endpoint, and waits for their rollouts.
    type: str
    required: true
    choices: [queried, searched, stored, switched]
  provider:
    description: The value of C(kube_cni).
    type: str
    default: none
  target:
    description: The new endpoint, with C(vip), C(port), C(server), and C(proxy_port) if it has local proxies.
    type: dict
  names:
    description: Names to add to C(certSANs).
    type: list
    elements: str
    default: []
  dropped_names:
    description: Names to remove from C(certSANs).
    type: list
    elements: str
    default: []
  addresses:
    description: What to search for, each as HOST or HOST:PORT.
    type: list
    elements: str
    default: []
  wait_seconds:
    description: How long a rollout may go without updating another pod.
    type: int
    default: 300
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Find the objects that still have the old VIP
  quorum.kubeadm.endpoint_cluster:
    kubeconfig: /etc/kubernetes/admin.conf
    state: searched
    addresses: [192.0.2.10]
"""

RETURN = r"""
places:
  description: The endpoint in each place, and whether each node is Ready.
  returned: with O(state=queried)
  type: dict
references:
  description: The objects that were found, each with its kind, namespace and name.
  returned: with O(state=searched)
  type: list
  elements: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint.cluster import ClusterEndpoint
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.endpoint_change import Endpoint

SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    state={"type": "str", "required": True, "choices": ["queried", "searched", "stored", "switched"]},
    provider={"type": "str", "default": "none"},
    target={"type": "dict"},
    names={"type": "list", "elements": "str", "default": []},
    dropped_names={"type": "list", "elements": "str", "default": []},
    addresses={"type": "list", "elements": "str", "default": []},
    wait_seconds={"type": "int", "default": 300},
)


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    """Connect to the API, and read or change the objects."""
    cluster = ClusterEndpoint(open_api(params, dry_run=check_mode), params["provider"], params["wait_seconds"])
    if params["state"] == "queried":
        return {"changed": False, "places": cluster.read()}
    if params["state"] == "searched":
        return {"changed": False, "references": cluster.references(params["addresses"])}
    target = Endpoint(**params["target"])
    if params["state"] == "stored":
        return {"changed": cluster.store(target.node_server, params["names"], params["dropped_names"])}
    proxy = cluster.switch_kube_proxy(target.node_server)
    return {"changed": cluster.switch_pod_network(target) or proxy}


def main() -> None:
    required = [("state", "stored", ["target"]), ("state", "switched", ["target"])]
    module = AnsibleModule(argument_spec=SPEC, required_if=required, supports_check_mode=True)
    try:
        module.exit_json(**call(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
