# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: changed_hosts
  author: quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.2.0
  short_description: (Internal) List the hosts that this site run changed
  deprecated:
    removed_in: 99.0.0
    why: The playbooks no longer use this filter.
    alternative: Use the step C(site_outcome).
  description:
    - Returns hosts that joined, whose etcd member changed, or that a preparation task changed.
    - The call is names | quorum.kubeadm.changed_hosts(hostvars, plan_register, registers).
RETURN:
  _value:
    description: Names of hosts.
    type: list
