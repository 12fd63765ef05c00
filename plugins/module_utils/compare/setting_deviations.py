# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the live settings of a host with the inventory and with its peers. Pure."""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from ..common.next_steps import Manual, NextStep, Playbook, Shell
from ..common.report_rows import names
from ..common.reversible import with_rollback
from ..firewall.rules import network
from ..host import config_catalog as catalog
from ..verify.probe_network import LARGE_PACKETS
from ..verify.repairs import restart_agent
from . import host_settings as kinds
from .deviation import Deviation, describe_lines, distinct_terms
from .file_deviations import differing_lines
from .peers import ComparedHost, peers_of

# The interfaces that an agent creates, by the start of their names.
_AGENTS = {"flannel": "flannel", "vxlan": "calico-node", "cilium": "cilium"}
_RESTRICTIONS = ("disable_ipv6", "ip_no_pmtu_disc", "arp_ignore", "arp_filter", "ip_unprivileged_port_start")
# Pod traffic needs these to be on. The effect of any other sysctl depends on the network and the load.
_FORWARDING = ("forwarding", "ip_forward", "bridge-nf-call-iptables", "bridge-nf-call-ip6tables")
_DISCARDING = ("blackhole", "unreachable", "prohibit")
_EXECUTED = ("/opt/cni/bin", "/var/lib/containerd")
# A setting of these kinds exists only while its interface or process does, so its absence says nothing.
_DEPENDENT = (kinds.MTU, kinds.OFFLOAD, kinds.ADDRESS, kinds.SYSCTL, kinds.PORT, kinds.VERSION, kinds.MOUNT)


@dataclass(frozen=True)
class Networks:
    """The addresses that the cluster's traffic goes to."""

    # The pod and Service networks.
    internal: tuple[str, ...]
    # The machines and the VIP.
    machines: tuple[str, ...]


def overlaps(address: str, networks: Iterable[str]) -> bool:
    try:
        own = network(address)
    except ValueError:
        return False
    return any(own.version == network(other).version and own.overlaps(network(other)) for other in networks)


@dataclass(frozen=True)
class DifferingSetting:
    """One that differs. None means that it does not exist."""

    host: ComparedHost
    name: str
    own: str | None
    expected: str | None
    networks: Networks

    def run(self, *words: str | None) -> NextStep:
        command = shlex.join(word or "" for word in words)
        return NextStep(f"On {self.host.name}: ", Shell(command, self.host.name))

    def by_agent(self, interface: str) -> NextStep | None:
        agent = next((agent for prefix, agent in _AGENTS.items() if interface.startswith(prefix)), "")
        return NextStep(f"Have {agent} set it up again: ", restart_agent(agent, self.host.name)) if agent else None


def _is_within(address: str, networks: Iterable[str]) -> bool:
    return any(
        overlaps(address, [other]) and network(address).prefixlen >= network(other).prefixlen for other in networks
    )


def _undo_route(route: DifferingSetting) -> str:
    """Only for one that leads to nothing but the cluster, and never for a default or connected route."""
    words, is_discarding = (route.own or "").split(), (route.own or "").startswith(_DISCARDING)
    if not _is_within(route.name, (*route.networks.internal, *(route.networks.machines if is_discarding else ()))):
        return ""
    if by_agent := route.by_agent((route.expected or "").partition(" dev ")[2]):
        return by_agent
    if words and not is_discarding and "via" not in words:
        return ""
    step = route.run("ip", "route", *(["replace", *route.expected.split()] if route.expected else ["delete", *words]))
    return (
        with_rollback(step, Shell(shlex.join(["ip", "route", "replace", *words]), route.host.name)) if words else step
    )


def _undo_sysctl(sysctl: DifferingSetting) -> str:
    is_off = sysctl.name.endswith(_FORWARDING) and sysctl.own == "0"
    return sysctl.run("sysctl", "-w", f"{sysctl.name}={sysctl.expected}") if is_off else ""


def _undo_link(setting: DifferingSetting) -> NextStep:
    return setting.by_agent(setting.name) or setting.run("ip", "link", "set", setting.name, "up")


def _undo_port(setting: DifferingSetting) -> NextStep:
    show = Shell(f"ss -ltnp 'sport = {setting.name}'", setting.host.name)
    return NextStep(f"On {setting.host.name}, find the process with ", show, ", and ", Manual("stop it"))


def _undo_mount(setting: DifferingSetting) -> NextStep:
    point = f'"$(findmnt --noheadings --first-only --output TARGET --target {setting.name})"'
    remount = Shell(f"mount -o remount,bind,{setting.expected} {point}", setting.host.name)
    return NextStep(f"On {setting.host.name}: ", remount, ". Check /etc/fstab too")


def _undo_mask(setting: DifferingSetting) -> NextStep:
    command = " && ".join(f"systemctl {verb} {setting.name}" for verb in ("unmask", "unmask --runtime", "start"))
    return NextStep(f"Unless it was stopped on purpose, on {setting.host.name}: ", Shell(command, setting.host.name))


_UNDO: dict[str, Callable[[DifferingSetting], str]] = {
    kinds.LINK: _undo_link,
    kinds.ADDRESS: _undo_link,
    kinds.ROUTE: _undo_route,
    kinds.MTU: lambda link: link.run("ip", "link", "set", link.name, "mtu", link.expected),
    kinds.SYSCTL: _undo_sysctl,
    kinds.MOUNT: _undo_mount,
    kinds.PORT: _undo_port,
    kinds.UNIT: _undo_mask,
}
# These are often deliberate, have no age, and appear in no error.
_ONLY_LISTED = (kinds.ROUTING_RULE, kinds.NEIGHBOR, kinds.QDISC, kinds.OFFLOAD, kinds.VERSION)


def _component(kind: str, name: str) -> str:
    if kind == kinds.PORT:
        return kinds.PORTS[int(name)]
    if kind == kinds.UNIT or (kind == kinds.VERSION and name in (catalog.KUBELET, catalog.RUNTIME)):
        return name
    is_machine = kind in (kinds.MOUNT, kinds.VERSION) or (kind == kinds.SYSCTL and not name.startswith("net."))
    return catalog.MACHINE if is_machine else catalog.NETWORK


def _owns_route(host: ComparedHost, destination: str) -> bool:
    """A node has no route to its own pod subnet before its first pod has started."""
    own = [
        entry.address
        for entry in host.facts.addresses
        if entry.interface == "cni0" or kinds.OVERLAY.match(entry.interface)
    ]
    return overlaps(destination, own)


def _route_peers(host: ComparedHost, peers: list[ComparedHost], name: str, networks: Networks) -> list[ComparedHost]:
    routes = [peer.profile["settings"][kinds.ROUTE].get(name, "") for peer in (host, *peers)]
    if name.endswith("/0") or not overlaps(name, networks.internal):
        # Hosts in another subnet have other gateways.
        return [peer for peer in peers if peer.profile["subnet"] == host.profile["subnet"]]
    if not any(routes[1:]):
        return [] if routes[0].endswith(" dev cni0") else peers
    is_own = _owns_route(host, name) or any(f" via {host.address} " in route for route in routes)
    return [] if is_own else [peer for peer in peers if not _owns_route(peer, name)]


def _diverts(rule: DifferingSetting, addresses: Sequence[str]) -> bool:
    """A VPN's rule is harmless unless its table has a route to the cluster. A rule without a table drops packets."""
    selectors = re.findall(r"(?:from|to) (?!all)(\S+)", rule.name)
    if ("fwmark" in rule.name and " not " not in rule.name) or not all(overlaps(text, addresses) for text in selectors):
        return False
    return not rule.own or any(overlaps(destination, addresses) for destination in rule.own.split())


def _is_stricter(sysctl: DifferingSetting) -> bool:
    """Tuning raises a limit or relaxes a filter, which breaks nothing."""
    own, expected = (
        [int(number) for number in re.findall(r"\d+", text or "")] or [0] for text in (sysctl.own, sysctl.expected)
    )
    if sysctl.name.endswith("rp_filter"):
        return own == [1]
    if sysctl.name.endswith(("ip_local_port_range", "ip_local_reserved_ports")):
        return (own[-1] - own[0] < expected[-1] - expected[0]) == sysctl.name.endswith("range")
    return own > expected if sysctl.name.endswith(_RESTRICTIONS) else own < expected


def _is_harmful(kind: str, setting: DifferingSetting) -> bool:
    """Whether the host's value can break traffic or a component, as opposed to only being different."""
    addresses = (*setting.networks.internal, *setting.networks.machines)
    rules = {
        kinds.ROUTE: overlaps(setting.name, addresses) and not (setting.name.endswith("/0") and setting.own),
        kinds.NEIGHBOR: overlaps(setting.name, addresses),
        kinds.ROUTING_RULE: _diverts(setting, addresses),
        kinds.MOUNT: str(setting.own).startswith("ro") or (setting.name in _EXECUTED and setting.own != "rw,exec"),
        kinds.OFFLOAD: setting.own == "on",
        kinds.SYSCTL: kind == kinds.SYSCTL and _is_stricter(setting),
        kinds.MTU: False,
        kinds.VERSION: False,
    }
    return rules.get(kind, True)


def _is_reported(kind: str, setting: DifferingSetting) -> bool:
    """A host that lacks its peers' problem has no problem."""
    if kind == kinds.ROUTING_RULE and None not in (setting.own, setting.expected):
        return False
    if setting.own is None:
        return kind in (kinds.ROUTE, kinds.ROUTING_RULE) or (kind == kinds.LINK and setting.name != "cni0")
    return setting.own not in ("up", "set", "not masked")


def _describe(setting: DifferingSetting, others: str) -> str:
    if setting.own is None:
        return f"is missing, unlike on {others}"
    if setting.expected is None:
        return f"{f'(`{setting.own}`) ' if setting.own else ''}does not exist on {others}"
    return f"is `{setting.own}`, but `{setting.expected}` on {others}"


def _compare(
    host: ComparedHost, peers: list[ComparedHost], kind: str, name: str, networks: Networks
) -> Deviation | None:
    def value(source: ComparedHost) -> str | None:
        text = source.profile["settings"][kind].get(name)
        return None if text is None else str(text).replace(kinds.UPLINK, host.profile["uplink"])

    if kind == kinds.ROUTE:
        peers = _route_peers(host, peers, name, networks)
    elif kind in _DEPENDENT or name == "cni0":
        peers = [peer for peer in peers if value(peer) is not None]
    values = {value(peer) for peer in peers}
    if len(values) != 1 or value(host) in values:
        return None
    setting = DifferingSetting(
        host, name.replace(kinds.UPLINK, host.profile["uplink"]), value(host), values.pop(), networks
    )
    if not _is_reported(kind, setting):
        return None
    found, terms = _describe(setting, names(peer.name for peer in peers)), distinct_terms([setting.name], ())
    terms += (LARGE_PACKETS,) if kind == kinds.MTU else ()
    undo = _UNDO[kind](setting) if kind in _UNDO else ""
    deviation = Deviation(host.name, _component(kind, name), f"the {kind} {setting.name}", found, undo, terms)
    return replace(deviation, is_harmful=_is_harmful(kind, setting))


def _running_flags(host: ComparedHost, hosts: Sequence[ComparedHost]) -> Iterator[Deviation]:
    """The files may be right, but not have been read yet."""
    flags = {peer.name: peer.profile["settings"][kinds.FLAG].get(catalog.KUBELET, "").splitlines() for peer in hosts}
    references = [(peer, flags[peer.name]) for peer in peers_of(host, hosts, catalog.KUBELET) if flags[peer.name]]
    added, missing = (
        differing_lines(host, flags[host.name], references) if flags[host.name] and references else ([], [])
    )
    if added or missing:
        found = f"differs from {names(peer.name for peer, _flags in references)}: it {describe_lines(added, missing)}"
        undo = NextStep(
            "Apply the inventory's flags: ", Playbook("rolling_restart", nodes=host.name, restart_kubelet=True)
        )
        yield Deviation(host.name, catalog.KUBELET, "the running kubelet", found, undo)


def _against_inventory(host: ComparedHost) -> Iterator[Deviation]:
    for step in host.profile["setting_edits"]:
        found, undo = f"differs from the inventory (pending: {step})", NextStep("Run ", Playbook("site"))
        if step.startswith("hostname "):
            command = Shell(
                f"hostnamectl set-hostname {shlex.quote(host.name)} && systemctl try-restart kubelet", host.name
            )
            found, undo = f"is {host.facts.hostname}", NextStep(f"On {host.name}: ", command)
            terms = (host.facts.hostname,)
            yield Deviation(
                host.name, catalog.KUBELET, "the hostname", found, undo, terms, is_drift=True, is_harmful=True
            )
        else:
            component = catalog.NETWORK if " net." in step else catalog.MACHINE
            yield Deviation(host.name, component, "a kernel setting", found, undo, is_drift=True)


def compare_settings(host: ComparedHost, hosts: Sequence[ComparedHost], networks: Networks) -> Iterator[Deviation]:
    yield from _against_inventory(host)
    for kind in (*_UNDO, *_ONLY_LISTED):
        for name in sorted({name for peer in hosts for name in peer.profile["settings"][kind]}):
            if deviation := _compare(host, peers_of(host, hosts, _component(kind, name)), kind, name, networks):
                yield deviation
    yield from _running_flags(host, hosts)
