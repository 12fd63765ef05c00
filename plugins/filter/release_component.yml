# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: release_component
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.1.0
  short_description: Look up the component version pinned for a Kubernetes version
  description:
    - Reads the collection's release table, and fails for a version that is not in it.
  positional: name, chosen
  options:
    _input:
      description: Kubernetes version without C(v).
      type: str
      required: true
    name:
      description: Name of the component.
      type: str
      required: true
    chosen:
      description: A version of containerd, runc, etcd or flannel to return instead, if the collection supports it.
      type: str
      default: ""

EXAMPLES: |
  - name: Versions | Show the pause image tag
    ansible.builtin.debug:
      msg: "{{ '1.36.3' | quorum.kubeadm.release_component('pause') }}"

RETURN:
  _value:
    description: Version or image tag.
    type: str
