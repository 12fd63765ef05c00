# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab's network: one podman bridge, or two with a router between them, and fixed addresses."""

from __future__ import annotations

import ipaddress
import json
import secrets
from collections.abc import Collection, Mapping, Sequence
from typing import Any

from lab.cache import lock
from lab.errors import LabError
from lab.settings import Settings
from lab.shell import output, run, say

LABEL = "quorum.lab"
# The secondary network's second octet is this much lower than the primary's, a range that no lab uses.
SECOND_BELOW = 50
# The MAC addresses of VMs start with QEMU's prefix, by which the rules below recognize them.
VM_MAC_PREFIX = "52:54:00"
# A node sends packets without a matching rule or route to its gateway: those for a Service before kube-proxy runs, or
# for a pod on a lost node. These addresses may be in use on the host's network, so the packets must not leave the lab.
# A VM reaches nothing outside the lab, not even through the gateway's DNS forwarder.
KEEP_INSIDE = """
table inet {table} {{
  chain forward {{
    type filter hook forward priority -10;
    iifname {bridge} oifname != {bridge} ip daddr {{ 10.96.0.0/12, 10.244.0.0/15 }} counter drop
    iifname {bridge} oifname != {bridge} ip6 daddr {{ fd00:10:96::/112, fd00:10:244::/56 }} counter drop
    iifname {bridge} oifname != {bridge} {from_vm} counter reject
  }}
  chain input {{
    type filter hook input priority -10;
    iifname {bridge} {from_vm} meta l4proto {{ tcp, udp }} th dport 53 counter reject
  }}
}}
"""
# The host routes between the two halves. podman masquerades whatever leaves a bridge, but not untracked packets.
# A bridge exists only while one of its nodes runs. Without it, packets for that half would take the default route.
ROUTED = """
table inet {table} {{
  chain untracked {{
    type filter hook prerouting priority raw;
    iifname {bridge} ip daddr {cidr} fib daddr type != local notrack
  }}
  chain forward {{
    iifname {bridge} oifname != {bridge} counter reject
  }}
  chain output {{
    type filter hook output priority -10;
    ip daddr {cidr} oifname != {bridge} oifname != lo counter reject
  }}
}}
table bridge {table} {{
  chain prerouting {{
    type filter hook prerouting priority -300;
    ip saddr {cidr} ip protocol 112 counter drop comment "VRRP"
  }}
}}
"""
ISOLATED = "add rule inet {table} forward iifname {bridge} oifname != {bridge} counter reject\n"
FROM_VM = f"ether saddr & ff:ff:ff:00:00:00 == {VM_MAC_PREFIX}:00:00:00"
# nft deletes only a table that exists.
NO_TABLE = "table inet {table}\ndelete table inet {table}\n"
# Only a routed lab needs a kernel that has bridge tables.
NO_BRIDGE_TABLE = NO_TABLE.replace("inet", "bridge")


def ensure(settings: Settings, segment: str = "") -> str:
    """Create the network of a segment, by default the first, if it is missing, and return its name.

    A network with another subnet is replaced if no container uses it. Each network gets a new name: if podman is killed
    while it starts a container, the container's address stays in use in a network with that name until the next reboot.
    """
    segment = segment or settings.segments[0]
    # The lock is needed because podman assigns the same bridge to two networks that are created at the same moment.
    with lock(settings.cache / "locks" / "network.lock", "network"):
        for name, subnets in existing(settings).items():
            if subnets == wanted(settings, segment):
                return name
            if any(subnets == wanted(settings, other) for other in settings.segments):
                continue
            if run(["podman", "network", "rm", name], check=False).returncode != 0:
                raise LabError(
                    f"The network {name} has {' and '.join(subnets)}, not {' and '.join(wanted(settings, segment))}, "
                    "and nodes are using it.",
                    "python3 -m lab down",
                )
        return _create(settings, segment)


def keep_inside(settings: Settings, names: Collection[str]) -> None:
    """Keep packets for Services and pods, and all packets of VMs and of a routed or isolated lab, in these networks.

    The rules last until a reboot.
    """
    bridges = ", ".join(one["network_interface"] for one in _networks() if one["name"] in names)
    routed = NO_BRIDGE_TABLE + ROUTED if settings.routed else ""
    isolated = ISOLATED if settings.isolated else ""
    _nft(settings, NO_TABLE + KEEP_INSIDE + routed + isolated, f"{{ {bridges} }}")


def _nft(settings: Settings, rules: str, bridge: str = "") -> None:
    text = rules.format(table=f"{LABEL}.{settings.name}", bridge=bridge, from_vm=FROM_VM, cidr=settings.cidr)
    run(["nft", "-f", "-"], stdin=text.encode())


def wanted(settings: Settings, segment: str) -> list[str]:
    """The subnets of a segment's network."""
    return [segment, *([settings.ipv6_cidr] if settings.family else [])]


def _create(settings: Settings, segment: str) -> str:
    gateway = str(ipaddress.ip_network(segment)[1])
    _remove_orphans(gateway)
    name = f"{settings.name}-{secrets.token_hex(3)}"
    command = ["podman", "network", "create", "--label", f"{LABEL}={settings.name}", "--subnet", segment]
    command += ["--gateway", gateway]
    if settings.family:
        command += ["--ipv6", "--subnet", settings.ipv6_cidr, "--gateway", settings.ipv6(settings.gateway)]
    done = run([*command, name], check=False)
    if done.returncode != 0:
        raise LabError(
            f"The network {name} ({segment}) could not be created: {done.stderr.strip()}",
            "Set LAB_SUBNET to the first three numbers of a free /24",
        )
    return name


def orphans(links: Sequence[Mapping[str, Any]], networks: Sequence[Mapping[str, Any]], gateway: str) -> list[str]:
    """Return podman's bridges with the gateway's address that do not belong to a network.

    Such a bridge is left over when podman is killed while it starts a container. Podman then refuses the subnet.
    Bridges that containers use always belong to a network.
    links: `ip -j -d address show`. networks: `podman network ls --format json`.
    """
    owned = {network.get("network_interface") for network in networks}
    return [
        name
        for link in links
        if (name := str(link.get("ifname"))).startswith("podman")
        and (link.get("linkinfo") or {}).get("info_kind") == "bridge"
        and any(address.get("local") == gateway for address in link.get("addr_info") or [])
        and name not in owned
    ]


def _remove_orphans(gateway: str) -> None:
    links = json.loads(output(["ip", "-j", "-d", "address", "show"]))
    for name in orphans(links, _networks(), gateway):
        say(f"removed the bridge {name}, a leftover of a deleted podman network")
        run(["ip", "link", "delete", name], check=False)


def existing(settings: Settings) -> dict[str, list[str]]:
    """The subnets of the lab's networks by name, IPv4 first. Only a routed lab has two networks."""
    labelled = [one for one in _networks() if (one.get("labels") or {}).get(LABEL) == settings.name]
    return {str(one["name"]): sorted((str(row["subnet"]) for row in one["subnets"]), key=_is_ipv6) for one in labelled}


def _is_ipv6(subnet: str) -> bool:
    return ":" in subnet


def second_name(settings: Settings) -> str:
    return f"{settings.name}-second"


def second(settings: Settings) -> str:
    """Create the lab's isolated second network if it is missing, and return its name."""
    name = second_name(settings)
    if all(one["name"] != name for one in _networks()):
        first, octet, third = settings.subnet.split(".")
        subnet = f"{first}.{int(octet) - SECOND_BELOW}.{third}.0/24"
        run(["podman", "network", "create", "--internal", "--disable-dns", "--subnet", subnet, name])
    return name


def _networks() -> list[dict[str, Any]]:
    found: list[dict[str, Any]] = json.loads(output(["podman", "network", "ls", "--format", "json"]) or "[]")
    return found


def remove(settings: Settings) -> None:
    for name, subnets in existing(settings).items():
        run(["podman", "network", "rm", name])
        _nft(settings, NO_TABLE + ("" if subnets[0].endswith("/24") else NO_BRIDGE_TABLE))
    if any(one["name"] == second_name(settings) for one in _networks()):
        run(["podman", "network", "rm", second_name(settings)])
