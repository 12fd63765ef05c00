# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: cluster_layout
  author: quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.2.0
  short_description: (Internal) Derive the layout of the cluster from the inventory
  deprecated:
    removed_in: 99.0.0
    why: The playbooks no longer use this filter.
    alternative: Use the step C(cluster_layout).
  description:
    - Returns the same as the step C(cluster_layout).
    - The call is groups | quorum.kubeadm.cluster_layout(hostvars, given, known=None).
RETURN:
  _value:
    description: See C(layout) in the result of the step C(cluster_layout).
    type: dict
