# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: join_documents
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.1.0
  short_description: (Internal) Build the configuration for kubeadm join
  description:
    - Returns the JoinConfiguration. The CA is pinned by the hash of its public key. M(quorum.kubeadm.kubeadm) adds the token.
  positional: endpoint, ca_pem, control_plane
  options:
    _input:
      description: Node settings. C(name) and C(address) are required.
      type: dict
      required: true
    endpoint:
      description: The API endpoint, as C(host:port).
      type: str
      required: true
    ca_pem:
      description: The cluster's CA certificate (PEM, public).
      type: str
      required: true
    control_plane:
      description: Whether the machine joins as a control plane node.
      type: bool
      default: false

EXAMPLES: |
  - name: Worker | Join
    quorum.kubeadm.kubeadm:
      action: join
      config: "{{ node | quorum.kubeadm.join_documents('192.0.2.100:6443', ca_pem) }}"
      token: "{{ token }}"

RETURN:
  _value:
    description: The documents.
    type: list
    elements: dict
