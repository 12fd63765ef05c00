# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give the hosts of a preflight world the packet filters that a run of site has planned."""

from __future__ import annotations

from typing import Any

from tests.unit.preflight_world import World


def filtered(world: World) -> World:
    for host in world.hosts.values():
        host["firewall"] = {"kube_host_packet_filter": True}
    for name, change in world.ask().filters.changes.items():
        world.nodes[name]["packet_filter"] = {"config": change["config"], "loaded": True, "enabled": True}
    return world


def add_filtered(world: World, name: str, group: str, address: str) -> dict[str, Any]:
    """Add a fresh machine, and return its facts."""
    world.add(name, group, address)
    world.hosts[name]["firewall"] = {"kube_host_packet_filter": True}
    world.kubernetes(name)["api"] = dict(world.kubernetes("cp1")["api"])
    return world.nodes[name]
