# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: site_groups
  author: quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.2.0
  short_description: (Internal) Group hosts for the plays of site
  deprecated:
    removed_in: 99.0.0
    why: The playbooks no longer use this filter.
    alternative: Use the step C(site_schedule).
  description:
    - A worker with nothing to do is in no group.
    - The call is plan | quorum.kubeadm.site_groups(cluster, new=None, fetched=True, shared=False).
RETURN:
  _value:
    description: The groups of each host.
    type: dict
