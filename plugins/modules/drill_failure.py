#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject a drill's failure on a host, and roll it back."""

from __future__ import annotations

DOCUMENTATION = r"""
module: drill_failure
short_description: (Internal) Inject a drill's failure on a host, and roll it back
version_added: 0.2.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Before stopping anything, installs and tests a rollback program that runs on a timer and at the next boot. If the
    test fails, nothing is stopped. The program does not need the Ansible host and removes itself when it is done.
  - Does not check that the drill is safe. The C(drill) playbook uses the step C(drill_plan) for that.
options:
  state:
    description:
      - V(started) injects the failure. V(ended) rolls it back now, and does nothing if no drill is in progress.
      - V(queried) returns the host's unfinished operations and failover settings.
    type: str
    choices: [queried, started, ended]
    required: true
  drill:
    description: The drill to run. Required for V(started).
    type: str
    choices: [api_server, control_plane, load_balancer, worker_drained, worker_lost, ingress, partition]
  node:
    description: Name of the host. Required for V(started).
    type: str
  seconds:
    description: Seconds after which the host rolls back on its own.
    type: int
    default: 70
  endpoints:
    description: API server URLs, used to uncordon the node after V(worker_drained).
    type: list
    elements: str
    default: []
  peers:
    description: The IP addresses that V(partition) cuts the host off from.
    type: list
    elements: str
    default: []
  ssh_ports:
    description: The TCP ports that V(partition) leaves open.
    type: list
    elements: int
    default: []
  program:
    description:
      - The base64-encoded rollback program, built by the P(quorum.kubeadm.host_program#lookup) lookup from
        C(drills.end_main). Required for V(started).
    type: str
  timeout:
    description: How long to wait for the rollback, in seconds.
    type: int
    default: 120
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Stop a control plane node for a minute
  quorum.kubeadm.drill_failure:
    state: started
    drill: control_plane
    node: "{{ inventory_hostname }}"
    program: "{{ lookup('quorum.kubeadm.host_program', 'drills.end_main') }}"

- name: Start it again
  quorum.kubeadm.drill_failure:
    state: ended
"""

RETURN = r"""
steps:
  description: What was done, or would be done.
  returned: O(state=started) and O(state=ended)
  type: list
  elements: str
machine:
  description:
    - C(running) is the drill in progress. C(operation) and C(stopped_pods) describe what an interrupted playbook left
      behind. C(settings) holds the failover settings of HAProxy, keepalived and etcd.
    - With O(drill=partition), C(network) has C(ssh_client), C(ssh_port) and C(nft_problem).
  returned: O(state=queried)
  type: dict
"""

import base64
import time
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Shell
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.catalog import DRILLS, PARTITION
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.failure import DrillRunner
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.host import (
    DrillHost,
    read_machine,
    read_partition_support,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.partition_rules import Partition
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.rollback import SERVICE, STATE, ArmedDrill
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import operation
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pod_host import StaticPodHost

LOCK_SECONDS = 10.0
POLL_SECONDS = 0.2
LOG_LINES = 10


def start(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    armed = ArmedDrill(params["drill"], params["node"], params["seconds"], tuple(params["endpoints"]))
    partition = Partition(tuple(params["peers"]), tuple(params["ssh_ports"])) if armed.drill.partitioned else None
    if not check_mode:
        with operation(LOCK_SECONDS):
            DrillRunner(DrillHost()).start(armed, base64.b64decode(params["program"]), partition)
    steps = [f"end the drill on {armed.node} after {armed.seconds} s and at boot", armed.drill.failure]
    return {"changed": True, "steps": steps}


def end(host: Host, timeout: float, *, check_mode: bool) -> dict[str, Any]:
    """Roll back by starting the systemd service, so that two processes never do it at once."""
    if not host.exists(STATE):
        return {"changed": False, "steps": []}
    deadline = time.monotonic() + timeout
    if not check_mode:
        host.run(["systemctl", "start", SERVICE], timeout)
        if polling.wait(lambda: host.exists(STATE), deadline - time.monotonic(), POLL_SECONDS):
            raise CommandError(
                f"The drill has not ended after {timeout:g} s; the host keeps retrying",
                where=SERVICE,
                found=host.journal(SERVICE, LOG_LINES),
                next_step=NextStep("Follow it on the machine with ", Shell(f"journalctl -fu {SERVICE}")),
            )

    return {"changed": True, "steps": ["end the drill"]}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": ["queried", "started", "ended"], "required": True},
            "drill": {"type": "str", "choices": list(DRILLS)},
            "node": {"type": "str"},
            "seconds": {"type": "int", "default": 70},
            "endpoints": {"type": "list", "elements": "str", "default": []},
            "peers": {"type": "list", "elements": "str", "default": []},
            "ssh_ports": {"type": "list", "elements": "int", "default": []},
            "program": {"type": "str"},
            "timeout": {"type": "int", "default": 120},
        },
        required_if=[("state", "started", ["drill", "node", "program"])],
        supports_check_mode=True,
    )
    params, check_mode = module.params, module.check_mode
    try:
        if params["state"] == "started":
            module.exit_json(**start(params, check_mode=check_mode))
        if params["state"] == "ended":
            module.exit_json(**end(Host(), params["timeout"], check_mode=check_mode))
        machine = read_machine(Host(), StaticPodHost())
        if params["drill"] == PARTITION:
            machine["network"] = read_partition_support(Host())
        module.exit_json(changed=False, machine=machine)
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
