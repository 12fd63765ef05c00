#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install the Kubernetes packages on a host."""

from __future__ import annotations

DOCUMENTATION = r"""
module: release_packages
short_description: (Internal) Install one version of the Kubernetes packages, from upstream or a mirror
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Configures the repository with its key, updates only this repository's index, then downloads and installs the
    packages. Packages that an earlier call has downloaded are installed without the repository.
  - Holds kubeadm, kubelet and kubectl at their installed versions with a preference (apt) or an exclusion (dnf),
    whichever of them O(packages) names.
  - Checks the key first, and fails without changes if it is not the expected key, or if it has expired and a package
    must be installed. Otherwise, a key that has expired or expires within 30 days causes a warning.
  - Waits while another process uses the package manager, such as automatic updates after a boot.
options:
  manager:
    description: The package manager.
    type: str
    choices: [apt, dnf]
    required: true
  url:
    description: URL of the repository.
    type: str
    required: true
  key:
    description: The repository's armored public key. If empty, the key on the host or from O(key_urls) is used.
    type: str
    default: ""
  key_urls:
    description:
      - Download URLs of the key. They are queried when the key on the host is missing or expires within 30 days.
      - The first URL belongs to this repository. The others may serve a renewed copy of the same key.
      - With apt, the first URL is also queried once per repository, and all copies of the key are kept.
    type: list
    elements: str
    default: []
  fingerprint:
    description: Expected fingerprint of the primary key. If empty, any key is accepted.
    type: str
    default: ""
  packages:
    description: Names of the packages.
    type: list
    elements: str
    default: [kubeadm, kubelet, kubectl]
  version:
    description: Version of the packages, without the revision, such as V(1.36.3).
    type: str
    required: true
  state:
    description:
      - V(downloaded) only downloads the packages to the host's cache.
      - V(installed) also installs them.
    type: str
    choices: [downloaded, installed]
    default: installed
  ca_pem:
    description: CA certificates to trust for the repository.
    type: str
    default: ""
  logins:
    description: Credentials by host. Each has a C(username) and a C(secret_b64), the base64-encoded password.
    type: dict
    default: {}
extends_documentation_fragment:
  - quorum.kubeadm.receipt
  - quorum.kubeadm.source_proxy
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Reports what would be written and installed, without updating the repository's index.
"""

EXAMPLES = r"""
- name: Install the Kubernetes packages
  quorum.kubeadm.release_packages:
    manager: apt
    url: https://pkgs.k8s.io/core:/stable:/v1.36/deb/
    key_urls: [https://pkgs.k8s.io/core:/stable:/v1.36/deb/Release.key]
    fingerprint: DE15B14486CD377B9E876E1A234654DA9A296436
    version: 1.36.3
"""

RETURN = r"""
steps:
  description: What was done, or would be done in check mode.
  returned: success
  type: list
  elements: str
  sample: ["create /etc/apt/sources.list.d/quorum-kubernetes.sources (0644 root:root)", "install kubeadm"]
proven:
  description: The module was not run on the host, because its receipt was proven earlier in this run.
  returned: when O(receipt) was proven
  type: bool
"""

from typing import Any
from urllib.parse import urlsplit

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import proxies
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import receipts
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.files import Files
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host, labeller
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.download_sources import PACKAGES
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.cleartext import cleartext_logins
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.http_fetch import HttpOpener, parse_logins
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.release_packages import (
    PackageStore,
    install_packages,
)

SPEC: dict[str, Any] = {
    "manager": {"type": "str", "choices": ["apt", "dnf"], "required": True},
    "url": {"type": "str", "required": True},
    "key": {"type": "str", "default": "", "no_log": False},
    "key_urls": {"type": "list", "elements": "str", "default": [], "no_log": False},
    "fingerprint": {"type": "str", "default": ""},
    "packages": {"type": "list", "elements": "str", "default": list(PACKAGES)},
    "version": {"type": "str", "required": True},
    "state": {"type": "str", "choices": ["downloaded", "installed"], "default": "installed"},
    "ca_pem": {"type": "str", "default": ""},
    "logins": {"type": "dict", "default": {}, "no_log": True},
    "proxy": proxies.OPTION,
    "receipt": receipts.OPTION,
}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    params = module.params
    try:
        host = Host()
        logins = parse_logins(params["logins"])
        store = PackageStore(host, Files(host, check_mode=module.check_mode, label=labeller(module)), params["manager"])
        proxy = proxies.parse_proxy(params["proxy"])
        opener = HttpOpener(params["ca_pem"], logins, proxy)
        for warning in cleartext_logins([params["url"], *params["key_urls"]], logins):
            module.warn(warning)
        repository, warnings = store.repository(params, opener, logins.get(urlsplit(params["url"]).netloc), proxy)
        for warning in warnings:
            module.warn(warning)
        result = install_packages(
            store, repository, install=params["state"] == "installed", check_mode=module.check_mode
        )
        receipts.store(host, "release_packages", params, check_mode=module.check_mode)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(**result)


if __name__ == "__main__":
    main()
