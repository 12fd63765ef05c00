# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the inventory's settings for CoreDNS and kube-proxy. Pure."""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any

from ..common.validators import DNS, show
from ..errors import InputError

COREDNS = "kube_control_plane_coredns"
REPLICAS, RESOURCES, ZONES = (f"{COREDNS}_{name}" for name in ("replicas", "resources", "forward_zones"))
# The forward plugin accepts no more.
MAX_SERVERS = 15
_UNITS = {"m": Decimal("0.001"), "": Decimal(1)}
_UNITS.update({unit: Decimal(1000**power) for power, unit in enumerate("kMGT", 1)})
_UNITS.update({f"{unit}i": Decimal(1024**power) for power, unit in enumerate("KMGT", 1)})
_QUANTITY = re.compile(r"(\d+(?:\.\d+)?|\.\d+)([a-zA-Z]*)", re.ASCII)
_WITH_PORT = re.compile(r"(?:\[(.+)\]|([^:]+)):(\d{1,5})", re.ASCII)


@dataclass(frozen=True)
class CoreAddonSettings:
    # None leaves the number to the operator or to an autoscaler.
    replicas: int | None = None
    # A value of None removes kubeadm's request or limit.
    resources: Mapping[str, Mapping[str, str | None]] = field(default_factory=dict)
    forward_zones: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    kube_proxy: Mapping[str, Any] = field(default_factory=dict)
    manages_coredns: bool = True

    @property
    def has_coredns_settings(self) -> bool:
        return bool(self.replicas or self.resources or self.forward_zones)


def amount(value: object) -> Decimal | None:
    """The value of a resource quantity, or None if it is not one. 1Gi equals 1024Mi."""
    found = _QUANTITY.fullmatch(str(value))
    return Decimal(found[1]) * _UNITS[found[2]] if found and found[2] in _UNITS else None


def _invalid(variable: str, found: str, next_step: str) -> InputError:
    return InputError(f"{variable} is invalid", where="the inventory", found=found, next_step=next_step)


def _replicas(value: object) -> int | None:
    if value is None or value == "":
        return None
    if not re.fullmatch(r"[1-9]\d{0,3}", str(value), re.ASCII):
        raise _invalid(REPLICAS, show(value), "Set it to a whole number, 1 or more")
    return int(str(value))


def _resources(given: Mapping[str, Any]) -> dict[str, dict[str, str | None]]:
    step = "Write it like {requests: {cpu: 100m, memory: 128Mi}, limits: {memory: 512Mi}}"
    for section, values in given.items():
        if section not in ("requests", "limits") or not isinstance(values, Mapping):
            raise _invalid(RESOURCES, f"{section}: {show(values)}", step)
        for name, value in values.items():
            if name not in ("cpu", "memory", "ephemeral-storage") or (value is not None and amount(value) is None):
                raise _invalid(RESOURCES, f"{section}.{name}: {show(value)}", step)
            if name == "memory" and value is not None and (amount(value) or 0) < _UNITS["Mi"]:
                raise _invalid(RESOURCES, f"{section}.memory: {show(value)} is less than 1Mi", step)
    return {
        section: {name: None if value is None else str(value) for name, value in values.items()}
        for section, values in given.items()
    }


def _is_server(text: str) -> bool:
    found = _WITH_PORT.fullmatch(text)
    try:
        address = ipaddress.ip_address(found[1] or found[2] if found else text)
    except ValueError:
        return False
    # In a pod, these addresses lead back to CoreDNS.
    local = address.is_loopback or address.is_unspecified
    return not local and "%" not in text and (not found or 0 < int(found[3]) < 65536)


def _zone(name: object, dns_domain: str) -> str:
    zone = str(name).lower().rstrip(".")
    if not zone:
        step = "Name a domain. Other names go to the nodes' name servers, which the kubelet's resolvConf selects"
        raise _invalid(ZONES, f"the zone {show(name)}", step)
    if not DNS.fullmatch(zone):
        raise _invalid(ZONES, f"the zone {show(name)}", "Use a domain name, such as corp.example.com")
    if f".{zone}".endswith(f".{dns_domain}") or zone in ("in-addr.arpa", "ip6.arpa"):
        raise _invalid(ZONES, f"{zone} would hide the cluster's own records", "Remove it, or use a narrower zone")
    return zone


def _forward_zones(given: Mapping[str, Any], dns_domain: str) -> dict[str, tuple[str, ...]]:
    zones: dict[str, tuple[str, ...]] = {}
    for name, value in given.items():
        zone = _zone(name, dns_domain)
        servers = tuple(str(one).strip() for one in (value if isinstance(value, list) else str(value).split(",")))
        if not 0 < len(servers) <= MAX_SERVERS or not all(map(_is_server, servers)):
            step = f"List 1 to {MAX_SERVERS} IP addresses that pods can reach, like [192.0.2.53, '192.0.2.54:5353']"
            raise _invalid(ZONES, f"{zone}: {show(value)}", step)
        if zone in zones:
            raise _invalid(ZONES, f"{zone} is listed twice", "Remove one entry")
        zones[zone] = servers
    return zones


def parse_core_addons(options: Mapping[str, Any]) -> CoreAddonSettings:
    """options: those of the core_addons module."""
    settings = CoreAddonSettings(
        replicas=_replicas(options["replicas"]),
        resources=_resources(options["resources"]),
        forward_zones=_forward_zones(options["forward_zones"], options["dns_domain"]),
        kube_proxy=options["kube_proxy"],
        manages_coredns=options["coredns"],
    )
    if settings.has_coredns_settings and not settings.manages_coredns:
        found = f"it is false, but {REPLICAS}, {RESOURCES} or {ZONES} is set"
        raise _invalid(COREDNS, found, "Remove these settings. They do not apply to a DNS server that you manage")
    return settings
