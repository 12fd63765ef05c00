#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of the action plugin site_plan."""

from __future__ import annotations

DOCUMENTATION = r"""
module: site_plan
short_description: (Internal) Check all hosts and plan what site does on them
version_added: 0.1.0
description:
  - Reads the results of M(quorum.kubeadm.node_info) that the hosts of the play have registered as
    C(__kube_preflight_node), and the inventory's variables of every host in O(members).
  - Prints all findings in one table, then what will happen to each host.
  - Fails if a finding is fatal. Changes nothing on any host.
  - Determines from the hosts whether a cluster already exists (API servers that respond, CAs, etcd data, kubeconfigs
    of nodes). The order of the hosts in the inventory does not matter.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  cluster:
    description: The variables of the C(kube) role by name, for example C(kube_version) and C(kube_vip).
    type: dict
    required: true
  members:
    description: Host names in lists named C(control_plane), C(worker), C(lb) and C(etcd). Not limited by C(--limit).
    type: dict
    required: true
  rules:
    description: Thresholds and exceptions. The defaults are those of the C(kube_preflight) role.
    type: dict
    default: {}
  quiet:
    description: Print the findings only if one is fatal.
    type: bool
    default: false
  report_only:
    description: Return the findings and the plan without printing them, and do not fail if a finding is fatal.
    type: bool
    default: false
  adopting:
    description: Check hosts that another tool has set up like any others, and print nothing unless a finding is fatal.
    type: bool
    default: false
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
attributes:
  action:
    details: Runs on the controller. Use it with C(run_once).
"""

EXAMPLES = r"""
- name: Plan | Decide
  quorum.kubeadm.site_plan:
    cluster:
      kube_version: "{{ kube_version }}"
      kube_vip: "{{ kube_vip }}"
      kube_pod_cidr: "{{ kube_pod_cidr }}"
      kube_service_cidr: "{{ kube_service_cidr }}"
    members:
      control_plane: [cp1, cp2, cp3]
      worker: [w1]
      lb: [lb1, lb2]
  register: __kube_preflight_plan
  run_once: true
"""

RETURN = r"""
plan:
  description: The plan.
  returned: when no finding is fatal
  type: dict
  contains:
    state:
      description: V(new) for a new cluster, V(existing) if there is one.
      type: str
      returned: always
    seed:
      description: The control plane that others join through.
      type: str
      returned: always
    hosts:
      description: The action for every host of the play (init, join_control_plane, join_worker, keep, lb, etcd or
        unreachable).
      type: dict
      returned: always
    ca_pem:
      description: The cluster's CA certificate, null if it is unknown or does not exist yet.
      type: str
      returned: always
    live:
      description: Control planes whose own API server responds.
      type: list
      elements: str
      returned: always
    vip_live:
      description: Whether an API server responds at the VIP.
      type: bool
      returned: always
    vrid:
      description: The VRRP router ID derived from the VIP.
      type: int
      returned: always
    node_ips:
      description: The address of every host in O(members).
      type: dict
      returned: always
    extra:
      description: Hosts that are nodes, but are in neither C(kube_control_plane) nor C(kube_node).
      type: list
      elements: str
      returned: always
    prepared:
      description: Hosts that have everything that C(site) prepares, with the current inputs.
      type: list
      elements: str
      returned: always
    idle:
      description: Hosts in C(prepared) that are only workers and have already joined. There is nothing to do on them.
      type: list
      elements: str
      returned: always
    joined:
      description: Hosts that join in this run.
      type: list
      elements: str
      returned: always
    resumes:
      description: Control planes whose join was interrupted after etcd had started there, and is continued.
      type: list
      elements: str
      returned: always
    topology:
      description: V(stacked), or V(external) if etcd has dedicated machines.
      type: str
      returned: always
    etcd:
      description: The action for each external etcd machine (bootstrap, join, keep, leave, gone or unreachable).
      type: dict
      returned: always
    etcd_ca_host:
      description: The machine that has etcd's CA, or creates it.
      type: str
      returned: always
    etcd_reader:
      description: A remaining external etcd machine that responds, empty if there is none.
      type: str
      returned: always
    etcd_unfinished:
      description: Etcd members that never started, and learners.
      type: list
      elements: str
      returned: always
    etcd_leave:
      description: Machines to remove from an external etcd, in order. Unhealthy ones come first, the leader comes last.
      type: list
      elements: str
      returned: always
    etcd_lost:
      description: The peer URLs of machines to remove that do not respond.
      type: dict
      returned: always
    etcd_order:
      description: The remaining machines in the order in which they are restarted, the leader last.
      type: list
      elements: str
      returned: always
    etcd_initial:
      description: The peer URLs of the members of a new external etcd. Empty if it already exists.
      type: dict
      returned: always
    etcd_members:
      description: Client URLs of etcd's members, without those that join in this run.
      type: list
      elements: str
      returned: always
    etcd_endpoints:
      description: Client URLs of an external etcd at the end of the run.
      type: list
      elements: str
      returned: always
    etcd_outdated:
      description: Control planes whose API server is configured with other endpoints.
      type: list
      elements: str
      returned: always
    etcd_joining:
      description: Hosts on which an operation of an earlier run is still running, or the join of a member is continued.
      type: list
      elements: str
      returned: always
    etcd_joining_addresses:
      description: The addresses of these hosts, because etcd does not know the name of a member that never started.
      type: list
      elements: str
      returned: always
    etcd_groups:
      description: The groups of each host for the plays on etcd.
      type: dict
      returned: always
inputs:
  description:
    - For every host of the play a digest of everything that its tasks depend on (the roles' variables, the groups, the
      addresses, the collection itself). The modules that configure a host take it in their option C(receipt).
    - Empty for a host that has a secret in these variables.
  returned: when no finding is fatal
  type: dict
findings:
  description: All findings, each with host, check, level (fatal or warning), found and next_step.
  returned: always
  type: list
  elements: dict
"""

from ansible.module_utils.basic import AnsibleModule


def main() -> None:
    """An action plugin of the same name does the work; Ansible never sends this file to a host."""
    module = AnsibleModule(
        argument_spec={
            "cluster": {"type": "dict", "required": True},
            "members": {"type": "dict", "required": True},
            "rules": {"type": "dict", "default": {}},
            "report_only": {"type": "bool", "default": False},
            "adopting": {"type": "bool", "default": False},
            "quiet": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )
    module.fail_json(msg="site_plan runs on the controller only, as an action of a playbook's task")


if __name__ == "__main__":
    main()
