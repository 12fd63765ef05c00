# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: release_images
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.1.0
  short_description: (Internal) List the images for a Kubernetes version
  description:
    - Returns the references that the kubelet uses on hosts with these roles.
  positional: roles, repository, cni, addons
  options:
    _input:
      description: Kubernetes version without C(v).
      type: str
      required: true
    roles:
      description: The host's roles in the cluster.
      type: list
      elements: str
      required: true
    repository:
      description: Registry for the Kubernetes images.
      type: str
      default: registry.k8s.io
    cni:
      description: The pod network, as in C(kube_cni).
      type: str
      default: flannel
    addons:
      description: The add-ons, as in C(kube_addons).
      type: raw
    chosen:
      description: The versions that replace the pinned ones, by component.
      type: dict
      default: {}

EXAMPLES: |
  - name: Release | Show the result
    ansible.builtin.debug:
      msg: "{{ '1.36.3' | quorum.kubeadm.release_images(['worker']) }}"

RETURN:
  _value:
    description: References of the images.
    type: list
