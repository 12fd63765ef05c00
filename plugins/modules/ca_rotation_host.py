#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run one step of a CA rotation on a host."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ca_rotation_host
short_description: (Internal) Run one step of a CA rotation on a host
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Performs no safety check. The C(rotate_ca) playbook first checks that each step is safe.
  - The action plugin issues the certificates that a step needs, with the result of the step C(ca_rotation_keys).
options:
  step:
    description:
      - V(prepare) stores the record and the keys. V(finish) marks the record, and V(forget) deletes both.
      - V(apply) replaces the files of one O(part), and restarts it. V(prove) checks that O(stage) is in effect.
      - V(publish) makes C(cluster-info), C(extension-apiserver-authentication) and the rotation's ConfigMap match the
        files of this control plane node.
      - V(cluster) also waits for C(kube-root-ca.crt), renews tokens, and restarts the cluster's own pods.
      - After a leak, V(admit) gives C(admin.conf) a temporary group, and V(shut_out) unbinds its usual one.
        V(readmit) and V(dismiss) undo both. V(report) lists recently written objects, and V(audit) the tokens and
        certificates that were requested from this API server during the rotation.
    type: str
    required: true
    choices: [prepare, apply, prove, publish, cluster, admit, shut_out, readmit, dismiss, report, audit, finish, forget]
  roles:
    description: The host's roles, as in the cluster's layout.
    type: list
    elements: str
    default: [control_plane]
  stage:
    description: The stage to apply or to prove.
    type: str
  part:
    description: The part of the host to bring to that stage.
    type: str
    choices: [load_balancer, monitor, etcd, control_plane, kubelet]
  address:
    description: The address that the kubelet listens on.
    type: str
    default: 127.0.0.1
  wait:
    description:
      - With V(apply), set it to V(false) for etcd or a control plane node that cannot become healthy yet. Its running
        servers restart, stopped static pods stay stopped, and nothing is rolled back.
    type: bool
    default: true
  api_down:
    description:
      - With V(apply), do not wait for the restarted kubelet to renew its Lease.
      - With V(cluster), the API was down when the run started, so restart the cluster's own pods all at once.
    type: bool
    default: false
  reissue_secrets:
    description: With V(cluster), reissue the token Secrets that the outgoing key has signed.
    type: bool
    default: false
  group:
    description: With V(admit), the temporary group.
    type: str
  days:
    description: With V(report), how many days to look back.
    type: int
    default: 30
  issued_b64:
    description: Set by the action plugin. The certificates and keys for the step.
    type: str
    default: ""
  timeout:
    description: Seconds to wait for the step to take effect.
    type: int
    default: 120
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    support: none
    details: The step C(ca_rotation_plan) lists the steps instead.
"""

EXAMPLES = r"""
- name: Remove former CAs from a restored cluster
  quorum.kubeadm.ca_rotation_host:
    step: publish
"""

RETURN = r"""
notes:
  description: The Secrets and workloads that were changed, or what was found.
  returned: with O(step=cluster), O(step=report) and O(step=audit)
  type: list
  elements: str
"""

import base64
import json
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation import leak
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.record import parse_record
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.slots import PARTS
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.steps import RotationHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import LOCK, operation
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pod_host import StaticPodHost

STEPS = "prepare apply prove publish cluster admit shut_out readmit dismiss report audit finish forget"
SPEC: dict[str, Any] = {
    "step": {"type": "str", "required": True, "choices": STEPS.split()},
    "roles": {"type": "list", "elements": "str", "default": ["control_plane"]},
    "stage": {"type": "str"},
    "part": {"type": "str", "choices": list(PARTS)},
    "address": {"type": "str", "default": "127.0.0.1"},
    "wait": {"type": "bool", "default": True},
    "api_down": {"type": "bool", "default": False},
    "reissue_secrets": {"type": "bool", "default": False, "no_log": False},
    "group": {"type": "str"},
    "days": {"type": "int", "default": 30},
    "issued_b64": {"type": "str", "default": "", "no_log": True},
    "timeout": {"type": "int", "default": 120},
}
REQUIRED = [("step", "apply", ["stage", "part"]), ("step", "prove", ["stage"]), ("step", "admit", ["group"])]


def run(host: RotationHost, params: dict[str, Any]) -> dict[str, Any]:
    step, issued = params["step"], json.loads(base64.b64decode(params["issued_b64"]) or "{}")
    if step == "cluster":
        return host.update_cluster(token_secrets=params["reissue_secrets"], after_outage=params["api_down"])
    if step == "report":
        return {"changed": False, "notes": leak.recent_objects(host.api(), params["days"])}
    if step == "audit":
        return {"changed": False, "notes": host.requested_credentials()}
    if step == "apply" and not params["wait"]:
        return {"changed": host.replace_files(params["stage"], params["part"], issued["changes"])}
    steps = {
        "prepare": lambda: host.files.prepare(parse_record(issued["record"]), issued["keys"]),
        "apply": lambda: host.apply(params["stage"], params["part"], issued["changes"], api_down=params["api_down"]),
        "prove": lambda: host.prove(params["stage"], params["address"], issued["probes"]),
        "publish": host.publish,
        "admit": lambda: host.switch_admin(params["group"], issued["changes"]),
        "shut_out": lambda: leak.shut_out(host.api()),
        "readmit": lambda: host.switch_admin(leak.ADMINS, issued["changes"]),
        "dismiss": lambda: leak.set_admin_group(host.api(), host.record().rotation.admin_group, bound=False),
        "finish": host.finish,
        "forget": host.files.forget,
    }
    return {"changed": bool(steps[step]())}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, required_if=REQUIRED)
    host = RotationHost(Host(), StaticPodHost(), module.params["roles"], module.params["timeout"])
    try:
        with operation(host.timeout, host.host.real(LOCK)):
            module.exit_json(**run(host, module.params))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
