#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin move_plan."""

from __future__ import annotations

DOCUMENTATION = r"""
module: move_plan
short_description: (Internal) Plan the move of a node to a new address
version_added: 0.1.0
description:
  - Checks whether a node can be moved to the address that the inventory has for it, and prints the findings and the
    steps. Fails if a finding is fatal. Changes nothing.
  - Reads the results of M(quorum.kubeadm.node_info), M(quorum.kubeadm.move_host) and M(quorum.kubeadm.etcd_info) that
    the C(move_node) playbook has registered.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  node:
    description: Exact inventory name of the node.
    type: str
    required: true
  cluster:
    description: The C(layout) result of M(quorum.kubeadm.cluster_layout).
    type: dict
    required: true
  preflight:
    description: The result of M(quorum.kubeadm.site_plan). Findings that the move does not resolve are reported.
    type: dict
    required: true
  api:
    description: The result of M(quorum.kubeadm.cluster_info). A failed result means that the API is down.
    type: dict
    required: true
  vip:
    description: The value of C(kube_vip).
    type: str
    default: ""
  drains:
    description: The pods that cannot be evicted, from M(quorum.kubeadm.kube_drain).
    type: list
    elements: dict
    default: []
  policy:
    description: The drain policy.
    type: str
    default: fail
  allow_downtime:
    description: Accept API downtime on a cluster with one control plane, or two with stacked etcd.
    type: bool
    default: false
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
"""

EXAMPLES = r"""
- name: Plan the move
  quorum.kubeadm.move_plan:
    node: w1
    cluster: "{{ cluster.layout }}"
    preflight: "{{ site_plan }}"
    api: "{{ cluster_info }}"
  run_once: true
"""

RETURN = r"""
findings:
  description: Problems and warnings, each with C(host), C(check), C(level), C(found) and C(next_step).
  returned: always
  type: list
  elements: dict
plan:
  description: The C(old) and C(new) addresses, and the steps that the move needs.
  returned: success
  type: dict
members:
  description: The C(name), C(groups) and firewall C(openings) of each host. Empty in check mode, or if nothing moves.
  returned: success
  type: list
  elements: dict
"""
