# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: as_host_files
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.5.0
  short_description: (Internal) Validate a list of files from the inventory
  description:
    - Refuses a mode that is not an octal string, and content that would be written in Python's notation.
  options:
    _input:
      description: The value of C(kube_host_files).
      type: raw
      required: true

EXAMPLES: |
  - name: Host | Show the files
    ansible.builtin.debug:
      msg: "{{ kube_host_files | quorum.kubeadm.as_host_files | map(attribute='path') }}"

RETURN:
  _value:
    description: The files.
    type: list
    elements: dict
