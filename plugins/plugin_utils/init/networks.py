# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the network in which the machines talk to each other, and CIDRs for pods and Services. Pure."""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.address_candidates import (
    Candidate,
    candidates,
    without_duplicates,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.addresses import (
    Address,
    Network,
    is_address,
    overlap,
    parse_address,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Rerun
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import host_list
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.connections import Probe
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.exposure import is_public
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.machines import InspectedMachine

# VirtualBox and QEMU give every machine this address, behind its own NAT.
EMULATED_NAT = "10.0.2.15"
VPN_INTERFACE = re.compile(r"tailscale|wg|wt\d|zt|tun|nebula")
ROUTED = "the address at which SSH arrives, or that of its default route"
KUBELET_PORT = 10250
POD_CIDR, SERVICE_CIDR = "kube_pod_cidr", "kube_service_cidr"
USUAL = {
    (POD_CIDR, 4): "10.244.0.0/16",
    (SERVICE_CIDR, 4): "10.96.0.0/12",
    (POD_CIDR, 6): "fd00:10:244::/56",
    (SERVICE_CIDR, 6): "fd00:10:96::/112",
}
NODE_PREFIX = {4: 24, 6: 64}
SERVICE_PREFIX = {4: 16, 6: 112}
# Where to look if the usual network is taken. Docker allocates from 172.17.0.0 upwards, and VPNs use 100.64.0.0/10.
POOLS = {
    4: ("10.240.0.0/12", "10.128.0.0/9", "172.24.0.0/13", "172.16.0.0/12", "10.0.0.0/9", "100.64.0.0/10"),
    6: ("fd6b:3873::/44", "fdc5:7e10::/44"),
}


@dataclass(frozen=True)
class ChosenNetwork:
    # Each machine's address, by its name in this run.
    addresses: Mapping[str, Candidate]
    reason: str


@dataclass(frozen=True)
class NetworkOption:
    addresses: Mapping[str, Candidate]
    # None if the addresses share no subnet or route.
    network: Network | None = None

    @property
    def cidr(self) -> Network:
        """The value of init_network that selects these addresses."""
        addresses = [parse_address(one.address) for one in self.addresses.values()]
        network = self.network or ipaddress.ip_network(addresses[0])
        while not all(address in network for address in addresses):
            network = network.supernet()
        return network


def _own_addresses(machines: Sequence[InspectedMachine]) -> dict[str, list[Candidate]]:
    """The address at which SSH arrives comes first."""
    found = without_duplicates({machine.typed: candidates(machine.result["node"]["addresses"]) for machine in machines})
    for machine in machines:
        own = [one for one in found[machine.typed] if one.address != EMULATED_NAT] or found[machine.typed]
        ssh = [one for one in own if one.address == _ssh_address(machine)]
        found[machine.typed] = [*ssh, *(one for one in own if one not in ssh)]
    return found


def _ssh_address(machine: InspectedMachine) -> str:
    """Behind NAT, this is not the address that the user typed."""
    return machine.login.server or machine.target


def preferred_family(machines: Sequence[InspectedMachine]) -> int:
    """Most of the internet needs IPv4, so IPv6 is chosen only if the user typed it or a machine has nothing else."""
    typed_ipv6 = all(is_address(machine.target) and ":" in machine.target for machine in machines)
    versions_by_machine = []
    for addresses in _own_addresses(machines).values():
        versions_by_machine.append({address.network.version for address in addresses})
    all_have_ipv6 = all(6 in versions for versions in versions_by_machine)
    one_is_ipv6_only = {6} in versions_by_machine
    return 6 if all_have_ipv6 and (typed_ipv6 or one_is_ipv6_only) else 4


def _inside(own: Mapping[str, Sequence[Candidate]], network: Network) -> dict[str, Candidate]:
    """The address of each machine that has one in this network."""
    return {name: one for name, ones in own.items() for one in reversed(ones) if parse_address(one.address) in network}


def _shared_networks(machines: Sequence[InspectedMachine], own: Mapping[str, Sequence[Candidate]]) -> list[Network]:
    """Routes count too, because some clouds assign addresses without a subnet."""
    known = [{*machine.login.networks, *(one.network for one in own[machine.typed])} for machine in machines]
    shared = [network for network in set.intersection(*known) if len(_inside(own, network)) == len(machines)]
    return sorted(shared, key=lambda network: (network.num_addresses == 1, -network.prefixlen, str(network)))


def _options(machines: Sequence[InspectedMachine], own: Mapping[str, Sequence[Candidate]]) -> list[NetworkOption]:
    """The shared networks, and the addresses at which SSH arrives. Several routes may lead to the same addresses."""
    options = [NetworkOption(_inside(own, network), network) for network in _shared_networks(machines, own)]
    routed = {machine.typed: one for machine in machines if (one := _routed_address(machine, own[machine.typed]))}
    options += [NetworkOption(routed)] if len(routed) == len(machines) else []
    distinct: dict[tuple[Candidate, ...], NetworkOption] = {}
    for option in options:
        distinct.setdefault(tuple(option.addresses.values()), option)
    return list(distinct.values())


def _of_family(machines: Sequence[InspectedMachine], family: int) -> dict[str, list[Candidate]]:
    every = _own_addresses(machines)
    return {name: [one for one in ones if one.network.version == family] for name, ones in every.items()}


def network_probes(machines: Sequence[InspectedMachine]) -> dict[str, list[Probe]]:
    """If there is a choice, each machine probes the next one in every network. Separate sites can share a subnet."""
    probes: dict[str, list[Probe]] = {}
    for family in (4, 6) if len(machines) > 1 else ():
        options = _options(machines, _of_family(machines, family))
        for option in options if len(options) > 1 else ():
            names = list(option.addresses)
            for source, target in zip(names, [*names[1:], names[0]], strict=True):
                probe = {"source": source, "target": target, "address": option.addresses[target].address}
                probes.setdefault(source, []).append({**probe, "protocol": "tcp", "port": KUBELET_PORT})
    return probes


def _merits(option: NetworkOption, machines: Sequence[InspectedMachine], vip: Address | None) -> dict[str, bool]:
    """The most important one comes first."""
    chosen = [(machine, option.addresses[machine.typed]) for machine in machines]
    has_ssh = all(one.address == _ssh_address(machine) for machine, one in chosen)
    # A private subnet is faster than a mesh VPN on top of it.
    is_mesh = not option.network and any(VPN_INTERFACE.match(one.interface) for _machine, one in chosen)
    # A private address next to a public one serves the provider, for example for floating addresses.
    shares_interface = any(
        other.interface == one.interface and is_public(other.address) and other.network.version == one.network.version
        for machine, one in chosen
        for other in machine.node.addresses
    )
    return {
        "it contains kube_vip": bool(vip and option.network and vip in option.network),
        "the machines reach each other there": all(one.address not in machine.unreached for machine, one in chosen),
        # A single machine has no traffic to keep private.
        "it is private": len(machines) > 1 and not any(is_public(one.address) for _machine, one in chosen),
        "SSH arrives there": has_ssh and not is_mesh,
        "it has its own interface": not shares_interface,
    }


def _best(options: Sequence[NetworkOption], machines: Sequence[InspectedMachine], vip: Address | None) -> ChosenNetwork:
    best, *others = sorted(options, key=lambda option: list(_merits(option, machines, vip).values()), reverse=True)
    if not others:
        only = f"{best.network} is the only network that all machines are in."
        return ChosenNetwork(
            best.addresses, only if best.network else f"The machines share no subnet, so each uses {ROUTED}."
        )
    rival = _merits(others[0], machines, vip)
    reasons = [merit for merit, applies in _merits(best, machines, vip).items() if applies and not rival[merit]]
    choice = f"{best.network} is used" if best.network else f"Each machine uses {ROUTED}"
    change = f"The option init_network selects another: {' or '.join(str(one.cidr) for one in others[:3])}."
    return ChosenNetwork(best.addresses, f"{choice}, because {next(iter(reasons), 'it comes first')}. {change}")


def _routed_address(machine: InspectedMachine, own: Sequence[Candidate]) -> Candidate | None:
    route = machine.result["node"].get("default_route") or {}
    known = (one for address in (_ssh_address(machine), route.get("address")) for one in own if one.address == address)
    return next(known, own[0] if len(own) == 1 else None)


def _undecided(missing: Sequence[str], own: Mapping[str, Sequence[Candidate]], problem: str) -> InputError:
    found = f"{missing[0]} has {', '.join(map(str, own[missing[0]])) or 'no address that other machines can reach'}"
    step = NextStep("Name a network in which every machine has an address: ", Rerun(init_network="CIDR"))
    return InputError(f"{problem}. Nothing was written", where=host_list(missing), found=found, next_step=step)


def choose_network(
    machines: Sequence[InspectedMachine], family: int, vip: Address | None, wanted: Network | None
) -> ChosenNetwork:
    every = _own_addresses(machines)
    if wanted:
        chosen = _inside(every, wanted)
        if missing := [name for name in every if name not in chosen]:
            raise _undecided(missing, every, f"A machine has no address in init_network {wanted}")
        return ChosenNetwork(chosen, f"They are in {wanted}, the init_network that you gave.")
    own = _of_family(machines, family)
    if options := _options(machines, own):
        return _best(options, machines, vip)
    missing = [machine.typed for machine in machines if not _routed_address(machine, own[machine.typed])]
    raise _undecided(missing, every, f"The machines share no IPv{family} network, and an address is unclear")


def join_network(machine: InspectedMachine, cluster: Sequence[str]) -> Candidate:
    """The machine's address in the network of a running cluster. cluster: the addresses of its nodes."""
    addresses = [parse_address(address) for address in cluster]
    own = _of_family([machine], addresses[0].version)
    for network in _shared_networks([machine], own):
        if any(address in network for address in addresses):
            return _inside(own, network)[machine.typed]
    alike = [one for one in own[machine.typed] if is_public(one.address) == is_public(cluster[0])]
    if routed := _routed_address(machine, alike):
        return routed
    raise _undecided([machine.typed], own, f"The machine is not in the network of the cluster, which has {cluster[0]}")


def second_address(machine: InspectedMachine, first: Candidate) -> list[str]:
    """For dual-stack: an address of the other IP family on the same interface, if there is one."""
    own = candidates(machine.result["node"]["addresses"])
    others = (one for one in own if one.interface == first.interface and one.network.version != first.network.version)
    return [one.address for one in others][:1]


def networks_in_use(machines: Iterable[InspectedMachine]) -> dict[Network, str]:
    """Everything that the machines must still reach when pods and Services have their addresses, with a description."""
    used: dict[Network, str] = {}
    for machine in machines:
        for network in (*(entry.network for entry in machine.node.addresses), *machine.login.networks):
            used.setdefault(network, f"the route to {network} on {machine.typed}")
        servers = [one for ones in (machine.node.delivered.get("nameservers") or {}).values() for one in ones or ()]
        for address in filter(is_address, (machine.login.client, machine.target, *servers)):
            used.setdefault(ipaddress.ip_network(parse_address(address)), f"the address {address}, which is in use")
    return used


def first_overlap(network: Network, used: Mapping[Network, str]) -> str:
    return next((description for other, description in used.items() if overlap(network, other)), "")


def _alternatives(family: int, prefix: int) -> Iterator[Network]:
    for pool in map(ipaddress.ip_network, POOLS[family]):
        # Neighboring IPv6 networks of Services would be billions.
        step = max(min(prefix, 56), pool.prefixlen)
        yield from (ipaddress.ip_network((one.network_address, prefix)) for one in pool.subnets(new_prefix=step))


def choose_cidr(variable: str, family: int, nodes: int, used: Mapping[Network, str]) -> tuple[Network, str]:
    """A network that overlaps nothing in use, and the reason. That for pods lets the cluster double in size."""
    usual, prefix, room = ipaddress.ip_network(USUAL[variable, family]), SERVICE_PREFIX[family], ""
    if variable == POD_CIDR:
        prefix = min(usual.prefixlen, NODE_PREFIX[family] - (2 * nodes - 1).bit_length())
        usual, room = (
            usual.supernet(new_prefix=prefix),
            f" It has room for {2 ** (NODE_PREFIX[family] - prefix)} nodes.",
        )
    conflict = first_overlap(usual, used)
    if not conflict:
        return usual, f"It overlaps no route of any machine.{room} It cannot be changed later."
    for network in _alternatives(family, prefix):
        if not first_overlap(network, used):
            return network, f"The usual {usual} overlaps {conflict}.{room} It cannot be changed later."
    raise InputError(
        "The machines have routes to all private networks. Nothing was written",
        where=variable,
        found=f"{usual} overlaps {conflict}",
        next_step=NextStep("Name a network that your site does not use: ", Rerun(**{variable: "CIDR"})),
    )
