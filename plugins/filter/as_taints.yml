# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: as_taints
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.5.0
  short_description: (Internal) Convert taints to a list of mappings
  description:
    - Accepts mappings, and kubectl's V(key=value:Effect) and V(key:Effect).
  options:
    _input:
      description: A taint, a list of taints, or a comma-separated string.
      type: raw
      required: true

EXAMPLES: |
  - name: Inputs | Show the result
    ansible.builtin.debug:
      msg: "{{ kube_node_taints | quorum.kubeadm.as_taints }}"

RETURN:
  _value:
    description: The taints, each with C(key), C(effect) and optionally C(value).
    type: list
    elements: dict
