# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: addon_kernel_modules
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.3.0
  short_description: (Internal) List the kernel modules that the add-ons need
  description:
    - Returns an empty list if C(kube_addons) is invalid, because preflight reports that.
  options:
    _input:
      description: The variable C(kube_addons).
      type: raw
      required: true

EXAMPLES: |
  - name: Add-ons | Show the kernel modules
    ansible.builtin.debug:
      msg: "{{ ['rook-ceph'] | quorum.kubeadm.addon_kernel_modules }}"

RETURN:
  _value:
    description: The names of the modules.
    type: list
    elements: str
