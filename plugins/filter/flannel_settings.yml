# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: flannel_settings
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.2.0
  short_description: (Internal) Build the flannel configuration
  description:
    - Supports IPv4, IPv6-only and dual-stack clusters.
  positional: backend, port
  options:
    _input:
      description: The pod CIDR, or two for dual-stack, as in C(kube_pod_cidr).
      type: str
      required: true
    backend:
      description: The flannel backend, as in C(kube_cni_flannel_backend).
      type: str
      required: true
    port:
      description: The VXLAN port, as in C(kube_cni_flannel_port).
      type: int
      default: 8472

EXAMPLES: |
  - name: flannel | Show its configuration
    ansible.builtin.debug:
      msg: "{{ (kube_pod_cidr | quorum.kubeadm.flannel_settings('vxlan')).network }}"

RETURN:
  _value:
    description: C(network), the text of C(net-conf.json), and C(args), the arguments of C(flanneld).
    type: dict
