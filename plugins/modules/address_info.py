#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a host's addresses, and those that it has recorded for other machines."""

from __future__ import annotations

DOCUMENTATION = r"""
module: address_info
short_description: (Internal) Read the addresses of a host, and those that it has recorded for other machines
version_added: 0.5.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - The playbooks call it only if the inventory has no IP address for some host.
options:
  records:
    description:
      - Also return the addresses of other machines, from this host's files, its etcd member and its API server.
      - etcd needs no quorum for this. A service that does not respond within a few seconds is left out.
    type: bool
    default: false
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Read the addresses that the cluster has recorded
  quorum.kubeadm.address_info:
    records: true
"""

RETURN = r"""
address_facts:
  description:
    - C(addresses) of the interfaces, as in M(quorum.kubeadm.node_info).
    - C(running), the address or dual-stack pair that the host's services are configured with. Empty if there is none.
    - C(joined), whether the host is a node.
    - C(named), with O(records). The addresses by name in C(nodes), C(etcd) and HAProxy's C(backends).
    - C(peers), with O(records). The addresses without names for the roles C(etcd), C(load_balancer) and C(monitor).
  returned: success
  type: dict
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.status.address_records import read_own, read_records


def main() -> None:
    module = AnsibleModule(argument_spec={"records": {"type": "bool", "default": False}}, supports_check_mode=True)
    host = Host()
    records = read_records(host) if module.params["records"] else {}
    module.exit_json(changed=False, address_facts={**read_own(host), **records})


if __name__ == "__main__":
    main()
