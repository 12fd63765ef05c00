#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Spread pods that all run on one node."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kube_spread
short_description: (Internal) Spread pods across nodes if they all run on one
version_added: 0.2.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Kubernetes never moves a running pod. All cluster DNS pods start on the first control plane node and stay there
    after other nodes join, so losing that machine would stop name resolution.
  - If all matching pods are on one node and another node is ready, evicts half of them while the rest keep serving. The
    scheduler decides where the replacements run. kubeadm's CoreDNS prefers other nodes.
  - Does nothing if the pods already run on several nodes, or if there is only one pod.
options:
  namespace:
    description: Namespace of the pods.
    type: str
    default: kube-system
  labels:
    description: Labels that select the pods. The default selects the cluster DNS.
    type: dict
    default: {k8s-app: kube-dns}
  wait:
    description: Seconds to wait for another node to become ready. If none does, nothing is changed.
    type: int
    default: 30
attributes:
  check_mode:
    details: The API server does a dry run.
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Cluster | Spread the DNS pods across nodes
  quorum.kubeadm.kube_spread:
    kubeconfig: ./admin.conf
  delegate_to: localhost
  run_once: true
"""

RETURN = r"""
node:
  description: The node that was running all of the pods. Empty if there were several nodes or fewer than two pods.
  returned: success
  type: str
evicted:
  description: Pods that were evicted, as namespace and name.
  returned: success
  type: list
  elements: str
refused:
  description: Pods whose eviction was refused, for example by a PodDisruptionBudget. They keep running.
  returned: success
  type: list
  elements: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.spread import spread

SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    namespace={"type": "str", "default": "kube-system"},
    labels={"type": "dict", "default": {"k8s-app": "kube-dns"}},
    wait={"type": "int", "default": 30},
)


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    """Connect to the API and spread the pods."""
    api = open_api(params, dry_run=check_mode)
    return spread(api, params["namespace"], params["labels"], params["wait"])


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        module.exit_json(**call(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
