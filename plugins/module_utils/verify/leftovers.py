# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find what removed machines have left behind: Leases, HAProxy backends, etcd members, nodes."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from ..common.next_steps import NextStep, Shell
from ..common.report_rows import Row, names
from ..common.reversible import save_and_delete
from .checks import SHORT_PATIENCE_SECONDS, SITE

RELOAD_HAPROXY = "systemctl reload haproxy"

EXTRA_PREFIX = "extra:"


def fail_removed(rows: Iterable[Row], absent: Collection[str]) -> list[Row]:
    """Surplus objects are only a warning, unless they belong to a machine that was removed."""
    return [
        replace(row, status="fail", patience=SHORT_PATIENCE_SECONDS)
        if row.status == "warn" and row.subject in absent and row.found.startswith(EXTRA_PREFIX)
        else row
        for row in rows
    ]


def check_leases(leases: Sequence[str], nodes: Collection[str]) -> list[Row]:
    """Every Lease in kube-node-lease must have a node. If only the Node was deleted, its kubelet renews the Lease."""
    orphaned = sorted(set(leases) - set(nodes))
    rows = [
        Row(
            "leases",
            name,
            "warn",
            f"{EXTRA_PREFIX} a Lease in kube-node-lease without its node",
            NextStep(
                "Stop the kubelet that renews it, then ",
                save_and_delete({"kind": "Lease", "metadata": {"name": name, "namespace": "kube-node-lease"}}),
            ),
        )
        for name in orphaned
    ]
    return rows or [Row("leases", "node leases", "ok", f"{len(leases)}, each with its node")]


def check_backends(results: Mapping[str, Mapping[str, Any]], control_planes: Sequence[str]) -> list[Row]:
    """Each load balancer's backends must be exactly the control planes. `results` come from lb_backend."""
    rows: list[Row] = []
    backends = {name: result["servers"] for name, result in sorted(results.items()) if result.get("servers")}
    for balancer, servers in backends.items():
        extra, missing = sorted(set(servers) - set(control_planes)), sorted(set(control_planes) - set(servers))
        down = sorted(name for name, server in servers.items() if name in control_planes and not server.get("up"))
        drained = sorted(name for name, server in servers.items() if server.get("admin") == "drain")
        undrain = NextStep("Unless an operation is in progress, run ", Shell(RELOAD_HAPROXY, balancer), " there")
        rows += [
            Row("backends", balancer, status, found, step)
            for found_names, status, found, step in (
                (extra, "fail", f"HAProxy still sends to {names(extra)}", NextStep("Run ", SITE)),
                (missing, "fail", f"HAProxy has no backend for {names(missing)}", NextStep("Run ", SITE)),
                (down, "warn", f"HAProxy has {names(down)} out of service", "Check the result of its health check"),
                (drained, "warn", f"{names(drained)} is drained in HAProxy", undrain),
            )
            if found_names
        ]
    if rows or not backends:
        return rows
    return [Row("backends", names(backends), "ok", f"each sends to {names(sorted(control_planes))}")]
