# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the network in which the machines talk to each other, and CIDRs for pods and Services. Pure."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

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
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.address_candidates import (
    Candidate,
    candidates,
    without_duplicates,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.machines import InspectedMachine

# VirtualBox and QEMU give every machine this address, behind its own NAT.
EMULATED_NAT = "10.0.2.15"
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
    typed = all(is_address(machine.target) and ":" in machine.target for machine in machines)
    versions = [{one.network.version for one in own} for own in _own_addresses(machines).values()]
    return 6 if all(6 in own for own in versions) and (typed or {6} in versions) else 4


def _inside(own: Mapping[str, Sequence[Candidate]], network: Network) -> dict[str, Candidate]:
    """The address of each machine that has one in this network."""
    return {name: one for name, ones in own.items() for one in reversed(ones) if parse_address(one.address) in network}


def _shared_networks(machines: Sequence[InspectedMachine], own: Mapping[str, Sequence[Candidate]]) -> list[Network]:
    """Routes count too, because some clouds assign addresses without a subnet."""
    known = [{*machine.login.networks, *(one.network for one in own[machine.typed])} for machine in machines]
    shared = [network for network in set.intersection(*known) if len(_inside(own, network)) == len(machines)]
    return sorted(shared, key=lambda network: (network.num_addresses == 1, -network.prefixlen, str(network)))


def _best_shared(
    machines: Sequence[InspectedMachine], own: Mapping[str, Sequence[Candidate]], vip: Address | None
) -> ChosenNetwork | None:
    def merits(network: Network) -> tuple[bool, bool, bool, bool]:
        chosen = _inside(own, network)
        has_ssh = all(chosen[machine.typed].address == _ssh_address(machine) for machine in machines)
        # A private address next to a public one serves the provider, for example for floating addresses.
        shares_interface = any(
            other.interface == one.interface and not other.network.is_private
            for name, one in chosen.items()
            for other in own[name]
        )
        # A single machine has no traffic to keep private.
        is_private = network.is_private and len(machines) > 1
        return bool(vip and vip in network), is_private, has_ssh, not shares_interface

    shared = _shared_networks(machines, own)
    if not shared:
        return None
    best = max(shared, key=merits)
    chosen = _inside(own, best)
    # Several routes may lead to the same addresses.
    distinct = {tuple(_inside(own, network).values()): str(network) for network in reversed(shared)}
    others = sorted(name for found, name in distinct.items() if found != tuple(chosen.values()))
    if not others:
        return ChosenNetwork(chosen, f"{best} is the only network that all machines are in.")
    words = ("it contains kube_vip", "it is private", "SSH arrives there")
    why = " and ".join(text for text, applies in zip(words, merits(best)) if applies) or "it comes first"
    change = f"The option init_network selects another: {' or '.join(others[:3])}."
    return ChosenNetwork(chosen, f"Of the networks that all machines are in, {best} is used, because {why}. {change}")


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
    own = {name: [one for one in ones if one.network.version == family] for name, ones in every.items()}
    if shared := _best_shared(machines, own, vip):
        return shared
    routed = {machine.typed: one for machine in machines if (one := _routed_address(machine, own[machine.typed]))}
    if missing := [name for name in every if name not in routed]:
        raise _undecided(missing, every, f"The machines share no IPv{family} network, and an address is unclear")
    reason = (
        "The machines share no subnet, so each uses the address at which SSH arrives, or that of its default route."
    )
    return ChosenNetwork(routed, reason)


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
