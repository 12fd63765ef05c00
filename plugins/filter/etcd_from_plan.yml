# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: etcd_from_plan
  author: quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.2.0
  short_description: (Internal) Return the state of etcd as read for this run's plan
  deprecated:
    removed_in: 99.0.0
    why: The playbooks no longer use this filter.
    alternative: Use the step C(verify_plan).
  description:
    - Returns what M(quorum.kubeadm.node_info) with O(quorum.kubeadm.node_info#module:etcd) found on the first host.
    - The result is empty if no host has it, or if a host other than a worker was changed since the plan was made.
    - The variables of workers are not read, so it is fast in large clusters.
    - The call is hosts | quorum.kubeadm.etcd_from_plan(hostvars, groups).
RETURN:
  _value:
    description: The state in the form of M(quorum.kubeadm.etcd_info). Empty if it is not known.
    type: dict
