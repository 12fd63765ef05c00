# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks for the `site` plan: hosts without facts, a cluster that is down, and restores of a cluster. Pure."""

from __future__ import annotations

from collections.abc import Mapping

from ..cluster.facts import KubernetesFacts, NodeInfo
from ..cluster.inputs import SiteInputs
from ..common.findings import Finding, fatal, warning
from ..common.login_errors import login_step
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER
from ..common.next_steps import OR, THEN_RERUN, Manual, NextStep, Playbook, Rerun, Shell
from ..common.report_rows import names
from . import evidence as ev
from .evidence import Evidence
from .node_actions import check_ca, reset_step

RESTORE = Playbook("restore_etcd", snapshot="PATH")


def check_facts(inputs: SiteInputs, nodes: Mapping[str, NodeInfo]) -> list[Finding]:
    """An unreachable host is skipped. A host that responds but returns no facts stops the run."""
    findings = []
    for host in inputs.hosts.values():
        if not host.in_play or host.name in nodes:
            continue
        problem = host.problem or "no facts"
        if not host.unreachable:
            step = "Check ansible_user and ansible_become. The host needs Python 3.9 or newer, and root access"
            findings.append(fatal(host.name, "facts", f"cannot read its facts: {problem}", login_step(problem) or step))
        elif host.is_kubernetes or LOAD_BALANCER in host.groups or ETCD in host.groups:
            step = login_step(problem) or NextStep(
                "Nothing: this run skips it. ", Rerun().saying("Run the playbook again"), " when the host is back"
            )
            findings.append(warning(host.name, "unreachable", f"it does not respond: {problem}", step))
    return findings


def _is_used(facts: KubernetesFacts) -> bool:
    """Whether Kubernetes has run on this control plane."""
    return facts.has_kubelet_conf or facts.admin_conf or bool(facts.manifests) or facts.bootstrap_conf


def dead_cluster_step(inputs: SiteInputs, nodes: Mapping[str, NodeInfo], evidence: Evidence) -> NextStep:
    """Offer only what fits the evidence. A host that could not be read may still run the cluster."""
    start = Shell("systemctl start containerd kubelet")
    step = NextStep("Start it (", start, " on its control plane nodes), ", THEN_RERUN)
    planes = [nodes[name].kubernetes for name in inputs.names(CONTROL_PLANE) if name in nodes]
    has_control_plane = any(map(_is_used, planes))
    has_quorum = any(node.etcd and node.etcd.linearizable for node in nodes.values())
    has_data = any(node.kubernetes.etcd_data == "present" for node in nodes.values())
    if has_quorum:
        step = NextStep(step, OR, ". etcd has its quorum. Find the cause with ", Playbook("verify"))
    elif has_control_plane or has_data:
        step = NextStep(step, OR, ". If etcd has lost its quorum: ", Playbook("recover_quorum"))
    if evidence.unknown or evidence.api.not_ready:
        return step
    if not has_control_plane:
        restore = Playbook("restore_cluster", snapshot="PATH", pki_archive="PATH")
        step = NextStep(step, OR, ". If all control plane nodes are lost: ", restore)
    reset = Playbook("reset", nodes="NAME,NAME", confirm="KUBE_CLUSTER_NAME")
    return NextStep(step, OR, ". If it is not needed: ", reset)


def _used_machine_step(name: str, facts: KubernetesFacts) -> str:
    """Data on the machine can be newer than any snapshot."""
    if not (facts.runs_api or "etcd" in facts.manifests or facts.etcd_data == "present"):
        return reset_step(name)
    step = NextStep("To go back to a snapshot on the existing machines: ", RESTORE, OR, ". ", reset_step(name))
    if facts.etcd_data != "present":
        return step
    return NextStep("It still has etcd data. See what can be recovered: ", Playbook("recover_quorum"), OR, ". ", step)


def _old_cluster_step() -> NextStep:
    """For a cluster that responds, but not on the machines that the inventory lists."""
    return NextStep(
        Manual("If the cluster is still needed, put the addresses of its control plane nodes back into the inventory"),
        OR,
        ". To give it up, ",
        Manual("power off its control plane nodes so that they never return"),
        ", ",
        THEN_RERUN,
        OR,
        ". ",
        Manual("To rehearse a restore, use an inventory without this cluster's nodes and VIP"),
    )


def _check_api(evidence: Evidence) -> list[Finding]:
    """The API server of an interrupted init may already respond."""
    responding = evidence.api.apart_from(evidence.unfinished_inits)
    if not responding:
        return []
    found = f"the cluster is not completely lost: an API server responds at {names(responding)}"
    step = NextStep("Run ", Playbook("site"), OR, "; to go back to a snapshot: ", RESTORE)
    is_listed = not evidence.api.control_planes.keys().isdisjoint(responding)
    return [fatal("", "restore", found, step if is_listed else _old_cluster_step())]


def check_resumed_restore(inputs: SiteInputs, evidence: Evidence) -> list[Finding]:
    """The restored cluster already responds, but an old control plane may have returned since."""
    if not (inputs.rules.restore_ca and evidence.api.unlisted):
        return []
    found = f"the old cluster has returned: an API server responds at {names(sorted(evidence.api.unlisted))}"
    step = NextStep(Manual("Power off the old control plane nodes so that they never return"), ", ", THEN_RERUN)
    return [fatal("", "restore", found, step)]


def is_elsewhere(inputs: SiteInputs, nodes: Mapping[str, NodeInfo], evidence: Evidence) -> bool:
    """Whether a cluster without a ready control plane in the inventory runs on other machines."""
    planes = [nodes[name].kubernetes for name in inputs.names(CONTROL_PLANE) if name in nodes]
    return any(evidence.api.all.values()) or (bool(evidence.api.unlisted) and not any(map(_is_used, planes)))


def check_restore(inputs: SiteInputs, nodes: Mapping[str, NodeInfo], evidence: Evidence) -> list[Finding]:
    """A lost cluster is restored only to fresh control planes, and only with its own CA."""
    first, responds = inputs.rules.restores, _check_api(evidence)
    findings = list(responds)
    if first not in inputs.names(CONTROL_PLANE) or first not in nodes:
        found = "the restore has to start on this host, but it is not a reachable control plane node"
        return [
            *findings,
            fatal(
                first,
                "restore",
                found,
                Rerun(restore_host="HOST").saying("Set restore_host to a host of kube_control_plane"),
            ),
        ]
    for name in inputs.names(CONTROL_PLANE):
        facts = nodes[name].kubernetes if name in nodes else None
        if facts and facts.marker != ev.INIT and (_is_used(facts) or (name != first and ev.traces(facts))):
            found = f"it is not a fresh machine: {', '.join(ev.traces(facts))}"
            # Do not offer to reset a control plane of a cluster that responds.
            step = responds[0].next_step if responds else _used_machine_step(name, facts)
            findings.append(fatal(name, "restore", found, step))
    ca_pem = inputs.rules.restore_ca or nodes[first].kubernetes.ca_pem
    if not ca_pem:
        found = "it has no CA, but a restored cluster needs the CA that it had before"
        findings.append(fatal(first, "restore", found, NextStep("Add the PKI archive: ", Rerun(pki_archive="PATH"))))
    for host in inputs.hosts.values():
        if host.name in nodes and host.is_kubernetes:
            findings += check_ca(host, nodes[host.name].kubernetes, ca_pem)
    return findings
