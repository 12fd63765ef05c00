#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run one step of a reboot, a shutdown or a repair on a machine."""

from __future__ import annotations

DOCUMENTATION = r"""
module: machine_step
short_description: (Internal) Run one step of a reboot, a shutdown or a repair on a machine
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Does not drain the machine or check etcd's quorum. The playbooks do that first.
options:
  step:
    description:
      - V(record) stores O(stage) on the machine, so that the next run can resume. V(forget) deletes the record.
        V(abort) records that a failed run has returned the machine to service.
      - V(check_peers) fails unless one of O(peers) could serve the VIP. V(release_vip) also stops keepalived and waits
        until O(vip_url) accepts connections again. V(start_keepalived) undoes that. With O(vip_url), it does so only
        if the VIP accepts no connection. V(await_vip) gives keepalived time to claim the VIP, and does not fail.
      - V(upgrade_packages) upgrades the OS packages, except those of Kubernetes and the container runtime.
      - V(reboot) and V(power_off) return just before the machine goes down. V(reboot) does nothing if the record shows
        that it has happened.
      - V(repair) carries out O(repairs).
      - V(restore_files) writes O(files) as a playbook or kubeadm did, and V(copy_files) gives them O(secrets_b64). Both
        keep the previous content, and restart what reads the files.
    type: str
    required: true
    choices:
      [record, abort, forget, check_peers, release_vip, start_keepalived, await_vip, upgrade_packages, reboot,
       power_off, repair, restore_files, copy_files]
  stage:
    description: The stage to record.
    type: str
    choices: [queued, started, done, shutdown]
  selection:
    description: Identifies the machines that the run has selected.
    type: str
    default: ""
  tasks:
    description: Identifies the task files that the run includes while the machine is out of service.
    type: str
    default: ""
  kind:
    description: V(maintain) for a run that does not reboot.
    type: str
    default: ""
  peers:
    description: RV(quorum.kubeadm.machine_info#module:machine) of the other load balancers.
    type: list
    elements: dict
    default: []
  vip_url:
    description: The URL of the API at the VIP.
    type: str
  only_if_needed:
    description: Reboot only if installed updates are waiting for it.
    type: bool
    default: false
  repairs:
    description: The light repairs, each with an C(action) and a C(target).
    type: list
    elements: dict
    default: []
  files:
    description: The paths of the files to restore or copy.
    type: list
    elements: str
    default: []
  secrets_b64:
    description: The content of each of O(files), in base64. It is never shown.
    type: list
    elements: str
    default: []
  config:
    description: On a control plane node, kubeadm's configuration from the inventory, without secrets.
    type: list
    elements: dict
    default: []
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Upgrade the OS packages of a drained node
  quorum.kubeadm.machine_step:
    step: upgrade_packages
"""

RETURN = r"""
packages:
  description: The packages that were installed.
  returned: O(step=upgrade_packages)
  type: list
  elements: str
left_stopped:
  description: Whether keepalived stays stopped, because another load balancer serves the VIP.
  returned: O(step=start_keepalived)
  type: bool
intact:
  description: Whether the failure has left the machine as it was, or at least with no half-installed package.
  returned: some failures of V(upgrade_packages), V(reboot) and V(power_off)
  type: bool
"""

import base64
import socket
import time
from typing import Any
from urllib.parse import urlsplit

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.light_repair import LightRepair
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import LOCK, operation
from ansible_collections.quorum.kubeadm.plugins.module_utils.power import record, switch, vip_handover
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.errors import IntactError
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.os_packages import (
    UPGRADE_SECONDS,
    is_consistent,
    upgrade_packages,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.repair.actions import carry_out
from ansible_collections.quorum.kubeadm.plugins.module_utils.repair.files import copy_files, restore_files

CONNECT_SECONDS = 0.5
# keepalived needs several good checks of HAProxy, and then waits for the advertisements of another master.
CLAIM_SECONDS = 20.0


def accepts_connections(url: str) -> bool:
    parts = urlsplit(url)
    try:
        socket.create_connection((parts.hostname, parts.port or 443), timeout=CONNECT_SECONDS).close()
    except OSError:
        return False
    return True


def store(host: Host, params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    current, boot = record.read_record(host), record.read_boot(host)
    # The reboot of an interrupted run may have happened since the plan was made, and must not be repeated.
    if params["stage"] == record.STARTED and current.stage == record.REQUESTED and current.covers(params["tasks"]):
        return {"changed": False}
    if not check_mode:
        run = params["selection"], params["tasks"], params["kind"]
        record.write_record(host, record.PowerRecord(params["stage"], boot, time.time(), *run))
    return {"changed": True}


def abort(host: Host, _params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    current = record.read_record(host)
    desired = current.aborted(record.read_boot(host))
    if not check_mode and desired != current:
        record.write_record(host, desired)
    return {"changed": desired != current}


def forget(host: Host, _params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    exists = host.exists(record.PATH)
    if not check_mode:
        record.delete_record(host)
    return {"changed": exists}


def check_peers(_host: Host, params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:  # noqa: ARG001 - as in STEPS
    vip_handover.check_peers(params["peers"])
    return {"changed": False}


def release_vip(host: Host, params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    vip_handover.check_peers(params["peers"])
    url = params["vip_url"]
    return {
        "changed": vip_handover.release_vip(host, lambda: accepts_connections(url), time.sleep, check_mode=check_mode)
    }


def start_keepalived(host: Host, params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    is_needed = not (params["vip_url"] and accepts_connections(params["vip_url"]))
    was_stopped = vip_handover.start_keepalived(host, check_mode=check_mode or not is_needed)
    return {"changed": was_stopped and is_needed, "left_stopped": was_stopped and not is_needed}


def await_vip(_host: Host, params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    polling.wait(lambda: not accepts_connections(params["vip_url"]), 0 if check_mode else CLAIM_SECONDS)
    return {"changed": False}


def upgrade(host: Host, _params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    try:
        packages = upgrade_packages(host, check_mode=check_mode)
    except KubeadmError as exc:
        if is_consistent(host):
            raise IntactError.of(exc) from exc
        raise
    return {"changed": bool(packages), "packages": packages}


def reboot(host: Host, params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    return {"changed": switch.reboot(host, only_if_needed=params["only_if_needed"], check_mode=check_mode)}


def power_off(host: Host, _params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    if not check_mode:
        switch.schedule(host, "poweroff")
    return {"changed": True}


def repair(host: Host, params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    for entry in () if check_mode else params["repairs"]:
        carry_out(host, LightRepair(**entry))
    return {"changed": bool(params["repairs"])}


def restore(host: Host, params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    if not check_mode:
        restore_files(host, params["files"], params["config"])
    return {"changed": True}


def copy(host: Host, params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    if not check_mode:
        copy_files(host, dict(zip(params["files"], map(base64.b64decode, params["secrets_b64"]))))
    return {"changed": True}


STEPS = {
    "record": store,
    "abort": abort,
    "forget": forget,
    "check_peers": check_peers,
    "release_vip": release_vip,
    "start_keepalived": start_keepalived,
    "await_vip": await_vip,
    "upgrade_packages": upgrade,
    "reboot": reboot,
    "power_off": power_off,
    "repair": repair,
    "restore_files": restore,
    "copy_files": copy,
}
SPEC: dict[str, Any] = {
    "step": {"type": "str", "required": True, "choices": list(STEPS)},
    "stage": {"type": "str", "choices": [record.QUEUED, record.STARTED, record.DONE, record.SHUTDOWN]},
    "selection": {"type": "str", "default": ""},
    "tasks": {"type": "str", "default": ""},
    "kind": {"type": "str", "default": ""},
    "peers": {"type": "list", "elements": "dict", "default": []},
    "vip_url": {"type": "str"},
    "only_if_needed": {"type": "bool", "default": False},
    "files": {"type": "list", "elements": "str", "default": []},
    "secrets_b64": {"type": "list", "elements": "str", "default": [], "no_log": True},
    "config": {"type": "list", "elements": "dict", "default": []},
    "repairs": {"type": "list", "elements": "dict", "default": []},
}


def run(host: Host, params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    step = STEPS[params["step"]]
    if check_mode:
        return step(host, params, check_mode=True)
    # A package upgrade outlives a killed run, and no later step may interrupt it.
    with operation(UPGRADE_SECONDS, host.real(LOCK)):
        return step(host, params, check_mode=False)


def main() -> None:
    required = [("step", "record", ["stage"]), *(("step", step, ["vip_url"]) for step in ("release_vip", "await_vip"))]
    module = AnsibleModule(argument_spec=SPEC, required_if=required, supports_check_mode=True)
    try:
        module.exit_json(**run(Host(), module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
