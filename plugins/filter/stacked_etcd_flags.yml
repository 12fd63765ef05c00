# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: stacked_etcd_flags
  author:
    - quorum.kubeadm contributors (@quorum-kubeadm)
  version_added: 0.3.0
  short_description: (Internal) Build the flags of a stacked etcd
  description:
    - Omits values that equal etcd's defaults. Fails on invalid values, and on flags that the collection manages.
  positional: extra
  options:
    _input:
      description:
        - C(profile), C(heartbeat_ms), C(election_ms), C(quota_mib), C(max_request_kib), C(compaction_mode) and
          C(compaction_retention). Null selects the default.
      type: dict
      required: true
    extra:
      description: Additional flags, by name.
      type: dict
      required: true

EXAMPLES: |
  - name: Control plane | Show etcd's flags
    ansible.builtin.debug:
      msg: "{{ {'quota_mib': 4096} | quorum.kubeadm.stacked_etcd_flags({'log-level': 'warn'}) }}"

RETURN:
  _value:
    description: The flags, by name.
    type: dict
