# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds many workers in one run, and measures the rate and the CPU time that they cost."""

from __future__ import annotations

from typing import Any

from bench.cluster import BenchCluster
from bench.goals import Goal
from bench.store import Results
from bench.tables import Run, failures, figure_row, source_line, table
from lab import inventory, nodes
from lab.settings import topology

TOPOLOGY = "lb=1,cp=1"
WORKERS = topology("w=20")
PER_MINUTE = 50
CPU = Goal("CPU time for each worker", 20, "s")
SLOWEST = 5


def measure(cluster: BenchCluster) -> dict[str, Any]:
    nodes.up(cluster.settings, WORKERS)
    inventory.write(cluster.settings, cluster.work / "inventory")
    run, report = cluster.play("add_nodes", "playbooks/add_nodes.yml", "-e", f"nodes={','.join(WORKERS)}")
    roles = {name: row["wall"] for name, row in report.get("roles", {}).items()}
    return {"kind": "join", **run.result(), "workers": len(WORKERS), "roles": roles}


def campaign(cluster: BenchCluster) -> None:
    Results("join", "python3 -m bench join").add(measure(cluster))


def _run_lines(run: Run, cores: int) -> list[str]:
    count, wall, cpu = run["workers"], run["wall"], run["cpu_seconds"]
    columns = ["workers", "s", "workers per minute", "CPU s per worker", "limit of these cores per minute"]
    row = [count, wall, round(60 * count / wall, 1), round(cpu / count), round(60 * cores * count / cpu, 1)]
    goal = Goal(f"add_nodes for {count} workers", 60 * count / PER_MINUTE, "s", f"{PER_MINUTE} workers per minute")
    roles = sorted(run["roles"].items(), key=lambda item: -item[1])[:SLOWEST]
    return [
        *table(columns, [row]),
        *table(["figure", "measured", "goal", "met"], [figure_row(goal, wall), figure_row(CPU, round(cpu / count, 1))]),
        *table(["role", "wall s"], [[name, round(seconds)] for name, seconds in roles]),
    ]


def join_section(data: Run) -> list[str]:
    runs = [run for run in data["runs"] if not run["failed"]]
    return [
        "## Many workers join at once",
        "",
        *source_line(data),
        "The cluster has 1 load balancer and 1 control plane. The time covers all of `add_nodes`, including `verify`.",
        "",
        *(line for run in runs for line in _run_lines(run, data["machine"]["cores"])),
        *failures(data),
    ]
