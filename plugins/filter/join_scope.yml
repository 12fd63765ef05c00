# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: join_scope
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.1.0
  short_description: (Internal) List the hosts that site must run on to join these machines
  description:
    - A worker needs itself and one control plane node. A control plane node also needs the load balancers. An external etcd machine needs
      the other etcd machines and every control plane node.
  positional: names
  options:
    _input:
      description: Ansible's C(groups).
      type: dict
      required: true
    names:
      description: Exact names, separated by commas.
      type: str
      required: true

EXAMPLES: |
  - name: Hosts | Show the result
    ansible.builtin.debug:
      msg: "{{ groups | quorum.kubeadm.join_scope('w4,w5') }}"

RETURN:
  _value:
    description: Names of hosts.
    type: list
    elements: str
