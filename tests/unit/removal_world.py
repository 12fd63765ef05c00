# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster for the removal tests: control plane nodes, workers, load balancers and optional external etcd."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.machine_roles import role_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.removal.plan import (
    RemovalInputs,
    RemovalPlan,
    plan_removal,
)

VIP = "192.0.2.100"
CA = "the cluster's CA"


@dataclass
class Removal:
    """The module results. Everything is healthy until a test changes it."""

    planes: tuple[str, ...] = ("cp1", "cp2", "cp3")
    workers: tuple[str, ...] = ("w1", "w10")
    balancers: tuple[str, ...] = ("lb1", "lb2")
    etcd: tuple[str, ...] = ()
    leader: str = ""
    away: set[str] = field(default_factory=set)
    broken: set[str] = field(default_factory=set)
    blank: set[str] = field(default_factory=set)
    unready: set[str] = field(default_factory=set)
    sick: set[str] = field(default_factory=set)
    nodeless: set[str] = field(default_factory=set)
    memberless: set[str] = field(default_factory=set)
    unlisted: set[str] = field(default_factory=set)
    silent: set[str] = field(default_factory=set)
    quorum: bool = True
    ages: dict[str, float] = field(default_factory=dict)
    holder: str = "lb1"
    authorities: dict[str, str] = field(default_factory=dict)
    joining: set[str] = field(default_factory=set)
    more: dict[str, tuple[str, ...]] = field(default_factory=dict)
    # The names that machines have in their files and in their kubelet certificates, keyed by inventory name.
    known_as: dict[str, str] = field(default_factory=dict)
    certified_as: dict[str, str] = field(default_factory=dict)

    def lose(self, *names: str) -> Removal:
        """Mark these machines as dead, and as already detected by the cluster."""
        self.away.update(names)
        self.unready.update(names)
        self.sick.update(names)
        self.silent.update(names)
        return self

    def wipe(self, *names: str) -> Removal:
        """Replace these dead machines with fresh ones that have the same names."""
        self.lose(*names)
        self.away.difference_update(names)
        self.blank.update(names)
        return self

    @property
    def members(self) -> tuple[str, ...]:
        """Names of the etcd members."""
        return tuple(name for name in (self.etcd or self.planes) if name not in self.memberless)

    def groups(self) -> dict[str, list[str]]:
        every = {"control_plane": self.planes, "worker": self.workers, "lb": self.balancers, "etcd": self.etcd}
        listed = {role: [name for name in names if name not in self.unlisted] for role, names in every.items()}
        return {role: [*names, *self.more.get(role, ())] for role, names in listed.items()}

    def address(self, name: str) -> str:
        every = [
            *self.planes,
            *self.workers,
            *self.balancers,
            *self.etcd,
            *(name for names in self.more.values() for name in names),
        ]
        return f"192.0.2.{sorted(set(every)).index(name) + 1}"

    def look(self) -> dict[str, Any]:
        """node_info's `etcd`."""
        members = [
            {
                "id": f"id-{name}",
                "name": name,
                "peer_urls": [f"https://{self.address(name)}:2380"],
                "client_urls": [f"https://{self.address(name)}:2379"],
                "healthy": name not in self.sick,
                "leader": name == (self.leader or self.members[0]),
                "version": "3.6.16",
            }
            for name in self.members
        ]
        return {"etcd": {"cluster_id": "1", "linearizable": self.quorum, "members": members}}

    def facts(self, name: str) -> dict[str, Any]:
        """node_info's `node`."""
        holds = [{"interface": "eth0", "address": VIP, "prefix": 32}] if name == self.holder else []
        facts: dict[str, Any] = {"addresses": holds, "kubernetes": {}, "units": {}}
        every = (*self.planes, *self.workers, *self.balancers, *self.etcd)
        if name in self.blank or name not in every:
            return facts
        kubernetes: dict[str, Any] = {}
        if name in (*self.planes, *self.workers):
            kubernetes = {"kubelet_conf": {"server": f"https://{VIP}:6443", "ca_pem": self.authorities.get(name, CA)}}
        if name in self.planes:
            kubernetes |= {"ca_pem": self.authorities.get(name, CA), "manifests": {"kube-apiserver": "x:v1.36.3"}}
            kubernetes["etcd_servers"] = [f"https://{self.address(member)}:2379" for member in self.etcd]
        if name in self.members and name not in self.sick:
            facts["etcd"] = self.look()
            kubernetes["etcd_data"] = "present"
        if name in self.joining:
            kubernetes["marker"] = {"action": "join"}
        if name in self.etcd:
            kubernetes["etcd_ca_pem"] = "etcd's CA"
        if name in self.balancers:
            facts["units"] = {unit: {"active": "active"} for unit in ("haproxy", "keepalived")}
        return facts | self.identity(name) | {"kubernetes": {**kubernetes, "node_name": self.certified_as.get(name)}}

    def identity(self, name: str) -> dict[str, Any]:
        return {"origin": {"names": [self.known_as[name]]}} if name in self.known_as else {}

    def cluster(self) -> dict[str, Any]:
        """cluster_info's `cluster`."""
        names = [name for name in dict.fromkeys((*self.planes, *self.workers)) if name not in self.nodeless]
        tainted = {"key": "node-role.kubernetes.io/control-plane", "value": "", "effect": "NoSchedule"}
        return {
            "nodes": [
                {
                    "name": name,
                    "role": "control_plane" if name in self.planes else "worker",
                    "ready": name not in self.unready,
                    "unschedulable": False,
                    "taints": [] if name in self.workers else [tainted],
                }
                for name in names
            ],
            "leases": {name: self.ages.get(name, 300.0 if name in self.unready else 3.0) for name in names},
        }

    def balancer_results(self) -> dict[str, Any]:
        """lb_backend's results."""
        servers = {name: {"up": True, "admin": "ready"} for name in self.planes}
        return {name: {"servers": {} if name in self.silent else servers} for name in self.balancers}

    def inputs(self, names: Iterable[str], **more: Any) -> RemovalInputs:
        """Return the inputs as the action passes them."""
        named, groups = tuple(names), self.groups()
        looked = [*groups["lb"], *groups["control_plane"], *groups["etcd"]]
        looked += [name for name in (*named, more.get("replacement", "")) if name in groups["worker"]]
        lost = self.away | self.broken
        made = RemovalInputs(
            names=named,
            groups={role_of(key): hosts for key, hosts in groups.items()},
            addresses={name: self.address(name) for name in looked},
            hosts={name: self.facts(name) for name in looked if name not in lost},
            unreachable={name: "no route to host" for name in looked if name in self.away},
            unreadable={name: "sudo: a password is required" for name in looked if name in self.broken},
            cluster=self.cluster(),
            live_apis=frozenset(name for name in self.planes if name not in self.silent),
            vip=VIP,
            vip_responds=True,
            balancers=self.balancer_results(),
        )
        return replace(made, **more)

    def ask(self, *names: str, **more: Any) -> RemovalPlan:
        return plan_removal(self.inputs(names, **more))


def fatal(plan: RemovalPlan) -> list[str]:
    return [finding.found for finding in plan.findings if finding.level == "fatal"]


def parts(plan: RemovalPlan) -> Mapping[str, list[str]]:
    """Return the hosts of each group, with the prefix removed from the group names."""
    found: dict[str, list[str]] = {}
    for entry in plan.as_dict()["groups"]:
        for group in entry["groups"]:
            found.setdefault(group.removeprefix(f"kube_removal_{plan.turn}_"), []).append(entry["name"])
    # Order matters only for hosts that are processed one at a time.
    return {part: names if part == "drain" else sorted(names) for part, names in found.items()}
