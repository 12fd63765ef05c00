# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detect group names that are misspelled or come from another tool, and explain runs without hosts. Pure."""

from __future__ import annotations

import difflib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from ..common.addresses import LOOPBACKS, is_address
from ..common.findings import Finding, fatal, warning
from ..common.text_tables import host_list
from ..errors import InputError
from .scope import BALANCERS, ETCD, MONITORS, PLANES, WORKERS

OWN = (PLANES, WORKERS, BALANCERS, ETCD, MONITORS)
# Other tools' names for the groups, without the prefixes kube_ and k8s_ and without a trailing s.
ELSEWHERE = {
    "control_plane": PLANES,
    "controlplane": PLANES,
    "control_plane_node": PLANES,
    "controller": PLANES,
    "control": PLANES,
    "master": PLANES,
    "master_node": PLANES,
    "server": PLANES,
    "worker": WORKERS,
    "worker_node": WORKERS,
    "node": WORKERS,
    "agent": WORKERS,
    "minion": WORKERS,
    "compute": WORKERS,
    "lb": BALANCERS,
    "load_balancer": BALANCERS,
    "loadbalancer": BALANCERS,
    "haproxy": BALANCERS,
    "etcd": ETCD,
    "etcd_node": ETCD,
    "etcd_member": ETCD,
}
PREFIXES = ("kubernetes_", "kube_", "k8s_", "k3s_")
SIMILAR = 0.85
Groups = Mapping[str, Sequence[str]]


@dataclass(frozen=True)
class MisnamedGroup:
    """A group that was probably meant to be one of the cluster's groups."""

    name: str
    meant: str
    hosts: tuple[str, ...]

    def __str__(self) -> str:
        return f"{self.name}: did you mean {self.meant}? It has {host_list(self.hosts)}."


def meant_group(name: str) -> str:
    """The cluster's group that this name probably stands for, "" if there is none."""
    plain = name.lower().replace("-", "_")
    short = next((plain[len(prefix) :] for prefix in PREFIXES if plain.startswith(prefix)), plain)
    known = ELSEWHERE.get(short) or ELSEWHERE.get(short[:-1] if short.endswith("s") else short)
    return known or next(iter(difflib.get_close_matches(plain, OWN, 1, SIMILAR)), "")


def misnamed_groups(groups: Groups) -> list[MisnamedGroup]:
    """Groups with hosts that are in none of the cluster's groups.

    If there is no control plane, this includes groups of known hosts that may be meant as the control planes.
    """
    known = {host for group in OWN for host in groups.get(group) or []}
    found = []
    for name, hosts in groups.items():
        meant = meant_group(str(name)) if name not in (*OWN, "all", "ungrouped") else ""
        is_needed = meant == PLANES and not groups.get(PLANES)
        others = tuple(str(host) for host in hosts if is_needed or host not in known)
        if meant and others:
            found.append(MisnamedGroup(str(name), meant, others))
    return found


def check_group_names(groups: Groups) -> list[Finding]:
    """Fatal if the intended group is empty. Otherwise only a warning: the similar group may have another purpose."""
    findings = []
    for group in misnamed_groups(groups):
        level = warning if groups.get(group.meant) else fatal
        findings.append(level("", "groups", str(group), f"Rename the group {group.name} to {group.meant}"))
    if ungrouped := [str(host) for host in groups.get("ungrouped") or () if host not in ("localhost", *LOOPBACKS)]:
        step = f"To make them nodes, add them to {WORKERS}. Otherwise put them in a group of your own"
        findings.append(warning("", "groups", f"hosts in no group are left alone: {host_list(ungrouped)}", step))
    return findings


def _no_inventory(sources: Sequence[str], unreadable: str) -> InputError:
    # Ansible has already turned the argument into an absolute path.
    names = [source.rpartition("/")[2] for source in sources]
    if not unreadable and len(names) == 1 and is_address(names[0]):
        found = f"Ansible takes {names[0]} for the name of a file"
        step = f"Put a comma after a single machine, as in '-i {names[0]},'"
        return InputError("No hosts match. Nothing was changed", where=sources[0], found=found, next_step=step)
    return InputError(
        "No hosts match. Nothing was changed",
        where=", ".join(sources),
        found=unreadable or "no inventory, or one without hosts",
        next_step="Save the inventory as UTF-8 without a byte-order mark"
        if unreadable
        else "Run the same command with -i INVENTORY",
    )


def no_hosts_error(
    names: Sequence[str],
    groups: Groups,
    *,
    limit: str = "",
    sources: Sequence[str] = (),
    unreadable: str = "",
    reason: str = "",
) -> InputError:
    """Why a play on these groups or hosts has no host.

    unreadable: why the inventory file cannot be read. reason: why a cluster may have no such hosts.
    """
    if "localhost" in names:
        found = f"--limit {limit} excludes the Ansible host, on which this playbook runs"
        return InputError("Nothing was done", found=found, next_step="Run the same command without --limit")
    # Ansible may have parsed the first line of an unreadable file as a host name.
    if unreadable or not groups.get("all"):
        return _no_inventory(sources, unreadable)
    known = groups["all"]
    members = list(dict.fromkeys(host for name in names for host in groups.get(name) or {name} & set(known)))
    strangers = [name for name in names if name not in (*OWN, *known)]
    listed = ", ".join(names) or "the cluster's groups"
    what, where = "No hosts match. Nothing was changed", ", ".join(sources)
    if members:
        found = f"--limit {limit} excludes all hosts of {listed}"
        return InputError(what, where=where, found=found, next_step=f"Name some of them: {host_list(members)}")
    if strangers:
        found = f"{', '.join(strangers)} is not in the inventory"
        return InputError(what, where=where, found=found, next_step="Correct the name")
    misnamed = misnamed_groups(groups)
    if reason and not misnamed:
        return InputError(what, where=where, found=reason)
    return InputError(
        what,
        where=where,
        found=" ".join([*map(str, misnamed), f"No host is in {listed}"]),
        next_step="Rename these groups in the inventory"
        if misnamed
        else f"Put the machines into the groups {PLANES}, {WORKERS} and {BALANCERS}",
    )
