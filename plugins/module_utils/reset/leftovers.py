# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Look for leftovers after a reset, with different methods than the reset used, as an independent check."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

from ..firewall import host as firewall
from ..host.host import Host
from ..host.network import read_listening
from ..host.processes import unit_processes
from ..host.systemd import read_units
from . import network as net
from . import owned
from .datapath import read_datapath
from .facts import ResetFacts, ServiceFacts
from .links import pod_mounts
from .scan import MEMBER, iptables_saves, pod_processes, read_identity, shim_processes
from .services import owned_accounts

NAMES_SHOWN = 5
CHAIN = re.compile(r"^\s*chain (\S+) \{|^:(\S+) ", re.MULTILINE)


def leftovers(host: Host, before: ResetFacts, ports: Sequence[int]) -> list[str]:
    """Describe the leftovers. before: the facts from before the reset."""
    return [
        *_interfaces(host, before),
        *_rules(host, before),
        *_datapath(host, before),
        *_services(host, before),
        *_processes(host),
        *_listeners(host, before, ports),
        *_mounted(host),
        *_files(host, before),
        *service_leftovers(host, before.services),
    ]


def service_leftovers(host: Host, before: ServiceFacts) -> list[str]:
    """The leftovers of backups, monitoring and package credentials."""
    return [
        *_row("service", [name for name, unit in read_units(host, list(before.units)).items() if unit.is_running]),
        *_row("file", [*filter(host.exists, before.files), *filter(host.names, before.trees)]),
        *_row("account", owned_accounts(host).intersection(before.accounts)),
    ]


def _row(what: str, found: Iterable[str]) -> list[str]:
    listed = sorted(set(found))
    more = f" and {len(listed) - NAMES_SHOWN} more" if len(listed) > NAMES_SHOWN else ""
    return [f"{what}: {', '.join(listed[:NAMES_SHOWN])}{more}"] if listed else []


def _interfaces(host: Host, before: ResetFacts) -> list[str]:
    names = net.device_names(host.read_text("/proc/net/dev") or "")
    vip = before.network.vip_address
    addresses = host.run(["ip", "-j", "addr"]).out
    vip_rows = [f"{vip}/{size} on {name}" for name, size in net.interfaces_with(addresses, vip)]
    spaces = [name for name in host.names(owned.NETNS_DIR) if owned.NETNS.fullmatch(name)]
    return [
        *_row("interface", filter(owned.is_link, names)),
        *_row("VIP", vip_rows),
        *_row("network namespace", spaces),
    ]


def _rules(host: Host, before: ResetFacts) -> list[str]:
    """The chains that nft and iptables list, in any table and family."""
    ruleset = host.run(["nft", "list", "ruleset"])
    chains = {name for found in CHAIN.findall(ruleset.out) for name in found if owned.CHAINS.fullmatch(name)}
    for text in iptables_saves(host).values():
        chains |= {name for found in CHAIN.findall(text) for name in found if owned.CHAINS.fullmatch(name)}
        for table in net.parse_iptables_save(text):
            chains |= set(net.owned_chains(table, before.network.networks))
            chains |= {f"{chain} (a rule of Calico)" for chain, _line in net.calico_rules(table)}
    services = net.ipvs_services(host.read_text("/proc/net/ip_vs") or "") if before.network.ipvs else []
    return [
        *_row("iptables chain", chains),
        *_row("nftables table", net.owned_tables(ruleset.out)),
        *_row("IPVS service", services),
        *_row("firewall rule", firewall.make_plan(host, []).steps() if before.network.firewall else []),
    ]


def _datapath(host: Host, before: ResetFacts) -> list[str]:
    found = read_datapath(host, net.device_names(host.read_text("/proc/net/dev") or ""), before.network.evidence)
    return [
        *_row("route", found.routes),
        *_row("tc filter", found.filters),
        *_row("eBPF map", found.maps),
        *_row("IP set", found.ip_sets),
    ]


def _services(host: Host, before: ResetFacts) -> list[str]:
    owned_before = [name for name, path in owned.UNIT_FILES.items() if path in before.identity.marked_files]
    running = [
        name
        for name in owned_before
        if not (name == owned.CONTAINERD and before.runtime.other_namespaces)
        and host.run(["systemctl", "is-active", "--", name]).out.strip() in ("active", "activating", "reloading")
    ]
    return _row("service", running)


def _processes(host: Host) -> list[str]:
    kubelet = [process.pid for process in unit_processes(host, owned.KUBELET)]
    pids = (*pod_processes(host), *shim_processes(host), *kubelet)
    return _row("process", [f"{_name(host, pid)} ({pid})" for pid in pids])


def _name(host: Host, pid: object) -> str:
    return (host.read_text(f"/proc/{pid}/comm") or "").strip()


def _listeners(host: Host, before: ResetFacts, ports: Sequence[int]) -> list[str]:
    """Services that this collection has not installed may keep listening."""
    foreign = {
        name.partition(".")[0]
        for name, path in owned.UNIT_FILES.items()
        if path not in before.identity.marked_files and (unit := before.runtime.units.get(name)) and unit.is_running
    }
    rows = read_listening(host, list(ports))
    return _row(
        "listening port",
        [f"{row['port']} ({row['process'] or 'an unknown process'})" for row in rows if row["process"] not in foreign],
    )


def _mounted(host: Host) -> list[str]:
    return _row("mount", pod_mounts(host))


def _files(host: Host, before: ResetFacts) -> list[str]:
    """Paths that the reset should have removed, and paths that never exist on a fresh host."""
    disk = before.disk
    planned = (*disk.kubeconfigs, *disk.cni, *disk.configs, *disk.files)
    left = [path for path in planned if host.exists(path)]
    left += [path for path in (*owned.TREES, *disk.trees) if host.names(path)]
    left += [MEMBER] if disk.etcd_data and host.exists(MEMBER) else []
    kept = owned.RUNTIME_FILES if before.runtime.other_namespaces else ()
    left += [path for path in read_identity(host).marked_files if path not in kept]
    left += [f"{owned.CNI_DIR}/{name}" for name in host.names(owned.CNI_DIR) if name in owned.CNI_FILES]
    return _row("file", left)
