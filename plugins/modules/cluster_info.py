#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the state of a cluster from its API."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_info
short_description: Read a cluster's nodes, versions and kubeadm settings
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Reads the cluster's state from the first endpoint that responds, and the version of every endpoint in parallel.
  - Changes nothing. Fails if no endpoint responds.
options:
  addons:
    description: Also read C(addons). This takes two requests.
    type: bool
    default: false
  upgrade:
    description:
      - Also read C(control_plane_pods), C(addons), C(blocking_webhooks) and C(deprecated_apis), which an upgrade needs.
        The last one downloads several megabytes of C(/metrics) from each API server, so do not use this in a loop.
    type: bool
    default: false
  leases:
    description: Also read C(leases). This takes one request.
    type: bool
    default: false
  settle_leases:
    description: Nodes that may be dead. Waits until their Leases are renewed or older than 50 seconds.
    type: list
    elements: str
  webhooks:
    description: Also read C(blocking_webhooks).
    type: bool
    default: false
  unmanaged_pods:
    description: Also read C(unmanaged_pods). This lists all pods of the cluster.
    type: bool
    default: false
  volumes_of:
    description: Nodes that will be removed together. Their C(local_volumes) are read as well.
    type: list
    elements: str
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Read the cluster
  quorum.kubeadm.cluster_info:
    kubeconfig: "{{ kube_kubeconfig }}"
    endpoints: ["https://192.0.2.100:6443", "https://192.0.2.11:6443"]
  register: __cluster
  delegate_to: localhost

- name: Show the nodes that are not ready
  ansible.builtin.debug:
    msg: "{{ __cluster.cluster.nodes | rejectattr('ready') | map(attribute='name') }}"
"""

RETURN = r"""
cluster:
  description: The cluster. All keys are always present.
  returned: success
  type: dict
  contains:
    nodes:
      description: The nodes, sorted by name.
      type: list
      elements: dict
      contains:
        name: {description: The node's name., type: str}
        role: {description: V(control_plane) or V(worker)., type: str}
        ready: {description: Whether the Ready condition is True., type: bool}
        created: {description: "When the node joined, in UTC.", type: str}
        kubelet_version: {description: "The version without a leading v, such as V(1.36.3).", type: str}
        runtime: {description: "The running container runtime, such as V(containerd://2.4.2).", type: str}
        addresses: {description: "Mappings with C(type), like V(InternalIP), and C(address).", type: list}
        zone: {description: The topology.kubernetes.io/zone label. Empty if it is not set., type: str}
        labels: {description: All labels., type: dict}
        taints: {description: "Mappings with C(key), C(value) and C(effect).", type: list}
        unschedulable: {description: Whether the node is cordoned., type: bool}
        cordoned: {description: Whether this collection has cordoned it., type: bool}
        conditions: {description: "By type: C(status), C(reason), C(message), C(since).", type: dict}
    api_versions:
      description: "For each endpoint: C(version), such as V(1.36.3), and C(error). One of the two is empty."
      type: dict
      sample: {"https://192.0.2.11:6443": {version: 1.36.3, error: ""}}
    endpoint:
      description: The endpoint that the other values were read from.
      type: str
    cluster_configuration:
      description: kubeadm's ClusterConfiguration; null when it is missing or cannot be read.
      type: dict
    tokens:
      description: "Bootstrap tokens: C(token_id), C(expires) in UTC, C(expired), C(description), C(usages)."
      type: list
      elements: dict
    certs_secret:
      description: Whether the C(kubeadm-certs) Secret exists.
      type: bool
    ca_sha256:
      description: Hash of the CA's public key, as for C(kubeadm join --discovery-token-ca-cert-hash).
      type: str
    server_time:
      description: The API server's clock, in UTC.
      type: str
    control_plane_pods:
      description: "Images of the static pods by node and component, as kubelets report them; null if not requested."
      type: dict
      sample: {cp1: {etcd: "registry.k8s.io/etcd:3.6.16-0"}}
    addons:
      description:
        - The state of C(coredns) and C(kube-proxy), or null for one that does not exist. Each has C(image), the pod
          counts C(wanted), C(updated) and C(ready), and C(complete), which is true if all pods are updated and ready.
          Null if not requested.
        - C(coredns) also has C(kept), a JSON patch with its custom resources and scheduling, and C(discarded), the
          names of other manual changes, which an upgrade discards.
      type: dict
    deprecated_apis:
      description:
        - Deprecated APIs that clients have used since the API servers started. Each has C(group), C(version),
          C(resource), C(subresource), C(removed_release) (such as V(1.37), or empty if undecided) and the C(endpoints)
          that saw it. Null if not requested.
      type: list
      elements: dict
    leases:
      description: Seconds since each node's kubelet renewed its Lease, by node name; null if not requested.
      type: dict
    silent_nodes:
      description: Nodes whose Lease was not renewed for 50 seconds; null if not requested.
      type: list
    blocking_webhooks:
      description: Fail-closed admission webhooks that could block a cold start, each with C(name), C(found), C(next)
        and C(bypass), a command that makes it fail open. Null if not requested.
      type: list
    unmanaged_pods:
      description: The pods without a controller, as V(NAMESPACE/NAME). Null if not requested.
      type: list
    local_volumes:
      description: Bound PersistentVolumes whose data is only on the nodes in O(volumes_of), each with C(name),
        C(claim), C(capacity), C(source) and C(nodes). Null if not requested.
      type: list
    ceph_osds:
      description: The Deployments of Rook's OSDs on each node in O(volumes_of). Null if not requested.
      type: dict
    ceph_nodes:
      description: For each node with Rook's OSDs, whether all of them are ready. Null without O(volumes_of).
      type: dict
    metrics_errors:
      description: Endpoints whose C(/metrics) could not be read, with the reason. Their deprecated APIs are missing.
      type: dict
"""

import time
from collections.abc import Callable
from functools import partial
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.cluster_result import ClusterResult
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import local_volumes, node_heartbeat, webhooks
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS, KubeApi, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.cluster_info import unmanaged_pods
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.cluster_reader import ask_all, read, version_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.kubeconfig import load
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade import cluster as upgrade_cluster

STATIC_PODS = {"labelSelector": "tier=control-plane"}
SYSTEM_PODS = "/api/v1/namespaces/kube-system/pods"


def read_upgrade(api: KubeApi, urls: list[str], single: Callable[[str], KubeApi]) -> ClusterResult:
    """Read what an upgrade needs."""
    answers = ask_all(upgrade_cluster.read_deprecated, urls, single)
    return {
        "control_plane_pods": upgrade_cluster.control_plane_pods(api.list(SYSTEM_PODS, STATIC_PODS)),
        "addons": upgrade_cluster.addons(api.find),
        "deprecated_apis": upgrade_cluster.merge_deprecated({url: answer["rows"] for url, answer in answers.items()}),
        "metrics_errors": {url: answer["error"] for url, answer in answers.items() if answer["error"]},
    }


NOT_REQUESTED: ClusterResult = {
    "control_plane_pods": None,
    "addons": None,
    "deprecated_apis": None,
    "metrics_errors": None,
    "leases": None,
    "silent_nodes": None,
    "blocking_webhooks": None,
    "local_volumes": None,
    "ceph_osds": None,
    "ceph_nodes": None,
    "unmanaged_pods": None,
}
SPEC: dict[str, Any] = {
    **ARGUMENTS,
    "addons": {"type": "bool", "default": False},
    "upgrade": {"type": "bool", "default": False},
    "leases": {"type": "bool", "default": False},
    "settle_leases": {"type": "list", "elements": "str"},
    "webhooks": {"type": "bool", "default": False},
    "unmanaged_pods": {"type": "bool", "default": False},
    "volumes_of": {"type": "list", "elements": "str"},
}


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    """Read the cluster from one endpoint, and the version of every endpoint."""
    config = load(params["kubeconfig"])
    api = open_api(params, dry_run=check_mode)
    cluster: ClusterResult = {**NOT_REQUESTED, **read(api, config.ca_pem)}
    urls = params["endpoints"] or [config.server]

    def single(url: str) -> KubeApi:
        return open_api({**params, "timeout": 0, "endpoints": [url]}, dry_run=True)

    cluster["api_versions"] = ask_all(version_of, urls, single)
    if params["upgrade"]:
        cluster.update(read_upgrade(api, urls, single))
    elif params["addons"]:
        cluster["addons"] = upgrade_cluster.addons(api.find)
    if params["upgrade"] or params["webhooks"]:
        cluster["blocking_webhooks"] = webhooks.read_blocking_webhooks(api.get)
    if params["unmanaged_pods"]:
        cluster["unmanaged_pods"] = unmanaged_pods(api.pages("/api/v1/pods"))
    if params["volumes_of"]:
        labels = {one["name"]: one["labels"] for one in cluster["nodes"]}
        cluster["local_volumes"] = local_volumes.read_local_volumes(api.list, labels, params["volumes_of"])
        cluster |= local_volumes.read_ceph_osds(api.list, labels, params["volumes_of"])
    if params["leases"]:
        ages = partial(node_heartbeat.read_ages, api.list, api.now)
        leases = node_heartbeat.settled_ages(ages, params["settle_leases"] or (), time.sleep)
        cluster["leases"] = leases
        cluster["silent_nodes"] = node_heartbeat.silent_nodes([one["name"] for one in cluster["nodes"]], leases)
    return {"changed": False, "cluster": cluster}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        module.exit_json(**call(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
