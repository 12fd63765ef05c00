#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation for the bundle_make action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: bundle_make
short_description: (Internal) Create a release bundle for air-gapped hosts
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Downloads the upstream binaries, copies the images with C(skopeo), and packs everything into one file with a
    checksum manifest, an SBOM (SPDX 2.3) and, if a key is given, a signature.
  - Downloads run in parallel and report their progress. Interrupted downloads are resumed, even across runs.
  - Runs on the controller, which needs access to the upstream sites or a mirror.
requirements:
  - skopeo
options:
  kube_version:
    description: The Kubernetes version, such as V(1.36.3).
    type: str
    required: true
  arch:
    description: Architecture of the hosts.
    type: str
    choices: [amd64, arm64]
    default: amd64
  dest:
    description: Path of the bundle to create.
    type: path
    required: true
  list:
    description: Only list the bundle's contents, with sizes and checksums. Check mode does the same.
    type: bool
    default: false
  work:
    description: Directory for downloaded files. They are reused in the next run.
    type: path
    default: ~/.cache/quorum-kubeadm/bundle-work
  base:
    description: Base URL of a mirror of the upstream files. If empty, files are downloaded from upstream.
    type: str
    default: ""
  checksums:
    description: SHA-256 checksums by upstream URL. They take precedence over the collection's table.
    type: dict
    default: {}
  containerd:
    description: Version of containerd. If empty, the one that is pinned for O(kube_version).
    type: str
    default: ""
  image_repository:
    description: Registry for the Kubernetes images.
    type: str
    default: registry.k8s.io
  cni:
    description: The pod network whose images are included, as in C(kube_cni).
    type: str
    default: flannel
  addons:
    description: The add-ons whose images, manifests and charts are included, as in C(kube_addons).
    type: raw
  skopeo_options:
    description: Additional options for C(skopeo), such as V(--authfile=/path) or V(--tls-verify=false).
    type: list
    elements: str
    default: []
  ca_pem:
    description: CA certificates to trust for downloads, in addition to the system's.
    type: str
    default: ""
  logins:
    description: Download credentials by host. Each has a C(username) and a C(secret_b64), the base64-encoded password.
    type: dict
    default: {}
  signing_key_file:
    description: Unencrypted Ed25519 private key (PEM) for signing the manifest. If empty, the bundle is unsigned.
    type: path
    default: ""
extends_documentation_fragment:
  - quorum.kubeadm.source_proxy
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
attributes:
  check_mode:
    details: Only shows the bundle's content, as with O(list).
"""

EXAMPLES = r"""
- name: Create a bundle
  quorum.kubeadm.bundle_make:
    kube_version: 1.36.3
    dest: kubernetes-1.36.3-amd64.tar
"""

RETURN = r"""
items:
  description: The bundle's content, with C(name), C(size) and C(sha256).
  returned: success
  type: list
  elements: dict
size:
  description: The bundle's size in bytes.
  returned: when the bundle was created
  type: int
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import proxies

SPEC: dict[str, Any] = {
    "kube_version": {"type": "str", "required": True},
    "arch": {"type": "str", "choices": ["amd64", "arm64"], "default": "amd64"},
    "dest": {"type": "path", "required": True},
    "list": {"type": "bool", "default": False},
    "work": {"type": "path", "default": "~/.cache/quorum-kubeadm/bundle-work"},
    "base": {"type": "str", "default": ""},
    "checksums": {"type": "dict", "default": {}},
    "containerd": {"type": "str", "default": ""},
    "image_repository": {"type": "str", "default": "registry.k8s.io"},
    "cni": {"type": "str", "default": "flannel"},
    "addons": {"type": "raw"},
    "skopeo_options": {"type": "list", "elements": "str", "default": []},
    "ca_pem": {"type": "str", "default": ""},
    "logins": {"type": "dict", "default": {}, "no_log": True},
    "proxy": proxies.OPTION,
    "signing_key_file": {"type": "path", "default": "", "no_log": False},
}


def main() -> None:
    """The action plugin of the same name does the work. This file only holds its documentation."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="bundle_make is an action plugin. Call it from a playbook task")


if __name__ == "__main__":
    main()
