#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the members of an etcd cluster and their health."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_info
short_description: List the members of an etcd cluster and their health
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Uses etcd's JSON gateway over mutual TLS. The host needs only Python and the certificates.
  - One responding endpoint is enough to list the members, which are then probed in parallel. A member that does not
    respond counts as unhealthy.
  - A voter is healthy if it serves a linearizable read, has no active alarm and is at most 5000 log entries behind.
  - The module also works on a cluster that has lost quorum. It then returns one endpoint's view of the members, with
    RV(etcd.linearizable=false) and a fatal finding.
  - A member that serves another cluster (split brain) is unhealthy, and a fatal finding describes both clusters. If the
    first endpoint that responds is such a member, the module fails with the same description.
  - With O(hashes), the members' data is compared by hash at a single revision. A member whose data differs from the
    majority's is unhealthy, and a fatal finding names it.
options:
  hashes:
    description:
      - Compare the members' data. Each member in turn reads all its keys, which delays writes. A 100 MiB database takes
        well under a second. Set to V(false) if you only need the health status.
    type: bool
    default: true
extends_documentation_fragment:
  - quorum.kubeadm.etcd_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Read the etcd members on a control plane node
  quorum.kubeadm.etcd_info:
  register: __members

- name: Read the members through any endpoint that responds
  quorum.kubeadm.etcd_info:
    endpoints:
      - https://192.0.2.11:2379
      - https://192.0.2.12:2379
      - https://192.0.2.13:2379
  register: __members
"""

RETURN = r"""
etcd:
  description: State of the cluster.
  returned: success
  type: dict
  contains:
    cluster_id:
      description: Cluster ID in hexadecimal.
      type: str
    members:
      description:
        - The members, sorted by name. Numbers are null for a member that did not respond. C(hash) is also null for a
          learner, or if O(hashes) is disabled. C(raft_lag) is the number of log entries the member has yet to apply.
      type: list
      elements: dict
      sample:
        - id: 8e9e05c52164694d
          name: cp1
          peer_urls: ["https://192.0.2.11:2380"]
          client_urls: ["https://192.0.2.11:2379"]
          learner: false
          started: true
          healthy: true
          leader: true
          version: 3.6.16
          db_size: 4694016
          db_size_in_use: 2236416
          db_quota: 2147483648
          raft_index: 5042
          raft_applied_index: 5042
          raft_lag: 0
          hash: 2152755834
          alarms: []
          error: ""
    leader:
      description: ID of the leader, or null.
      type: str
    followers:
      description: Names of the healthy voters other than the leader. Taking a snapshot from them does not delay writes.
      type: list
      elements: str
    voters:
      description: Number of voting members.
      type: int
    healthy_voters:
      description: Number of healthy voters.
      type: int
    quorum:
      description: Number of healthy voters required for quorum.
      type: int
    tolerance:
      description: Number of voter failures that a healthy cluster of this size tolerates.
      type: int
    linearizable:
      description: Whether the member list was confirmed by quorum.
      type: bool
    hash_revision:
      description: Revision at which the hashes were compared, or null.
      type: int
    empty:
      description: Whether etcd holds no Kubernetes objects (no keys under C(/registry/)). Null without quorum.
      type: bool
    silent_endpoints:
      description: Member client URLs and O(endpoints) that were tried but did not respond.
      type: list
      elements: str
    findings:
      description: Problems (V(fatal)) and warnings (V(warning)), each with the next step.
      type: list
      elements: dict
      sample:
        - {level: fatal, member: '"cp3"', found: "timed out", next_step: "Check etcd on that host"}
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils import fast_imports  # noqa: F401 - side effect  # pylint: disable=unused-import
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.health import observe
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.options import OPTIONS, connector


def main() -> None:
    module = AnsibleModule(
        argument_spec={"hashes": {"type": "bool", "default": True}, **OPTIONS}, supports_check_mode=True
    )
    params = module.params
    try:
        sample = observe(params["endpoints"], connector(params), hashes=params["hashes"])
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(changed=False, etcd=sample.result())


if __name__ == "__main__":
    main()
