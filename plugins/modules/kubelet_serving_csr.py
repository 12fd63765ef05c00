#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Approve kubelet serving certificate requests that match the inventory."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kubelet_serving_csr
short_description: Approve kubelet serving certificate requests that match the inventory
version_added: 0.1.0
description:
  - Checks every pending CertificateSigningRequest for the C(kubernetes.io/kubelet-serving) signer. A request is
    approved if it comes from the kubelet of a node in O(nodes) and contains only that node's names and addresses.
  - Nothing that a node reports about itself is trusted, not even the addresses in its Node object. The API server must
    have authenticated the requester as C(system:node:NAME) with exactly a kubelet's groups, and the subject must be the
    requester. Usages, key, signature and types of names must be those of a kubelet, with nothing else in the request.
  - Other requests stay pending and are returned, or are denied with O(others=denied).
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  nodes:
    description:
      - The names and addresses that each node's certificate may contain, keyed by exact node name. The node name itself
        is always allowed.
    type: dict
    required: true
  others:
    description: What to do with requests that must not be approved.
    type: str
    choices: [pending, denied]
    default: pending
  expect:
    description:
      - Nodes that have just joined or restarted. Waits up to O(wait_seconds) for their requests, and until their
        kubelets serve a certificate.
    type: list
    elements: str
    default: []
  wait_seconds:
    description: Seconds to wait for the nodes in O(expect). A kubelet submits its request shortly after it joins.
    type: int
    default: 60
  store_names:
    description:
      - Store O(nodes) in the ConfigMap C(kube-system/quorum-kubeadm-kubelet-names), replacing its content. The
        certificate renewal timer approves later requests that match it.
    type: bool
    default: false
    version_added: 0.6.0
  controller_step:
    description: Internal. The action plugin uses it to talk to the module on a delegate host. Tasks must not set it.
    type: dict
requirements:
  - cryptography (on the Ansible host only)
notes:
  - Requests are validated on the Ansible host, even if the task is delegated to another host. Each decision names the
    UID and resource version that were validated, so a request that was changed or replaced since is not approved.
attributes:
  check_mode:
    details: The API server does a dry run. The module does not wait for requests.
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Approve the kubelets' requests
  quorum.kubeadm.kubelet_serving_csr:
    kubeconfig: "{{ kube_kubeconfig }}"
    nodes:
      w1: [192.0.2.21]
      w2: [192.0.2.22, "2001:db8::22", w2.example.org]
  delegate_to: localhost
"""

RETURN = r"""
approved:
  description: Names of the nodes whose requests were approved.
  returned: success
  type: list
  elements: str
refused:
  description: The requests that were not approved, each with C(name), C(user) and C(why).
  returned: success
  type: list
  elements: dict
missing:
  description: Nodes in O(expect) that have no approved request and serve no certificate.
  returned: success
  type: list
  elements: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import kubelet_approval, kubelet_csr
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS, KubeApi, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.csr_parser import parse_csr
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.host_steps import OPTION, STEP_ARGUMENT, RunStep

POLL_SECONDS = 1.0
APPROVER = "quorum.kubeadm"
Object = dict[str, Any]


def run_step(api: KubeApi, step: Object) -> Object:
    """Run one step on the machine that can reach the API."""
    if step["name"] == "read":
        return kubelet_approval.read_requests(api)
    if step["name"] == "probe":
        serving, is_waiting = kubelet_approval.probe_kubelets(api, step["nodes"])
        return {"serving": serving, "is_waiting": is_waiting}
    if step["name"] == "store":
        return {"changed": kubelet_approval.store_names(api, step["nodes"])}
    return {"stored": kubelet_approval.send_decisions(api, step["patches"])}


def coordinate(params: dict[str, Any], run: RunStep, *, check_mode: bool) -> dict[str, Any]:
    """The controller's part: decide pending requests until every expected kubelet serves or the wait times out."""
    known = kubelet_csr.parse_allowed_names(params["nodes"])
    expected = set(params["expect"])
    missing = set(expected)
    approved: set[str] = set()
    refused: dict[str, Object] = {}
    changed = False
    for _attempt in polling.attempts(params["wait_seconds"], POLL_SECONDS):
        observed = run({"name": "read"})
        deny = params["others"] == "denied"
        decisions = kubelet_approval.decide(observed, known, parse_csr, approver=APPROVER, deny=deny)
        stored = run({"name": "decide", "patches": decisions.patches})["stored"] if decisions.patches else []
        approved |= decisions.approved_nodes(stored)
        refused |= {request["name"]: request for request in decisions.refused}
        changed |= bool(stored)
        missing = {name for name in missing - approved if f"{kubelet_csr.USER}{name}" not in observed["issued"]}
        if not expected or check_mode:
            break
        # An approved request proves little: it may be from the machine that was replaced, or from before a restart.
        probed = run({"name": "probe", "nodes": sorted(expected)})
        expected.difference_update(probed["serving"])
        missing &= expected
        if not missing and not probed["is_waiting"]:
            break
    if params.get("store_names"):
        changed |= run({"name": "store", "nodes": params["nodes"]})["changed"]
    not_approved = [refused[name] for name in sorted(refused)]
    result = {"changed": changed, "approved": sorted(approved), "refused": not_approved, "missing": sorted(missing)}
    return result | ({"msg": kubelet_approval.explain_missing(missing, not_approved)} if missing else {})


SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    nodes={"type": "dict", "required": True},
    others={"type": "str", "choices": ["pending", "denied"], "default": "pending"},
    expect={"type": "list", "elements": "str", "default": []},
    wait_seconds={"type": "int", "default": 60},
    store_names={"type": "bool", "default": False},
    **STEP_ARGUMENT,
)


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    """Connect to the API and decide the pending requests."""
    api = open_api(params, dry_run=check_mode)
    if params[OPTION]:
        return {OPTION: run_step(api, params[OPTION])}
    return coordinate(params, lambda step: run_step(api, step), check_mode=check_mode)


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        module.exit_json(**call(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
