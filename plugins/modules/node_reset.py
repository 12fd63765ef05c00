#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reset a host: remove everything that quorum.kubeadm, kubeadm and Kubernetes have put on it."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_reset
short_description: (Internal) Reset a host that was a node, an etcd member or a load balancer
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Stops the services that this collection installed, and removes the files of this collection, kubeadm, the kubelet,
    kube-proxy and the pod network. Packages, binaries and images are kept. Swap stays off, and kernel settings remain
    until the next boot.
  - Removes the timers, services, accounts and credentials for backups and monitoring, and the package repository
    credentials. Backups, volumes and Ceph disks are never deleted; RV(sensitive) lists them.
  - Checks the host again afterwards, and fails if anything that should have been removed remains.
  - Removes only exact names. Pre-existing files and files of other software are kept and listed in RV(left_alone).
  - Does not remove the node from the cluster or the member from etcd, and refuses to reset a host that is still in its
    cluster. Use M(quorum.kubeadm.kube_drain) and M(quorum.kubeadm.etcd_member) first.
  - An interrupted reset is completed by the next run. On a fresh or wiped host, nothing is changed.
options:
  name:
    description: Name of the host in the inventory. Its node and its etcd member have the same name.
    type: str
    required: true
  confirm:
    description: Repeat the host's name to confirm the reset.
    type: str
    required: true
  force:
    description:
      - Reset the host even if it is still a node of a running cluster or a member of a running etcd cluster.
      - Use this only to reset a whole cluster.
    type: bool
    default: false
  leaving:
    description:
      - Proceed even though the Node object still exists. It can only be deleted after the kubelet has stopped, because
        the kubelet would recreate its Lease. Drain the node and remove its etcd member first.
    type: bool
    default: false
  delete_data:
    description:
      - Delete etcd's data, including data that earlier resets and removals have kept. By default the data is renamed
        to C(/var/lib/etcd-removed-TIME), or to C(/var/lib/etcd/member-removed-TIME) if C(/var/lib/etcd) is a mount
        point.
    type: bool
    default: false
  monitor_only:
    description: Remove only the monitoring services, from a monitor that has no other role in the cluster.
    type: bool
    default: false
  vip:
    description: The cluster's VIP. By default it is read from the keepalived configuration.
    type: str
    default: ""
  cni_files:
    description:
      - Additional file names in C(/etc/cni/net.d) to remove. The flannel, Calico and Cilium files are always removed.
    type: list
    elements: str
    default: []
  etcd_endpoints:
    description: Client URLs of other etcd members, in addition to those that are configured on this host.
    type: list
    elements: str
    default: []
  api_endpoints:
    description: URLs of API servers, in addition to the one that the kubelet uses.
    type: list
    elements: str
    default: []
  ports:
    description: Ports that must be free after the reset.
    type: list
    elements: int
    default: [6443, 10250, 2379, 2380]
  grace_seconds:
    description: Seconds that pods are given to stop gracefully.
    type: float
    default: 10.0
  timeout:
    description: Timeout in seconds for each step, and for waiting on another operation on this host.
    type: float
    default: 120.0
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Runs all checks and returns the steps without executing them.
"""

EXAMPLES = r"""
- name: Reset | Remove the cluster from the host
  quorum.kubeadm.node_reset:
    name: "{{ inventory_hostname }}"
    confirm: "{{ reset_host }}"
"""

RETURN = r"""
steps:
  description: What was done. Empty on a fresh or wiped host.
  returned: success, and when something is left
  type: list
  elements: str
leftovers:
  description: Items that should have been removed but remain. Empty in check mode.
  returned: success, and when something is left
  type: list
  elements: str
left_alone:
  description: Items that were kept intentionally, each with the reason.
  returned: success, and when something is left
  type: list
  elements: str
sensitive:
  description: The backups, etcd data, volumes and credentials that remain, each with its path and what it contains.
  returned: success, and when something is left
  type: list
  elements: str
etcd_data:
  description: Directories with etcd data that this run and earlier ones have kept.
  returned: success, and when something is left
  type: list
  elements: str
"""

from collections.abc import Mapping
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import OR, NextStep, Rerun
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import operation
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset.operation import reset
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset.owned import PORTS


def run(params: Mapping[str, Any], *, check: bool) -> dict[str, Any]:
    if check:
        return reset(Host(), params, check_mode=True)
    with operation(params["timeout"]):
        return reset(Host(), params, check_mode=False)


def failure(name: str, result: Mapping[str, Any]) -> dict[str, Any]:
    """The error, with the result that shows what was done."""
    error = CommandError(
        "The host was reset, but some things are left on it",
        where=name,
        found="; ".join(result["leftovers"]),
        next_step=NextStep(Rerun(), OR, ". If they are still there, remove them manually or reboot the machine"),
    )
    return {**result, **error.result()}


def main() -> None:
    strings: dict[str, Any] = {"type": "list", "elements": "str", "default": []}
    module = AnsibleModule(
        argument_spec={
            "name": {"type": "str", "required": True},
            "confirm": {"type": "str", "required": True},
            "force": {"type": "bool", "default": False},
            "leaving": {"type": "bool", "default": False},
            "delete_data": {"type": "bool", "default": False},
            "monitor_only": {"type": "bool", "default": False},
            "vip": {"type": "str", "default": ""},
            "cni_files": strings,
            "etcd_endpoints": strings,
            "api_endpoints": strings,
            "ports": {"type": "list", "elements": "int", "default": list(PORTS)},
            "grace_seconds": {"type": "float", "default": 10.0},
            "timeout": {"type": "float", "default": 120.0},
        },
        supports_check_mode=True,
    )
    try:
        result = run(module.params, check=module.check_mode)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    if result["leftovers"]:
        module.fail_json(**failure(module.params["name"], result))
    module.exit_json(**result)


if __name__ == "__main__":
    main()
