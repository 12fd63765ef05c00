# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The machines that init has read: whether they can form a new cluster, and their names and roles. Pure."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import count
from typing import Any, NamedTuple

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import NodeInfo, parse_node_info
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.foreign import PAGE, ForeignHost, find_foreign
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.group_names import misnamed_groups
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.scope import (
    BALANCERS,
    ETCD,
    MONITORS,
    PLANES,
    WORKERS,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import validators as read
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.addresses import is_address
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding, fatal
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.machine_roles import CONTROL_PLANE
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import (
    OR,
    THEN_RERUN,
    Manual,
    NextStep,
    Playbook,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import host_list
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.hosts import KUBEADM_CPUS, KUBEADM_MEMORY_MIB
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.running_cluster import LONGEST_NAME
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.login import Login

GROUPS = (PLANES, WORKERS, BALANCERS, ETCD, MONITORS)
# Up to this many machines, dedicated control planes would leave too few for workloads.
FEW_MACHINES = 5


@dataclass(frozen=True)
class InspectedMachine:
    # Its name in the inventory of this run.
    typed: str
    # The user's variables, without secrets.
    variables: Mapping[str, Any]
    groups: Sequence[str]
    login: Login
    # The result of node_info.
    result: Mapping[str, Any]
    # Its addresses at which the probe of another machine has not arrived.
    unreached: Sequence[str] = ()
    # The addresses of `target` on the controller, if that is a DNS name.
    resolved: Sequence[str] = ()

    @cached_property
    def node(self) -> NodeInfo:
        return parse_node_info(self.typed, self.result["node"])

    @property
    def target(self) -> str:
        """What Ansible connects to."""
        return str(self.variables.get("ansible_host") or self.variables.get("ansible_ssh_host") or self.typed)

    @property
    def fits_control_plane(self) -> bool:
        cpus, memory = self.node.cpu_count or KUBEADM_CPUS, self.node.memory_mib or KUBEADM_MEMORY_MIB
        return cpus >= KUBEADM_CPUS and memory >= KUBEADM_MEMORY_MIB


def listed_twice(machines: Sequence[InspectedMachine]) -> Iterator[Finding]:
    """Clones share the machine ID and containers the boot ID, but neither have the same addresses."""
    first: dict[object, str] = {}
    for machine in machines:
        node = machine.node
        other = first.setdefault((node.machine_id, node.boot_id, node.addresses), machine.typed)
        if other != machine.typed:
            step = NextStep(Manual("Leave one of the two out of -i"), ", ", THEN_RERUN)
            yield fatal(machine.typed, "duplicate", f"it is the same machine as {other}", step)


def _foreign_finding(host: ForeignHost) -> Finding:
    found = f"it belongs to a cluster that {host.tool.name} has set up, and init is for new clusters"
    keep = f"adopt cannot take it over ({PAGE}). Leave it out of -i"
    if not (host.tool.has_kubeadm_layout or host.tool.is_convertible):
        return fatal(host.name, "cluster", found, NextStep(Manual(keep)))
    step = NextStep(
        Manual(
            "To take the cluster over, list all its nodes in inventory/hosts, under their Node names (docs/adopt.md)"
        ),
        ", then run ",
        Playbook("adopt", check=True, inventory=["inventory"]),
        OR,
        ". Otherwise leave it out of -i",
    )
    return fatal(host.name, "cluster", found, step)


def existing_clusters(machines: Sequence[InspectedMachine]) -> Iterator[Finding]:
    nodes = {machine.typed: machine.node for machine in machines}
    foreign = find_foreign(nodes, {CONTROL_PLANE: list(nodes)}).hosts
    for name, node in nodes.items():
        if name in foreign:
            yield _foreign_finding(foreign[name])
        elif node.kubernetes.has_kubelet_conf or node.kubernetes.marker:
            found = "it belongs to a cluster that quorum.kubeadm has set up, and init is for new clusters"
            step = NextStep(
                Manual("Keep using the inventory of that cluster, and add new machines to it with init_add"),
                OR,
                ". Otherwise leave it out of -i",
            )
            yield fatal(name, "cluster", found, step)


def _node_name(text: str) -> str:
    """The text as a Node name, or "". Ansible gives a meaning to localhost and to the names of groups."""
    name = text.lower().replace("_", "-").rstrip(".")
    name = name.partition(".")[0] if len(name) > LONGEST_NAME else name
    is_reserved = name.startswith("localhost") or name in (*GROUPS, "all", "ungrouped")
    return name if read.DNS.fullmatch(name) and any(map(str.isalpha, name)) and not is_reserved else ""


class NameChoice(NamedTuple):
    name: str
    reason: str


def _name_choices(machine: InspectedMachine, hostnames: Mapping[str, int]) -> Iterator[NameChoice]:
    """Possible names in order of preference. The last one is empty, and stands for a numbered name."""
    if machine.typed != machine.target and "@" not in machine.typed:
        yield NameChoice(_node_name(machine.typed), "its name in your inventory")
    hostname = machine.node.hostname
    name = _node_name(hostname)
    if name and hostnames[name] == 1:
        reason = "its hostname" if name == hostname else f"its hostname {hostname}, as a valid Node name"
        yield NameChoice(name, reason)
    why = f"its hostname {hostname} is {'not unique' if name else 'not usable'}"
    if not is_address(machine.target):
        yield NameChoice(_node_name(machine.target), f"the name that you gave, because {why}")
    yield NameChoice("", f"numbered, because {why}")


def choose_names(machines: Sequence[InspectedMachine], used: Sequence[str] = ()) -> dict[str, NameChoice]:
    """The Node name of each machine, and the reason."""
    hostnames = Counter(_node_name(machine.node.hostname) for machine in machines) + Counter(used)
    chosen: dict[str, NameChoice] = {}
    taken = {"", *used}
    for machine in machines:
        choices = list(_name_choices(machine, hostnames))
        available = [choice for choice in choices if choice.name not in taken]
        choice = available[0] if available else choices[-1]
        chosen[machine.typed] = choice
        taken.add(choice.name)
    for position, (typed, choice) in enumerate(chosen.items(), 1):
        if not choice.name:
            numbered_names = (f"node{number}" for number in count(position))
            name = next(name for name in numbered_names if name not in taken)
            chosen[typed] = NameChoice(name, choice.reason)
            taken.add(name)
    return chosen


def groups_meant(groups: Mapping[str, Sequence[str]]) -> dict[str, set[str]]:
    """The cluster's groups, with the hosts of groups such as `masters`. A group of all hosts is no evidence."""
    meant = {name: set(groups.get(name, ())) for name in GROUPS}
    for group in misnamed_groups(groups):
        if group.meant in (PLANES, WORKERS) and len(group.hosts) < len(groups["all"]):
            meant[group.meant].update(group.hosts)
    return meant


def select_machines(machines: Sequence[InspectedMachine], names: Sequence[str]) -> list[str]:
    """names: the option init_control_planes."""
    selected = []
    for name in names:
        matches = [one.typed for one in machines if name in (one.typed, one.target, one.node.hostname)]
        if len(matches) != 1:
            step = f"Name each control plane node as you did the machine: {host_list([one.typed for one in machines])}"
            raise InputError(
                "This is not exactly one of the machines", where="init_control_planes", found=name, next_step=step
            )
        selected += matches
    return list(dict.fromkeys(selected))


def _choose_control_planes(nodes: Sequence[InspectedMachine]) -> tuple[list[str], str]:
    is_dedicated = len(nodes) > FEW_MACHINES

    def rank(machine: InspectedMachine) -> tuple[int, ...]:
        words = re.findall(r"[a-z]+", machine.node.hostname.partition(".")[0].lower())
        has_role_name = not {"master", "control", "controlplane", "cp"}.isdisjoint(words)
        # Machines of one type differ by a few MiB.
        size = (machine.node.cpu_count or 0, round((machine.node.memory_mib or 0) / 1024)) if is_dedicated else ()
        return bool(machine.groups), not machine.fits_control_plane, not has_role_name, "worker" in words, *size

    ranked, fitting = [one.typed for one in sorted(nodes, key=rank)], sum(one.fits_control_plane for one in nodes)
    change = "The option init_control_planes selects others."
    if fitting >= 3:
        order = "by the smallest size that fits" if is_dedicated else "in your order among those that are large enough"
        return ranked[
            :3
        ], f"Three control plane nodes tolerate the loss of one. They are chosen by hostname, then {order}. {change}"
    if len(nodes) >= 3:
        size = f"{KUBEADM_CPUS} CPUs and {KUBEADM_MEMORY_MIB} MiB"
        return ranked[:1], f"One control plane node. High availability needs three machines with {size}. {change}"
    second = "A second would tolerate no failure either, because etcd needs a majority. " if len(nodes) == 2 else ""
    return ranked[:1], f"One control plane node. {second}High availability needs three."


def choose_roles(
    machines: Sequence[InspectedMachine], control_planes: Sequence[str] = (), *, serves_vip: bool
) -> dict[str, tuple[list[str], str]]:
    """The members of each group, and the reason. The groups of the user's inventory are kept."""
    given = {group: [machine.typed for machine in machines if group in machine.groups] for group in GROUPS}
    roles = {group: (members, "As in your inventory.") for group, members in given.items() if members}
    if PLANES not in roles or control_planes:
        nodes = [one for one in machines if not one.groups or {PLANES, WORKERS}.intersection(one.groups)] or list(
            machines
        )
        selected = select_machines(machines, control_planes)
        roles[PLANES] = (selected, "As in init_control_planes.") if selected else _choose_control_planes(nodes)
        workers = [machine.typed for machine in nodes]
        others = [name for name in workers if name not in roles[PLANES][0]]
        if len(nodes) <= FEW_MACHINES or not others:
            roles[WORKERS] = workers, "With so few machines, the control plane nodes also run workloads."
        else:
            roles[WORKERS] = others, "The other machines run the workloads, which then cannot slow down etcd."
    elif ungrouped := [machine.typed for machine in machines if not machine.groups]:
        roles[WORKERS] = [*given[WORKERS], *ungrouped], "The machines that have no other role in your inventory."
    roles.setdefault(WORKERS, (roles[PLANES][0], "There are no workers, so the control plane nodes run the workloads."))
    if serves_vip and BALANCERS not in roles:
        roles[BALANCERS] = roles[PLANES][0], "The control plane nodes serve kube_vip, so it needs no other machines."
    return {group: roles[group] for group in GROUPS if group in roles}
