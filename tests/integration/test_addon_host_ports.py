# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A running Traefik moves to host ports and back, on a real API server."""

from __future__ import annotations

from pathlib import Path

from tests.integration.addon_cluster import Object, World
from tests.unit.addon_world import container, render

CLOUD = {"name": "cloud", "provides": ["load-balancer"], "objects": []}


def test_traefik_switches_in_both_directions(kubeconfig: Path) -> None:
    world = World(kubeconfig, "traefik")
    service, daemon_set = world.obj("Service", "traefik"), world.obj("DaemonSet", "traefik")

    def controllers() -> None:
        world.roll_out()
        if world.get(service)["spec"]["type"] == "LoadBalancer":
            world.edit(service, {"status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.200"}]}}}, part="/status")

    def site(*, host_ports: bool) -> tuple[Object, Object, list[int]]:
        addon = render(CLOUD, {"name": "traefik", "settings": {"host_ports": host_ports}})[-1]
        assert world.site(addon)["changed"]
        assert not world.site(addon)["changed"]
        pods = world.get(daemon_set)
        ports = [port["hostPort"] for port in container(pods)["ports"] if "hostPort" in port]
        return world.get(service), pods["spec"], ports

    world.meanwhile = controllers
    try:
        _service, before, _ports = site(host_ports=False)
        internal, _pods, ports = site(host_ports=True)
        assert (ports, internal["status"]["loadBalancer"]) == ([80, 443], {})
        assert "nodeport" not in str(internal["spec"]).lower()
        external, after, ports = site(host_ports=False)
        assert (ports, after, external["spec"]["externalTrafficPolicy"]) == ([], before, "Local")
    finally:
        world.clean_up()
