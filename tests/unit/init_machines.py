"""Machines as init reads them, and the inventory that it writes for them as Ansible reads it."""

from __future__ import annotations

import ipaddress
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.login import Login
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.machines import InspectedMachine
from tests.unit.preflight_world import blank_node


def machine(
    number: int,
    *interfaces: str,
    typed: str = "",
    ssh: str = "",
    routes: Sequence[str] = (),
    groups: Sequence[str] = (),
    variables: dict[str, Any] | None = None,
    **facts: Any,
) -> InspectedMachine:
    """A fresh machine with a sudo user. interfaces: like "eth0 10.0.0.21/24". SSH arrives at the first by default."""
    node = blank_node(f"vm{number}", f"10.0.0.{number}")
    for position, text in enumerate(interfaces):
        name, address = text.split()[0], ipaddress.ip_interface(text.split()[1])
        row = {"interface": name, "address": str(address.ip), "prefix": address.network.prefixlen}
        node["addresses"][1 + position :] = [{**row, "family": address.version}]
    own = node["addresses"][1]["address"]
    node["default_route"]["address"] = own
    login = Login("ubuntu", False, "/usr/bin/python3", "/usr/bin/sudo", "", "198.51.100.9", ssh or own, 22, routes)
    return InspectedMachine(typed or ssh or own, variables or {}, groups, login, {"node": node | facts})


def read_inventory(directory: Path) -> tuple[dict[str, list[str]], dict[str, dict[str, Any]]]:
    """The groups, and the variables of each host with their templates rendered."""
    loader = DataLoader()
    inventory = InventoryManager(loader, [str(directory)])
    shared = loader.load_from_file(str(directory / "group_vars" / "all.yml"), trusted_as_template=True)
    variables = {
        str(name): {key: value for key, value in (shared | host.vars).items() if not key.startswith("inventory_")}
        for name, host in inventory.hosts.items()
    }
    return plain(inventory.get_groups_dict()), plain(Templar(loader).template(variables))
