# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role inputs that follow from one host's facts and variables. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..cluster.scope import BALANCERS, PLANES
from ..common.urls import split_endpoint

RELEASE_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
# Subsecond health checks need keepalived 2.3.2. Debian has it since 13. Other systems check once a second.
FIRST_DEBIAN_WITH_SUBSECOND_CHECKS = 13
HAPROXY_HEALTH_PORT = 8405
DEFAULT_API_PORT, COLOCATED_API_PORT = 6443, 8443


def derived_facts(node: Mapping[str, Any]) -> dict[str, Any]:
    """Facts in the form that the roles take. An unsupported architecture keeps its name, and preflight refuses it."""
    system = node.get("os") or {}
    arch, major = system.get("arch") or "", str(system.get("version") or "").partition(".")[0]
    is_recent = major.isdigit() and int(major) >= FIRST_DEBIAN_WITH_SUBSECOND_CHECKS
    return {
        "keepalived_subsecond_checks": system.get("id") == "debian" and is_recent,
        "release_arch": RELEASE_ARCHITECTURES.get(arch, arch),
        "installed_packages": [name for name, version in (node.get("packages") or {}).items() if version],
    }


def colocated_api_port(groups: Mapping[str, Sequence[str]], options: Mapping[str, Any]) -> int | None:
    """The port for an inventory without kube_api_port, if the default would collide with an API server's.

    No cluster runs with that collision, so none changes its port. options: those of the step cluster_layout.
    """
    is_colocated = bool(set(groups.get(BALANCERS) or ()) & set(groups.get(PLANES) or ()))
    if not (options["vip"] and is_colocated and options["api_port"] == options["bind_port"] == DEFAULT_API_PORT):
        return None
    port = str(split_endpoint(options["endpoint"])[1])
    return int(port) if port.isdigit() and int(port) not in (0, DEFAULT_API_PORT) else COLOCATED_API_PORT


def load_balancer_defaults(vip: str, variables: Mapping[str, Any], *, monitored: bool) -> dict[str, Any]:
    """Role variables whose default differs on load balancers. A value from the inventory wins."""
    defaults = {
        "kube_preflight_arp_address": vip,
        "kube_preflight_vrrp_listen_seconds": 1.0,
        "kube_preflight_lb_health_port": variables.get("kube_lb_health_port", HAPROXY_HEALTH_PORT),
        "kube_lb_metrics": monitored,
    }
    return {name: variables.get(name, default) for name, default in defaults.items()}
