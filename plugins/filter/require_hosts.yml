# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: require_hosts
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.2.0
  short_description: (Internal) Fail if a play would have no host
  description:
    - For the C(hosts) of a playbook's first play. Returns its input, without the groups C(etcd) and C(kube_monitor) if the
      inventory does not have them.
    - Ansible skips a play without hosts, and exits 0. This filter fails instead, and says whether the inventory,
      the names of its groups or C(--limit) are the reason.
  positional: groups, hosts, reason
  options:
    _input:
      description: Names of groups or hosts.
      type: list
      elements: str
      required: true
    groups:
      description: Ansible's C(groups).
      type: dict
      required: true
    hosts:
      description: Ansible's C(ansible_play_hosts_all). While C(hosts) is a template, these are all hosts within C(--limit).
      type: list
      elements: str
      required: true
    quiet:
      description: Do not warn about groups that seem to be misnamed, because the play's own checks report them.
      type: bool
      default: false
    reason:
      description: Why there may be no host, for a playbook that not every cluster needs.
      type: str
      default: ""

EXAMPLES: |
  - name: Nodes | Restart them
    hosts: "{{ ['kube_node'] | quorum.kubeadm.require_hosts(groups, ansible_play_hosts_all) }}"
    tasks: []

RETURN:
  _value:
    description: The names, without optional groups that the inventory does not have.
    type: list
    elements: str
