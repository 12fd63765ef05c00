# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: node_settings
  author: quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.1.0
  short_description: (Internal) Collect the nodes' labels and taints from the inventory
  deprecated:
    removed_in: 99.0.0
    why: The playbooks no longer use this filter.
    alternative: Use the step C(site_outcome).
  description:
    - Returns C(kube_node_labels) and C(kube_node_taints) of each host in the format of M(quorum.kubeadm.kube_node).
    - The call is names | quorum.kubeadm.node_settings(hostvars, groups=None, joined=[]).
RETURN:
  _value:
    description:
      - C(labels) and C(taints) by host. With C(groups), control plane nodes also have C(workloads) and C(joined), and C(schedulable)
        if only C(kube_control_plane_schedulable) lets pods run there.
    type: dict
