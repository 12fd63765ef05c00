# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: fixed_differences
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.2.0
  positional: playbook
  short_description: (Internal) Find changed settings that a running cluster cannot change
  deprecated:
    removed_in: 99.0.0
    why: The playbooks no longer use this filter.
    alternative: Use the step C(settings_check).
  description:
    - The pod CIDR is one example. C(site), C(upgrade) and C(rolling_restart) check these settings in their plans.
  options:
    _input:
      description: C(node) in the result of M(quorum.kubeadm.node_info), read with O(quorum.kubeadm.node_info#module:desired).
      type: dict
      required: true
    playbook:
      description: The calling playbook. Settings that it can change are not reported.
      type: str
      default: ""

EXAMPLES: |
  - name: Plan | Stop if the inventory does not match the cluster
    ansible.builtin.assert:
      that: __kube_preflight_node.node | quorum.kubeadm.fixed_differences | length == 0

RETURN:
  _value:
    description: What differs, and what to do. Empty for workers.
    type: list
    elements: str
