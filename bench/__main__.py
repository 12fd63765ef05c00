# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Entry point of `python3 -m bench`: measures, keeps every result at once, writes RESULTS.md."""

from __future__ import annotations

import argparse
import os
import sys
from pathlib import Path

from bench import (
    cilium,
    failover,
    faults,
    gaps,
    join,
    operations,
    pod_startup,
    pods,
    report,
    reruns,
    rolling,
    scale,
    site,
    sources,
    upgrades,
    vrrp,
)
from bench.cluster import BenchCluster
from bench.store import Results
from lab import nodes
from lab.errors import LabError
from lab.settings import CHECKOUT, Settings, load, topology
from lab.shell import say

PARTS = (*report.SECTIONS, "report")
# These start no lab. They measure the user's running one and leave it running, or simulate a cluster.
WITHOUT_OWN_LAB = ("reruns", "rolling", "pod-startup")
SCENARIOS = {"faults": faults.SCENARIOS, "operations": operations.SCENARIOS, "cilium": cilium.SCENARIOS}
SCENARIO_NAMES = [scenario.name for scenarios in SCENARIOS.values() for scenario in scenarios]


def parser() -> argparse.ArgumentParser:
    top = argparse.ArgumentParser(prog="python3 -m bench", description=__doc__)
    top.add_argument("parts", nargs="*", metavar="PART", help=f"of {', '.join(PARTS)}; default all")
    top.add_argument("--pairs", type=int, default=3, help="pairs of site.yml and baseline.sh")
    top.add_argument("--small-pairs", type=int, default=3, help="the same on the 3 + 1 topology")
    top.add_argument("--source-times", type=int, default=2, help="rounds of the three sources of software")
    top.add_argument("--upgrade-pairs", type=int, default=1, help="pairs of upgrade.yml and upgrade.sh")
    top.add_argument("--pod-pairs", type=int, default=3, help="pairs of clusters with flannel and with Cilium")
    top.add_argument("--times", type=int, default=5, help="repetitions of each fault, takeover, rerun and pod start")
    top.add_argument(
        "--scenario",
        action="append",
        default=[],
        choices=SCENARIO_NAMES,
        help="only this fault or operation; can be repeated",
    )
    top.add_argument("--old", type=Path, help="reruns, rolling: the older checkout to compare with")
    top.add_argument("--inventory", type=Path, default=CHECKOUT / "inventories/lab", help="reruns: a running cluster")
    top.add_argument("--here", action="store_true", help="faults, operations, failover, vrrp: reuse the cluster")
    top.add_argument("--keep", action="store_true", help="keep the lab running at the end")
    return top


def cluster_for(settings: Settings, machines: str, label: str, args: argparse.Namespace) -> BenchCluster:
    """A cluster, created with site.yml unless --here is given."""
    cluster = BenchCluster(settings, topology(machines), label)
    if not args.here:
        run = site.first_run(cluster)
        if run["failed"]:
            raise LabError("site.yml failed, so there is nothing to measure:\n" + "\n".join(run["tail"]))
    return cluster


def measure_gaps(settings: Settings, part: str, args: argparse.Namespace) -> None:
    if settings.cpus:
        raise LabError("A CPU limit throttles the nodes, which clients see as an outage.", "Unset LAB_CPUS")
    results = Results(part, f"python3 -m bench {part} --times {args.times}")
    chosen = gaps.selected(SCENARIOS[part], args.scenario)
    if not chosen:
        return
    if chosen[0].builds:
        cluster = BenchCluster(settings, topology(site.FULL), part)
    else:
        cluster = cluster_for(settings, site.FULL, part, args)
    gaps.campaign(cluster, results, SCENARIOS[part], args.times, args.scenario)


def selected_parts(args: argparse.Namespace) -> list[str]:
    parts: list[str] = args.parts or [part for part in PARTS if part not in WITHOUT_OWN_LAB or args.old]
    if unknown := sorted(set(parts) - set(PARTS)):
        parser().error(f"no such part: {', '.join(unknown)}")
    if {"reruns", "rolling"} & set(parts) and not args.old:
        parser().error("reruns and rolling need --old CHECKOUT")
    known = {scenario.name for part in parts for scenario in SCENARIOS.get(part, ())}
    if unknown := sorted(set(args.scenario) - known):
        parser().error(f"no scenario of {', '.join(parts)}: {', '.join(unknown)}")
    return parts


def main() -> int:
    """Run the parts in order. If one fails, the others are still measured."""
    args = parser().parse_args()
    parts = selected_parts(args)
    running_lab = load()
    # A separate lab, also for child processes, so that the user's lab is neither measured nor removed.
    os.environ["LAB_NAME"] = os.environ.get("BENCH_LAB_NAME", "bench")
    os.environ.pop("LAB_SUBNET", None)
    settings = load()
    todo = {
        "site": lambda: site.pairs(settings, args.pairs),
        "small": lambda: site.small(settings, args.small_pairs),
        "scale": lambda: scale.compare(lambda: cluster_for(settings, site.FULL, "scale", args), args.times),
        "reruns": lambda: reruns.compare(args.old, args.inventory, args.times),
        "rolling": lambda: rolling.compare(args.old, args.times),
        "pod-startup": lambda: pod_startup.campaign(running_lab, args.times),
        "join": lambda: join.campaign(cluster_for(settings, join.TOPOLOGY, "join", args)),
        "sources": lambda: sources.compare(settings, args.source_times),
        "upgrades": lambda: upgrades.compare(settings, args.upgrade_pairs),
        "faults": lambda: measure_gaps(settings, "faults", args),
        "operations": lambda: measure_gaps(settings, "operations", args),
        "cilium": lambda: measure_gaps(settings, "cilium", args),
        "failover": lambda: failover.campaign(cluster_for(settings, site.FULL, "failover", args), args.times),
        "vrrp": lambda: vrrp.curve(cluster_for(settings, vrrp.TOPOLOGY, "vrrp", args), args.times),
        "pods": lambda: pods.compare(settings, args.pod_pairs),
    }
    failed = False
    for part in (part for part in PARTS[:-1] if part in parts):
        try:
            todo[part]()
        except LabError as exc:
            say(f"error: {part}: {exc}")
            failed = True
        report.write()
    if "report" in parts:
        report.write()
    if not args.keep and set(parts) - {"report", *WITHOUT_OWN_LAB}:
        nodes.down(settings)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
