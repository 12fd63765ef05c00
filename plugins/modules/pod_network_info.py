#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read which pod networks a cluster runs."""

from __future__ import annotations

DOCUMENTATION = r"""
module: pod_network_info
short_description: (Internal) Read which pod networks a cluster runs
version_added: 0.2.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Finds flannel, Cilium and Calico by the DaemonSets that this collection applies.
options:
  nodes:
    description: Also read which pod network each node uses, for a migration. This lists all pods.
    type: bool
    default: false
  pool:
    description: Cilium's dedicated pod CIDR, if Cilium is not running yet.
    type: str
    default: ""
  workload_image:
    description:
      - Also fail if an admission policy would deny the test pods with this image, which measure an upgrade or a
        migration. Uses a server-side dry run in the namespaces C(default) and C(kube-public).
    type: str
    default: ""
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Read the running pod network
  quorum.kubeadm.pod_network_info:
    kubeconfig: ./admin.conf
  delegate_to: localhost
"""

RETURN = r"""
network:
  description:
    - C(versions) has the version of each running provider. C(other_releases) lists those that differ from the pin.
    - C(pool) is Cilium's dedicated pod CIDR. C(is_second) is true if Cilium runs alongside another provider.
      C(policies) is the number of NetworkPolicies.
    - C(nodes) shows whether each node's pods use Cilium (C(switched)), whether an interrupted run has cordoned it
      (C(cordoned)), and how many pods have addresses C(inside) and C(outside) of C(pool). C(tainted) and
      C(agent_down) are true if it has Cilium's taint, and if its Cilium agent is not ready.
  returned: success
  type: dict
  sample: {versions: {flannel: 0.28.11}, other_releases: [], pool: "", is_second: false, policies: 0, nodes: {}}
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.workload_admission import check_workload
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.running import read_networks

SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    nodes={"type": "bool", "default": False},
    pool={"type": "str", "default": ""},
    workload_image={"type": "str", "default": ""},
)


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    api = open_api(params, dry_run=check_mode)
    if params["workload_image"]:
        check_workload(open_api(params, dry_run=True), params["workload_image"])
    return {"changed": False, "network": read_networks(api, params["pool"], nodes=params["nodes"])}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        module.exit_json(**call(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
