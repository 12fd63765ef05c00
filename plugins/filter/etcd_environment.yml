# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: etcd_environment
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.1.0
  short_description: (Internal) Create the environment file of an etcd member
  description:
    - Returns the text of an environment file for systemd. It does not contain the other members.
    - Fails if values are inconsistent, for example an election timeout of less than five heartbeats.
  options:
    _input:
      description:
        - C(name) and C(address) of the member, and C(profile), C(heartbeat_ms), C(election_ms), C(quota_mib),
          C(max_request_kib), C(compaction_mode), C(compaction_retention), C(metrics_urls) and C(extra_env) as in the role etcd.
      type: dict
      required: true

EXAMPLES: |
  - name: etcd | Show the configuration
    ansible.builtin.debug:
      msg: "{{ {'name': 'etcd1', 'address': '192.0.2.31', 'profile': 'high_latency'} | quorum.kubeadm.etcd_environment }}"

RETURN:
  _value:
    description: Text of the file.
    type: str
