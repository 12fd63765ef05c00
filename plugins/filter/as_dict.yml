# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: as_dict
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.2.0
  short_description: (Internal) Convert a value or a string to a dictionary
  description:
    - In INI inventories and after C(-e), every value is a string. This filter parses JSON and V(a=b,c=d).
    - Null and the empty string become an empty dictionary.
  options:
    _input:
      description: A dictionary or a string.
      type: raw
      required: true

EXAMPLES: |
  - name: Settings | Show the result
    ansible.builtin.debug:
      msg: "{{ kube_host_sysctls | quorum.kubeadm.as_dict }}"

RETURN:
  _value:
    description: The dictionary.
    type: dict
