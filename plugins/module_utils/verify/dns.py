# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check whether the cluster's DNS would survive the loss of a node, and whether it reaches its upstream servers."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from typing import Any

from ..common.log_lines import last_errors
from ..common.next_steps import CONTROLLER, OR, Manual, NextStep, Shell
from ..common.report_rows import Row, names
from ..kube.node import Node, replicas
from ..kube.spread import has_other, single_node
from .repairs import RESTART_DNS

PODS = "/api/v1/namespaces/kube-system/pods?labelSelector=k8s-app%3Dkube-dns"
# CoreDNS logs a failed exchange like this: "plugin/errors: 2 example.com. A: read udp SOURCE->UPSTREAM: i/o timeout".
_FORWARD_ERROR = re.compile(r"plugin/errors: \d+ \S+ \w+: (?:read|write|dial) (?:udp|tcp) (?:\S+->)?(\S+): .*")
_IGNORED = re.compile(r" HINFO: .*i/o timeout|quorum-verify-")
UPSTREAM_STEP = NextStep(
    Manual("Make the upstream server reachable from pods, or correct the nodes' /etc/resolv.conf"),
    ", then ",
    RESTART_DNS,
    OR,
    ". If CoreDNS forwards to the wrong address: ",
    Shell("kubectl -n kube-system edit configmap coredns", CONTROLLER),
)


def check_dns(pods: Sequence[Mapping[str, Any]], nodes: Sequence[Node]) -> list[Row]:
    """Warn if all CoreDNS pods share one node although another is available."""
    node = single_node(pods)
    if not node or not has_other(nodes, node):
        return []
    found = f"all {len(replicas(pods))} pods run on {node}: if this node fails, DNS is down for minutes"
    return [Row("dns", "CoreDNS", "warn", found, NextStep("Spread them: ", RESTART_DNS))]


def excuse_stranded_dns(rows: Sequence[Row], pods: Sequence[Mapping[str, Any]], lost: Collection[str]) -> list[Row]:
    """Kubernetes moves the pods of a lost node only after five minutes, or when its replacement deletes the Node."""
    nodes = {str((pod.get("spec") or {}).get("nodeName") or "") for pod in replicas(pods)}
    if not nodes or not nodes.issubset(lost):
        return list(rows)
    found = f"all CoreDNS pods are on {names(sorted(nodes))}, which must still be replaced"
    step = NextStep("To move them now: ", RESTART_DNS)
    return [
        replace(row, status="warn", found=found, next_step=step, patience=0.0)
        if row.check == "dns" and row.status == "fail"
        else row
        for row in rows
    ]


def check_forwarding(log: str) -> list[Row]:
    """Only a warning: the log describes the past, and an air-gapped cluster needs no upstream server."""
    # CoreDNS looks for loops with an HINFO query when it starts, and some working servers ignore that.
    # The lookups of verify itself do not show that an application needs the upstream server.
    errors = "\n".join(line for line in log.splitlines() if _FORWARD_ERROR.search(line) and not _IGNORED.search(line))
    upstreams = sorted(set(_FORWARD_ERROR.findall(errors)))
    if not upstreams:
        return []
    evidence = last_errors(errors)[-1:]
    found = "CoreDNS has failed to reach it in the last 10 minutes, so external names may not resolve"
    return [Row("upstream dns", names(upstreams), "warn", found, UPSTREAM_STEP, evidence=tuple(evidence))]
