# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether another tool's etcd can be converted or rolled back, and in which order. Pure.

Members on the control planes become kubeadm's static pods, and members on dedicated machines the etcd role's service.
Each keeps its ID, data, addresses and CA, so the API servers use it as before and need no restart.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

from ..common.findings import Finding, fatal
from ..common.next_steps import OR, THEN_RERUN, AddHost, Manual, NextStep, Rerun
from ..common.text_tables import host_list
from ..common.version import known_version
from ..etcd.cluster_status import client_url
from ..etcd.quorum import Cluster, Member
from ..etcd.quorum_checks import check_restart
from ..releases.versions import RELEASES
from .etcd_files import CONVERTED, REVERTING, SWITCHING, UNCHANGED
from .etcd_survey import ONE_AT_A_TIME, MemberSurvey
from .survey import MIGRATE, NOT_A_NODE, Survey

CHECK = "adoption"
PKI_FILES = {
    "etcd-cafile": "/etc/kubernetes/pki/etcd/ca.crt",
    "etcd-certfile": "/etc/kubernetes/pki/apiserver-etcd-client.crt",
    "etcd-keyfile": "/etc/kubernetes/pki/apiserver-etcd-client.key",
}
NO_ROLLBACK = "Keep the cluster with this collection. To leave it, manage etcd and the nodes by hand from here on"


@dataclass(frozen=True)
class EtcdConversion:
    """It has no members if kubeadm runs etcd on the control planes."""

    surveys: Mapping[str, Survey]
    allow_downtime: bool = False

    @property
    def clients(self) -> dict[str, dict[str, str]]:
        """The etcd flags of each API server, from before the adoption."""
        return {name: survey.etcd["client"] for name, survey in self.surveys.items() if "client" in survey.etcd}

    @cached_property
    def cluster(self) -> Cluster:
        listed = next((survey.etcd["members"] for survey in self.surveys.values() if "members" in survey.etcd), ())
        return Cluster(tuple(map(Member.from_dict, listed)))

    @cached_property
    def hosts(self) -> dict[str, MemberSurvey]:
        """The hosts that run a member of this cluster's etcd."""
        urls = {",".join(member.peer_urls) for member in self.cluster.members}
        running = {
            name: MemberSurvey(**one.etcd["member"]) for name, one in self.surveys.items() if "member" in one.etcd
        }
        return {name: member for name, member in running.items() if member.peer_url in urls}

    @property
    def machines(self) -> list[str]:
        return [name for name in self.hosts if self.surveys[name].state == NOT_A_NODE]

    def member_of(self, host: str) -> Member:
        return next(one for one in self.cluster.members if ",".join(one.peer_urls) == self.hosts[host].peer_url)

    def is_interrupted(self, host: str) -> bool:
        """Whether an interrupted run has left the member down. Starting it needs no quorum."""
        return self.hosts[host].phase in (SWITCHING, REVERTING) and not self.member_of(host).healthy

    def pending(self, *, rollback: bool) -> list[str]:
        """The hosts whose member must restart: an interrupted one first, and the leader last."""
        names = [name for name, member in self.hosts.items() if member.phase != (UNCHANGED if rollback else CONVERTED)]
        return sorted(names, key=lambda name: (not self.is_interrupted(name), self.member_of(name).leader))

    def _unlisted(self) -> list[Member]:
        listed = {self.member_of(name).id for name in self.hosts}
        return [member for member in self.cluster.members if member.id not in listed]

    @property
    def is_complete(self) -> bool:
        """Whether the host of every member is known."""
        return not self.clients or (bool(self.hosts) and not self._unlisted())

    def _check_queried(self) -> Iterator[Finding]:
        for name, client in self.clients.items():
            if "http://" in client.get("etcd-servers", ""):
                step = "Enable TLS with client certificates for etcd first, as etcd's security guide describes"
                yield fatal(
                    name, CHECK, "its API server reaches etcd without TLS", NextStep(step, OR, f". Or: {MIGRATE}")
                )
            elif problem := self.surveys[name].etcd.get("problem"):
                repair = Manual("Repair etcd. adopt needs its HTTP gateway, and does not support etcd's own users")
                yield fatal(name, CHECK, f"it cannot query etcd: {problem}", NextStep(repair, ", ", THEN_RERUN))

    def _check_health(self, *, rollback: bool) -> Iterator[Finding]:
        resumed = {self.member_of(name).id for name in self.hosts if self.is_interrupted(name)}
        pending = self.pending(rollback=rollback)
        unhealthy = [one for one in self.cluster.members if (one.learner or not one.healthy) and one.id not in resumed]
        for member in unhealthy if pending else ():
            step = NextStep(Manual("Repair it, or remove it from etcd"), ", ", THEN_RERUN)
            yield fatal("", CHECK, f"the etcd member {member} is not a healthy voter", step)
        healthy = Cluster(tuple(replace(member, healthy=True, leader=False) for member in self.cluster.members))
        if pending and not check_restart(healthy, healthy.members[0].id, allow_downtime=self.allow_downtime).allowed:
            found = f"with {len(healthy.members)} etcd member(s), the API is down while one of them restarts"
            yield fatal("", CHECK, found, NextStep("To accept that, add ", Rerun(allow_downtime=True)))

    def _check_placement(self) -> Iterator[Finding]:
        for member in self._unlisted():
            found = f"no host of the inventory runs the etcd member {member} ({', '.join(member.peer_urls)}) natively"
            step = NextStep(
                AddHost("NAME", "etcd").saying("Add its machine to the group etcd"),
                OR,
                ". If it runs in Docker, under another unit name than etcd.service, or with --config-file, "
                f"run it as etcd.service with flags or variables. Do that {ONE_AT_A_TIME}",
            )
            yield fatal("", CHECK, found, step)
        planes = {name for name, survey in self.surveys.items() if survey.is_control_plane}
        if not self._unlisted() and set(self.hosts) not in (planes, set(self.machines)):
            found = (
                f"etcd runs on {host_list(list(self.hosts))}: neither the control plane nodes nor dedicated machines"
            )
            yield fatal("", CHECK, found, "Add or move members with the tool that set them up, one at a time")

    def _check_members(self, version: str) -> Iterator[Finding]:
        wanted = _release_etcd(version)
        for name, member in self.hosts.items():
            yield from (fatal(name, CHECK, *refusal) for refusal in member.refusals)
            advertised = self.surveys[name].cluster.get("advertise_address", member.address)
            if advertised != member.address:
                found = (
                    f"etcd has the address {member.address}, but kubeadm would give it the API server's {advertised}"
                )
                yield fatal(name, CHECK, found, MIGRATE)
            if name in self.machines and wanted and _series(member.version) != _series(wanted):
                found = f"etcd is {member.version}, but Kubernetes {version} gets etcd {wanted}"
                yield fatal(name, CHECK, found, f"Upgrade the older of the two first. Upgrade etcd {ONE_AT_A_TIME}")
        if len({_series(member.version) for member in self.hosts.values()}) > 1:
            yield fatal("", CHECK, "the etcd members have different minor versions", "Finish etcd's upgrade first")
        if len({member.ca for member in self.hosts.values()}) > 1:
            yield fatal("", CHECK, "the etcd members trust different CAs", "Finish the rotation of etcd's CA first")
        if self.hosts and not self._ca_host():
            step = "Put it next to the CA certificate on one member, unencrypted: NAME.key or NAME-key.pem for NAME.pem"
            yield fatal("", CHECK, "no etcd member has the key of etcd's CA, but joins and renewals need it", step)

    def _check_clients(self) -> Iterator[Finding]:
        urls = sorted(client_url(member.address) for member in self.hosts.values())
        for name, client in self.clients.items():
            if "etcd-servers-overrides" in client:
                found = "its API server also uses a second etcd, which the playbooks would neither back up nor replace"
                step = "If it only holds events, remove --etcd-servers-overrides on one control plane node at a time"
                yield fatal(name, CHECK, found, step)
            if not self._unlisted() and sorted(client.get("etcd-servers", "").split(",")) != urls:
                found = f"its API server uses {client.get('etcd-servers')}, and could lose etcd while a member restarts"
                step = f"Set --etcd-servers={','.join(urls)} in its manifest, on one control plane node at a time"
                yield fatal(name, CHECK, found, step)

    def refusals(self, version: str) -> Iterator[Finding]:
        """version: that of Kubernetes."""
        yield from self._check_queried()
        if self.cluster.members:
            yield from self._check_placement()
            yield from self._check_members(version)
            yield from self._check_clients()
            yield from self._check_health(rollback=False)

    def rollback_refusals(self) -> Iterator[Finding]:
        yield from self._check_queried()
        for name in self.clients:
            if self.surveys[name].etcd["is_moved"]:
                yield fatal(name, CHECK, "its API server's etcd flags have changed since the adoption", NO_ROLLBACK)
        for unlisted in self._unlisted():
            yield fatal(
                "", CHECK, f"no host of the inventory has saved files for the etcd member {unlisted}", NO_ROLLBACK
            )
        for name, member in self.hosts.items():
            running = self.member_of(name).version
            reasons = list(member.irreversible) if member.phase != UNCHANGED else []
            reasons += ["adopt did not convert its etcd member"] if member.is_managed else []
            if running and _series(running) != _series(member.version):
                reasons.append(f"etcd was {member.version} and is now {running}")
            yield from (fatal(name, CHECK, found, NO_ROLLBACK) for found in reasons)
        yield from self._check_health(rollback=True)

    def _ca_host(self) -> str:
        return next((name for name, member in self.hosts.items() if member.has_ca_key), "")

    def inputs(self) -> dict[str, dict[str, Any]]:
        """The value of __inputs on each member's host."""
        return {
            name: {
                "etcd_member": self.member_of(name).name,
                "etcd_url": client_url(member.address),
                "etcd_ca_host": self._ca_host(),
                "is_gated": not self.is_interrupted(name),
            }
            for name, member in self.hosts.items()
        }

    def groups(self, *, rollback: bool) -> dict[str, list[str]]:
        """The hosts of the plays that handle etcd."""
        if rollback:
            saved = [name for name in self.machines if self.hosts[name].has_record]
            return {"kube_adopt_etcd_revert": self.pending(rollback=True), "kube_adopt_etcd_forget": saved}
        return {
            "kube_adopt_etcd_machines": self.machines,
            "kube_adopt_etcd_prepare": list(dict.fromkeys([*self.hosts, *self.clients])),
            "kube_adopt_etcd_members": list(self.hosts),
            "kube_adopt_etcd_convert": self.pending(rollback=False),
        }

    def lines(self, version: str, *, rollback: bool) -> Iterator[str]:
        pending = self.pending(rollback=rollback)
        if not pending:
            return
        target = "etcd.service of the etcd role" if self.machines else "kubeadm's static pod"
        yield "etcd: restart one member at a time, after a quorum check. Each keeps its data, addresses and CA."
        for name in pending:
            member, current = self.hosts[name], self.member_of(name).name
            if rollback:
                yield f"  {name}: back to its original {member.kind}, with etcd {member.version}"
                continue
            pinned = self.surveys[name].cluster_variables.get("kube_control_plane_etcd_image_tag", "")
            release = f", with etcd {pinned.removesuffix('-0') or _release_etcd(version)}"
            yield f"  {name}: the {member.kind} with the member {current} becomes {target}, named {name}{release}"
            yield from (f"    {text}" for text in member.differences)
        if len(self.hosts) <= 2:
            yield "  The API is down while a member restarts."
        else:
            yield "  The API servers keep running, and use the other members meanwhile."
        has_own_files = any(
            client.get(name) != path for client in self.clients.values() for name, path in PKI_FILES.items()
        )
        if not rollback and (has_own_files or not self.machines):
            yield "  They keep their etcd flags and client certificate until the next rolling_restart or upgrade."


def _series(version: str) -> str:
    return version.rpartition(".")[0]


def _release_etcd(kubernetes: str) -> str:
    """Empty for a version that is not supported, which the plan of the adoption refuses."""
    version = known_version(kubernetes)
    return RELEASES[version.series].etcd if version and version.series in RELEASES else ""
