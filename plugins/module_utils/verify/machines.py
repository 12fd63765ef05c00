# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the resources and kernel settings of the machines. Pure."""

from __future__ import annotations

import shlex
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from ..cluster import host_rules
from ..cluster.facts import FileSystem
from ..common.kubelet_values import hard_thresholds
from ..common.light_repair import DELETE_LOGS, ENABLE_SYSCTL, RELEASE_ADDRESSES, LightRepair
from ..common.next_steps import OR, Manual, NextStep, Playbook, Shell
from ..common.report_rows import Row, counted
from ..host.old_logs import LOGS
from .causes import hint, suspect
from .host_health import HostHealth
from .repairs import KEEP_DATA, free_space, repair_node, turn_off_swap

# etcd allocates its write-ahead log in files of this size.
FULL_MIB = 64
FULL_INODES = 100
NEARLY_FULL_PERCENT = 90
# A large disk that is nearly full still has room for a long time.
PLENTY_BYTES = 10 << 30
# The kubelet's default eviction threshold.
LOW_MEMORY_MIB = 100
NEARLY_ALL_CONNECTIONS = 0.9
SKEW_WARNING_SECONDS = 2.0
# From here on, Leases look expired, and new tokens are soon not valid yet.
SKEW_FAILURE_SECONDS = 30.0
# flannel connects pods to this bridge. Replies from a Service on the same node pass only through it.
POD_BRIDGE = "cni0"
MANY_LEAKED_ADDRESSES = 32


def check_disks(host: HostHealth) -> list[Row]:
    """Report the worst problem of each file system."""
    rows: dict[str, Row] = {}
    for path, disk in host.disks.items():
        if row := _unusable_disk(host, path, disk):
            rows.setdefault(disk.mount, row)
    thresholds = hard_thresholds(host.kubelet_config) if host.is_node else {}
    # The kubelet evicts pods until the highest threshold is met.
    shortages = sorted(host_rules.eviction_shortages(host.disks, thresholds), key=lambda short: -short.missing_bytes)
    for shortage in shortages:
        row = _lacks_space(host, shortage.mount, shortage.found, shortage.missing_bytes)
        rows.setdefault(shortage.mount, replace(row, suspect=True))
    for disk in host.disks.values():
        if (missing := _missing_bytes(disk, PLENTY_BYTES)) > 0:
            found = f"{disk.mount} is {disk.used_percent:.0f} % full"
            rows.setdefault(disk.mount, _lacks_space(host, disk.mount, found, missing))
    return list(rows.values())


def _missing_bytes(disk: FileSystem, enough: int) -> int:
    """How much must be freed until the disk has `enough`, or is no longer nearly full."""
    return min(enough, disk.total_bytes * (100 - NEARLY_FULL_PERCENT) // 100) - disk.free_bytes


def _lacks_space(host: HostHealth, mount: str, found: str, missing: int, status: str = "warn") -> Row:
    """Logs cannot be brought back, so they are deleted only if that frees the `missing` bytes."""
    has_logs = LOGS in host.disks and host.disks[LOGS].mount == mount
    if not (has_logs and 0 < missing <= host.old_log_bytes):
        return Row("disks", host.name, status, found, free_space(mount, host.name))
    found = f"{found}; old logs take {host.old_log_bytes >> 20} MiB"
    step = free_space(mount, host.name, deletes_logs=True)
    return Row("disks", host.name, status, found, step, repair=LightRepair(DELETE_LOGS, mount))


def _unusable_disk(host: HostHealth, path: str, disk: FileSystem) -> Row | None:
    if not disk.writable:
        return Row("disks", host.name, "fail", *host_rules.read_only(path, disk))
    if (missing := _missing_bytes(disk, FULL_MIB << 20)) > 0:
        found = f"{path} is full: {disk.free_bytes >> 20} MiB free on {disk.mount}"
        return _lacks_space(host, disk.mount, found, missing, "fail")
    if disk.inodes_total and disk.inodes_free < FULL_INODES:
        usage = Shell(f"du -x --inodes --max-depth=3 {shlex.quote(disk.mount)} | sort -n | tail", host.name)
        step = NextStep("Find the files with ", usage, ", and ", Manual("delete them"), KEEP_DATA)
        return Row("disks", host.name, "fail", f"{path} is full: {disk.inodes_free} inodes free on {disk.mount}", step)
    return None


def check_memory(host: HostHealth) -> Iterator[Row]:
    if host.memory_available_mib is not None and host.memory_available_mib < LOW_MEMORY_MIB:
        largest = Shell("ps -eo rss,pid,comm --sort=-rss | head", host.name)
        step = NextStep("Find the largest processes with ", largest, ", and ", Manual("stop them or add memory"))
        yield suspect("memory", host.name, f"only {host.memory_available_mib} MiB are available", step)
    if host.is_node and host.facts.swap and host.kubelet_config.get("failSwapOn", True):
        found = f"swap is on ({', '.join(host.facts.swap)}), and the kubelet does not start with swap enabled"
        yield suspect("memory", host.name, found, turn_off_swap(host.name))


def check_kernel(host: HostHealth) -> Iterator[Row]:
    for name in _needed_sysctls(host):
        if host.sysctls.get(name) == "0":
            step = NextStep(
                repair_node(host.name, f"sysctl -w {name}=1"), ". Look in /etc/sysctl.d for what has turned it off"
            )
            found = f"{name} is 0, so the traffic of pods is not routed"
            yield Row("kernel", host.name, "fail", found, step, repair=LightRepair(ENABLE_SYSCTL, name))
    if host.connections > host.connection_limit * NEARLY_ALL_CONNECTIONS > 0:
        found = f"the conntrack table has {host.connections} of {host.connection_limit} entries, and drops the rest"
        command = Shell(f"sysctl -w net.netfilter.nf_conntrack_max={2 * host.connection_limit}", host.name)
        step = NextStep(f"On {host.name}: ", command, ". To keep it, raise kube-proxy's conntrack.min")
        yield suspect("kernel", host.name, found, step)


def _needed_sysctls(host: HostHealth) -> list[str]:
    if not host.is_node:
        return []
    addresses = host.facts.kubernetes.node_ip
    has_bridge = any(address.interface == POD_BRIDGE for address in host.facts.addresses)
    needs = {
        "net.ipv4.ip_forward": "." in addresses or not addresses,
        "net.ipv6.conf.all.forwarding": ":" in addresses,
        "net.bridge.bridge-nf-call-iptables": has_bridge and "." in addresses,
        "net.bridge.bridge-nf-call-ip6tables": has_bridge and ":" in addresses,
    }
    return [name for name, is_needed in needs.items() if is_needed]


def check_pod_addresses(host: HostHealth) -> Iterator[Row]:
    """A power loss can leak a few addresses, which is harmless."""
    if host.leaked_addresses:
        found = f"{counted(host.leaked_addresses, 'reservation')} for containers that no longer exist"
        step = NextStep("Release them: ", Playbook("repair_node", nodes=host.name))
        row = hint("pod addresses", host.name, found, step)
        if host.leaked_addresses >= MANY_LEAKED_ADDRESSES:
            row = suspect("pod addresses", host.name, f"{found}, so new pods may get no address", step)
        yield replace(row, repair=LightRepair(RELEASE_ADDRESSES))


def check_clocks(offsets: Mapping[str, host_rules.Offset]) -> Iterator[Row]:
    for skew in host_rules.clock_skews(offsets, SKEW_WARNING_SECONDS):
        status = "fail" if abs(skew.ahead) > SKEW_FAILURE_SECONDS else "warn"
        yield Row("clocks", skew.host, status, skew.found, host_rules.SYNCHRONIZE)


def check_mtus(hosts: Sequence[HostHealth]) -> Iterator[Row]:
    """Different MTUs can work, so they are reported only if large packets are lost."""
    interfaces = {
        host.name: interface
        for host in hosts
        if (interface := host.facts.interface_with(host.facts.kubernetes.node_ip.partition(",")[0])) and interface.mtu
    }
    counts = Counter(interface.mtu for interface in interfaces.values())
    usual = max(counts, key=lambda mtu: (counts[mtu], mtu), default=0)
    for name, interface in interfaces.items():
        if interface.mtu != usual:
            step = NextStep(
                f"If its network allows that, on {name}: ",
                Shell(f"ip link set dev {interface.interface} mtu {usual}", name),
                OR,
                ". Otherwise give all nodes the smallest MTU, and run ",
                Playbook("reboot"),
            )
            yield hint("mtu", name, f"{interface.interface} has MTU {interface.mtu}, other nodes have {usual}", step)


# The checks that need the facts of only one host.
CHECKS: tuple[Callable[[HostHealth], Iterable[Row]], ...] = (
    check_disks,
    check_memory,
    check_kernel,
    check_pod_addresses,
)
