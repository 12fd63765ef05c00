# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what happens to a host of an existing cluster: it is kept, it joins, or the run is refused."""

from __future__ import annotations

from ..cluster.facts import KubernetesFacts, NodeInfo
from ..cluster.inputs import HostInputs
from ..common.findings import Finding, fatal, warning
from ..common.next_steps import OR, AddHost, Manual, NextStep, Playbook, Shell
from ..common.x509 import same_ca
from ..host.damage_advice import CHECK as FILES
from ..host.damage_advice import copy_step, describe, rejoins, restore_keys
from ..host.operations import RESTARTS
from ..host.stopped_pods import CHECK as STOPPED_PODS
from . import evidence as ev

INIT, JOIN_CONTROL_PLANE, JOIN_WORKER, KEEP = "init", "join_control_plane", "join_worker", "keep"


def reset_step(host: str) -> str:
    # The user has to type the cluster's name to confirm the reset, so it is not filled in.
    command = Playbook("reset", nodes=host, confirm="KUBE_CLUSTER_NAME")
    return NextStep("If nothing on the host is needed, reset it: ", command)


def check_ca(host: HostInputs, facts: KubernetesFacts, ca_pem: str, seed: str = "") -> list[Finding]:
    """Refuse a host that belongs to another cluster. seed: a control plane of this one."""
    if not ca_pem:
        return []
    found = {"/etc/kubernetes/pki/ca.crt": facts.ca_pem, "kubelet.conf": facts.kubelet_ca_pem}
    wrong = [path for path, pem in found.items() if pem and not same_ca(pem, ca_pem)]
    if not wrong:
        return []
    text = f"the CA in {' and '.join(wrong)} is not this cluster's"
    if facts.kubelet_ca_pem and "kubelet.conf" not in wrong:
        repair = restore_keys(host.name, wrong) if seed in ("", host.name) else copy_step(host.name, wrong, seed)
        return [fatal(host.name, FILES, text, repair)]
    # It may be a working node of another cluster.
    step = NextStep(Manual("Check its address in the inventory"), OR, ". ", reset_step(host.name))
    return [fatal(host.name, "foreign-ca", text, step)]


def _unfinished(host: HostInputs, facts: KubernetesFacts) -> list[Finding]:
    found = f"an unfinished {facts.marker or 'bootstrap of the kubelet'} is on this host"
    if facts.marker == ev.INIT:
        return [fatal(host.name, "unfinished", f"{found}, but another cluster responds", reset_step(host.name))]
    return [warning(host.name, "unfinished", found, "Nothing: it joins again")]


def control_plane_action(host: HostInputs, node: NodeInfo, live: frozenset[str]) -> tuple[str, list[Finding]]:
    facts = node.kubernetes
    restart = RESTARTS.get(facts.marker)
    if facts.stopped_pods.components and not facts.runs_api:
        return KEEP, [fatal(host.name, STOPPED_PODS, facts.stopped_pods.found, facts.stopped_pods.next_step(host.name))]
    if restart:
        level = warning if ev.is_control_plane(facts) else fatal
        return KEEP, [level(host.name, "unfinished", f"{restart.title} is unfinished", restart.resume_step())]
    if facts.marker:
        return JOIN_CONTROL_PLANE, _unfinished(host, facts)
    if ev.is_control_plane(facts):
        step = NextStep("Check its kubelet and kube-apiserver: ", Shell("journalctl -u kubelet"))
        down = [warning(host.name, "api", "its own API server does not respond", step)]
        return KEEP, [] if host.name in live else down
    if facts.has_kubelet_conf:
        found = "it is already a node, but it has no static pod for the API server"
        return KEEP, [fatal(host.name, "half-joined", found, _missing_api_step(host.name, facts))]
    return JOIN_CONTROL_PLANE, _check_blank(host, facts)


def _missing_api_step(name: str, facts: KubernetesFacts) -> NextStep:
    replace = Playbook("replace_node", nodes=name)
    if facts.admin_conf or facts.etcd_data == "present":
        restore = Manual("Put /etc/kubernetes/manifests/kube-apiserver.yaml back", name)
        return NextStep(restore, OR, ". If that file is lost, replace the machine: ", replace)
    move = Manual("If it is a worker, move it back to kube_node")
    return NextStep(move, OR, ". Otherwise replace it: ", replace)


def _check_blank(host: HostInputs, facts: KubernetesFacts) -> list[Finding]:
    findings = []
    if facts.etcd_data == "present":
        step = NextStep(Manual("Find out which cluster the data belongs to"), ". ", reset_step(host.name))
        findings.append(fatal(host.name, "etcd-data", "/var/lib/etcd is not empty, but the host is not a node", step))
    if facts.manifests:
        found = f"it has static pods, but it is not a node: {', '.join(sorted(facts.manifests))}"
        findings.append(fatal(host.name, "static-pods", found, reset_step(host.name)))
    return findings


def worker_action(host: HostInputs, node: NodeInfo) -> tuple[str, list[Finding]]:
    facts = node.kubernetes
    if (facts.marker and facts.marker not in RESTARTS) or (facts.bootstrap_conf and not facts.has_kubelet_conf):
        return JOIN_WORKER, _unfinished(host, facts)
    if facts.runs_api or "etcd" in facts.manifests:
        found = f"it is in kube_node but runs static pods of a control plane node: {', '.join(sorted(facts.manifests))}"
        step = NextStep(
            AddHost(host.name, "kube_control_plane").saying("Put it into kube_control_plane"),
            OR,
            ", or remove it: ",
            Playbook("remove_node", nodes=host.name),
        )
        return KEEP, [fatal(host.name, "wrong-group", found, step)]
    if rejoins(facts.damaged):
        return JOIN_WORKER, [warning(host.name, FILES, describe(facts.damaged), "Nothing: it joins again")]
    if facts.has_kubelet_conf:
        return KEEP, []
    return JOIN_WORKER, _check_blank(host, facts)
