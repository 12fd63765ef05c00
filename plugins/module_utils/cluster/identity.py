# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Identify a machine by its kubelet certificate and its etcd member, not by its inventory name. Pure.

A renamed node would get a new hostname and drop out at its next kubelet restart. With two addresses swapped in the
inventory, one node would be drained and a different machine changed.
"""

from __future__ import annotations

from collections.abc import Iterator

from ..common.findings import Finding, fatal
from ..common.next_steps import OR, NextStep, Playbook
from .facts import NodeInfo

CHECK = "identity"


def check_identity(name: str, address: str, node: NodeInfo) -> Iterator[Finding]:
    """name, address: the machine's name and address in the inventory."""
    known = node.kubernetes.node_name
    if known and known != name:
        command = Playbook("remove_node", nodes=known)
        yield fatal(
            name,
            CHECK,
            f"this machine is the node {known}, according to its kubelet certificate",
            NextStep(
                f"Call it {known} in the inventory",
                OR,
                ", or correct its address (ansible_host)",
                OR,
                ". To rename a node, remove it under the old name (",
                command,
                "), then join it under the new one",
            ),
        )
        return
    member = node.etcd.at(address) if node.etcd and address else None
    if member and member.name not in ("", name):
        found = f"this machine is the etcd member {member.name}"
        yield fatal(name, CHECK, found, f"Call it {member.name} in the inventory, or correct its address")
