# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the cluster addresses of hosts for which the inventory has only a name. Pure.

A machine that is in service keeps the address that it runs with. One that cannot be read has the address that the
cluster has recorded for it. Only a new machine gets one from its interfaces.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..common.addresses import first, is_address, parse_address, split
from ..common.findings import FATAL, WARNING, Finding
from ..common.machine_roles import CONTROL_PLANE, ETCD, ROLES, WORKER
from ..common.next_steps import OR, NextStep, SetVariable
from .address_candidates import Candidate, candidates, choose_one, next_to, without_duplicates

CHECK = "node-ip"
NODE_ROLES = frozenset({CONTROL_PLANE, WORKER})
CORE_ROLES = frozenset({CONTROL_PLANE, ETCD})
EVERY_ROLE = frozenset(ROLES)
# The records that have names, the best one first. Only a Node has both addresses of a dual-stack machine.
NAMED_RECORDS = ("nodes", "etcd", "backends")
# These write no address of another machine anywhere, and must work however many machines are down.
NEED_NO_ADDRESS = (
    "certificates", "kubeconfig", "remove_addon", "reset", "shutdown", "startup", "status", "support_bundle", "verify",
)  # fmt: skip
# These run while the API, and with it the record of the workers, may be down. They configure only control planes.
NEED_CORE_ADDRESSES = ("backup_etcd", "free_etcd_space", "recover_quorum", "renew_certificates", "restore_etcd")


def needs_detection(given: Any) -> bool:
    """Whether this value of ansible_host, or this inventory name, says nothing about the address in the cluster."""
    try:
        return parse_address(first(given)).is_loopback
    except ValueError:
        return True


def required_roles(playbook: str) -> frozenset[str]:
    """The roles of the hosts without whose addresses the playbook must not start."""
    if playbook in NEED_NO_ADDRESS:
        return frozenset()
    return CORE_ROLES if playbook in NEED_CORE_ADDRESSES else EVERY_ROLE


def ip_families(networks: str) -> list[int]:
    """The cluster's IP families, the primary one first."""
    return list(dict.fromkeys(6 if ":" in network else 4 for network in split(networks))) or [4]


@dataclass(frozen=True)
class AddressFacts:
    """The result of address_info."""

    addresses: Sequence[Mapping[str, Any]] = ()
    running: str = ""
    joined: bool = False
    named: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    peers: Mapping[str, Sequence[str]] = field(default_factory=dict)

    def has(self, address: str) -> bool:
        return any(row["address"] == address for row in self.addresses)


@dataclass(frozen=True)
class AddressSearch:
    # The roles of each host whose address is wanted.
    wanted: Mapping[str, Sequence[str]]
    # Of the hosts that have been read, wanted or not.
    facts: Mapping[str, AddressFacts]
    # Why each of the other hosts that were tried could not be read.
    problems: Mapping[str, str] = field(default_factory=dict)
    # The addresses that the inventory has for other hosts.
    given: Collection[str] = ()
    families: Sequence[int] = (4,)
    vips: Collection[str] = ()
    # Addresses that the inventory suggests for a host, in variables that are not its address.
    hints: Mapping[str, Sequence[str]] = field(default_factory=dict)
    # In move_node, a node that has lost its address gets its new one.
    moves: bool = False


class AddressDetection:
    """addresses: the kube_node_ip of each host for which the facts are enough."""

    def __init__(self, search: AddressSearch) -> None:
        self._search = search
        self._recorded = self._named_records()
        read = {name: search.facts[name] for name in search.wanted if name in search.facts}
        self._all_families = {name: candidates(facts.addresses, search.vips) for name, facts in read.items()}
        self._choices = without_duplicates({name: self._of_family(name, search.families[0]) for name in read})
        self.addresses = {name: found for name in search.wanted if (found := self._certain(name))}
        # Whether a look at the cluster's records could still change the result.
        self.is_certain = len(self.addresses) == len(search.wanted)
        self._choose_by_subnet()
        self._assign_unclaimed_peers()

    @property
    def missing(self) -> list[str]:
        return [name for name in self._search.wanted if name not in self.addresses]

    def findings(self, playbook: str, leaving: Collection[str] = ()) -> list[Finding]:
        """One for each host without an address. A dead machine that is leaving needs none."""
        required, found = required_roles(playbook), []
        for name in self.missing:
            if name in self._search.facts or name not in leaving:
                level = FATAL if required & set(self._search.wanted[name]) else WARNING
                found.append(Finding(name, CHECK, level, *self._problem(name)))
        return found

    def _named_records(self) -> dict[str, str]:
        """Hosts that disagree, such as a load balancer that has missed a change, cancel each other."""
        recorded: dict[str, str] = {}
        for kind in reversed(NAMED_RECORDS):
            seen: dict[str, set[str]] = {}
            for facts in self._search.facts.values():
                for name, address in facts.named.get(kind, {}).items():
                    seen.setdefault(name, set()).add(address)
            recorded |= {name: addresses.pop() for name, addresses in seen.items() if len(addresses) == 1}
        return recorded

    def _peers(self, name: str) -> set[str]:
        """The addresses that are recorded, without names, for the machines with this host's roles."""
        lists = (facts.peers.get(role, ()) for facts in self._search.facts.values() for role in self._roles(name))
        return {address for addresses in lists for address in addresses}

    def _roles(self, name: str) -> Sequence[str]:
        return self._search.wanted[name]

    def _of_family(self, name: str, family: int) -> list[Candidate]:
        return [candidate for candidate in self._all_families[name] if candidate.network.version == family]

    def _from_record(self, name: str) -> str:
        """A cloud provider may list any number of addresses in a Node."""
        listed = [address for address in split(self._recorded.get(name)) if is_address(address)]
        by_family = {parse_address(address).version: address for address in reversed(listed)}
        return ",".join(by_family[family] for family in self._search.families if family in by_family)

    def _certain(self, name: str) -> str:
        facts, recorded = self._search.facts.get(name), self._from_record(name)
        if facts is None:
            return recorded
        has_moved = self._search.moves and not all(map(facts.has, split(facts.running)))
        if facts.running and not has_moved:
            return facts.running
        if recorded and all(map(facts.has, split(recorded))):
            return recorded
        suggested = {*self._search.hints.get(name, ()), *self._peers(name)}
        own = self._choices[name]
        return self._if_single(name, [one for one in own if one.address in suggested] or own)

    def _if_single(self, name: str, choices: Sequence[Candidate]) -> str:
        """In a dual-stack cluster, preflight reports a node whose second address is not obvious."""
        if len(choices) != 1:
            return ""
        (primary,) = choices
        families = self._search.families[1:] if NODE_ROLES.intersection(self._roles(name)) else ()
        second = [one for family in families for one in self._of_family(name, family)]
        second = [one for one in second if one.interface == primary.interface]
        return f"{primary.address},{second[0].address}" if len(second) == 1 else primary.address

    def _taken(self) -> set[str]:
        return {*self._search.given, *map(first, self.addresses.values())}

    def _choose_by_subnet(self) -> None:
        """This is an inference, so it never applies to a node that already runs with an address."""
        taken = self._taken()
        for name in self.missing:
            facts = self._search.facts.get(name)
            if facts and (self._search.moves or not facts.joined):
                self._choices[name] = next_to(self._choices[name], taken)
                if found := self._if_single(name, self._choices[name]):
                    self.addresses[name] = found

    def _assign_unclaimed_peers(self) -> None:
        """keepalived lists its peers without names. If one host and one address remain, they belong together."""
        missing, taken = self.missing, {*self._taken(), *map(first, self._recorded.values())}
        for name in (name for name in missing if name in self._search.problems):
            roles = set(self._roles(name)) - {WORKER}
            unclaimed = self._peers(name) - taken
            if len(unclaimed) == 1 and [other for other in missing if roles & set(self._roles(other))] == [name]:
                self.addresses[name] = unclaimed.pop()

    def _problem(self, name: str) -> tuple[str, str]:
        if name not in self._search.facts:
            reason = self._search.problems.get(name, "it was not read")
            set_address = SetVariable("kube_node_ip", host=name).saying("set its kube_node_ip to the address it had")
            return (
                f"it cannot be read, and no machine has a record of its address: {reason}",
                NextStep("Make sure that Ansible can run tasks on it", OR, ". If it is lost, ", set_address),
            )
        choices = self._choices[name]
        if choices:
            return f"it has several possible addresses: {', '.join(map(str, choices))}", choose_one(name, choices)
        found = f"it has no IPv{self._search.families[0]} address that other machines could reach"
        return found, NextStep("Give it one", OR, ", or ", SetVariable("kube_node_ip", host=name))
