#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Download release files to a host."""

from __future__ import annotations

DOCUMENTATION = r"""
module: release_files
short_description: (Internal) Download a release's files to a host, from upstream or a mirror
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Downloads files in parallel, extracts the binaries from archives, and writes a C(manifest.json), so that
    M(quorum.kubeadm.bundle_files) can install them as if they came from a bundle.
  - Only files with the expected SHA-256 checksum are accepted. Interrupted downloads are resumed, even across runs. On
    failure, the error lists the problem with each URL. Nothing is installed and no service is changed.
  - Skips Kubernetes binaries and CNI plugins that installed packages provide for O(kube_version).
options:
  dest:
    description: Absolute path of the target directory on the host.
    type: str
    required: true
  kube_version:
    description: The Kubernetes version that the files belong to.
    type: str
    required: true
  arch:
    description: The architecture of the files.
    type: str
    choices: [amd64, arm64]
    required: true
  files:
    description: The files to download, as returned by the P(quorum.kubeadm.release_downloads#filter) filter.
    type: list
    elements: dict
    required: true
    suboptions:
      path:
        description: Target path of the download, relative to O(dest).
        type: str
        required: true
      urls:
        description: Download URLs. The first one that works is used.
        type: list
        elements: str
        required: true
      sha256:
        description: SHA-256 sum of the file. If empty, it is read from O(files[].sums_urls).
        type: str
        default: ""
      sums_urls:
        description: URLs of the file's checksum.
        type: list
        elements: str
        default: []
      size:
        description: Size in bytes. V(0) if unknown.
        type: int
        default: 0
      component:
        description: The component that the file belongs to.
        type: str
        required: true
      version:
        description: The component's version.
        type: str
        required: true
      members:
        description:
          - Absolute install paths of the binaries, by archive member. Empty if the file is not an archive.
        type: dict
        default: {}
      install:
        description: Absolute path where the file will be installed if it is not an archive.
        type: str
        default: ""
      roles:
        description: Roles of the hosts that need the file.
        type: list
        elements: str
        required: true
      narrow:
        description:
          - Roles by absolute install path, for binaries that only some of O(files[].roles) need.
        type: dict
        default: {}
  ca_pem:
    description: CA certificates to trust in addition to the system's, for example a corporate CA.
    type: str
    default: ""
  logins:
    description:
      - Credentials by host, including the port if the URL has one. Each has a C(username) and a C(secret_b64), the
        base64-encoded password. Credentials are never forwarded to another host on a redirect.
    type: dict
    default: {}
extends_documentation_fragment:
  - quorum.kubeadm.receipt
  - quorum.kubeadm.source_proxy
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Reports what would be downloaded, without connecting to a server.
"""

EXAMPLES = r"""
- name: Download the files for a worker
  quorum.kubeadm.release_files:
    dest: /srv/bundles/1.36.3
    kube_version: 1.36.3
    arch: amd64
    files: "{{ '1.36.3' | quorum.kubeadm.release_downloads('amd64', ['worker'], packaged=true) }}"
"""

RETURN = r"""
fetched:
  description: The downloaded files, with C(path), C(url), C(bytes) and C(seconds).
  returned: success
  type: list
  elements: dict
bytes:
  description: Number of downloaded bytes.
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

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import proxies
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import receipts
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.download_sources import ARCHITECTURES
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.cleartext import cleartext_logins
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.http_fetch import HttpOpener, parse_logins
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.release_fetch import fetch_release_files

FILE: dict[str, Any] = {
    "path": {"type": "str", "required": True},
    "urls": {"type": "list", "elements": "str", "required": True},
    "sha256": {"type": "str", "default": ""},
    "sums_urls": {"type": "list", "elements": "str", "default": []},
    "size": {"type": "int", "default": 0},
    "component": {"type": "str", "required": True},
    "version": {"type": "str", "required": True},
    "members": {"type": "dict", "default": {}},
    "install": {"type": "str", "default": ""},
    "roles": {"type": "list", "elements": "str", "required": True},
    "narrow": {"type": "dict", "default": {}},
}
SPEC: dict[str, Any] = {
    "dest": {"type": "str", "required": True},
    "kube_version": {"type": "str", "required": True},
    "arch": {"type": "str", "choices": list(ARCHITECTURES), "required": True},
    "files": {"type": "list", "elements": "dict", "required": True, "options": FILE},
    "ca_pem": {"type": "str", "default": ""},
    "logins": {"type": "dict", "default": {}, "no_log": True},
    "proxy": proxies.OPTION,
    "receipt": receipts.OPTION,
}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        host = Host()
        proxy = proxies.parse_proxy(module.params["proxy"])
        logins = parse_logins(module.params["logins"])
        urls = [url for row in module.params["files"] for name in ("urls", "sums_urls") for url in row.get(name) or []]
        for warning in cleartext_logins(urls, logins):
            module.warn(warning)
        opener = HttpOpener(module.params["ca_pem"], logins, proxy)
        result = fetch_release_files(host, module.params, opener, check_mode=module.check_mode)
        receipts.store(host, "release_files", module.params, check_mode=module.check_mode)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(**result)


if __name__ == "__main__":
    main()
