#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait until a changed pod network runs on all nodes."""

from __future__ import annotations

DOCUMENTATION = r"""
module: pod_network_rollout
short_description: (Internal) Wait until a changed pod network runs on all nodes
version_added: 0.2.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Kubernetes replaces the pods of a DaemonSet node by node. This waits until all are new and ready.
  - If clients wait too long, the rollout is paused and the task fails. Reapplying the manifest resumes it.
options:
  objects:
    description:
      - RV(quorum.kubeadm.kube_apply#module:objects). Only DaemonSets and Deployments are watched.
    type: list
    elements: dict
    required: true
  directory:
    description: RV(quorum.kubeadm.drill_probe#module:directory) of a running prober. If unset, nothing is measured.
    type: path
  limit:
    description: How many seconds a client may wait.
    type: float
    default: 10.0
  can_pause:
    description: Whether reapplying the manifest resumes a paused rollout. If not, the rollout is never paused.
    type: bool
    default: true
  slice:
    description: Return after this many seconds, even if the rollout has not finished.
    type: float
    default: 10.0
attributes:
  check_mode:
    details: Does nothing.
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Pod network | Wait until it runs on all nodes
  quorum.kubeadm.pod_network_rollout:
    kubeconfig: ./admin.conf
    objects: [{kind: DaemonSet, namespace: kube-system, name: cilium}]
  delegate_to: localhost
"""

RETURN = r"""
finished:
  description: Whether all pods are new and ready.
  returned: success
  type: bool
progress:
  description: The progress of each DaemonSet and Deployment.
  returned: success, except in check mode
  type: list
  elements: str
  sample: ["DaemonSet kube-system/cilium: 5 of 5 are new and ready"]
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills import probe_process
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.rollout import RolloutWatch, workloads_of

SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    objects={"type": "list", "elements": "dict", "required": True},
    directory={"type": "path"},
    limit={"type": "float", "default": 10.0},
    can_pause={"type": "bool", "default": True},
    slice={"type": "float", "default": 10.0},
)


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    if check_mode:
        return {"changed": False, "finished": True}
    directory = probe_process.own_directory(params["directory"]) if params["directory"] else None
    watch = RolloutWatch(
        open_api(params, dry_run=False),
        workloads_of(params["objects"]),
        (lambda: probe_process.waiting_clients(directory, params["limit"])) if directory else str,
        params["can_pause"],
    )
    return {"changed": False, **watch.wait(params["slice"])}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        module.exit_json(**call(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
