#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Receive a bundle on a host. The action plugin handles the controller's side."""

from __future__ import annotations

DOCUMENTATION = r"""
module: bundle_receive
short_description: (Internal) Copy the parts of a bundle that a host's roles need
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Verifies the bundle's signature on the Ansible host, determines which parts the target host is missing, and copies
    only those over the Ansible connection. Every part is verified on both hosts.
  - The manifest is written last, so a bundle with a manifest is complete. Nothing is installed and no service is
    changed.
options:
  bundle:
    description: Path of the bundle on the Ansible host.
    type: path
    required: true
  key:
    description:
      - Ed25519 public key (PEM) to verify the bundle's signature with. If empty, the signature is not verified.
    type: str
    default: ""
  dest:
    description: Absolute path of the target directory on the host.
    type: str
    required: true
  kube_version:
    description: The Kubernetes version that the bundle must match.
    type: str
    required: true
  arch:
    description: The architecture that the bundle must match.
    type: str
    choices: [amd64, arm64]
    required: true
  roles:
    description: The host's roles in the cluster.
    type: list
    elements: str
    choices: [control_plane, worker, etcd]
    required: true
  urls:
    description:
      - URLs of other hosts that serve the bundle. Missing parts are then downloaded from them, not copied from the
        Ansible host.
    type: list
    elements: str
    default: []
  manifest:
    description: Set by the action plugin.
    type: str
    default: ""
  incoming:
    description: Set by the action plugin.
    type: dict
    default: {}
extends_documentation_fragment:
  - quorum.kubeadm.receipt
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Reports what would be copied.
"""

EXAMPLES = r"""
- name: Copy the bundle
  quorum.kubeadm.bundle_receive:
    bundle: /var/tmp/kubernetes-1.36.3-amd64.tar
    dest: /srv/bundles/1.36.3
    kube_version: 1.36.3
    arch: amd64
    roles: [worker]
"""

RETURN = r"""
sent:
  description: Parts that were copied from the Ansible host.
  returned: success
  type: list
  elements: str
bytes:
  description: Number of bytes that were downloaded from other hosts.
  returned: success
  type: int
steps:
  description: What was done, or would be done in check mode.
  returned: success
  type: list
  elements: str
proven:
  description: The module was not run on the host, because its receipt was proven earlier in this run.
  returned: when O(receipt) was proven
  type: bool
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import receipts
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.download_sources import ARCHITECTURES
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.bundle import ROLES
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.bundle_transfer import receive_bundle

SPEC: dict[str, Any] = {
    "bundle": {"type": "path", "required": True},
    "key": {"type": "str", "default": "", "no_log": False},
    "dest": {"type": "str", "required": True},
    "kube_version": {"type": "str", "required": True},
    "arch": {"type": "str", "choices": list(ARCHITECTURES), "required": True},
    "roles": {"type": "list", "elements": "str", "choices": list(ROLES), "required": True},
    "urls": {"type": "list", "elements": "str", "default": []},
    "manifest": {"type": "str", "default": ""},
    "incoming": {"type": "dict", "default": {}},
    "receipt": receipts.OPTION,
}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        host = Host()
        result = receive_bundle(host, module.params, check_mode=module.check_mode)
        if not result["missing"]:
            kept = {**module.params, "incoming": {}, "urls": []}
            receipts.store(host, "bundle_receive", kept, check_mode=module.check_mode)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(**result)


if __name__ == "__main__":
    main()
