# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Ansible inventory of the lab's running nodes."""

from __future__ import annotations

import json
import os
from collections.abc import Collection, Iterable, Mapping
from pathlib import Path
from types import MappingProxyType

from lab import delivered, sshkey, vmvars
from lab.errors import LabError
from lab.podman import Container, containers, like_existing
from lab.settings import CHECKOUT, DUAL, IPV6, ROLES, LabNode, Settings

MONITOR_ROLE = "lb"
ZONE_LABEL = "topology.kubernetes.io/zone"
SSH_ARGS = "-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR"
GROUP_VARS = CHECKOUT / "inventories" / "lab" / "group_vars"
Inventory = dict[str, dict[str, object]]
# Pod and Service networks by IP family. IPv4 uses the collection's defaults.
NETWORKS: dict[str, dict[str, object]] = {
    IPV6: {"kube_pod_cidr": "fd00:10:244::/56", "kube_service_cidr": "fd00:10:96::/112"},
    DUAL: {
        "kube_pod_cidr": "10.244.0.0/16,fd00:10:244::/56",
        "kube_service_cidr": "10.96.0.0/12,fd00:10:96::/112",
    },
}


def inventory(
    settings: Settings,
    nodes: Iterable[LabNode],
    key: Path,
    more: Mapping[str, object] = MappingProxyType({}),
    machines: Collection[Container] = (),
) -> Inventory:
    """The inventory with the nodes in their groups, and this lab's variables for all of them.

    more: extra variables for each host. machines: the nodes' containers, which show whether a node is a VM.
    """
    members = list(nodes)
    of_vms = vmvars.host_variables(machines)
    children: dict[str, object] = {}
    for group, _first in ROLES.values():
        hosts = {
            node.name: {**_host(settings, node), **more, **of_vms.get(node.name, {})}
            for node in members
            if group and node.group == group
        }
        if hosts:
            children[group] = {"hosts": hosts}
    monitors = [node.name for node in members if node.role == MONITOR_ROLE]
    if settings.monitored and monitors:
        children["kube_monitor"] = {"hosts": {name: {} for name in monitors}}
    return {
        "all": {
            "vars": {
                "ansible_user": "root",
                "ansible_ssh_private_key_file": str(key),
                "ansible_ssh_common_args": SSH_ARGS,
                **({"kube_local_proxy": True} if settings.routed else {"kube_vip": settings.vip}),
                "lab_name": settings.name,
                **NETWORKS.get(settings.family, {}),
                **vmvars.cluster_variables(machines),
            },
            "children": children,
        }
    }


def _host(settings: Settings, node: LabNode) -> dict[str, object]:
    host: dict[str, object] = {"ansible_host": node.address}
    if settings.family:
        both = [node.address, settings.ipv6(node.address)]
        host["kube_node_ip"] = ",".join(both if settings.family == DUAL else both[1:])
    if node.role in {"cp", "w"}:
        host["kube_node_labels"] = {ZONE_LABEL: node.zone}
    return host


def render(content: Inventory) -> str:
    """Format the inventory as YAML. JSON strings are valid YAML."""
    return "---\n" + "\n".join(_lines(content, "")) + "\n"


def _lines(value: Mapping[str, object], indent: str) -> list[str]:
    lines: list[str] = []
    for name, item in value.items():
        if isinstance(item, dict) and item:
            lines += [f"{indent}{name}:", *_lines(item, f"{indent}  ")]
        else:
            lines.append(f"{indent}{name}: {json.dumps(item)}")
    return lines


def current(settings: Settings, more: Mapping[str, object] = MappingProxyType({})) -> str:
    """The inventory of all existing nodes, including those that are not running. more: variables for each host."""
    existing = containers(settings).values()
    nodes = [container.node for container in existing]
    if not nodes:
        raise LabError(f"The lab {settings.name!r} has no nodes.", "python3 -m lab up")
    if any(one.machines == delivered.KIND for one in existing):
        more = {**delivered.variables(settings), **more}
    return render(inventory(like_existing(settings), nodes, sshkey.ensure(settings), more, existing))


def write(settings: Settings, directory: Path, more: Mapping[str, object] = MappingProxyType({})) -> Path:
    """Write hosts.yml, and link group_vars to those of inventories/lab. Other existing group_vars are not replaced."""
    directory.mkdir(parents=True, exist_ok=True)
    link = directory / "group_vars"
    if not link.is_symlink() and link.exists() and link.resolve() != GROUP_VARS.resolve():
        raise LabError(f"{link} exists and was not created by this command.", "Use another directory")
    if link.is_symlink() or not link.exists():
        fresh = directory / f".group_vars.{os.getpid()}"
        fresh.unlink(missing_ok=True)
        fresh.symlink_to(GROUP_VARS)
        fresh.replace(link)
    hosts = directory / "hosts.yml"
    fresh = directory / f".hosts.yml.{os.getpid()}"
    fresh.write_text(current(settings, more))
    fresh.replace(hosts)
    return hosts


def write_variables(target: Path, variables: Mapping[str, object]) -> Path:
    """Write a JSON file for an inventory directory, with variables for all hosts. They may be secret."""
    fresh = target.with_name(f".{target.name}")
    fresh.unlink(missing_ok=True)
    fresh.touch(mode=0o600)
    fresh.write_text(json.dumps({"all": {"vars": variables}}, indent=1) + "\n", encoding="utf-8")
    return fresh.replace(target)
