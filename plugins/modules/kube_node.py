#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Set labels and taints of nodes."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kube_node
short_description: Set labels and taints of nodes
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Sets labels and taints on any number of nodes in one call. It makes one request to list the nodes, and one for each
    node that needs a change.
  - Records what it has set in each node's C(quorum.kubeadm/managed) annotation, so that a label or taint that is
    removed from the inventory is also removed from the node. Labels and taints set by anything else are never removed.
  - An existing label or taint with a different value is overwritten.
  - All names and values are checked, and all nodes are looked up, before the first node is changed.
options:
  nodes:
    description:
      - The labels and taints of each node, keyed by exact node name. Nodes that are not listed are not changed.
      - C(labels) is a mapping of label to value. C(taints) is a list of mappings with C(key), C(effect)
        (C(NoSchedule), C(PreferNoSchedule) or C(NoExecute)) and, optionally, C(value). Key and effect together
        identify a taint.
      - C(workloads) applies to control plane nodes. V(true) removes the taint and the label that kubeadm uses to keep
        ordinary pods and external load balancers away, unless they are listed in C(taints) or C(labels). V(false)
        restores both if this module removed them, unless C(taints) contains the taint's key. Each change is made only
        once, so later manual changes are kept. If C(workloads) is omitted, both are left alone.
      - C(schedulable=true) removes only the taint, in the same way.
      - C(joined) means that the node has just joined, so kubeadm has set its label again.
    type: dict
    required: true
  missing:
    description: What to do when some of the nodes do not exist.
    type: str
    choices: [fail, ignore]
    default: fail
  wait_seconds:
    description: Seconds to wait for missing nodes. A kubelet registers its node a moment after the join.
    type: int
    default: 0
attributes:
  check_mode:
    details: The API server does a dry run.
  diff_mode:
    support: full
    details: Labels and taints of the nodes that change.
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Set the nodes' labels and taints
  quorum.kubeadm.kube_node:
    kubeconfig: "{{ kube_kubeconfig }}"
    nodes:
      worker-1:
        labels:
          topology.kubernetes.io/zone: zone-a
        taints:
          - {key: dedicated, value: database, effect: NoSchedule}
      worker-2: {}
  delegate_to: localhost

- name: Allow ordinary pods on a control plane node
  quorum.kubeadm.kube_node:
    kubeconfig: "{{ kube_kubeconfig }}"
    nodes:
      control-plane-1: {workloads: true}
  delegate_to: localhost
"""

RETURN = r"""
changed_nodes:
  description: Names of the nodes that were changed.
  returned: success
  type: list
  elements: str
missing:
  description: Names of the nodes that do not exist.
  returned: success
  type: list
  elements: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import OR, NextStep, Playbook
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError, KubeadmError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import node_labels
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS, KubeApi, node_path, open_api

PAUSE = 0.5
TRIES = 5
Object = dict[str, Any]


def find_nodes(api: KubeApi, names: set[str], wait: float) -> dict[str, Object]:
    """The nodes with these names, waiting for those that are missing."""
    for _attempt in polling.attempts(wait, PAUSE):
        nodes = {node["metadata"]["name"]: node for node in api.list(node_path())}
        if names <= set(nodes):
            break
    return {name: node for name, node in nodes.items() if name in names}


def patch_node(api: KubeApi, node: Object, desired: node_labels.NodeSettings) -> tuple[Object, Object] | None:
    """Patch one node. Returns it before and after, or None when nothing had to change."""
    for attempt in range(1, TRIES + 1):
        patch = node_labels.plan_patch(node, desired)
        if patch is None:
            return None
        try:
            return node, api.patch(node_path(node["metadata"]["name"]), patch)
        except ApiError as exc:
            if exc.status != 409 or attempt == TRIES:
                raise
        # Kubelets update their nodes every few seconds, so read the node again and recompute the patch.
        node = api.get(node_path(node["metadata"]["name"]))
    return None


def ensure(api: KubeApi, params: dict[str, Any]) -> dict[str, Any]:
    desired = {name: node_labels.parse_settings(name, raw) for name, raw in params["nodes"].items()}
    nodes = find_nodes(api, set(desired), params["wait_seconds"])
    missing = sorted(set(desired) - set(nodes))
    if missing and params["missing"] == "fail":
        raise RefusedError(
            "These nodes do not exist in the cluster. No node was changed",
            where=api.endpoint,
            found=", ".join(missing),
            next_step=NextStep(
                "Join them, correct their names, or set `missing` to ignore",
                OR,
                ". If a Node was deleted by mistake, get the repair from ",
                Playbook("verify"),
            ),
        )
    before, after = {}, {}
    for name in sorted(nodes):
        done = patch_node(api, nodes[name], desired[name])
        if done:
            before[name], after[name] = map(node_labels.summary, done)
    diff = {"before": before, "after": after}
    return {"changed": bool(after), "changed_nodes": sorted(after), "missing": missing, "diff": diff}


SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    nodes={"type": "dict", "required": True},
    missing={"type": "str", "choices": ["fail", "ignore"], "default": "fail"},
    wait_seconds={"type": "int", "default": 0},
)


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    """Connect to the API and set labels and taints."""
    return ensure(open_api(params, dry_run=check_mode), params)


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        module.exit_json(**call(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
