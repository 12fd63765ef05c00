# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the options of init before it connects to any machine.

Options:
    directory: The inventory directory to write.
    network: The network of the nodes' addresses, or "".
    control_planes: The machines that the user has selected as control planes.
    add: The machines to add to the inventory of the run.

Results:
    logins: For each host that was typed as user@host, its `name` and its connection variables.
    vip: The address to look for in the machines' network segment, or "".
    ports: The ports that HAProxy may need.
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.scope import PLANES
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.addresses import Network
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Playbook, Rerun
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer import local_proxy
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.role_inputs import COLOCATED_API_PORT
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.files import require_unused
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.given import parse_vip, split_login
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.machines import GROUPS

SPEC: dict[str, Any] = {
    "directory": {"type": "path", "required": True},
    "network": {"type": "str", "default": ""},
    "control_planes": {"type": "raw", "default": ""},
    "add": {"type": "raw", "default": ""},
}


def wanted_network(text: str) -> Network | None:
    try:
        return ipaddress.ip_network(text.strip(), strict=False) if text else None
    except ValueError as exc:
        step = NextStep("Name one network, such as 192.0.2.0/24: ", Rerun(init_network="CIDR"))
        raise InputError("This is not a network", where="init_network", found=text[:80], next_step=step) from exc


def require_new(added: Sequence[str], groups: Mapping[str, Sequence[str]]) -> None:
    if not groups.get(PLANES):
        step = "Name the directory that init has written, as in -i cluster"
        raise InputError("init_add needs the inventory of a cluster", found=f"no host in {PLANES}", next_step=step)
    if known := [host for host in added if any(host in groups.get(group, ()) for group in GROUPS)]:
        step = NextStep("To join it, run ", Playbook("add_nodes", nodes=known))
        raise InputError("The machine is already in the inventory", where="init_add", found=known[0], next_step=step)


def require_distinct(typed: Sequence[str]) -> None:
    """Ansible keeps only the first of several entries that differ in nothing but their port."""
    first: dict[str, str] = {}
    for entry in (entry.strip() for entry in typed if "@" not in entry):
        address = re.sub(r"^(\[.*\]|[^:]*):\d+$", r"\1", entry)
        if first.setdefault(address, entry) != entry:
            step = f"Put the login user before each of them, as in ubuntu@{entry}"
            raise InputError(
                "Ansible takes these machines for one", found=f"{first[address]} and {entry}", next_step=step
            )


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        if added := as_names(options["add"]):
            require_new(added, task_vars["groups"])
        else:
            require_unused(options["directory"])
        require_distinct(
            added or [host for source in task_vars.get("ansible_inventory_sources", ()) for host in source.split(",")]
        )
        wanted_network(options["network"])
        hosts, hostvars = [str(host) for host in task_vars["ansible_play_hosts_all"]], task_vars["hostvars"]
        own = hostvars[task_vars["inventory_hostname"]]
        vip = parse_vip(plain(own.get("kube_vip")))
        return {
            "logins": [
                {"name": host, **login}
                for host in hosts
                if (login := split_login(host)) and "ansible_host" not in hostvars[host]
            ],
            "vip": "" if isinstance(vip, str) else str(vip),
            "ports": [COLOCATED_API_PORT, plain(own.get("kube_local_proxy_port", local_proxy.PORT))],
        }
