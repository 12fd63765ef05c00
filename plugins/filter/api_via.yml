# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: api_via
  author: quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.2.0
  short_description: (Internal) Choose the host that sends requests to the Kubernetes API
  deprecated:
    removed_in: 99.0.0
    why: The playbooks no longer use this filter.
    alternative: Use the step C(api_host).
  description:
    - Returns V(localhost) if the Ansible host can reach the API, and otherwise the first control plane node that responded.
    - The call is control_planes | quorum.kubeadm.api_via(hostvars, route=None).
RETURN:
  _value:
    description: Name of a host.
    type: str
