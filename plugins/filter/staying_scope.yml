# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: staying_scope
  author: quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.1.0
  short_description: (Internal) List the hosts to report on after removing these machines
  deprecated:
    removed_in: 99.0.0
    why: The playbooks no longer use this filter.
    alternative: Use the step C(removal_plan).
  description:
    - The remaining hosts of P(quorum.kubeadm.removal_scope#filter), and the one that has joined.
    - The call is groups | quorum.kubeadm.staying_scope(names, joined='').
RETURN:
  _value:
    description: Names of hosts.
    type: list
