#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install a bundle's binaries on a host."""

from __future__ import annotations

DOCUMENTATION = r"""
module: bundle_files
short_description: (Internal) Install a release's binaries from a bundle on the host
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Verifies the SHA-256 sums of all files and image archives for the host's roles before it installs the first file.
  - Files are replaced atomically. Running processes are not restarted.
  - A node that has joined a cluster keeps its containerd and runc versions, and an external etcd member its etcd,
    unless they are listed in O(only).
  - For a release that M(quorum.kubeadm.release_files) has downloaded, keeps the binaries that packages provide.
  - If O(only) lists runc, other copies that precede it in systemd's C(PATH) are replaced with links to it.
  - Caches checksums and versions in C(/var/lib/quorum-kubeadm/bundle.json), so a second run does not have to read
    unchanged files.
options:
  source:
    description: Absolute path of the bundle directory on the host, which must contain C(manifest.json).
    type: str
    required: true
  kube_version:
    description: The Kubernetes version that the bundle must match.
    type: str
    required: true
  roles:
    description: The host's roles in the cluster.
    type: list
    elements: str
    choices: [control_plane, worker, etcd]
    required: true
  only:
    description: Names of the files to install. Other files are neither installed nor verified.
    type: list
    elements: str
  versions:
    description: Refuse a bundle that has other versions of these components. Empty values are skipped.
    type: dict
  containerd:
    description: The same for containerd alone, unless O(versions) has that key.
    type: str
  images:
    description: Refuse a bundle that has the image C(flannel) or C(etcd) only in another version than this one.
    type: dict
  images_run:
    description: Whether the cluster already runs O(images), so that no variable can select the bundle's versions.
    type: bool
    default: false
extends_documentation_fragment:
  - quorum.kubeadm.receipt
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Verifies and compares in the same way, but installs nothing.
"""

EXAMPLES = r"""
- name: Install the binaries for a worker
  quorum.kubeadm.bundle_files:
    source: /srv/bundles/1.36.3
    kube_version: 1.36.3
    roles: [worker]
"""

RETURN = r"""
installed:
  description: Paths that were installed or whose mode was corrected.
  returned: success
  type: list
  elements: str
steps:
  description: What was done, or would be done in check mode.
  returned: success
  type: list
  elements: str
versions:
  description: Versions of the bundle's components, including C(kubernetes).
  returned: when the module was run on the host
  type: dict
  sample: {kubernetes: 1.36.3, etcd: 3.6.16}
proven:
  description: The module was not run on the host, because its receipt was proven earlier in this run.
  returned: when O(receipt) was proven
  type: bool
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import receipts
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host, labeller
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.bundle import ROLES
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.bundle_files import install_bundle
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.bundle_versions import check_images

SPEC: dict[str, Any] = {
    "source": {"type": "str", "required": True},
    "kube_version": {"type": "str", "required": True},
    "roles": {"type": "list", "elements": "str", "choices": list(ROLES), "required": True},
    "versions": {"type": "dict"},
    "containerd": {"type": "str"},
    "images": {"type": "dict"},
    "images_run": {"type": "bool", "default": False},
    "only": {"type": "list", "elements": "str"},
    "receipt": receipts.OPTION,
}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        host = Host()
        check_images(host, module.params)
        result = install_bundle(host, module.params, check_mode=module.check_mode, label=labeller(module))
        receipts.store(host, "bundle_files", module.params, check_mode=module.check_mode)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(**result)


if __name__ == "__main__":
    main()
