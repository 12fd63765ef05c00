#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Drain a node, or uncordon it."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kube_drain
short_description: Drain a node, or uncordon it
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Cordons a node, evicts its pods in parallel through the eviction API, and waits until they are gone. Respects every
    PodDisruptionBudget (PDB), and retries evictions that a PDB refuses.
  - DaemonSet pods, mirror pods and finished pods stay on the node. Evicted pods lose the data in their C(emptyDir)
    volumes.
  - Marks its cordon with the C(quorum.kubeadm/cordoned) annotation. A node that an administrator or another tool
    cordoned stays cordoned.
  - If the node can receive traffic for a Service of type LoadBalancer, it first gets the label
    C(node.kubernetes.io/exclude-from-external-load-balancers), and evictions start once its addresses have moved. This
    is skipped if no other node could announce one of them. O(state=uncordoned) removes the label if this module set it.
  - If a drain fails, the node is uncordoned, provided that this module cordoned it in this or an earlier run.
options:
  state:
    description:
      - V(drained) cordons the node and evicts its pods. V(cordoned) only cordons it. V(uncordoned) removes the cordon
        that this module has set.
      - V(checked) uses dry runs to list the pods on O(nodes) that cannot be evicted right now, and never changes
        anything. Each pod is checked separately, so two pods that can only be evicted one at a time both pass.
    type: str
    choices: [drained, cordoned, uncordoned, checked]
    default: drained
  node:
    description: Exact name of the node. Required for all states except V(checked).
    type: str
  nodes:
    description: Exact names of the nodes for O(state=checked).
    type: list
    elements: str
    default: []
  policy:
    description:
      - What to do with pods whose eviction is refused. V(fail) gives up after O(drain_seconds), V(wait) after
        O(drain_wait_seconds).
      - V(force) deletes them after O(drain_seconds), ignoring their PDB, and lists them in RV(forced). It waits like
        V(wait) if admission control denies the eviction.
      - Every policy waits O(drain_wait_seconds) for pods of Rook and Longhorn, and never deletes them.
    type: str
    choices: [fail, wait, force]
    default: fail
  drain_seconds:
    description:
      - Seconds to keep retrying refused evictions. Evicted pods get the same time to stop, or their grace period plus
        one minute if that is longer.
    type: int
    default: 300
  drain_wait_seconds:
    description: Replaces O(drain_seconds) with O(policy=wait), and for the pods of storage operators.
    type: int
    default: 3600
  grace_period:
    description: Seconds that pods get to shut down. Defaults to each pod's termination grace period.
    type: int
  unmanaged:
    description:
      - What to do with pods without a controller, which nothing would replace. V(fail) refuses the drain before
        anything changes. V(delete) evicts them like the others.
    type: str
    choices: [fail, delete]
    default: fail
  record_daemon_sets:
    description:
      - For V(drained) and V(cordoned), record which DaemonSet pods on the node are Ready, in the Node's
        C(quorum.kubeadm/ready-daemon-sets) annotation. V(uncordoned) removes it.
    type: bool
    default: false
  daemon_set_seconds:
    description:
      - For V(uncordoned), first wait up to this many seconds until the pods of O(record_daemon_sets) are Ready again.
        If they are not, fail and leave the node cordoned. V(0) skips the check.
      - A pod whose containers have restarted must stay Ready for ten seconds. If no other node accepts pods, the node
        is uncordoned during the wait.
    type: int
    default: 0
  rebooted:
    description:
      - With O(daemon_set_seconds), whether the node has rebooted since the drain. The pods' status is then trusted only
        once it shows new containers.
    type: bool
    default: false
  variable_prefix:
    description:
      - For playbooks that set the options from variables. With V(drain_), messages name C(drain_policy),
        C(drain_seconds), C(drain_wait_seconds) and C(drain_unmanaged). If empty, they name no option.
    type: str
attributes:
  check_mode:
    details:
      - The API server does a dry run. RV(blocked) lists evictions that are refused now. Whether they would still be
        refused after O(drain_seconds) is not known.
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Nodes | Check whether they can be drained
  quorum.kubeadm.kube_drain:
    kubeconfig: ./admin.conf
    state: checked
    nodes: [cp1, w1, w2]
  delegate_to: localhost
  register: __drains

- name: Node | Drain
  quorum.kubeadm.kube_drain:
    kubeconfig: ./admin.conf
    node: w1
    policy: wait
  delegate_to: localhost

- name: Node | Uncordon
  quorum.kubeadm.kube_drain:
    kubeconfig: ./admin.conf
    node: w1
    state: uncordoned
  delegate_to: localhost
"""

RETURN = r"""
steps:
  description: What was done, or what a real run would do.
  returned: all states except V(checked), also when a drain failed
  type: list
  elements: str
  sample: [cordon w1, evict shop/web-7d9f-x2k4q]
evicted:
  description: Pods that were evicted, as namespace and name.
  returned: O(state=drained)
  type: list
  elements: str
forced:
  description: Pods that were deleted although their PDB did not allow it, in the format of RV(blocked).
  returned: O(state=drained)
  type: list
  elements: dict
blocked:
  description: Pods that cannot be evicted now. Empty after a successful drain.
  returned: O(state=drained) and O(state=checked), also when a drain failed
  type: list
  elements: dict
  contains:
    node:
      description: The node.
      type: str
    pod:
      description: Namespace and name of the pod.
      type: str
    pdb:
      description: Namespace and name of the PDB that blocks it. Several are separated by commas. Empty without a PDB.
      type: str
    found:
      description: The reason, with the PDB's numbers.
      type: str
    next:
      description: What to do.
      type: str
    reason:
      description: V(budget), V(several_budgets), V(unmanaged), V(admission), V(api_error), V(undeletable) or
        V(terminating).
      type: str
    storage:
      description: V(Rook) or V(Longhorn) for a pod of that storage operator, otherwise empty.
      type: str
  sample:
    - node: w1
      pod: shop/web-7d9f-x2k4q
      pdb: shop/web
      found: "PDB shop/web allows 0 disruptions: 2 of 3 pods healthy, 2 needed; 1 not ready. With all pods ready it
        allows 1"
      next: "Repair the app's other pods, or wait for them: kubectl -n shop get pods"
kept_addresses:
  description: LoadBalancer Services whose addresses did not move, because no other node can announce them.
  returned: O(state=drained)
  type: list
  elements: str
kept_cordoned:
  description: Whether the node stays cordoned because someone else has cordoned it.
  returned: all states except V(checked)
  type: bool
seconds:
  description: Duration in seconds.
  returned: success
  type: float
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.polling import SYSTEM_CLOCK, Clock
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS, KubeApi, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.drain import (
    await_daemon_sets,
    drain_node,
    find_blocked,
    record_daemon_sets,
    set_cordon,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.drain_policy import DrainOptions

SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    state={"type": "str", "choices": ["drained", "cordoned", "uncordoned", "checked"], "default": "drained"},
    node={"type": "str"},
    nodes={"type": "list", "elements": "str", "default": []},
    policy={"type": "str", "choices": ["fail", "wait", "force"], "default": "fail"},
    drain_seconds={"type": "int", "default": 300},
    drain_wait_seconds={"type": "int", "default": 3600},
    grace_period={"type": "int"},
    unmanaged={"type": "str", "choices": ["fail", "delete"], "default": "fail"},
    record_daemon_sets={"type": "bool", "default": False},
    daemon_set_seconds={"type": "int", "default": 0},
    rebooted={"type": "bool", "default": False},
    variable_prefix={"type": "str"},
)
RULES: dict[str, Any] = {
    "required_if": [("state", state, ["node"]) for state in ("drained", "cordoned", "uncordoned")],
}


def options(params: dict[str, Any]) -> DrainOptions:
    seconds = params["drain_wait_seconds"] if params["policy"] == "wait" else params["drain_seconds"]
    return DrainOptions(
        policy=params["policy"],
        seconds=seconds,
        grace=params["grace_period"],
        unmanaged=params["unmanaged"],
        wait_seconds=params["drain_wait_seconds"],
        variable_prefix=params["variable_prefix"],
        records_daemon_sets=params["record_daemon_sets"],
    )


def run(api: KubeApi, params: dict[str, Any], clock: Clock) -> dict[str, Any]:
    began = clock.now()
    if params["state"] == "checked":
        rows = find_blocked(api, params["nodes"], options(params))
        result: dict[str, Any] = {"changed": False, "blocked": [row.as_dict() for row in rows]}
    elif params["state"] == "drained":
        result = drain_node(api, params["node"], options(params), clock)
    else:
        if params["state"] == "cordoned" and params["record_daemon_sets"]:
            record_daemon_sets(api, params["node"])
        if params["state"] == "uncordoned" and params["daemon_set_seconds"]:
            await_daemon_sets(api, params["node"], params["daemon_set_seconds"], clock, rebooted=params["rebooted"])
        result = set_cordon(api, params["node"], params["state"])
    return {**result, "seconds": round(clock.now() - began, 1)}


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    """Connect to the API and bring the node to the requested state."""
    api = open_api(params, dry_run=check_mode or params["state"] == "checked")
    return run(api, params, SYSTEM_CLOCK)


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True, **RULES)
    try:
        module.exit_json(**call(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
