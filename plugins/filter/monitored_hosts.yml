# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: monitored_hosts
  author: quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.2.0
  short_description: (Internal) Return the address and roles of every monitored host
  deprecated:
    removed_in: 99.0.0
    why: The playbooks no longer use this filter.
    alternative: Use the step C(monitoring_plan).
  description:
    - Includes the cluster's hosts and the monitors.
    - The call is cluster | quorum.kubeadm.monitored_hosts(hostvars, monitors).
RETURN:
  _value:
    description: C(address) and C(roles) by host.
    type: dict
