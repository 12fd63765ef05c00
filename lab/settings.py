# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names, addresses and paths of a lab. All of them are derived from LAB_NAME."""

from __future__ import annotations

import ipaddress
import os
import re
import zlib
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from lab.errors import LabError

CHECKOUT = Path(__file__).resolve().parent.parent
LAB_DIR = CHECKOUT / "lab"
DEFAULT_NAME = "lab"
DEFAULT_SUBNET = "10.199.0"
# Other labs use 10.200.0.0 to 10.239.255.0, which does not overlap with the default networks of pods and Services.
FIRST_SECOND_OCTET, SECOND_OCTETS = 200, 40
VIP_HOST = 100
# A routed lab splits its /24 in two. Nodes with even numbers are in the upper half.
HALF = 128
IPV6, DUAL = "ipv6", "dual"
ZONES = ("zone-a", "zone-b", "zone-c")

# Prefix of the node names -> inventory group, and the last octet before the first node's.
ROLES: dict[str, tuple[str, int]] = {
    "lb": ("kube_lb", 10),
    "cp": ("kube_control_plane", 20),
    "w": ("kube_node", 40),
    "etcd": ("etcd", 60),
    # This node is the mock upstream server. It is not in the inventory.
    "pub": ("", 90),
    # This node is the S3 server. It is not in the inventory either.
    "store": ("", 94),
}
MAX_PER_ROLE = {"lb": 10, "cp": 20, "w": 20, "etcd": 20, "pub": 1, "store": 1}
NODE_NAME = re.compile(r"(lb|cp|w|etcd|pub|store)([1-9][0-9]?)")
LAB_NAME = re.compile(r"[a-z][a-z0-9-]{0,20}")
CPUS = re.compile(r"[0-9]{1,3}(\.[0-9]{1,2})?")
SUBNET = re.compile(r"10\.\d{1,3}\.\d{1,3}")


@dataclass(frozen=True)
class LabNode:
    """One node of the lab."""

    name: str
    role: str
    index: int
    address: str

    @property
    def group(self) -> str:
        """The node's group in the inventory."""
        return ROLES[self.role][0]

    @property
    def zone(self) -> str:
        """The nodes of a role are distributed over the zones by their numbers."""
        return ZONES[(self.index - 1) % len(ZONES)]


@dataclass(frozen=True)
class Settings:
    """One lab. Labs with different names can run at the same time."""

    name: str
    subnet: str
    cache: Path
    # CPU limit per node. 0 means no limit.
    cpus: float = 0.0
    # The state of new nodes: "" for fully prepared, "delivered" for the quirks of a freshly provisioned machine.
    machines: str = ""
    # Whether the load balancers monitor the cluster. New nodes then get the Prometheus packages.
    monitored: bool = False
    # The cluster's IP family: "" for IPv4, "ipv6", or "dual" for dual-stack. Nodes always have IPv4 for SSH.
    family: str = ""
    # Whether the nodes are in two subnets with a router between them, and without a VIP.
    routed: bool = False
    # Whether the host forwards nothing out of the lab. Unlike `publishing.fence`, this leaves no rules on the nodes.
    isolated: bool = False

    @property
    def cidr(self) -> str:
        return f"{self.subnet}.0/24"

    @property
    def segments(self) -> list[str]:
        """The IPv4 subnets, each of which has its own bridge."""
        return [f"{self.subnet}.0/25", f"{self.subnet}.{HALF}/25"] if self.routed else [self.cidr]

    def segment(self, address: str) -> str:
        """The subnet that contains this IPv4 address."""
        return next(one for one in self.segments if ipaddress.ip_address(address) in ipaddress.ip_network(one))

    @property
    def gateway(self) -> str:
        return f"{self.subnet}.1"

    @property
    def vip(self) -> str:
        address = f"{self.subnet}.{VIP_HOST}"
        return self.ipv6(address) if self.family == IPV6 else address

    @property
    def ipv6_cidr(self) -> str:
        """The lab's IPv6 subnet."""
        return str(ipaddress.ip_network(f"fd{self.subnet.replace('.', ':')}::/64"))

    def ipv6(self, address: str) -> str:
        """Return the IPv6 address that corresponds to this IPv4 address. Both end in the same digits."""
        return str(ipaddress.ip_network(self.ipv6_cidr)[int(address.rpartition(".")[2], 16)])

    def container(self, node: str) -> str:
        """The name of a node's container."""
        return f"{self.name}-{node}"

    def vm_directory(self, node: str) -> Path:
        """Where a VM's disk is stored. It exists only for nodes that are VMs."""
        return self.cache / "vms" / self.container(node)

    def is_vm(self, node: str) -> bool:
        return self.vm_directory(node).is_dir()

    def vm_names(self) -> list[str]:
        """The nodes that have a VM's disk, even if their containers are gone."""
        prefix = self.container("")
        names = [disk.name.removeprefix(prefix) for disk in (self.cache / "vms").glob(f"{prefix}*")]
        # The name of another lab can start with this one's.
        return sorted(filter(NODE_NAME.fullmatch, names))

    def node(self, name: str) -> LabNode:
        """Look up a node by its name."""
        match = NODE_NAME.fullmatch(name)
        if match is None:
            raise LabError(f"{name!r} is not a node name.", "Use lb1, cp1, w1, etcd1 and so on")
        role, index = match[1], int(match[2])
        if index > MAX_PER_ROLE[role]:
            raise LabError(f"{name!r} is not possible: a lab can have {role}1 to {role}{MAX_PER_ROLE[role]}.")
        offset = HALF if self.routed and index % 2 == 0 else 0
        return LabNode(name, role, index, f"{self.subnet}.{offset + ROLES[role][1] + index}")


def subnet_of(name: str) -> str:
    """The subnet for a lab's name."""
    if name == DEFAULT_NAME:
        return DEFAULT_SUBNET
    third, second = zlib.crc32(name.encode()) % 255, zlib.crc32(name.encode()) // 255 % SECOND_OCTETS
    return f"10.{FIRST_SECOND_OCTET + second}.{third}"


def load(env: Mapping[str, str] = os.environ) -> Settings:
    """Read the settings from LAB_NAME, LAB_SUBNET, LAB_CPUS and XDG_CACHE_HOME."""
    name = env.get("LAB_NAME") or DEFAULT_NAME
    subnet = env.get("LAB_SUBNET") or subnet_of(name)
    if LAB_NAME.fullmatch(name) is None:
        raise LabError(
            f"LAB_NAME={name!r} is not valid: use at most 21 lower-case letters, digits and dashes, a letter first."
        )
    if SUBNET.fullmatch(subnet) is None or any(int(part) > 255 for part in subnet.split(".")):
        raise LabError(f"LAB_SUBNET={subnet!r} is not valid: use the first three numbers of a /24, such as 10.199.7.")
    cache = Path(env.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "quorum-kubeadm"
    return Settings(name=name, subnet=subnet, cache=cache, cpus=_cpus(env.get("LAB_CPUS") or "0"))


def _cpus(text: str) -> float:
    if CPUS.fullmatch(text) is None:
        raise LabError(
            f"LAB_CPUS={text!r} is not valid: use the maximum number of processors for each node, such as 1 or 0.5."
        )
    return float(text)


def topology(text: str) -> list[str]:
    """The node names of a topology such as `lb=2,cp=3,w=2`."""
    names: list[str] = []
    for part in text.split(","):
        role, _equals, count = part.strip().partition("=")
        if role not in ROLES or not count.isdigit() or int(count) > MAX_PER_ROLE[role]:
            raise LabError(f"The topology {text!r} is not valid: {part!r} is not one of lb=N, cp=N, w=N, etcd=N.")
        names += [f"{role}{number}" for number in range(1, int(count) + 1)]
    return names
