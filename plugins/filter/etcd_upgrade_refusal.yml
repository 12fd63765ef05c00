# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: etcd_upgrade_refusal
  author: quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.1.0
  short_description: (Internal) Check that etcd can be upgraded to the version for a Kubernetes release
  deprecated:
    removed_in: 99.0.0
    why: The playbooks no longer use this filter.
    alternative: Use the step C(upgrade_etcd_plan).
  description:
    - Checks the health and the version of every member in the result of M(quorum.kubeadm.etcd_info).
    - The call is etcd | quorum.kubeadm.etcd_upgrade_refusal(kube_version).
RETURN:
  _value:
    description: The reason why it cannot be upgraded, and what to do. Empty if it can.
    type: str
