# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: removal_scope
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.1.0
  short_description: (Internal) List the hosts to check before removing these machines
  description:
    - Returns the load balancers, the control plane nodes, the external etcd machines and the machines to remove.
    - If only workers are removed, and none is replaced, it returns those workers and the control plane nodes.
  positional: names, replacement
  options:
    _input:
      description: Ansible's C(groups).
      type: dict
      required: true
    names:
      description: Exact names, separated by commas.
      type: str
      required: true
    replacement:
      description: The machine that replaces the removed one.
      type: str
      default: ""

EXAMPLES: |
  - name: Hosts | Show the result
    ansible.builtin.debug:
      msg: "{{ groups | quorum.kubeadm.removal_scope('w4,w5') }}"

RETURN:
  _value:
    description: Names of hosts.
    type: list
    elements: str
