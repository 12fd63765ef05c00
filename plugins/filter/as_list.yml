# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: as_list
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.2.0
  short_description: (Internal) Convert a value or a string to a list
  description:
    - In INI inventories and after C(-e), every value is a string. This filter parses V(a,b) and V([a, b]).
    - Null and the empty string become an empty list.
  options:
    _input:
      description: A list or a string.
      type: raw
      required: true

EXAMPLES: |
  - name: Names | Show the result
    ansible.builtin.debug:
      msg: "{{ kube_control_plane_cert_sans | quorum.kubeadm.as_list }}"

RETURN:
  _value:
    description: The list.
    type: list
    elements: raw
