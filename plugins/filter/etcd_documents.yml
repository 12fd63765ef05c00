# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: etcd_documents
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.1.0
  short_description: (Internal) Build the kubeadm configuration for external etcd certificates
  description:
    - Returns the InitConfiguration and ClusterConfiguration for kubeadm's etcd certificate phases.
    - Fails on a name that is not valid in a certificate.
  positional: version, cert_sans, encryption_algorithm
  options:
    _input:
      description: Machine settings. C(name) and C(address) are required.
      type: dict
      required: true
    version:
      description: Kubernetes version without C(v).
      type: str
      required: true
    cert_sans:
      description: Additional names and addresses for the etcd server and peer certificates.
      type: list
      elements: str
      required: true
    encryption_algorithm:
      description: Key algorithm for the certificates.
      type: str
      default: ECDSA-P256
    certificate_days:
      description: Lifetime of the certificates in days.
      type: int
      default: 365
    ca_days:
      description: Lifetime of the CA in days.
      type: int
      default: 3650

EXAMPLES: |
  - name: etcd | Create the CA
    quorum.kubeadm.kubeadm:
      action: etcd_ca
      config: "{{ {'name': 'etcd1', 'address': '192.0.2.31'} | quorum.kubeadm.etcd_documents('1.36.3', []) }}"

RETURN:
  _value:
    description: The documents.
    type: list
    elements: dict
