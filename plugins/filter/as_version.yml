# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: as_version
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.5.0
  short_description: (Internal) Drop the leading v of a version
  description:
    - Converts V(v1.37.3), as kubectl prints it, to V(1.37.3). Returns any other value as it is.
  options:
    _input:
      description: A version.
      type: raw
      required: true

EXAMPLES: |
  - name: Inputs | Show the result
    ansible.builtin.debug:
      msg: "{{ kube_version | quorum.kubeadm.as_version }}"

RETURN:
  _value:
    description: The version.
    type: str
