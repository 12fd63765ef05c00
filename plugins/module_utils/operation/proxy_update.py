# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which local proxies a run reconfigures when the control planes change, and report the others. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from ..cluster.facts import NodeInfo
from ..cluster.input_differences import is_local
from ..common.findings import Finding, fatal, warning
from ..common.next_steps import THEN_RERUN, NextStep, Playbook
from ..common.text_tables import host_list

CHECK = "local-proxy"


@dataclass(frozen=True)
class ProxyUpdate:
    # The nodes to reconfigure, and those that could not be read.
    hosts: tuple[str, ...] = ()
    missed: tuple[str, ...] = ()
    findings: tuple[Finding, ...] = ()


def missed_proxies(names: Iterable[str]) -> list[Finding]:
    """The warning before and after the change. Nothing is known about the backends of these nodes."""
    if not (hosts := host_list(names)):
        return []
    found = (
        "this run cannot update its proxy, which keeps the previous control plane nodes. Once none of them is left, "
        "the node cannot reach the API"
    )
    return [warning(hosts, CHECK, found, NextStep("When it is back, update its proxy: ", Playbook("site")))]


def plan_proxy_update(names: Iterable[str], facts: Mapping[str, NodeInfo]) -> ProxyUpdate:
    """names: the nodes that should have a proxy. facts: of those that responded.

    A node that has not joined, or that does not use a proxy yet, has nothing to update.
    """
    hosts, missed, unmanaged = [], [], []
    for name in names:
        node = facts.get(name)
        if node is None:
            missed.append(name)
        elif node.origin.haproxy.local_port:
            hosts.append(name)
        elif is_local(node.kubernetes.kubelet_server):
            unmanaged.append(name)
    findings = missed_proxies(missed)
    if unmanaged:
        found = "its kubelet uses a local proxy whose configuration is missing or not managed, and cannot be updated"
        findings.append(fatal(host_list(unmanaged), CHECK, found, NextStep("Run ", Playbook("site"), ", ", THEN_RERUN)))
    return ProxyUpdate(tuple(hosts), tuple(missed), tuple(findings))
