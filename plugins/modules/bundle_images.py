#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Import a bundle's images into containerd and pin them."""

from __future__ import annotations

DOCUMENTATION = r"""
module: bundle_images
short_description: (Internal) Import the images of a bundle into containerd and pin them
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Imports each archive whose images are missing from containerd or differ from the bundle.
  - Pins every image with the label C(io.cri-containerd.pinned=pinned), so that the kubelet never deletes it.
  - Verifies an archive's checksum before it is imported.
options:
  source:
    description: Absolute path of the bundle directory on the host, which must contain C(manifest.json).
    type: str
    required: true
  roles:
    description: The host's roles in the cluster.
    type: list
    elements: str
    choices: [control_plane, worker, etcd]
    required: true
  namespace:
    description: The containerd namespace. The kubelet uses V(k8s.io).
    type: str
    default: k8s.io
  ctr:
    description: Path of the C(ctr) binary.
    type: str
    default: /usr/bin/ctr
  unpack:
    description:
      - Unpack the layers during the import. With V(false), containerd unpacks an image when its first container starts,
        which makes the import twice as fast but delays that container.
    type: bool
    default: true
  timeout:
    description: Timeout for each C(ctr) call, in seconds.
    type: float
    default: 600.0
extends_documentation_fragment:
  - quorum.kubeadm.receipt
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Compares, but imports nothing. If containerd is not installed yet, all images count as missing.
"""

EXAMPLES = r"""
- name: Import the images of a control plane node
  quorum.kubeadm.bundle_images:
    source: /srv/bundles/1.36.3
    roles: [control_plane]
"""

RETURN = r"""
imported:
  description: Archives that were imported.
  returned: success
  type: list
  elements: str
refs:
  description: The bundle's images for this host, all of which are now pinned.
  returned: when the module was run on the host
  type: list
  elements: str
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
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.bundle import ROLES
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.image_import import import_images

SPEC: dict[str, Any] = {
    "source": {"type": "str", "required": True},
    "roles": {"type": "list", "elements": "str", "choices": list(ROLES), "required": True},
    "namespace": {"type": "str", "default": "k8s.io"},
    "ctr": {"type": "str", "default": "/usr/bin/ctr"},
    "unpack": {"type": "bool", "default": True},
    "timeout": {"type": "float", "default": 600.0},
    "receipt": receipts.OPTION,
}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        host = Host()
        result = import_images(host, module.params, check_mode=module.check_mode)
        receipts.store(host, "bundle_images", module.params, check_mode=module.check_mode)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(**result)


if __name__ == "__main__":
    main()
