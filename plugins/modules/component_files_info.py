#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the files of a control plane's components."""

from __future__ import annotations

DOCUMENTATION = r"""
module: component_files_info
short_description: (Internal) Read the files of a control plane node's components
version_added: 0.3.0
description:
  - Returns the files in C(/etc/kubernetes/component-files) and the default audit policy. A control plane node that
    joins needs them, because it starts from the cluster's stored configuration and not from the inventory.
  - Also returns the CA's chain and the former CAs, if the cluster has them, because kubeadm does not copy those.
  - Also returns the additional static pods, and the files that any static pod mounts.
  - The files may contain secrets. Set C(no_log) on the task.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Read the files of a running control plane node
  quorum.kubeadm.component_files_info:
  delegate_to: cp1
  register: cp1_files
  no_log: true
"""

RETURN = r"""
files:
  description: The content in base64, by path.
  returned: success
  type: dict
host_files:
  description: The additional static pods and the mounted files, for C(files_b64) of M(quorum.kubeadm.kubeadm).
  returned: success
  type: str
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import CA_CHAIN, FORMER_CAS
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.component_files import encode, read_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.config import AUDIT_POLICY
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host_files import pack, read_host_files


def collect(host: Host) -> dict[str, str]:
    optional = {path: content for path in (AUDIT_POLICY, CA_CHAIN, FORMER_CAS) if (content := host.read_bytes(path))}
    return encode({**read_files(host), **optional})


def main() -> None:
    module = AnsibleModule(argument_spec={}, supports_check_mode=True)
    module.exit_json(changed=False, files=collect(Host()), host_files=pack(read_host_files(Host())))


if __name__ == "__main__":
    main()
