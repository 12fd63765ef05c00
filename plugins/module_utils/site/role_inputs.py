# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role inputs that follow from one host's facts and variables. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

RELEASE_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
# Subsecond health checks need keepalived 2.3.2. Debian has it since 13. Other systems check once a second.
FIRST_DEBIAN_WITH_SUBSECOND_CHECKS = 13
HAPROXY_HEALTH_PORT = 8405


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


def load_balancer_defaults(vip: str, variables: Mapping[str, Any], *, monitored: bool) -> dict[str, Any]:
    """Role variables whose default differs on load balancers. A value from the inventory wins."""
    defaults = {
        "kube_preflight_arp_address": vip,
        "kube_preflight_vrrp_listen_seconds": 1.0,
        "kube_preflight_lb_health_port": variables.get("kube_lb_health_port", HAPROXY_HEALTH_PORT),
        "kube_lb_metrics": monitored,
    }
    return {name: variables.get(name, default) for name, default in defaults.items()}
