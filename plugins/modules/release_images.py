#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pull a release's images on a host."""

from __future__ import annotations

DOCUMENTATION = r"""
module: release_images
short_description: (Internal) Pull and pin a release's images
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Pulls missing images in parallel, using containerd's registry configuration and therefore the same mirrors,
    certificates and credentials as the kubelet.
  - Pins the images, so that the kubelet's garbage collection does not delete them.
options:
  refs:
    description: The image references.
    type: list
    elements: str
    required: true
  optional:
    description: The images in O(refs) that cause only a warning if they cannot be pulled.
    type: list
    elements: str
    default: []
  hosts_dir:
    description: Directory with containerd's registry configuration.
    type: str
    default: /etc/containerd/certs.d
  ctr:
    description: Path of the C(ctr) binary.
    type: str
    default: /usr/bin/ctr
  timeout:
    description: Timeout for each image, in seconds.
    type: float
    default: 600.0
extends_documentation_fragment:
  - quorum.kubeadm.receipt
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Reports what would be pulled, without connecting to a registry.
"""

EXAMPLES = r"""
- name: Pull the images for a worker
  quorum.kubeadm.release_images:
    refs: "{{ '1.36.3' | quorum.kubeadm.release_images('worker') }}"
"""

RETURN = r"""
pulled:
  description: The images that were pulled.
  returned: success
  type: list
  elements: str
unavailable:
  description: The optional images that could not be pulled.
  returned: when the module has run on the host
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
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.release_images import pull_images

SPEC: dict[str, Any] = {
    "refs": {"type": "list", "elements": "str", "required": True},
    "optional": {"type": "list", "elements": "str", "default": []},
    "hosts_dir": {"type": "str", "default": "/etc/containerd/certs.d"},
    "ctr": {"type": "str", "default": "/usr/bin/ctr"},
    "timeout": {"type": "float", "default": 600.0},
    "receipt": receipts.OPTION,
}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        host = Host()
        result = pull_images(host, module.params, check_mode=module.check_mode)
        receipts.store(host, "release_images", module.params, check_mode=module.check_mode)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    for ref in result["unavailable"]:
        module.warn(f"{ref} could not be pulled. This run does not need it, but a later one may.")
    module.exit_json(**result)


if __name__ == "__main__":
    main()
