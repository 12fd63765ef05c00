#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of the action plugin upgrade_plan."""

from __future__ import annotations

DOCUMENTATION = r"""
module: upgrade_plan
short_description: (Internal) Plan the upgrade of a cluster
version_added: 0.1.0
description:
  - Prints all findings in one table, then the steps with the versions before and after, and the capacity that remains
    available during each step.
  - Fails if a finding is fatal. Changes nothing on any host.
  - Detects completed work from the running versions, so that an interrupted upgrade can resume.
  - Reads the results that hosts have registered as O(node_register) and O(balancer_register).
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  version:
    description: The new Kubernetes version, without C(v).
    type: str
    required: true
  control_planes:
    description: Names of the control planes.
    type: list
    elements: str
    required: true
  workers:
    description: Names of the workers.
    type: list
    elements: str
    default: []
  balancers:
    description: Names of the load balancers.
    type: list
    elements: str
    default: []
  addresses:
    description: URL of each control plane's API server by name, as in the result of M(quorum.kubeadm.cluster_info).
    type: dict
    required: true
  cluster:
    description: The result of M(quorum.kubeadm.cluster_info) with O(quorum.kubeadm.cluster_info#module:upgrade).
    type: dict
    default: {}
  etcd:
    description: The result of M(quorum.kubeadm.etcd_info).
    type: dict
    default: {}
  drains:
    description: RV(quorum.kubeadm.kube_drain#module:blocked) for the nodes.
    type: list
    elements: dict
    default: []
  external_etcd:
    description: Set to true if etcd runs on its own machines. This upgrade does not change them.
    type: bool
    default: false
  etcd_tag:
    description: Tag of the etcd image. Defaults to the tag that is pinned for O(version).
    type: str
    default: ""
  policy:
    description: The drain policy. With V(fail), a pod that cannot be evicted now is a fatal finding.
    type: str
    choices: [fail, wait, force]
    default: fail
  last:
    description: The last node to upgrade in this run. Empty for all nodes.
    type: str
    default: ""
  allow_downtime:
    description: Allow the API to be unavailable during the upgrade of one control plane, or two with stacked etcd.
    type: bool
    default: false
  allow_deprecated:
    description: Upgrade even if clients still use APIs that the new version has removed.
    type: bool
    default: false
  addons:
    description: The result of M(quorum.kubeadm.addon_gate) with V(checked).
    type: dict
    default: {}
  allow_unsupported_addons:
    description: Upgrade even if an installed add-on does not support the new version.
    type: bool
    default: false
  settings_only:
    description: Only apply changed settings. All nodes must run O(version) already.
    type: bool
    default: false
  runtime_only:
    description: With O(settings_only), the nodes are restarted to upgrade containerd.
    type: bool
    default: false
  containerd:
    description: With O(runtime_only), the version to install. If empty, the one that is pinned for O(version).
    type: str
    default: ""
  restart:
    description: With O(settings_only), the nodes to restart.
    type: list
    elements: str
    default: []
  etcd_hosts:
    description: Names of the etcd hosts. One of them, preferably a follower, takes a snapshot.
    type: list
    elements: str
    default: []
  image_repository:
    description: Repository of the images, as in kubeadm's configuration.
    type: str
    default: registry.k8s.io
  ignored_checks:
    description: The kubeadm preflight checks to ignore, as in C(kube_ignore_preflight_errors).
    type: list
    elements: str
    default: []
  node_register:
    description: Variable with the registered result of M(quorum.kubeadm.node_info) on each host.
    type: str
    default: __kube_preflight_node
  balancer_register:
    description: Variable with the registered result of M(quorum.kubeadm.lb_backend) on each load balancer.
    type: str
    default: __kube_lb_seen
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
"""

EXAMPLES = r"""
- name: Plan | Decide
  quorum.kubeadm.upgrade_plan:
    version: 1.36.3
    control_planes: [cp1, cp2, cp3]
    workers: [w1]
    addresses: {cp1: "https://192.0.2.11:6443"}
    cluster: "{{ cluster_result }}"
    etcd: "{{ etcd_result }}"
  register: upgrade
  run_once: true
"""

RETURN = r"""
plan:
  description:
    - C(control_planes), C(workers) and C(finishing), names in upgrade order; C(done), C(later), C(first),
      C(todo).
    - C(steps) (node, does, before, after, left), C(running), C(target), C(before) (versions by node).
    - C(members), the nodes with the groups of their plays, and C(helpers), the same for the hosts that take the
      snapshot and upgrade the add-ons.
    - C(has_work) (formerly C(works)), whether there is anything to do. C(addons), the outdated add-ons.
      C(old_images), the images that each node role no longer needs.
    - C(serial), the sizes of the workers' batches. C(operation), one of V(upgrade), V(restart) and V(containerd).
    - C(containerd_target), the version that V(containerd) installs.
    - C(updates), the objects that kubeadm will update, for a dry run with M(quorum.kubeadm.kube_apply).
  returned: when the cluster could be read
  type: dict
members:
  description: The hosts in upgrade order, each with its C(name), C(groups) and C(inputs). Empty in check mode.
  returned: when the cluster could be read
  type: list
  elements: dict
findings:
  description: All findings, each with host, check, level (fatal or warning), found and next_step.
  returned: when the cluster could be read
  type: list
  elements: dict
"""

from ansible.module_utils.basic import AnsibleModule


def main() -> None:
    """An action plugin of the same name does the work; Ansible never sends this file to a host."""
    module = AnsibleModule(
        argument_spec={
            "version": {"type": "str", "required": True},
            "control_planes": {"type": "list", "elements": "str", "required": True},
            "workers": {"type": "list", "elements": "str", "default": []},
            "balancers": {"type": "list", "elements": "str", "default": []},
            "addresses": {"type": "dict", "required": True},
            "cluster": {"type": "dict", "default": {}},
            "etcd": {"type": "dict", "default": {}},
            "drains": {"type": "list", "elements": "dict", "default": []},
            "external_etcd": {"type": "bool", "default": False},
            "etcd_tag": {"type": "str", "default": ""},
            "policy": {"type": "str", "choices": ["fail", "wait", "force"], "default": "fail"},
            "last": {"type": "str", "default": ""},
            "allow_downtime": {"type": "bool", "default": False},
            "allow_deprecated": {"type": "bool", "default": False},
            "addons": {"type": "dict", "default": {}},
            "allow_unsupported_addons": {"type": "bool", "default": False},
            "settings_only": {"type": "bool", "default": False},
            "runtime_only": {"type": "bool", "default": False},
            "containerd": {"type": "str", "default": ""},
            "restart": {"type": "list", "elements": "str", "default": []},
            "etcd_hosts": {"type": "list", "elements": "str", "default": []},
            "image_repository": {"type": "str", "default": "registry.k8s.io"},
            "ignored_checks": {"type": "list", "elements": "str", "default": []},
            "node_register": {"type": "str", "default": "__kube_preflight_node"},
            "balancer_register": {"type": "str", "default": "__kube_lb_seen"},
        },
        supports_check_mode=True,
    )
    module.fail_json(msg="upgrade_plan runs on the controller only, as an action of a playbook's task")


if __name__ == "__main__":
    main()
