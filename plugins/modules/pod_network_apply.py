#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply Cilium or Calico, and prune what it no longer contains."""

from __future__ import annotations

DOCUMENTATION = r"""
module: pod_network_apply
short_description: (Internal) Apply Cilium or Calico, and prune the objects that have left it
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Applies the objects like M(quorum.kubeadm.kube_apply), and lists them in the ConfigMap
    C(kube-system/quorum-pod-network-PROVIDER).
  - Deletes the objects that the previous list has and O(objects) lacks, except for CustomResourceDefinitions,
    namespaces, claims and volumes. If there is no previous list, nothing is deleted.
  - After a version change, deletes nothing until the new pods have replaced the old ones. It does not wait for that.
options:
  provider:
    description: The pod network.
    type: str
    choices: [calico, cilium]
    required: true
  objects:
    description: The objects of this collection's release of the pod network.
    type: list
    elements: dict
    required: true
  upgrades:
    description:
      - Also apply the changes that this collection has made to the pods of the running release, which restarts them.
      - Otherwise, Cilium's other components get the checksum of their configuration only when that changes, and a
        running Calico keeps installing its own copies of the CNI plugins.
    type: bool
    default: false
attributes:
  check_mode:
    details: The API server does a dry run.
  diff_mode:
    support: full
    details: One entry for each object that changes or is pruned. Values of Secrets are never shown.
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Pod network | Apply Calico
  quorum.kubeadm.pod_network_apply:
    kubeconfig: ./admin.conf
    provider: calico
    objects: "{{ query('quorum.kubeadm.pod_network', {'kube_cni': 'calico', 'kube_vip': '192.0.2.10'}) }}"
  delegate_to: localhost
"""

RETURN = r"""
objects:
  description: Like RV(quorum.kubeadm.kube_apply#module:objects).
  returned: success
  type: list
  elements: dict
plan:
  description: A line for each object that was pruned, or that a real run would prune.
  returned: success
  type: list
  elements: str
  sample: ["cilium 1.20.5: pruned DaemonSet kube-system/cilium-envoy"]
prunes_later:
  description: Whether objects remain to be pruned by another call, after the rollout.
  returned: success
  type: bool
dry_run:
  description: Whether the task ran in check mode.
  returned: success
  type: bool
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.network_record import apply_network
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import manifest
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.restarts import without_new_restarts
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.pod_networks import RELEASES

SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    provider={"type": "str", "choices": ["calico", "cilium"], "required": True},
    objects={"type": "list", "elements": "dict", "required": True},
    upgrades={"type": "bool", "default": False},
)


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    provider, objects = params["provider"], manifest.flatten(params["objects"])
    manifest.refuse_duplicates(objects)
    api = open_api(params, dry_run=check_mode)
    if not params["upgrades"]:
        objects = without_new_restarts(api.find, objects)
    return apply_network(api, provider, RELEASES[provider].version, objects, params["timeout"])


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        module.exit_json(**call(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
