# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the differences in one node's files, and those that a playbook would discard. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from ..cluster.facts import NodeInfo
from ..common.report_rows import counted
from ..common.unchecked import mapping
from ..host.kubeadm_files import COMPONENTS
from ..host.kubelet_facts import FOLDER as DROP_INS
from . import kubelet
from .component_files import compare_files
from .difference import PENDING, Difference, Unchecked, grouped
from .manifests import compare_manifests

MANIFESTS_AREA = "static pods"
# The areas that each operation rewrites. Of the kubelet's service, an upgrade rewrites only the drop-in configuration.
REWRITES = {
    "upgrade": (*COMPONENTS, kubelet.CONFIG),
    "restart": (*COMPONENTS, kubelet.CONFIG, kubelet.SERVICE),
    "replace": (*COMPONENTS, kubelet.CONFIG, kubelet.SERVICE, kubelet.UNMANAGED),
    "etcd_servers": ("kube-apiserver",),
}


@dataclass(frozen=True)
class NodeDrift:
    differences: tuple[Difference, ...] = ()
    unchecked: tuple[Unchecked, ...] = ()


def summarize(host: str, files: Mapping[str, Any]) -> dict[str, Any]:
    """Reduce the result of node_files.read_node_files to the `drift` result of drift_info, which has no secrets."""
    manifests, config = files.get("manifests"), files["kubelet"]
    found = [*kubelet.compare_flags(host, files["kubelet_flags"]), *kubelet.unmanaged_files(host, files["unmanaged"])]
    found += compare_manifests(host, manifests) if manifests else ()
    problems = {MANIFESTS_AREA: manifests["problem"] if manifests else "", kubelet.CONFIG: config["problem"]}
    return {
        "differences": [one.as_dict() for one in found],
        "kubelet": {key: kubelet.parse_fields(config[key]) for key in ("running", "stored")},
        "newer_files": files.get("newer_files", []),
        "problems": {area: reason for area, reason in problems.items() if reason},
    }


def desired_kubelet(nodes: Iterable[NodeInfo]) -> kubelet.Fields | None:
    """The inventory's KubeletConfiguration for all nodes, which only the facts of control planes include."""
    documents = (node.settings.desired.kubelet for node in nodes if node.settings)
    return next((kubelet.fields_of(document) for document in documents if document), None)


def node_drift(node: NodeInfo, result: Mapping[str, Any], desired: kubelet.Fields | None) -> NodeDrift:
    """result: what drift_info has registered. Its error is not shown, because it may quote a secret."""
    host, drift = node.name, mapping(result.get("drift"))
    differences = list(kubelet.service_edits(host, node))
    if not drift:
        if not (result.get("unreachable") or result.get("failed")):
            return NodeDrift(tuple(differences), ())
        reason = "the host is unreachable" if result.get("unreachable") else "they could not be read"
        return NodeDrift(tuple(differences), (Unchecked(host, "manifests and kubelet files", reason),))
    differences += [Difference(**fields) for fields in drift["differences"]]
    differences += compare_files(node, drift["newer_files"])
    if drift["kubelet"]["stored"]:
        differences += kubelet.compare_config(host, drift["kubelet"]["running"], drift["kubelet"]["stored"], desired)
    return NodeDrift(tuple(differences), tuple(Unchecked(host, *problem) for problem in drift["problems"].items()))


def is_discarded(difference: Difference, operation: str, kept: kubelet.Fields) -> bool:
    if difference.origin == PENDING:
        return False
    if difference.area == kubelet.CONFIG and difference.item in kept:
        return False
    if operation == "upgrade" and difference.item.startswith(DROP_INS):
        return True
    return difference.area in REWRITES[operation]


def discarded(differences: Iterable[Difference], operation: str, kept: kubelet.Fields) -> list[Difference]:
    """The manual changes that the operation undoes. kept: the node's kubelet_config, which overrides config.yaml."""
    return [difference for difference in differences if is_discarded(difference, operation, kept)]


def discarded_lines(differences: Iterable[Difference]) -> list[str]:
    groups = grouped(differences)
    if not groups:
        return []
    lines = [f"This run discards {counted(len(groups), 'setting')} that the inventory does not have:"]
    for hosts, difference in groups:
        lines += [f"  {difference.id} ({hosts})", f"      {difference.found}"]
        if difference.keep:
            lines.append(f"      To keep it, {difference.keep}")
    return lines
