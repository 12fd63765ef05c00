#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pin and unpin images, so that the kubelet's garbage collection keeps or deletes them."""

from __future__ import annotations

DOCUMENTATION = r"""
module: image_pins
short_description: (Internal) Pin and unpin images, so that the kubelet's garbage collection keeps or deletes them
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - The kubelet never deletes images with the label C(io.cri-containerd.pinned=pinned). An upgrade relies on this to
    keep the images of both the old and the new version.
  - All images are compared before the first label is changed.
  - Refuses to unpin images that are in O(pinned) or in use (O(running)).
options:
  pinned:
    description: References to pin, as C(ctr images ls) prints them.
    type: list
    elements: str
    default: []
  missing:
    description: What to do when an image in O(pinned) does not exist. With V(error) nothing is changed.
    type: str
    choices: [error, ignore]
    default: error
  unpinned:
    description: References to unpin. They do not have to exist.
    type: list
    elements: str
    default: []
  running:
    description:
      - Also pin the images of all containers on this host, including stopped ones, and of its static pods. RV(missing)
        lists those that do not exist.
    type: bool
    default: false
  namespace:
    description: The containerd namespace. The kubelet uses V(k8s.io).
    type: str
    default: k8s.io
  ctr:
    description: Path of the C(ctr) binary.
    type: str
    default: /usr/bin/ctr
  timeout:
    description: Timeout for each C(ctr) call, in seconds.
    type: float
    default: 60.0
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Reports what would be pinned and unpinned.
"""

EXAMPLES = r"""
- name: Keep the current images during an upgrade
  quorum.kubeadm.image_pins:
    running: true

- name: Allow the old images to be deleted after the upgrade
  quorum.kubeadm.image_pins:
    pinned: [registry.k8s.io/kube-apiserver:v1.36.3]
    unpinned: [registry.k8s.io/kube-apiserver:v1.35.4]
"""

RETURN = r"""
pinned:
  description: All images on the host that are pinned afterwards.
  returned: success
  type: list
  elements: str
used:
  description: Images that the host uses, with O(running).
  returned: success
  type: list
  elements: str
missing:
  description: Images in O(pinned) and RV(used) that do not exist.
  returned: success
  type: list
  elements: str
steps:
  description: What was done, or would be done in check mode.
  returned: success
  type: list
  elements: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.image_pins import pin_images

SPEC: dict[str, Any] = {
    "pinned": {"type": "list", "elements": "str", "default": []},
    "missing": {"type": "str", "choices": ["error", "ignore"], "default": "error"},
    "unpinned": {"type": "list", "elements": "str", "default": []},
    "running": {"type": "bool", "default": False},
    "namespace": {"type": "str", "default": "k8s.io"},
    "ctr": {"type": "str", "default": "/usr/bin/ctr"},
    "timeout": {"type": "float", "default": 60.0},
}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        result = pin_images(Host(), module.params, check_mode=module.check_mode)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(**result)


if __name__ == "__main__":
    main()
