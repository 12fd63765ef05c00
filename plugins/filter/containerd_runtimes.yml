# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: containerd_runtimes
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.2.0
  short_description: (Internal) Render the containerd configuration for additional runtimes
  description:
    - Returns the text of a file for C(/etc/containerd/conf.d).
  positional: default, config
  options:
    _input:
      description:
        - The runtimes by name, as in C(containerd_runtimes) of the role P(quorum.kubeadm.containerd#role).
      type: dict
      required: true
    default:
      description: Name of the runtime for pods without a RuntimeClass.
      type: str
      default: runc
    config:
      description: Other settings, as in C(containerd_config). They take precedence.
      type: dict

EXAMPLES: |
  - name: Runtimes | Show the configuration
    ansible.builtin.debug:
      msg: "{{ {'gvisor': {'runtime_type': 'io.containerd.runsc.v1'}} | quorum.kubeadm.containerd_runtimes }}"

RETURN:
  _value:
    description: The file's content in TOML.
    type: str
