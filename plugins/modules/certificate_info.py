#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read all certificates on a host, both from its files and from its ports."""

from __future__ import annotations

DOCUMENTATION = r"""
module: certificate_info
short_description: Read all certificates on a host, both from its files and from its ports
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Reads the kubeadm, kubeconfig, kubelet, etcd and HAProxy certificates in one call, and compares them with the
    certificates served on the host's ports. Does not use the API, so it works even if everything has expired.
  - The target host only reads public PEM, with Python's standard library. The Ansible host parses it and needs
    C(cryptography).
  - A missing, damaged or unreadable certificate is reported in the result and does not fail the task. Use
    the step C(certificate_report) to check the results of all hosts.
options:
  roles:
    description:
      - The host's roles, which determine the certificates it should have. V(etcd) together with V(control_plane) means
        stacked etcd. V(etcd) without it means external etcd running as a service.
    type: list
    elements: str
    choices: [control_plane, worker, etcd, load_balancer, monitor]
    required: true
  name:
    description: Name of the host. The API server, etcd and kubelet certificates must be valid for it.
    type: str
    required: true
  address:
    description:
      - Address of the host. The same certificates must be valid for it. Ports are probed on this address first, then on
        loopback.
    type: str
    default: ""
  api_names:
    description: Additional names and addresses that the API server certificate must include, such as the VIP.
    type: list
    elements: str
    default: []
  api_port:
    description: Port of the host's own API server.
    type: int
    default: 6443
  timeout:
    description: Seconds to wait for each port. All ports are probed in parallel.
    type: float
    default: 3.0
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Read the certificates of a control plane node with stacked etcd
  quorum.kubeadm.certificate_info:
    name: cp1
    roles: [control_plane, etcd]
    address: 192.0.2.21
    api_names: [192.0.2.10]
  register: certificates
"""

RETURN = r"""
certificates:
  description:
    - One entry for each certificate that this host should have, and for each optional one that exists.
  returned: success
  type: list
  elements: dict
  contains:
    host: {description: O(name)., type: str}
    name: {description: "Name as in C(kubeadm certs renew), if kubeadm knows the certificate.", type: str}
    kind: {description: "C(ca), C(leaf), C(kubeconfig), or C(memory) when it has no file.", type: str}
    path: {description: Path of the file., type: str}
    uses: {description: The certificate file that a kubeconfig references. Empty if it is embedded., type: str}
    state: {description: "C(present), C(absent), C(unreadable), C(damaged) or C(memory).", type: str}
    found: {description: What is wrong with the file., type: str}
    subject: {description: The subject., type: str}
    issuer: {description: Name of the issuer., type: str}
    serial: {description: The serial number in hexadecimal., type: str}
    not_before: {description: "Start of its validity in UTC, for example 2026-11-28T12:00:00Z.", type: str}
    not_after: {description: Expiry time. For a CA bundle this is the latest expiry., type: str}
    seconds_left: {description: Seconds until expiry; negative if already expired., type: int}
    sans: {description: DNS names and addresses that it is valid for., type: list, elements: str}
    lacks: {description: Required names and addresses that it lacks., type: list, elements: str}
    key_algorithm: {description: "C(RSA), C(ECDSA) or another algorithm.", type: str}
    key_size: {description: The key's size in bits., type: int}
    sha256: {description: The certificate's fingerprint., type: str}
    bundle: {description: The fingerprints of all certificates in a CA's file., type: list, elements: str}
    signer: {description: Name of the CA that should have signed it. Empty for a self-signed one., type: str}
    signed: {description: "Whether that CA has signed it: C(yes), C(no) or C(unknown).", type: str}
    signer_not_after: {description: Expiry time of that CA., type: str}
    trusts: {description: "Whether a kubeconfig trusts that CA: C(yes), C(no), C(unknown) or empty.", type: str}
    key_path: {description: The file with the private key., type: str}
    key_mode: {description: Mode of the key file. Empty if it does not exist., type: str}
    key_state: {description: "C(own), C(other), C(unusable), C(absent), or empty when it was not checked.", type: str}
    served: {description: "C(same), C(other), C(not listening), C(no certificate), C(memory) or empty.", type: str}
    served_port: {description: The port on which it is served., type: int}
    served_serial: {description: The serial number of the served certificate., type: str}
    served_found: {description: Why no certificate is served., type: str}
    key_found: {description: Why the key is unusable., type: str}
    key_mode_allowed: {description: The most permissive mode allowed for the key., type: str}
    renewed_by: {description: "What renews it: C(kubeadm), C(kubelet), C(etcd), C(monitoring) or C(nobody).", type: str}
    restarts: {description: Components that must restart to use a new certificate., type: list, elements: str}
    rereads: {description: Whether those components eventually reload the file., type: bool}
metrics:
  description: The same data as metrics for node_exporter's textfile collector.
  returned: success
  type: str
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils import fast_imports  # noqa: F401 - side effect  # pylint: disable=unused-import
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import API_PORT
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.read import read_host_certificates
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.machine_roles import ROLES
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host

SPEC = {
    "roles": {"type": "list", "elements": "str", "choices": list(ROLES), "required": True},
    "name": {"type": "str", "required": True},
    "address": {"type": "str", "default": ""},
    "api_names": {"type": "list", "elements": "str", "default": []},
    "api_port": {"type": "int", "default": API_PORT},
    "timeout": {"type": "float", "default": 3.0},
}


def main() -> None:
    """Return the raw data read on the host. The action plugin of the same name parses it."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.exit_json(changed=False, certificates=read_host_certificates(Host(), module.params))


if __name__ == "__main__":
    main()
