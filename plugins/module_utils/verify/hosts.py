# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Diagnose all hosts whose `health` facts were read. Pure."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

from ..cluster.facts import parse_kubernetes
from ..common.next_steps import CONTROLLER, NextStep, Playbook, Shell, step_entries
from ..common.node_result import kubernetes_of
from ..common.report_rows import Row, names
from ..kube.pod_templates import field_at
from ..kube.workloads import CONTROL_PLANE_LABEL, LABEL
from .agreement import check_agreement
from .checks import SITE, HostResults
from .daemons import check_daemons, check_etcd_speed, check_static_pods
from .damaged_files import check_files, check_software
from .host_health import HostHealth, parse_health, read_log
from .machines import CHECKS as MACHINE_CHECKS
from .machines import check_clocks, check_mtus
from .nodes import NOT_IN_CLUSTER
from .static_pods import check_manifests

# The kubelet knows more about these failures than the API does.
KUBELET_CHECKS = ("nodes", "probe pods")


def diagnose_hosts(results: HostResults, control_planes: Sequence[str], etcd_members: Sequence[str]) -> list[Row]:
    hosts = [parse_health(name, node) for name, node in results.results.items() if node and node.get("health")]

    def on_each_host(*checks: Callable[[HostHealth], Iterable[Row]]) -> list[Row]:
        return [row for host in hosts for check in checks for row in check(host)]

    clocks = {host.name: results.clocks[host.name] for host in hosts if host.name in results.clocks}
    machines = [*on_each_host(*MACHINE_CHECKS), *check_clocks(clocks)]
    daemons = on_each_host(check_daemons)
    for host in hosts:
        daemons += check_static_pods(host, control_planes, etcd_members)
    rows = [*machines, *daemons, *check_mtus(hosts)]
    rows += on_each_host(check_etcd_speed)
    rows += on_each_host(check_manifests)
    for host in hosts:
        rows += check_files(host, control_planes, etcd_members, hosts)
    rows += on_each_host(check_software)
    rows += check_agreement(hosts, control_planes, etcd_members)
    summaries = (
        ("machines", machines, "disks, memory, clocks and kernel settings"),
        ("daemons", daemons, "all respond"),
    )
    for check, checked, found in summaries:
        if hosts and all(row.status == "ok" for row in checked):
            rows.append(Row(check, names(host.name for host in hosts), "ok", found))
    return rows


def with_kubelet_log(row: Mapping[str, Any], results: HostResults) -> dict[str, Any]:
    """Add the kubelet's last errors to a failure of its node that has no evidence yet."""
    needs_log = row["status"] == "fail" and row["check"] in KUBELET_CHECKS and not row["found"].startswith("runs ")
    log = read_log(results.results.get(row["subject"]), "kubelet") if needs_log else ()
    return {**row, "evidence": row.get("evidence") or list(log)} if log else dict(row)


def with_registration_step(row: Mapping[str, Any], results: HostResults) -> dict[str, Any]:
    """site does not join a machine whose Node was deleted, and its kubelet registers only when it starts."""
    if (row["check"], row["found"]) != ("nodes", NOT_IN_CLUSTER):
        return dict(row)
    name = row["subject"]
    node = results.results.get(name) or {}
    facts = parse_kubernetes(kubernetes_of(node))
    # A removal stops the kubelet before it deletes the Node.
    if not facts.has_kubelet_conf or facts.marker or field_at(node, "units", "kubelet", "active") != "active":
        return dict(row)
    marks = NextStep(
        ". Restore kubeadm's labels and taint: ",
        Shell(f"kubectl label node {name} {CONTROL_PLANE_LABEL}= {LABEL}=", CONTROLLER),
        " and ",
        Shell(f"kubectl taint node {name} {CONTROL_PLANE_LABEL}:NoSchedule", CONTROLLER),
    )
    step = NextStep(
        f"The machine has joined, so its Node was probably deleted. On {name}, register it again: ",
        Shell("systemctl restart kubelet", name),
        marks if facts.runs_api else "",
        ". It may get another pod subnet, so run ",
        Playbook("reboot", nodes=name),
        ". Then restore the inventory's labels and taints: ",
        SITE,
    )
    return {**row, **step_entries(step)}
