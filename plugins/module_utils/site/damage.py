# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How damaged files affect the plan of `site`. Pure.

A machine that starts or joins the cluster in this run repairs its own files. Only all hosts together can tell whether
a damaged key may be in use.
"""

from __future__ import annotations

from collections.abc import Mapping

from ..cluster.facts import KubernetesFacts, NodeInfo
from ..cluster.inputs import SiteInputs
from ..common.findings import Finding, fatal
from ..common.machine_roles import CONTROL_PLANE, ETCD
from ..host.damage_advice import CHECK, describe, repair_step
from ..host.damaged_files import CLUSTER_CA, ETCD_CA, SHARED_FILES, SHARED_KEYS
from ..host.shared_keys import split_by_majority
from ..kubeadm.resumed_files import lost_keys_step
from .etcd_plan import has_etcd_ca
from .evidence import INIT, JOIN, Evidence


def lasting_ca(facts: KubernetesFacts) -> str:
    """The CA of a new cluster's first control plane, or "" if this run creates one."""
    return facts.ca_pem if facts.damaged.keys().isdisjoint(CLUSTER_CA) else ""


def with_sound_keys(planes: Mapping[str, NodeInfo]) -> set[str]:
    """The control planes whose shared keys are intact, and agree with the majority."""
    sound = {name for name, node in planes.items() if node.kubernetes.damaged.keys().isdisjoint(SHARED_FILES)}
    for path in SHARED_FILES:
        # A file without any key has no marks, and so differs from the others.
        marks = {
            name: node.kubernetes.key_marks[path] for name, node in planes.items() if path in node.kubernetes.key_marks
        }
        sound.difference_update(split_by_majority(marks)[1])
    return sound


def _lost_keys(name: str, facts: KubernetesFacts, keys: tuple[str, ...], users: list[str]) -> list[Finding]:
    lost = {path: found for path, found in facts.damaged.items() if path in keys}
    if not (lost and users):
        return []
    found = f"{describe(lost)}. No new key is generated, because etcd has data on {', '.join(users)}"
    return [fatal(name, CHECK, found, lost_keys_step(name, list(lost)))]


def check_new_cluster(first: str, nodes: Mapping[str, NodeInfo], evidence: Evidence) -> list[Finding]:
    """first: the control plane on which the init runs."""
    facts = nodes[first].kubernetes
    users = sorted({*evidence.etcd_traces, *([first] if facts.etcd_data == "present" else [])})
    return _lost_keys(first, facts, SHARED_KEYS, users)


def check_etcd_ca(inputs: SiteInputs, nodes: Mapping[str, NodeInfo]) -> list[Finding]:
    """A new member copies the CA from another machine. If none has it, a new CA would lock out the old members."""
    machines = {
        host.name: nodes[host.name] for host in inputs.members(ETCD) if host.is_etcd_machine and host.name in nodes
    }
    if any(map(has_etcd_ca, machines.values())):
        return []
    users = [name for name, node in machines.items() if node.kubernetes.etcd_data == "present"]
    return [found for name, node in machines.items() for found in _lost_keys(name, node.kubernetes, ETCD_CA, users)]


def check_dead_cluster(inputs: SiteInputs, nodes: Mapping[str, NodeInfo]) -> list[Finding]:
    """Starting the services would not bring back a control plane or an etcd member that has damaged files."""
    names = sorted({*inputs.names(CONTROL_PLANE), *inputs.names(ETCD)} & set(nodes))
    return [
        fatal(name, CHECK, describe(facts.damaged), repair_step(name, facts.damaged, is_worker=False))
        for name in names
        if (facts := nodes[name].kubernetes).damaged and facts.marker not in (INIT, JOIN)
    ]
