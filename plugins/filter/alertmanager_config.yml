# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: alertmanager_config
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.2.0
  short_description: (Internal) Render the Alertmanager configuration
  description:
    - Routes each alert to the receiver for its severity, and inhibits alerts that are a consequence of another.
  options:
    _input:
      description: Alertmanager's receivers without their names, by severity (V(page), V(ticket), V(none)).
      type: dict
      required: true

EXAMPLES: |
  - name: Monitoring | Show the configuration
    ansible.builtin.debug:
      msg: "{{ {'page': {'webhook_configs': [{'url': 'https://example.org/alerts'}]}} | quorum.kubeadm.alertmanager_config }}"

RETURN:
  _value:
    description: The file's content.
    type: str
