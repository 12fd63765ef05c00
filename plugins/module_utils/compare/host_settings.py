# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the live state of a host that is not in a file, as values by kind and name."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ..common.secret_flags import shown_flag
from ..common.unchecked import rows
from ..host.daemons import UNITS
from ..host.host import Host
from ..host.kubelet_files import joined_flags
from ..host.kubernetes import read_versions
from ..host.network import read_listening
from ..host.systemd import read_units
from .host_files import PER_NODE

Settings = dict[str, str]
ROUTE, ROUTING_RULE, NEIGHBOR, QDISC = "route", "routing rule", "static neighbor", "queueing discipline"
LINK, MTU, OFFLOAD, ADDRESS, SYSCTL = "interface", "MTU of", "checksum offload of", "address of", "sysctl"
MOUNT, PORT, UNIT, FLAG, VERSION = "mount", "TCP port", "unit", "running flag", "version of"
COMMAND_SECONDS = 10.0
# Stands for the interface with the node's address, whose name differs between machines.
UPLINK = "UPLINK"
MAX_ROUTES, MAX_TARGETS = 5000, 20
# The kernel scales most other settings to the machine, so they differ between healthy nodes.
SYSCTLS = (
    *(f"net/ipv4/{name}" for name in ("ip_forward", "ip_local_port_range", "ip_nonlocal_bind", "ip_default_ttl")),
    *(f"net/ipv4/{name}" for name in ("ip_no_pmtu_disc", "ip_local_reserved_ports", "ip_unprivileged_port_start")),
    *(f"net/ipv6/conf/all/{name}" for name in ("forwarding", "disable_ipv6")),
    *(f"net/bridge/bridge-nf-call-{name}" for name in ("iptables", "ip6tables")),
    *(f"net/netfilter/nf_conntrack_{name}" for name in ("tcp_timeout_established", "udp_timeout")),
    *("net/core/somaxconn", "fs/inotify/max_user_instances", "fs/inotify/max_user_watches", "kernel/keys/root_maxkeys"),
)
INTERFACE_SYSCTLS = ("forwarding", "rp_filter", "arp_ignore", "arp_filter")
PORTS = {
    2379: "etcd", 2380: "etcd", 2381: "etcd", 6443: "kube-apiserver", 10248: "kubelet", 10249: "kube-proxy",
    10250: "kubelet", 10256: "kube-proxy", 10257: "kube-controller-manager", 10259: "kube-scheduler",
}  # fmt: skip
DIRECTORIES = (
    "/etc/cni/net.d", "/etc/kubernetes", "/opt/cni/bin", "/run/containerd", "/run/flannel", "/var/lib/cni",
    "/var/lib/containerd", "/var/lib/etcd", "/var/lib/kubelet", "/var/log/pods",
)  # fmt: skip
OVERLAY = re.compile(r"flannel[.-].*|vxlan.*\.calico|cilium_.*")
# The routes of single pods, and those that Calico and Cilium keep up to date.
_MANAGED_ROUTE = re.compile(r" dev (?:cali|lxc|veth|cilium_)| proto (?:bird|80)\b|^fe80:|^ff00:|^\s")
_ROUTE_NOISE = re.compile(r" (?:src|metric|expires|pref|proto|scope|nhid) \S+| linkdown")
ROUTE_TYPES = ("blackhole", "unreachable", "prohibit", "throw")


def _lines(host: Host, *command: str) -> list[str]:
    return host.run(list(command), timeout=COMMAND_SECONDS).out.splitlines()


def read_links(host: Host) -> list[Mapping[str, Any]]:
    try:
        return rows(json.loads("".join(_lines(host, "ip", "-json", "address"))))
    except ValueError:
        return []


def parse_routes(lines: Sequence[str], default: str) -> Iterator[tuple[str, str]]:
    """Each destination with its route, as `ip route` takes it."""
    for line in lines[:MAX_ROUTES]:
        words = [default if word == "default" else word for word in _ROUTE_NOISE.sub("", line).split()]
        if words[1:] and not _MANAGED_ROUTE.search(line):
            yield words[words[0] in ROUTE_TYPES], " ".join(words)


def _routes(host: Host) -> Settings:
    """Of several routes to one destination, the kernel lists the preferred one first."""
    routes: Settings = {}
    for family, default in (("-4", "0.0.0.0/0"), ("-6", "::/0")):
        for destination, route in parse_routes(_lines(host, "ip", family, "route"), default):
            routes.setdefault(destination, route)
    return routes


def _rule_targets(host: Host, rule: str) -> str:
    """The destinations in the routing table that a rule selects. "" if it selects none."""
    table = re.search(r" lookup (\w+)", rule)
    if not table:
        return ""
    listed = () if table[1] in ("local", "main", "default") else _lines(host, "ip", "route", "show", "table", table[1])
    return " ".join(["routes:", *sorted(dict(parse_routes(listed, "0.0.0.0/0")), key=len)[:MAX_TARGETS]])


def _sysctls(host: Host, interfaces: Sequence[str]) -> Settings:
    names = [*SYSCTLS, *(f"net/ipv4/conf/{link}/{name}" for link in ("all", *interfaces) for name in INTERFACE_SYSCTLS)]
    values = {name: host.read_text(f"/proc/sys/{name}") for name in names}
    # In sysctl's notation, the dot in an interface name becomes a slash.
    dotted = str.maketrans("/.", "./")
    return {name.translate(dotted): " ".join(value.split()) for name, value in values.items() if value is not None}


def _offloads(host: Host, interfaces: Sequence[str]) -> Settings:
    features = ((name, line.split()) for name in interfaces for line in _lines(host, "ethtool", "-k", name))
    return {name: words[1] for name, words in features if words[:1] == ["tx-checksum-ip-generic:"]}


def _shapers(host: Host, interfaces: Sequence[str]) -> Settings:
    qdiscs = (
        re.match(r"qdisc (netem|tbf|htb|pfifo) \S+ dev (\S+) root (.*)", line) for line in _lines(host, "tc", "qdisc")
    )
    return {match[2]: f"{match[1]} {match[3]}".strip() for match in qdiscs if match and match[2] in interfaces}


def _pod_subnet(link: Mapping[str, Any]) -> str:
    return "set" if any(entry.get("scope") == "global" for entry in rows(link.get("addr_info"))) else "none"


def read_network(host: Host, links: Sequence[Mapping[str, Any]], uplink: str) -> dict[str, Settings]:
    by_name = {link["ifname"]: link for link in links}
    overlays = [name for name in by_name if OVERLAY.match(name)]
    used = {name: link for name, link in by_name.items() if name in (uplink, "lo", "cni0", *overlays)}
    # A bridge without pods falls back to the default MTU.
    with_carrier = [name for name, link in used.items() if "NO-CARRIER" not in link["flags"]]
    rules = (" ".join(line.replace(":", "", 1).split()) for line in _lines(host, "ip", "rule"))
    neighbors = (line.split() for line in _lines(host, "ip", "neighbor", "show", "nud", "permanent", "dev", uplink))
    settings = {
        ROUTE: _routes(host),
        ROUTING_RULE: {f"pref {rule}": _rule_targets(host, rule) for rule in rules},
        NEIGHBOR: {words[0]: " ".join(words[1:3]) for words in neighbors},
        QDISC: _shapers(host, list(used)),
        LINK: {name: "up" if "UP" in link["flags"] else "down" for name, link in used.items()},
        MTU: {name: str(used[name]["mtu"]) for name in with_carrier},
        ADDRESS: {name: _pod_subnet(used[name]) for name in overlays},
        OFFLOAD: _offloads(host, overlays),
        SYSCTL: _sysctls(host, [name for name in used if name != "lo"]),
    }
    return {kind: _with_neutral_uplink(values, uplink) for kind, values in settings.items()}


def _with_neutral_uplink(settings: Settings, uplink: str) -> Settings:
    """Replace the uplink's name, which differs between hosts, with UPLINK."""
    # With a dot, the name is also spelled with a slash, and the sysctls keep it.
    own_name = re.compile(rf"(?<![\w-]){re.escape(uplink or UPLINK)}(?![\w-]|\.\d)")
    return {own_name.sub(UPLINK, name): own_name.sub(UPLINK, value) for name, value in settings.items()}


def parse_mounts(mountinfo: str) -> Settings:
    """The options that decide whether a component can use each directory."""
    mounts = [line.partition(" - ")[0].split() for line in mountinfo.splitlines()]
    options = {fields[4]: fields[5].split(",") for fields in mounts if fields[5:]}
    settings = {}
    for directory in DIRECTORIES:
        parents = [point for point in options if f"{directory}/".startswith(f"{point.rstrip('/')}/")]
        if parents:
            nearest = options[max(parents, key=len)]
            settings[directory] = f"{nearest[0]},{'noexec' if 'noexec' in nearest else 'exec'}"
    return settings


def _running_flags(host: Host, unit: str, pid: int) -> Settings:
    words = (host.read_text(f"/proc/{pid}/cmdline") or "").split("\0")[1:-1]
    flags = sorted(shown_flag(flag) for flag in joined_flags(words) if not PER_NODE.match(flag))
    return {unit: "\n".join(flags)} if words else {}


def read_system(host: Host) -> dict[str, Settings]:
    units = {name.removesuffix(".service"): unit for name, unit in read_units(host, list(UNITS)).items()}
    versions = {name.removesuffix("_version"): version for name, version in read_versions(host).items() if version}
    return {
        MOUNT: parse_mounts(host.read_text("/proc/1/mountinfo") or ""),
        PORT: {str(entry["port"]): entry["process"] for entry in read_listening(host, list(PORTS)) if entry["process"]},
        UNIT: {name: "masked" if "masked" in unit.enabled else "not masked" for name, unit in units.items()},
        FLAG: _running_flags(host, "kubelet", units["kubelet"].main_pid),
        VERSION: {**versions, "the kernel": (host.read_text("/proc/sys/kernel/osrelease") or "").strip()},
    }
