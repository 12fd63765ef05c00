#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create and renew the client certificate with which a monitor reads the cluster's metrics."""

from __future__ import annotations

DOCUMENTATION = r"""
module: monitor_certificate
short_description: (Internal) Create and renew the client certificate that a monitor uses to scrape metrics
version_added: 0.2.0
description:
  - The certificate is issued for the group C(system:monitoring), which may read the metrics and health endpoints of
    Kubernetes components, and nothing else.
  - Issuing it takes three steps on two hosts. The private key is generated on the monitor and never leaves it.
  - Requires OpenSSL 3 on both hosts. Does not use the Kubernetes API.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  state:
    description:
      - V(queried) returns the cluster's CA. Run it on a control plane node.
      - V(requested) generates a key and a CSR on the monitor if the certificate needs renewal.
      - V(signed) signs the request. Run it on a control plane node that has the CA's key.
      - V(installed) installs the certificate on the monitor.
    type: str
    choices: [queried, requested, signed, installed]
    required: true
  path:
    description: File on the monitor that holds the key and the certificate. Its directory must exist.
    type: str
    default: /etc/quorum-kubeadm/monitoring/client.pem
  name:
    description: The monitor's name, which becomes part of the certificate's user name.
    type: str
    default: ""
  ca:
    description: The cluster's CA. A certificate signed by another CA is replaced.
    type: str
    default: ""
  within_days:
    description:
      - Renew a certificate that expires within this many days, but only after two thirds of its lifetime.
    type: float
    default: 90.0
  serving:
    description: Whether Thanos or Alertmanager serves with the certificate. One that does not allow this is replaced.
    type: bool
    default: false
  request:
    description: The request to sign.
    type: str
    default: ""
  certificate:
    description: The certificate to install.
    type: str
    default: ""
  group:
    description: Group that may read the file.
    type: str
    default: root
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Reports whether the certificate needs renewal, without generating a key or a CSR.
"""

EXAMPLES = r"""
- name: Generate a key and a CSR if the certificate needs renewal
  quorum.kubeadm.monitor_certificate:
    state: requested
    name: "{{ inventory_hostname }}"
    ca: "{{ ca_pem }}"
  register: requested
"""

RETURN = r"""
ca:
  description: The cluster's CA certificate.
  returned: with O(state=queried)
  type: str
reason:
  description: Why a new certificate is needed, or empty if it is not.
  returned: with O(state=requested)
  type: str
request:
  description: The CSR. Empty if no renewal is needed, and in check mode.
  returned: with O(state=requested)
  type: str
certificate:
  description: The certificate.
  returned: with O(state=signed)
  type: str
"""

from datetime import datetime, timezone
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import PKI
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.pem import only_certificates
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host import KubeadmHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring import client_certificate as client

SPEC: dict[str, Any] = {
    "state": {"type": "str", "choices": ["queried", "requested", "signed", "installed"], "required": True},
    "path": {"type": "str", "default": "/etc/quorum-kubeadm/monitoring/client.pem"},
    "name": {"type": "str", "default": ""},
    "ca": {"type": "str", "default": ""},
    "within_days": {"type": "float", "default": 90.0},
    "serving": {"type": "bool", "default": False},
    "request": {"type": "str", "default": ""},
    "certificate": {"type": "str", "default": ""},
    "group": {"type": "str", "default": "root"},
}
RULES = [
    ("state", "requested", ["name", "ca"]),
    ("state", "signed", ["name", "request"]),
    ("state", "installed", ["certificate"]),
]


def run(host: KubeadmHost, params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    """Run one step and return its result."""
    state, path, serving = params["state"], params["path"], params["serving"]
    if state == "queried":
        ca_pem = only_certificates(host.read_text(f"{PKI}/ca.crt"))
        if not ca_pem:
            step = "Run this on a control plane node"
            raise InputError("This host does not have the cluster's CA", where=f"{PKI}/ca.crt", next_step=step)
        return {"changed": False, "ca": ca_pem}
    if state == "requested":
        now = datetime.now(timezone.utc)
        reason = client.renewal_reason(host.read_text(path), params["ca"], now, params["within_days"], serving=serving)
        request = client.create_request(host, path, params["name"]) if reason and not check_mode else ""
        return {"changed": bool(reason), "reason": reason, "request": request}
    if state == "signed":
        certificate = (
            "" if check_mode else client.sign_request(host, params["request"], params["name"], serving=serving)
        )
        return {"changed": True, "certificate": certificate}
    group = host.group_id(params["group"])
    if group is None:
        raise InputError(f"The group {params['group']} does not exist on this host", where=path)
    if not check_mode:
        client.install_certificate(host, path, params["certificate"], group)
    return {"changed": True}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, required_if=RULES, supports_check_mode=True)
    try:
        module.exit_json(**run(KubeadmHost(), module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
