# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: addon_apis
  author: quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.2.0
  short_description: (Internal) List the API paths that show the add-ons are working
  deprecated:
    removed_in: 99.0.0
    why: The playbooks no longer use this filter.
    alternative: Use the M(quorum.kubeadm.addon_verify) module.
  description:
    - Returns the add-ons of C(kube_addons) in the format of M(quorum.kubeadm.cluster_verify).
    - The call is addons | quorum.kubeadm.addon_apis.
RETURN:
  _value:
    description: Paths of the Kubernetes API by the add-on's name.
    type: dict
