# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: pending_addons
  short_description: (Internal) List the add-ons whose upgrade has not finished
  version_added: 0.3.0
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  description:
    - An add-on is finished when it has the target image and all of its pods are updated and ready.
  positional: _input, names, version
  options:
    _input:
      description: RV(quorum.kubeadm.cluster_info#module:cluster), including the add-ons.
      type: dict
      required: true
    names:
      description: The add-ons that are being upgraded.
      type: list
      elements: str
      required: true
    version:
      description: The target Kubernetes version.
      type: str
      required: true

EXAMPLES: |
  - name: Add-ons | Show which ones are still rolling out
    ansible.builtin.debug:
      msg: "{{ info.cluster | quorum.kubeadm.pending_addons(['coredns'], '1.36.3') }}"

RETURN:
  _value:
    description: The names of the unfinished add-ons.
    type: list
    elements: str
