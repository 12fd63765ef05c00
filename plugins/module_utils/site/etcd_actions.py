# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what happens to an external etcd machine: it bootstraps the cluster, is kept, joins, or leaves."""

from __future__ import annotations

from ..cluster.facts import NodeInfo
from ..cluster.inputs import HostInputs
from ..common.findings import Finding, fatal, warning
from ..common.next_steps import OR, THEN_RERUN, NextStep, Playbook, Rerun, SetVariable, Shell
from ..common.x509 import same_ca
from ..etcd.cluster_status import EtcdStatus
from ..etcd.quorum import Member

BOOTSTRAP, JOIN, KEEP, LEAVE, GONE, UNREACHABLE = "bootstrap", "join", "keep", "leave", "gone", "unreachable"
# The two kinds of unfinished first start: bootstrapping a new cluster, and joining an existing one.
FIRST_START, JOINING = "new", "existing"
DATA = "/var/lib/etcd"
MOVE_DATA = "Find out which cluster the data belongs to. If it is not needed, move {path} out of the way on {host}"


def _without_cluster(host: HostInputs, node: NodeInfo, can_bootstrap: bool) -> tuple[str, list[Finding]]:
    """No etcd responds anywhere."""
    facts = node.kubernetes
    first_start = facts.etcd_initial or ("" if facts.etcd_data == "present" else FIRST_START)
    if can_bootstrap and first_start == FIRST_START:
        return BOOTSTRAP, []
    if facts.etcd_data == "present" or facts.etcd_initial == JOINING:
        found = f"{'an unfinished join' if facts.etcd_initial else f'etcd data in {DATA}'}, but no etcd responds"
        step = NextStep(
            "Run ",
            Shell("systemctl start etcd"),
            " on the etcd machines",
            OR,
            f". {MOVE_DATA.format(path=DATA, host=host.name)}",
        )
        return KEEP, [fatal(host.name, "etcd-data", found, step)]
    found = "it is a fresh etcd machine, but the running cluster's etcd does not respond"
    return KEEP, [fatal(host.name, "etcd", found, "Include the other etcd machines in the run, and start etcd there")]


def _new_member(host: HostInputs, node: NodeInfo, status: EtcdStatus) -> tuple[str, list[Finding]]:
    """An etcd responds, and this machine is not one of its members."""
    facts, namesake = node.kubernetes, status.named(host.name)
    if namesake:
        urls = ", ".join(namesake.peer_urls)
        found = f"the inventory has it at {host.node_ip}, but the etcd member {host.name} is at {urls}"
        return KEEP, [
            fatal(
                host.name,
                "etcd",
                found,
                NextStep(
                    SetVariable("kube_node_ip", host=host.name).saying("Correct kube_node_ip"),
                    OR,
                    ", or give the new machine another name",
                ),
            )
        ]
    if facts.etcd_data == "present" and facts.etcd_initial != JOINING:
        found = f"{DATA} is not empty, but the machine is not a member of the running etcd"
        return KEEP, [fatal(host.name, "etcd-data", found, MOVE_DATA.format(path=DATA, host=host.name))]
    return JOIN, []


def _member(host: HostInputs, node: NodeInfo, member: Member) -> tuple[str, list[Finding]]:
    facts = node.kubernetes
    if facts.etcd_initial == FIRST_START:
        return BOOTSTRAP, []
    if facts.etcd_initial == JOINING or member.learner or not member.started:
        return JOIN, []
    if node.etcd:
        return KEEP, []
    if facts.etcd_data == "present":
        step = NextStep("Find the cause with ", Shell("journalctl -u etcd"))
        return KEEP, [warning(host.name, "etcd", "its own etcd does not respond", step)]
    # A member of a new cluster publishes its client URLs at its first start.
    if not member.client_urls:
        return BOOTSTRAP, []
    found = f"it is an etcd member, but its data is gone: {DATA} is empty"
    replace = Playbook("replace_node", nodes=host.name)
    step = NextStep("Mount its disk", OR, ". If the data is lost, replace it: ", replace)
    return KEEP, [fatal(host.name, "etcd-data", found, step)]


def member_action(
    host: HostInputs, node: NodeInfo, status: EtcdStatus | None, can_bootstrap: bool
) -> tuple[str, list[Finding]]:
    """can_bootstrap: nothing shows that there was a cluster before."""
    if status is None:
        return _without_cluster(host, node, can_bootstrap)
    # Members are identified by peer URL, not by name.
    member = status.at(host.node_ip)
    return _member(host, node, member) if member else _new_member(host, node, status)


def removal_action(
    host: HostInputs, node: NodeInfo | None, status: EtcdStatus | None, ca_pem: str
) -> tuple[str, list[Finding]]:
    """A machine that an earlier run has already removed is GONE."""
    if status is None:
        return KEEP, [fatal(host.name, "etcd-remove", "no etcd responds", NextStep("Start etcd, ", THEN_RERUN))]
    if status.at(host.node_ip):
        return LEAVE, []
    facts = node.kubernetes if node else None
    was_member = bool(facts and facts.etcd_ca_pem and same_ca(facts.etcd_ca_pem, ca_pem))
    if facts and was_member:
        return (LEAVE if facts.etcd_data == "present" else GONE), []
    members = ", ".join(str(member) for member in status.members)
    found = f"it is not an etcd member (members: {members})"
    return KEEP, [
        fatal(host.name, "etcd-remove", found, Rerun(etcd_remove="NAME").saying("Name a member in etcd_remove"))
    ]
