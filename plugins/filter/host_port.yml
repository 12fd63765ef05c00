# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: host_port
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.2.0
  short_description: Join a host and a port
  description:
    - Wraps an IPv6 address in brackets, as URLs and most settings require.
  positional: port
  options:
    _input:
      description: An address or a DNS name. If it already has a port, that port is kept.
      type: str
      required: true
    port:
      description: The port to append. If omitted, only the host is returned.
      type: raw
      default: ""

EXAMPLES: |
  - name: Endpoint | Show the result
    ansible.builtin.debug:
      msg: "{{ 'fd00::10' | quorum.kubeadm.host_port(6443) }}" # [fd00::10]:6443

RETURN:
  _value:
    description: The host, and the port if there is one.
    type: str
