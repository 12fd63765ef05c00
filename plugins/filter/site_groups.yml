# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: site_groups
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.1.0
  short_description: (Internal) Group hosts for the plays of site
  deprecated:
    removed_in: 1.0.0
    why: The playbooks no longer use this filter.
    alternative: Use the step C(site_schedule).
  description:
    - A worker with nothing to do is in no group.
  positional: cluster, new, fetched, shared
  options:
    _input:
      description: C(plan) from the result of the step C(site_plan).
      type: dict
      required: true
    cluster:
      description: The result of P(quorum.kubeadm.cluster_layout#filter).
      type: dict
      required: true
    new:
      description: Prepare only these hosts. By default all that need it.
      type: list
      elements: str
    fetched:
      description: Set to false if the hosts already have the software.
      type: bool
      default: true
    shared:
      description: Set to true if one host downloads the software and passes it on to the others.
      type: bool
      default: false

EXAMPLES: |
  - name: Plan | Group the hosts by what happens to them
    ansible.builtin.add_host:
      name: "{{ item.key }}"
      groups: "{{ item.value }}"
    loop: "{{ planned.plan | quorum.kubeadm.site_groups(cluster) | dict2items }}"

RETURN:
  _value:
    description: The groups of each host.
    type: dict
