# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: control_plane_schedulable
  author: quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.2.0
  short_description: (Internal) Return whether ordinary pods may run on a control plane node
  deprecated:
    removed_in: 99.0.0
    why: The playbooks no longer use this filter.
    alternative: Use the step C(site_schedule).
  description:
    - Returns the host's C(kube_control_plane_schedulable) if the inventory sets it, otherwise whether the host is in C(kube_node),
      too.
    - The call is name | quorum.kubeadm.control_plane_schedulable(hostvars, groups).
RETURN:
  _value:
    description: Whether the control plane node joins without kubeadm's taint.
    type: bool
