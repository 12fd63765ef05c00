#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read what reboot, shutdown and startup need to know about a machine."""

from __future__ import annotations

DOCUMENTATION = r"""
module: machine_info
short_description: (Internal) Read a machine's services, pending updates and progress through a reboot
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Changes nothing, except that O(updates) refreshes the package index.
options:
  roles:
    description: The roles of the machine.
    type: list
    elements: str
    required: true
    choices: [control_plane, worker, etcd, load_balancer, monitor]
  reboot_reasons:
    description: Also find out whether installed updates are waiting for a reboot.
    type: bool
    default: false
  updates:
    description: Also list the OS packages that an upgrade would install.
    type: bool
    default: false
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Lists the updates without refreshing the package index.
"""

EXAMPLES = r"""
- name: Find out whether a worker needs a reboot
  quorum.kubeadm.machine_info:
    roles: [worker]
    reboot_reasons: true
"""

RETURN = r"""
machine:
  description:
    - C(boot), which changes with every boot, and C(record), the progress of an unfinished reboot or shutdown.
    - C(services) by name (C(active), C(starts_at_boot)), and C(backends_up) on a load balancer.
    - With O(reboot_reasons), C(reboot_reasons) and C(reboot_check_problem).
    - With O(updates), either C(updates) or C(updates_error).
  returned: success
  type: dict
"""

from dataclasses import asdict
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils import fast_imports  # noqa: F401 - side effect  # pylint: disable=unused-import
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.machine_roles import LOAD_BALANCER
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.systemd import ENABLED
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.in_service import servers_in_service
from ansible_collections.quorum.kubeadm.plugins.module_utils.power import health
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.os_packages import list_updates, package_manager
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.reboot_needed import reboot_reasons
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.record import read_boot, read_record

SPEC: dict[str, Any] = {
    "roles": {"type": "list", "elements": "str", "required": True, "choices": list(health.SERVICES)},
    "reboot_reasons": {"type": "bool", "default": False},
    "updates": {"type": "bool", "default": False},
}


def read_machine(host: Host, params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    units = health.read_services(host, params["roles"])
    machine: dict[str, Any] = {
        "boot": read_boot(host),
        "record": asdict(read_record(host)),
        "services": {
            name: {"active": "active" if unit.is_running else unit.active, "starts_at_boot": unit.enabled in ENABLED}
            for name, unit in units.items()
        },
        "backends_up": servers_in_service() if LOAD_BALANCER in params["roles"] else 0,
    }
    if params["reboot_reasons"]:
        machine["reboot_reasons"], machine["reboot_check_problem"] = reboot_reasons(host, package_manager(host))
    if params["updates"]:
        try:
            machine["updates"] = list_updates(host, refresh=not check_mode)
        except KubeadmError as exc:
            machine["updates_error"] = exc.result()["error"]
    return machine


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        module.exit_json(changed=False, machine=read_machine(Host(), module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
