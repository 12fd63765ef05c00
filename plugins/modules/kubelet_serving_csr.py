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
    description: Nodes that have just joined. Waits up to O(wait_seconds) for their requests.
    type: list
    elements: str
    default: []
  wait_seconds:
    description: Seconds to wait for the nodes in O(expect). A kubelet submits its request shortly after it joins.
    type: int
    default: 60
  controller_step:
    description: Internal. The action plugin uses it to talk to the module on a delegate host. Tasks must not set it.
    type: dict
requirements:
  - cryptography (on the controller only)
notes:
  - Requests are validated on the controller, even if the task is delegated to another host. Each decision names the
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
  description: Nodes in O(expect) without an approved request.
  returned: success
  type: list
  elements: str
"""

from typing import Any
from urllib.parse import quote

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import kubelet_csr
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS, KubeApi, node_path, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.csr_parser import parse_csr
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.host_steps import OPTION, STEP_ARGUMENT, RunStep
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.kubelet_csr import AllowedNames

POLL_SECONDS = 1.0
APPROVER = "quorum.kubeadm"
GONE = 404
CONFLICT = 409
Object = dict[str, Any]


def send_decision(api: KubeApi, name: str, patch: Object) -> bool:
    """Send the decision. Returns False when the request was changed or deleted in the meantime."""
    try:
        api.patch(f"{kubelet_csr.PATH}/{quote(name, safe='')}/approval", patch)
    except ApiError as exc:
        if exc.status in (GONE, CONFLICT):
            return False
        raise
    return True


def read_requests(api: KubeApi) -> Object:
    """Return the pending requests, the cluster's nodes, and the users who already have a certificate."""
    listed = api.list(kubelet_csr.PATH, {"fieldSelector": f"spec.signerName={kubelet_csr.SIGNER}"})
    pending = [found for found in listed if kubelet_csr.is_pending(found)]
    return {
        "pending": pending,
        "nodes": [node["metadata"]["name"] for node in api.list(node_path())] if pending else [],
        "issued": [found["spec"].get("username") for found in listed if (found.get("status") or {}).get("certificate")],
    }


def run_step(api: KubeApi, step: Object) -> Object:
    """Run one step on the machine that can reach the API."""
    if step["name"] == "read":
        return read_requests(api)
    return {"stored": [name for name, patch in step["patches"].items() if send_decision(api, name, patch)]}


def decide_pending(
    run: RunStep, observed: Object, known: dict[str, AllowedNames], *, deny: bool
) -> tuple[set[str], list[Object], bool]:
    """Decide all pending requests. Returns the approved nodes, the refused requests, and whether anything changed."""
    nodes = set(observed["nodes"])
    patches: dict[str, Object] = {}
    valid: dict[str, str] = {}
    refused: list[Object] = []
    for found in observed["pending"]:
        request = parse_csr(found)
        why = kubelet_csr.problems(request, known, nodes)
        if not why:
            valid[request.name] = request.node
            patches[request.name] = kubelet_csr.approval(found, APPROVER)
            continue
        refused.append({"name": request.name, "user": ascii(request.user)[1:-1], "why": "; ".join(why)})
        if deny:
            patches[request.name] = kubelet_csr.denial(found, why, APPROVER)
    stored = run({"name": "decide", "patches": patches})["stored"] if patches else []
    return {valid[name] for name in stored if name in valid}, refused, bool(stored)


def coordinate(params: dict[str, Any], run: RunStep, *, check_mode: bool) -> dict[str, Any]:
    """The controller's part: decide pending requests until every expected node is approved or the wait times out."""
    known = kubelet_csr.parse_allowed_names(params["nodes"])
    missing = set(params["expect"])
    approved: set[str] = set()
    refused: dict[str, Object] = {}
    changed = False
    for _attempt in polling.attempts(params["wait_seconds"], POLL_SECONDS):
        observed = run({"name": "read"})
        newly_approved, others, decided = decide_pending(run, observed, known, deny=params["others"] == "denied")
        approved |= newly_approved
        refused |= {request["name"]: request for request in others}
        changed |= decided
        missing = {name for name in missing - approved if f"{kubelet_csr.USER}{name}" not in observed["issued"]}
        if not missing or check_mode:
            break
    not_approved = [refused[name] for name in sorted(refused)]
    return {"changed": changed, "approved": sorted(approved), "refused": not_approved, "missing": sorted(missing)}


SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    nodes={"type": "dict", "required": True},
    others={"type": "str", "choices": ["pending", "denied"], "default": "pending"},
    expect={"type": "list", "elements": "str", "default": []},
    wait_seconds={"type": "int", "default": 60},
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
