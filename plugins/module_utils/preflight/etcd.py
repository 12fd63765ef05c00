# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks of etcd: groups, number of members, versions, removals, disks."""

from __future__ import annotations

from collections.abc import Iterator

from ..common.findings import FATAL, WARNING, Finding, fatal, warning
from ..common.machine_roles import CONTROL_PLANE, ETCD, WORKER
from ..common.next_steps import AddHost, NextStep, Playbook, RemoveHost
from ..common.version import Version, known_version, parse_version
from ..releases import version_skew as skew
from ..releases.versions import RELEASES
from ..site.etcd_actions import GONE, JOIN, LEAVE
from ..site.etcd_plan import EXTERNAL, NEW_MEMBER
from .context import Check, PreflightContext

# etcd's recommended limit for the 99th percentile. A short sample is compared at the 90th, which is less noisy.
SLOW_SYNC_MS = 10


def groups(context: PreflightContext) -> Iterator[Finding]:
    """The etcd group must contain either exactly the control planes, or only hosts that are not Kubernetes nodes."""
    members, planes = context.inputs.names(ETCD), context.inputs.names(CONTROL_PLANE)
    shared = sorted(set(members) & set(planes))
    if shared and set(members) != set(planes):
        found = (
            f"etcd ({', '.join(sorted(members))}) and kube_control_plane ({', '.join(sorted(planes))}) both contain "
            f"{', '.join(shared)}, but the groups must be identical or have no hosts in common"
        )
        yield fatal(
            "",
            "groups",
            found,
            "Remove the etcd group to run etcd on the control plane nodes, or remove these hosts from it",
        )
    for name in sorted(set(members) & set(context.inputs.names(WORKER)) - set(planes)):
        yield fatal(name, "groups", "the host is in both etcd and kube_node", "Use a dedicated machine for etcd")


def unchanged_topology(context: PreflightContext) -> Iterator[Finding]:
    stacked = [host.name for host, node in context.joined_control_planes() if "etcd" in node.kubernetes.manifests]
    if stacked and context.plan.etcd.topology == EXTERNAL:
        found = f"etcd runs on {', '.join(sorted(stacked))}, but the etcd group lists other hosts"
        yield fatal("", "groups", found, "Remove the etcd group: a running cluster cannot switch to external etcd")


def member_count(context: PreflightContext) -> Iterator[Finding]:
    """An even number of members tolerates no more failures than one fewer."""
    if context.plan.etcd.topology != EXTERNAL:
        return
    leaving = [name for name in context.inputs.etcd_remove if name in context.inputs.names(ETCD)]
    names = [name for name in context.inputs.names(ETCD) if name not in leaving]
    changes = leaving or set(NEW_MEMBER) & set(context.plan.etcd.actions.values())
    without = f" without {', '.join(leaving)}" if leaving else ""
    if len(names) % 2 == 0:
        found = f"{len(names)} etcd members{without} tolerate the loss of {max(0, (len(names) - 1) // 2)}"
        text = f"{found}, the same as {len(names) - 1}" if names else f"no etcd member is left{without}"
        level = FATAL if not names or (changes and not context.inputs.rules.allow_even) else WARNING
        yield Finding(
            "", "etcd-members", level, text, AddHost("NAME", "etcd").saying("Put 3, 5 or 7 hosts in the etcd group")
        )
    elif len(names) == 1:
        found = f"{names[0]} is the only etcd member, so it is a single point of failure"
        yield warning("", "etcd-members", found, AddHost("NAME", "etcd").saying("Put three hosts in the etcd group"))


def removals(context: PreflightContext) -> Iterator[Finding]:
    members = context.inputs.names(ETCD)
    for name in context.inputs.etcd_remove:
        if context.plan.etcd.topology == EXTERNAL and name not in members:
            found = f"etcd_remove lists {name}, which is not in the etcd group ({', '.join(sorted(members))})"
            yield fatal("", "etcd-remove", found, "Use host names from the etcd group")
    for name, action in context.plan.etcd.actions.items():
        if action == LEAVE and name not in context.nodes:
            found = "the host is not responding: its etcd member will be removed, but its data stays on the machine"
            yield warning(
                name,
                "etcd-remove",
                found,
                "Keep it powered off, or delete /var/lib/etcd before etcd can start there again",
            )
        elif action == GONE:
            yield warning(
                name,
                "etcd-remove",
                "its etcd member has already been removed",
                RemoveHost(name).saying("Remove it from the inventory"),
            )


def running_members(context: PreflightContext) -> dict[str, Version]:
    """The members' versions by name."""
    members = [member for _host, node in context.etcd_machines() if node.etcd for member in node.etcd.members]
    versions = {member.name: known_version(member.version) for member in members}
    return {name: version for name, version in versions.items() if version}


def member_versions(context: PreflightContext) -> Iterator[Finding]:
    desired = context.inputs.version
    if context.plan.etcd.topology != EXTERNAL or not desired or desired.series not in RELEASES:
        return
    for name, version in sorted(running_members(context).items()):
        verdict = skew.etcd_with_kubernetes(version, desired)
        if not verdict.allowed:
            yield fatal(
                name, "etcd-version", verdict.reason, "Upgrade etcd first, keeping the current Kubernetes version"
            )


def joining_versions(context: PreflightContext) -> Iterator[Finding]:
    """An older etcd minor version cannot join. After `upgrade_etcd`, kube_version may still install one."""
    joining = [name for name, action in context.plan.etcd.actions.items() if action == JOIN]
    desired = context.inputs.version
    if not joining or not context.release:
        return
    newest, offered = max(running_members(context).values(), default=None), parse_version(context.release.etcd)
    if newest and newest.minors_after(offered) > 0:
        found = f"kube_version {desired} installs etcd {offered}, which cannot join members running {newest}"
        step = "Upgrade Kubernetes first, to the version that etcd was upgraded for"
        yield from (fatal(name, "etcd-version", found, step) for name in joining)


def chosen_member_version(context: PreflightContext) -> Iterator[Finding]:
    """`site` would replace the binary, and the members would change their version at their next restart."""
    if not context.release or not context.inputs.source.chosen.get("etcd") or context.inputs.rules.restores:
        return
    chosen = parse_version(context.release.etcd)
    older = [name for name, version in running_members(context).items() if version < chosen]
    if older:
        found = f"kube_etcd_version is {chosen}, but the member runs an older etcd, and site never upgrades"
        step = NextStep(Playbook("upgrade_etcd", kube_version=str(context.inputs.version)))
        yield from (fatal(name, "etcd-version", found, step) for name in older)


def disk_latency(context: PreflightContext) -> Iterator[Finding]:
    for host, node in context.hosts_with_facts():
        if node.etcd_sync_ms is not None and node.etcd_sync_ms > SLOW_SYNC_MS:
            found = (
                f"the disk of /var/lib/etcd is too slow for etcd: 1 in 10 writes takes {node.etcd_sync_ms:.0f} ms "
                f"or more to sync, but 99 in 100 should take less than {SLOW_SYNC_MS} ms"
            )
            step = "Mount a dedicated SSD at /var/lib/etcd. Otherwise expect API timeouts and leader elections"
            yield warning(host.name, "etcd-disk", found, step)


CHECKS: tuple[Check, ...] = (
    groups,
    unchanged_topology,
    member_count,
    removals,
    member_versions,
    joining_versions,
    chosen_member_version,
    disk_latency,
)
