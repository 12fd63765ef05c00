# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: as_pem
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.2.0
  short_description: (Internal) Normalize a PEM certificate or key
  description:
    - Removes a byte order mark, Windows line endings and whitespace around lines. Also accepts UTF-16.
  options:
    _input:
      description: PEM text, for example from P(ansible.builtin.file#lookup).
      type: str
      required: true

EXAMPLES: |
  - name: CA | Show the result
    ansible.builtin.debug:
      msg: "{{ lookup('ansible.builtin.file', 'ca.pem') | quorum.kubeadm.as_pem }}"

RETURN:
  _value:
    description: The PEM text in UTF-8, with a trailing newline.
    type: str
