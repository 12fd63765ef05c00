# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the cluster's nodes, etcd members, versions, labels and stored settings with the inventory. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from ..cluster import live_inputs
from ..cluster.facts import NodeInfo
from ..cluster.node_address import check_address
from ..cluster.running_settings import ControlPlaneSettings
from ..common.addresses import is_address, parse_address
from ..common.next_steps import OR, AddHost, NextStep, Playbook
from ..common.secret_flags import shown_value
from ..common.unchecked import mapping, rows
from ..etcd.cluster_status import EtcdStatus
from ..host.kubernetes import parse_version
from .difference import MOVE, REPLACE, SITE, Difference, versus
from .manifests import FLAG_VARIABLES

NODES, MEMBERS, VERSION, ADDRESS, FIXED, SETTINGS = "nodes", "etcd-members", "version", "address", "fixed", "settings"
# The nodes' files and the dry runs show these inputs in more detail.
COMPARED_ELSEWHERE = frozenset({
    *FLAG_VARIABLES.values(), "kube_control_plane_volumes", "kube_control_plane_kubelet_config",
    "kube_control_plane_files", "kube_control_plane_kube_proxy_config", "kube_image_repository",
})  # fmt: skip
Api = Mapping[str, Any]


def _removal(name: str, area: str, found: str) -> Difference:
    advice = NextStep(
        AddHost(name).saying("Add it to the inventory"), OR, ", or run ", Playbook("remove_node", nodes=name)
    )
    return Difference(name, area, "extra", found, "remove_node", advice)


def compare_nodes(expected: Collection[str], nodes: Sequence[Api], joining: Collection[str]) -> Iterator[Difference]:
    """nodes: from cluster_info. joining: the machines that site would join."""
    present = {str(node["name"]) for node in nodes}
    for name in expected:
        if name in joining:
            yield Difference(name, NODES, "missing", "the machine has not joined", SITE)
        elif name not in present:
            yield Difference(name, NODES, "missing", "the cluster has no Node with this name", REPLACE)
    for name in sorted(present.difference(expected)):
        yield _removal(name, NODES, "the Node is not in the inventory")


def compare_members(expected: Collection[str], status: EtcdStatus, joining: Collection[str]) -> Iterator[Difference]:
    names = {member.name for member in status.members}
    for name in (name for name in expected if name not in names):
        yield Difference(name, MEMBERS, "missing", "it is not an etcd member", SITE if name in joining else REPLACE)
    for member in status.members:
        if not member.name:
            yield Difference("", MEMBERS, "unstarted", f"{', '.join(member.peer_urls)} has never started", SITE)
        elif member.name not in expected:
            yield _removal(member.name, MEMBERS, "the etcd member is not in the inventory")


def compare_versions(name: str, version: str, node: NodeInfo | None, api: Api) -> Iterator[Difference]:
    """api: the node's entry in cluster_info, or empty."""
    running = {"kubelet": api.get("kubelet_version")}
    if node and node.kubernetes.has_kubelet_conf:
        tag = node.kubernetes.api_image.partition("@")[0].rpartition(":")[2]
        running = {
            "kubelet": running["kubelet"] or node.kubernetes.kubelet_version,
            "kubeadm": node.kubernetes.kubeadm_version,
            "kube-apiserver": parse_version(tag),
        }
    others: dict[str, list[str]] = {}
    for component, found in running.items():
        if found and found != version:
            others.setdefault(found, []).append(component)
    if others:
        text = ", ".join(f"{found} ({', '.join(components)})" for found, components in others.items())
        yield Difference(name, VERSION, "kube_version", versus(text, version), "upgrade")


def compare_address(name: str, address: str, node: NodeInfo | None, api: Api) -> Iterator[Difference]:
    """Without the host's facts, only the Node's InternalIP can show a move."""
    if node:
        for finding in check_address(name, [address], node):
            yield Difference(name, ADDRESS, "kube_node_ip", finding.found, MOVE, finding.next_step)
        return
    internal = [str(one["address"]) for one in rows(api.get("addresses")) if one["type"] == "InternalIP"]
    if internal and is_address(address) and str(parse_address(address)) not in internal:
        yield Difference(name, ADDRESS, "kube_node_ip", versus(", ".join(internal), address), MOVE)


def _by_hand(entry: live_inputs.LiveInput) -> str:
    if entry.fixed:
        return f"Set it back, because no playbook can change it. {entry.instead}"
    return f"No playbook changes it. By hand: {entry.instead}"


def compare_settings(name: str, settings: ControlPlaneSettings) -> Iterator[Difference]:
    """Everything in live_inputs that no other comparison covers."""
    for entry in live_inputs.INPUTS:
        if COMPARED_ELSEWHERE.isdisjoint(entry.variables):
            playbook = next(iter(entry.applied_by), "")
            advice = "" if playbook else _by_hand(entry)
            for text in entry.compare(settings):
                area, found = FIXED if entry.fixed else SETTINGS, shown_value("", text)
                yield Difference(name, area, entry.variables[0], found, playbook, advice)


def compare_labels(diff: Api) -> Iterator[Difference]:
    """diff: from kube_node in check mode."""
    for name, after in mapping(diff.get("after")).items():
        before = diff["before"][name]
        for label in sorted({*before["labels"], *after["labels"]}):
            running, desired = before["labels"].get(label), after["labels"].get(label)
            if running != desired:
                yield Difference(name, "labels", label, versus(running, desired), SITE)
        for taint in sorted(set(before["taints"]) ^ set(after["taints"])):
            found = (
                "the Node lacks this taint" if taint in after["taints"] else "the inventory does not have this taint"
            )
            yield Difference(name, "taints", taint.replace("=:", ":"), found, SITE)
