# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the proxy on each node with the inventory's control planes and the cluster's CA. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Any

from ..cluster.facts import NodeInfo
from ..cluster.inputs import SiteInputs
from ..common import pem
from ..common.machine_roles import CONTROL_PLANE
from ..common.report_rows import names
from ..common.urls import host_port


@dataclass(frozen=True)
class ProxyPlan:
    """Covers only hosts with facts that are already nodes."""

    # Their proxy is stopped, or has another port, other backends or another CA.
    outdated: tuple[str, ...] = ()
    # Those of them that cannot reach the API until their proxy is updated.
    cut_off: tuple[str, ...] = ()

    def as_dict(self) -> dict[str, Any]:
        return {"proxies_outdated": list(self.outdated), "proxies_cut_off": list(self.cut_off)}

    def describe(self, endpoint: str) -> str:
        update = f" This run updates it on {names(self.outdated)}." if self.outdated else ""
        return f"Each node reaches the API servers through a local proxy at {endpoint}.{update}"


def plan_proxies(inputs: SiteInputs, nodes: Mapping[str, NodeInfo], ca_pem: str, live: Collection[str]) -> ProxyPlan:
    """ca_pem: "" if it is unknown. live: the control planes whose API server responds."""
    backends = {host.name: host_port(host.node_ip, inputs.bind_port) for host in inputs.members(CONTROL_PLANE)}
    working, cas = {backends[name] for name in live}, pem.certificate_bodies(ca_pem)
    outdated, cut_off = [], []
    for name, node in sorted(nodes.items()):
        if not (inputs.has_proxy(inputs.hosts[name]) and node.kubernetes.has_kubelet_conf):
            continue
        config = node.origin.haproxy
        trusted = pem.certificate_bodies(config.ca_pem) if cas else cas
        listens = "haproxy" in node.origin.running and config.local_port == inputs.local_proxy_port
        if not listens or config.backends != backends or trusted != cas:
            outdated.append(name)
            if not listens or working.isdisjoint(config.backends.values()) or (cas and cas.isdisjoint(trusted)):
                cut_off.append(name)
    return ProxyPlan(tuple(outdated), tuple(cut_off))
