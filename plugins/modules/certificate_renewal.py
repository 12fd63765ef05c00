#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Renew a host's certificates, restart what uses them, and check that they are served."""

from __future__ import annotations

DOCUMENTATION = r"""
module: certificate_renewal
short_description: (Internal) Renew a host's certificates, restart what uses them, and check that they are served
version_added: 0.1.0
description:
  - Renews due certificates with C(kubeadm certs renew), which does not need the API. Restarts static pods that are
    still using older files, then checks that the served serial numbers match the files.
  - kubeadm works on a private copy. Each certificate is then installed together with its key, and synced to disk.
  - A certificate is due if it has expired, expires within O(within_days), or does not match its key. A short-lived
    certificate is not due until two thirds of its lifetime have passed.
  - Replaced files are kept in C(/var/lib/quorum-kubeadm/certificates), which only root can read, until the new
    certificates are served.
  - Refuses to change anything when a CA has expired, expires before the new certificates, or has no key on this host.
  - Does not run a safety check. Run M(quorum.kubeadm.etcd_gate) first to confirm that another control plane node can
    serve during the restart.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  roles:
    description:
      - The host's roles. Use V(control_plane) and V(etcd) for stacked etcd, and only V(etcd) for external etcd.
    type: list
    elements: str
    choices: [control_plane, worker, etcd]
    required: true
  address:
    description: Address of the host.
    type: str
    required: true
  config:
    description: kubeadm's documents (kubeadm.k8s.io/v1beta4) for this host, without secrets. Not needed for a worker.
    type: list
    elements: dict
    default: []
  kubeadm:
    description: Path of kubeadm.
    type: str
    default: /usr/bin/kubeadm
  api_port:
    description: Port of the host's own API server.
    type: int
    default: 6443
  key_group:
    description: Group that may read the external etcd keys. If empty, only root can read them.
    type: str
    default: ""
  within_days:
    description: Renew certificates that expire within this many days.
    type: int
    default: 90
  valid_days:
    description:
      - Lifetime of the new certificates in days. V(0) uses kubeadm's configuration, which defaults to one year.
    type: int
    default: 0
  renew_all:
    description: Renew all certificates, even if they are not due.
    type: bool
    default: false
  stages:
    description:
      - Stages to run. V(files) renews the files without stopping anything. V(pods) restarts static pods that are still
        using older certificates. V(kubelet) handles an expired kubelet certificate by generating a new kubelet.conf on
        a control plane node, or by preparing a worker to rejoin. V(proof) checks the served certificates and deletes
        the replaced files. V(clients) is like V(pods), but leaves etcd running.
    type: list
    elements: str
    choices: [files, pods, clients, kubelet, proof]
    default: [files, pods, proof]
  timeout:
    description: Seconds to wait for static pods to stop, and again for them to become healthy.
    type: int
    default: 120
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Returns the steps without changing anything. Reasons to refuse appear in RV(plan) and do not fail the task.
  diff_mode:
    details: Shows no diff, because keys are secret.
"""

EXAMPLES = r"""
- name: Renew certificates that expire within two months
  quorum.kubeadm.certificate_renewal:
    roles: [control_plane, etcd]
    address: 192.0.2.11
    config: "{{ documents }}"
    within_days: 60
"""

RETURN = r"""
steps:
  description: The steps that were taken, or would be taken in check mode, in order. Empty if no certificate is due.
  returned: success
  type: list
  elements: str
plan:
  description:
    - C(renew), C(carried) and C(expired) name the certificates to renew, to copy from an etcd host, and that have
      expired. C(restarts) lists the static pods to restart, and C(interrupted) says whether an earlier restart was
      interrupted. C(kubelet) is the kubelet action, C(kept) lists directories of replaced files, and C(refusals) lists
      the reasons to refuse. C(refusal_steps) repeats those that recommend an action, with C(next_actions).
  returned: success
  type: dict
ca_pem:
  description: The cluster's CA certificate (public); null when this host has none.
  returned: success
  type: str
"""

from datetime import timedelta
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils import fast_imports  # noqa: F401 - side effect  # pylint: disable=unused-import
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.host import RenewalHost, RenewalSettings
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.host_renewal_plan import (
    CLIENTS,
    FILES,
    PODS,
    PROOF,
    STAGES,
    RenewalRequest,
    certificate_validity,
    plan_host_renewal,
    wanted_api_names,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.host_renewal_run import RenewalRunner
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.machine_roles import CONTROL_PLANE, ETCD, WORKER
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import operation
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host import KubeadmHost

CA_FILE = "/etc/kubernetes/pki/ca.crt"


def with_validity(documents: list[dict[str, Any]], days: int) -> list[dict[str, Any]]:
    """Set the lifetime of new certificates in the documents. 0 leaves the configured lifetime unchanged."""
    more = {"certificateValidityPeriod": f"{days * 24}h0m0s"} if days else {}
    return [{**one, **more} if one.get("kind") == "ClusterConfiguration" else one for one in documents]


def carry_out(params: dict[str, Any], lock: int | None, *, check_mode: bool) -> dict[str, Any]:
    documents = with_validity(params["config"], params["valid_days"])
    settings = RenewalSettings(
        roles=params["roles"],
        address=params["address"],
        documents=documents,
        kubeadm=params["kubeadm"],
        api_port=params["api_port"],
        group=params["key_group"],
    )
    host = RenewalHost(settings, params["timeout"], lock)
    request = RenewalRequest(
        host.now(),
        timedelta(days=params["within_days"]),
        certificate_validity(documents),
        params["renew_all"],
        wanted_api_names(documents),
    )
    plan, stages = plan_host_renewal(host.facts(), request, params["roles"]), params["stages"]
    steps = plan.steps(stages)
    if not check_mode:
        RenewalRunner(host, params["timeout"]).run(plan, stages)
    files = KubeadmHost()
    return {
        "changed": bool(steps),
        "steps": steps,
        "plan": plan.as_dict(),
        "ca_pem": files.read(CA_FILE) if files.exists(CA_FILE) else None,
    }


def main() -> None:
    roles, stages = [CONTROL_PLANE, WORKER, ETCD], [*STAGES, CLIENTS]
    module = AnsibleModule(
        argument_spec={
            "roles": {"type": "list", "elements": "str", "choices": roles, "required": True},
            "address": {"type": "str", "required": True},
            "config": {"type": "list", "elements": "dict", "default": []},
            "kubeadm": {"type": "str", "default": "/usr/bin/kubeadm"},
            "api_port": {"type": "int", "default": 6443},
            "key_group": {"type": "str", "default": "", "no_log": False},
            "within_days": {"type": "int", "default": 90},
            "valid_days": {"type": "int", "default": 0},
            "renew_all": {"type": "bool", "default": False},
            "stages": {"type": "list", "elements": "str", "choices": stages, "default": [FILES, PODS, PROOF]},
            "timeout": {"type": "int", "default": 120},
        },
        supports_check_mode=True,
    )
    try:
        if module.check_mode:
            module.exit_json(**carry_out(module.params, None, check_mode=True))
        with operation(module.params["timeout"]) as lock:
            result = carry_out(module.params, lock, check_mode=False)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(**result)


if __name__ == "__main__":
    main()
