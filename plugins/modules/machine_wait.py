#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait until a machine responds, is healthy, or is off. The action plugin repeats this module while it cannot run."""

from __future__ import annotations

DOCUMENTATION = r"""
module: machine_wait
short_description: (Internal) Wait until a machine responds, is healthy, or is off
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Reconnects as often as needed. Changes nothing.
options:
  state:
    description:
      - V(responding) waits until Ansible can run a module on the machine, and V(stopped) until it cannot connect.
      - V(healthy) waits until the services of O(roles) have run for O(stable_seconds) without a restart. A node must
        be Ready, and a control plane node's components must respond.
    type: str
    required: true
    choices: [responding, healthy, stopped]
  rebooting:
    description: With V(healthy), first wait for the reboot that has been requested.
    type: bool
    default: false
  roles:
    description: The roles of the machine.
    type: list
    elements: str
    default: []
    choices: [control_plane, worker, etcd, load_balancer, monitor]
  node:
    description: Name of the node.
    type: str
    default: ""
  version:
    description: Expected version of the kubelet.
    type: str
    default: ""
  stable_seconds:
    description: How long the machine must stay healthy.
    type: float
    default: 15.0
  timeout:
    description: Seconds to wait in total. It is multiplied by C(kube_timeout_factor).
    type: int
    default: 1200
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Does not wait.
"""

EXAMPLES = r"""
- name: Wait until a rebooted worker is Ready
  quorum.kubeadm.machine_wait:
    state: healthy
    roles: [worker]
    node: w1
    version: 1.36.3
"""

RETURN = r"""
seconds:
  description: How long the wait took.
  returned: success
  type: float
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import THEN_RERUN, NextStep
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.node_health import NodeHealthCheck
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.node_settled import wait_until_settled
from ansible_collections.quorum.kubeadm.plugins.module_utils.power import health, switch
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.record import (
    REQUESTED,
    SHUTDOWN,
    read_boot,
    read_record,
)

SPEC: dict[str, Any] = {
    "state": {"type": "str", "required": True, "choices": ["responding", "healthy", "stopped"]},
    "rebooting": {"type": "bool", "default": False},
    "roles": {"type": "list", "elements": "str", "default": [], "choices": list(health.SERVICES)},
    "node": {"type": "str", "default": ""},
    "version": {"type": "str", "default": ""},
    "stable_seconds": {"type": "float", "default": 15.0},
    "timeout": {"type": "int", "default": 1200},
}


def wait_until_healthy(host: Host, params: dict[str, Any], since: float) -> None:
    roles, node = params["roles"], NodeHealthCheck(params["node"], params["version"], since)
    try:
        wait_until_settled(
            lambda: health.check_machine(host, roles, node),
            params["stable_seconds"],
            params["timeout"],
            lambda: health.failed_logs(host, roles),
        )
    except CommandError as exc:
        raise CommandError(
            "The machine is running but did not become healthy in time, so it stays out of service",
            where=params["node"],
            found=exc.found,
            next_step=NextStep("Fix these problems, ", THEN_RERUN, ". It does not repeat a reboot"),
        ) from exc


def run(host: Host, params: dict[str, Any]) -> dict[str, Any]:
    """The result has `waiting` if the action plugin has to ask again."""
    if params["state"] == "responding":
        return {}
    record = read_record(host)
    same_boot = record.boot == read_boot(host)
    if params["state"] == "stopped" or (params["rebooting"] and same_boot):
        switch.check_accepted(host)
        return {"waiting": "it has not shut down yet"}
    # The Node may still show as Ready from before the machine went down, so only a later report counts.
    was_down = record.stage in (REQUESTED, SHUTDOWN) and not same_boot
    wait_until_healthy(host, params, record.time if was_down else 0.0)
    return {}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        module.exit_json(changed=False, **({} if module.check_mode else run(Host(), module.params)))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
