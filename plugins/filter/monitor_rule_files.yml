# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: monitor_rule_files
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.5.0
  short_description: (Internal) Read custom Prometheus rule files
  description:
    - Returns the files as O(quorum.kubeadm.host_config#module:files), without expanding their templates.
  options:
    _input:
      description: Absolute paths on the Ansible host.
      type: list
      elements: str
      required: true
    validate:
      description: Whether the host checks each file with promtool.
      type: bool
      default: true

EXAMPLES: |
  - name: Monitoring | Write the custom rules
    quorum.kubeadm.host_config:
      files: "{{ kube_monitor_rule_files | quorum.kubeadm.monitor_rule_files }}"

RETURN:
  _value:
    description: C(path), C(content) and C(validate) of each file.
    type: list
    elements: dict
