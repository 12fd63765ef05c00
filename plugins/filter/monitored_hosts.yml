# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: monitored_hosts
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.1.0
  short_description: (Internal) Return the address and roles of every monitored host
  deprecated:
    removed_in: 1.0.0
    why: The playbooks no longer use this filter.
    alternative: Use the step C(monitoring_plan).
  description:
    - Includes the cluster's hosts and the monitors.
  positional: hostvars, monitors
  options:
    _input:
      description: The cluster's layout, from the step C(cluster_layout).
      type: dict
      required: true
    hostvars:
      description: Ansible's C(hostvars).
      type: dict
      required: true
    monitors:
      description: Hosts on which Prometheus runs.
      type: list
      elements: str
      required: true

EXAMPLES: |
  - name: Monitoring | Show the hosts
    ansible.builtin.debug:
      msg: "{{ cluster.layout | quorum.kubeadm.monitored_hosts(hostvars, groups['kube_monitor']) }}"

RETURN:
  _value:
    description: C(address) and C(roles) by host.
    type: dict
