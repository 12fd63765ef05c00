#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin encryption_plan."""

from __future__ import annotations

DOCUMENTATION = r"""
module: encryption_plan
short_description: (Internal) Plan the rotation of the key that encrypts Secrets in etcd
version_added: 0.1.0
description:
  - Reads the results of M(quorum.kubeadm.encryption_key) with V(state=queried) from all O(hosts), by the name in
    O(register).
  - With O(stage=begin) it prints the keys of all control planes and the steps of a new rotation, or the remaining steps
    of an interrupted one. The other stages fail when their step is not safe.
  - Every API server must be able to read what any other one writes, at all times. It fails if a control plane does
    not respond, if the configurations differ in more than their keys, or if two keys share a name.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  operation:
    description:
      - V(enable) plans how a cluster starts to encrypt, from the results of M(quorum.kubeadm.encryption_enable). Its
        plan has the C(donor) of the key, and the hosts that can be C(checked) for a safe restart up front.
    type: str
    choices: [rotate, enable]
    default: rotate
  stage:
    description:
      - The next step. Before V(promote) all API servers must read O(new). Before V(rewrite) all of them must encrypt
        with it. Before V(drop) no value in etcd may need another key. V(finish) is the last stage of
        O(operation=enable), and requires that no Secret in etcd is plaintext.
    type: str
    choices: [begin, promote, rewrite, drop, finish]
    required: true
  hosts:
    description: Names of all control planes in the inventory.
    type: list
    elements: str
    required: true
  nodes:
    description: Names of all control planes in the cluster. One that is not among O(hosts) is refused.
    type: list
    elements: str
    default: []
  cluster:
    description: RV(quorum.kubeadm.cluster_info#module:cluster), used if O(nodes) is empty.
    type: dict
    default: {}
  new:
    description: Name of the new key, from the RV(plan) of O(stage=begin).
    type: str
    default: ""
  stored:
    description: RV(quorum.kubeadm.encryption_stored#module:counts), for O(stage=drop).
    type: dict
    default: {}
  names:
    description: RV(quorum.kubeadm.encryption_stored#module:names), for O(stage=drop).
    type: dict
    default: {}
  register:
    description: Name of the variable in which every host registered its keys.
    type: str
    default: __encryption_seen
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
"""

EXAMPLES = r"""
- name: Plan | Plan the rotation
  quorum.kubeadm.encryption_plan:
    stage: begin
    hosts: [cp1, cp2, cp3]
  register: decided
  run_once: true
"""

RETURN = r"""
members:
  description: The hosts of each play in order, each with its C(name) and C(group). Empty in check mode.
  returned: with O(stage=begin)
  type: list
  elements: dict
interrupted:
  description: Whether an interrupted run had left an API server stopped.
  returned: with O(stage=begin)
  type: bool
plan:
  description:
    - Only with O(stage=begin). C(new) is the name of the new key, C(makes) whether it has to be created, and C(old) the
      names of the other keys.
    - C(add), C(promote) and C(drop) are the hosts of each stage, in order. C(keys) are the names of each host's keys
      after C(add), and C(promoted) those after C(promote). C(donor) is the host that has all keys.
    - C(groups) are the inventory groups for the plays of the three stages. Empty in check mode.
  returned: success
  type: dict
"""
