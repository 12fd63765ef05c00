#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install the CAs that the user supplies in variables."""

from __future__ import annotations

DOCUMENTATION = r"""
module: own_ca
short_description: (Internal) Install the CAs that the user supplies in variables
version_added: 0.3.0
description:
  - Reads C(kube_ca_cert), C(kube_front_proxy_ca_cert), C(etcd_ca_cert), their keys and C(kube_ca_chain) from the host's
    variables, and writes the files that are missing in C(/etc/kubernetes/pki). Fails if the host has a different CA.
  - An intermediate CA is installed as a self-signed certificate with the same name and key. For the cluster CA, the
    original and its issuers are written to C(ca-chain.crt).
  - Keys are created with mode 0600, and never appear in a result, log or diff.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  purposes:
    description: The CAs to install, if their variables are set.
    type: list
    elements: str
    choices: [ca, front-proxy, etcd]
    required: true
  restores:
    description: Whether the host has the CAs of a backup, which are kept even if the variables differ.
    type: bool
    default: false
  cas:
    description: Set by the action plugin. The certificates to write.
    type: list
    elements: dict
    default: []
    suboptions:
      purpose:
        description: Which CA this is.
        type: str
        choices: [ca, front-proxy, etcd]
        required: true
      cert:
        description: Its certificate.
        type: str
        required: true
      chain:
        description: The certificates that a server sends after its own.
        type: str
        default: ""
  keys:
    description: Set by the action plugin. The private keys of O(cas), by purpose.
    type: dict
    default: {}
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Returns what would be written.
"""

EXAMPLES = r"""
- name: Install the cluster CA
  quorum.kubeadm.own_ca:
    purposes: [ca]
"""

RETURN = r"""
written:
  description: Files that were written, or would be.
  returned: success
  type: list
  elements: str
installed:
  description: The certificates of the CAs that the host had before, by purpose.
  returned: success
  type: dict
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.own_ca_files import (
    installed_cas,
    missing_files,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.own_ca_variables import VARIABLES
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import operation
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host import KubeadmHost

LOCK_SECONDS = 300
SPEC: dict[str, Any] = {
    "purposes": {"type": "list", "elements": "str", "choices": list(VARIABLES), "required": True},
    "restores": {"type": "bool", "default": False},
    "cas": {
        "type": "list",
        "elements": "dict",
        "default": [],
        "options": {
            "purpose": {"type": "str", "choices": list(VARIABLES), "required": True},
            "cert": {"type": "str", "required": True},
            "chain": {"type": "str", "default": ""},
        },
    },
    # Not a suboption: Ansible logs those to the host's journal with escaped line breaks, which its masking misses.
    "keys": {"type": "dict", "default": {}, "no_log": True},
}


def run(params: dict[str, Any], host: KubeadmHost, *, check_mode: bool) -> dict[str, Any]:
    installed = installed_cas(host, params["purposes"])
    files = [file for ca in params["cas"] for file in missing_files(host, **ca, key=params["keys"][ca["purpose"]])]
    for file in () if check_mode else files:
        host.write(file.path, file.text, file.mode)
    return {"changed": bool(files), "written": [file.path for file in files], "installed": installed}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        if module.check_mode:
            module.exit_json(**run(module.params, KubeadmHost(), check_mode=True))
        with operation(LOCK_SECONDS):
            result = run(module.params, KubeadmHost(), check_mode=False)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(**result)


if __name__ == "__main__":
    main()
