# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detect a node whose address has changed since it joined. Pure.

Such a worker stays Ready, but the API server keeps sending logs and exec requests to the old address. On a control
plane, the old address is also in the certificates, the static pod manifests and etcd's member list.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace

from ..common.addresses import is_address, parse_address, split
from ..common.findings import Finding, fatal
from ..common.next_steps import OR, NextStep, Playbook, SetVariable
from .facts import NodeInfo
from .running_settings import ControlPlaneSettings

CHECK = "address-changed"


def _addresses(values: Iterable[str]) -> list[str]:
    """In canonical form. `--node-ip=::` selects an IP family, not an address."""
    parsed = [parse_address(value) for value in values if is_address(value)]
    return [str(address) for address in parsed if not address.is_unspecified]


def joined_addresses(node: NodeInfo) -> list[str]:
    """The addresses that the kubelet announces, one per IP family. Empty unless the machine is a node."""
    facts = node.kubernetes
    return _addresses(split(facts.node_ip)) if facts.has_kubelet_conf and not facts.marker else []


def lost_addresses(node: NodeInfo) -> list[str]:
    """The addresses that the kubelet announces, but that the machine no longer has."""
    return [one for one in joined_addresses(node) if node.addresses and not node.interface_with(one)]


def has_moved(node: NodeInfo, wanted: Iterable[str] = ()) -> bool:
    """wanted: the node's addresses in the inventory. They do not apply if kubelet_extra_args has --node-ip."""
    differs = any(one != other for one, other in zip(joined_addresses(node), _addresses(wanted)))
    return bool(lost_addresses(node)) or (differs and not node.kubernetes.node_ip_overridden)


def settings_before_move(settings: ControlPlaneSettings, node: NodeInfo) -> ControlPlaneSettings:
    """Use a moved control plane's old address, so that only `check_address` reports the move."""
    endpoint = settings.desired.endpoint
    if not endpoint or not has_moved(node, [str(endpoint.get("advertiseAddress"))]):
        return settings
    before = {**endpoint, "advertiseAddress": joined_addresses(node)[0]}
    return replace(settings, desired=replace(settings.desired, endpoint=before))


def check_address(name: str, wanted: Iterable[str], node: NodeInfo) -> Iterator[Finding]:
    """name, wanted: the node's name and addresses in the inventory. wanted is empty if they are not known."""
    desired = _addresses(wanted)
    # A machine with another node's name is reported by check_identity. Moving it would change the wrong node.
    if node.kubernetes.node_name not in ("", name) or not has_moved(node, desired):
        return
    joined, lost = joined_addresses(node), ", ".join(lost_addresses(node))
    old, new = ", ".join(joined), ", ".join(desired)
    command = Playbook("move_node", nodes=name)
    move = NextStep("move the node: ", command)
    if not lost:
        found = f"it joined with the address {old}, but the inventory has {new}"
        yield fatal(
            name,
            CHECK,
            found,
            NextStep(
                SetVariable("kube_node_ip", ",".join(joined), name).saying(f"Set kube_node_ip: {','.join(joined)}"),
                OR,
                f". To use {new} instead, ",
                move,
            ),
        )
        return
    broken = "its API server, a stacked etcd member, " if node.kubernetes.runs_api else ""
    found = f"it joined with the address {lost}, which the machine no longer has, so {broken}logs and exec do not work"
    is_updated = desired and all(node.interface_with(one) for one in desired)
    set_address = SetVariable("kube_node_ip", host=name).saying("set kube_node_ip to it")
    update = f"to keep {new}, " if is_updated else NextStep("to keep its new address, ", set_address, ", then ")
    step = NextStep(f"Give the machine {lost} again, and use that in the inventory", OR, ". Or, ", update, move)
    yield fatal(name, CHECK, found, step)
