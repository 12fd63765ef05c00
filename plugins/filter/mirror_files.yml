# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: mirror_files
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.1.0
  short_description: (Internal) Create the hosts.toml files for registry mirrors
  description:
    - Returns one C(hosts.toml) for each registry, and the mirrors' certificates, in the format of
      M(quorum.kubeadm.host_config).
  positional: logins, sources
  options:
    _input:
      description:
        - The mirrors by registry, as in C(containerd_registry_mirrors) of the role P(quorum.kubeadm.containerd#role).
      type: dict
      required: true
    logins:
      description: C(username) and C(password) by the host of a mirror or registry, with the port if its URL has one.
      type: dict
      default: {}
    sources:
      description: Other URLs that a login can be meant for. A login that nothing uses causes a warning.
      type: list
      elements: str
      default: []

EXAMPLES: |
  - name: Mirrors | Write the files
    quorum.kubeadm.host_config:
      files: "{{ containerd_registry_mirrors | quorum.kubeadm.mirror_files }}"

RETURN:
  _value:
    description: Files with their C(path) and C(content), or C(secret_b64) if they contain a login.
    type: list
    elements: dict
