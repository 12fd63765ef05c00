# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect the inputs of a drill's plan from the results of earlier tasks."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.etcd_result import etcd_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.catalog import PARTITION
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.checks import (
    BalancerFacts,
    DrillFacts,
    Evictions,
    MachineFacts,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.expected import FailoverSettings, slowest
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.ingress import IngressFacts
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.partition import HostNetwork, PartitionFacts
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.control_plane_check import ControlPlane
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.quorum import Cluster, Member
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.facts import parse_upgrade_facts
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.host_checks import disks
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import registers
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.report_file import failure_reason

Hostvars = Mapping[str, Mapping[str, Any]]


def read_control_planes(names: Iterable[str], hostvars: Hostvars) -> list[ControlPlane]:
    """A control plane without a result is treated as down."""
    found = {
        name: plain(result_of(hostvars[name], [registers.DRILL_COMPONENTS]).get("control_plane") or {})
        for name in names
    }
    return [ControlPlane(**{**components, "name": name}) for name, components in found.items()]


def read_balancers(names: Iterable[str], hostvars: Hostvars, vip: str) -> list[BalancerFacts]:
    found = []
    for name in names:
        servers = result_of(hostvars[name], [registers.VERIFY_BALANCER])
        node = result_of(hostvars[name], [registers.VERIFY_FACTS]).get("node") or {}
        has_address = any(one.get("address") == vip for one in node.get("addresses") or [])
        found.append(BalancerFacts(name, servers.get("backends_up"), has_address))
    return found


def read_machines(names: Iterable[str], hostvars: Hostvars) -> tuple[dict[str, MachineFacts], FailoverSettings]:
    """The unfinished operations on each machine, and the slowest failover settings among them."""
    machines, settings = {}, []
    for name in names:
        found = plain(result_of(hostvars[name], [registers.DRILL_MACHINE]).get("machine") or {})
        node = result_of(hostvars[name], [registers.DRILL_DISKS]).get("node")
        facts = parse_upgrade_facts(name, plain(node)) if node else None
        problems = [finding.found for finding in disks(facts, 0) if finding.level == "fatal"] if facts else []
        machines[name] = MachineFacts(
            bool(found),
            found.get("running") or "",
            found.get("operation") or "",
            tuple(found.get("stopped_pods") or ()),
            tuple(problems),
        )
        settings.append(found.get("settings") or {})
    return machines, slowest(settings)


def read_evictions(drain: Mapping[str, Any]) -> Evictions | None:
    """Interpret the dry run of a drain. None if it was skipped."""
    if not drain or drain.get("skipped"):
        return None
    blocked = [f"{one['pod']}: {one['found']}" for one in drain.get("blocked") or []]
    error = failure_reason(drain) if drain.get("failed") and not blocked else ""
    moved = [step for step in drain.get("steps") or [] if step.startswith("evict ")]
    return Evictions(len(moved), tuple(blocked), bool(drain.get("kept_cordoned")), error)


def read_partition(options: Mapping[str, Any], hostvars: Hostvars) -> PartitionFacts:
    hosts = {}
    for name in (*options["control_planes"], *options["etcd_hosts"], *options["balancers"], *options["workers"]):
        variables = hostvars[name]
        node = result_of(variables, [registers.VERIFY_FACTS]).get("node") or {}
        machine = result_of(variables, [registers.DRILL_MACHINE]).get("machine") or {}
        network = plain(machine.get("network") or {})
        hosts[name] = HostNetwork(tuple(str(entry["address"]) for entry in node.get("addresses") or []), **network)
    return PartitionFacts(hosts, options["vip"])


def collect(options: Mapping[str, Any], hostvars: Hostvars) -> tuple[DrillFacts, FailoverSettings]:
    """options: the options of drill_plan."""
    planes, balancers = options["control_planes"], options["balancers"]
    hosts = [*planes, *options["etcd_hosts"]]
    machines, settings = read_machines(dict.fromkeys([*planes, *balancers, *options["workers"]]), hostvars)
    etcd = etcd_of(plain(options["etcd"]))
    nodes: Sequence[Mapping[str, Any]] = options["cluster_result"].get("nodes") or []
    verified = options["verified"]
    facts = DrillFacts(
        verified=str(verified.get("msg") or "was not run"),
        verify_failed=bool(verified.get("failed", not verified)),
        etcd=Cluster(tuple(Member.from_dict(member) for member in etcd.get("members") or [])),
        control_planes=read_control_planes(planes, hostvars),
        balancers=read_balancers(balancers, hostvars, options["vip"]),
        ready_workers=[one["name"] for one in nodes if one.get("ready") and one["name"] in options["workers"]],
        machines=machines,
        evictions=read_evictions(plain(options["drain"])),
        has_backups=any(result_of(hostvars[name], [registers.BACKUP_STATUS]).get("status") for name in hosts),
        ingress=IngressFacts(**plain(options["ingress"])) if options["ingress"] else None,
        closed_gates=plain(options["closed_gates"]),
        partition=read_partition(options, hostvars) if options["drill"] == PARTITION else None,
    )
    return facts, settings
