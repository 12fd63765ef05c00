# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: foreign_refusal
  author: quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.2.0
  short_description: (Internal) Check that no other tool has set up these hosts
  deprecated:
    removed_in: 99.0.0
    why: The playbooks no longer use this filter.
    alternative: Use the step C(stage_check).
  description:
    - Reads the result of M(quorum.kubeadm.node_info) that the role C(kube_preflight) has registered on each host.
    - The call is names | quorum.kubeadm.foreign_refusal(hostvars, groups, operation, leaving='').
RETURN:
  _value:
    description: What was found, and what to do. Empty if the hosts are fresh or were set up by this collection.
    type: str
