# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks whose API gap is measured. Each runs with its default options, as a user would run it."""

from __future__ import annotations

import json
import time
from functools import partial

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.report import NOT_MEASURED, SLOWER
from bench import health, upgrades
from bench.cluster import BenchCluster
from bench.gaps import Action, Scenario
from bench.goals import Goal
from lab import inventory, nodes
from lab.errors import LabError
from tests.lanes import KUBE_VERSION

PLANNED_SECONDS = 1
ADDED = ("cp4", "cp5")
# The benchmark's prober measures the drill. The drill's own runs at its lowest rate, or it would double the load.
DRILL = ("-e", "kube_drill_allowed=true", "-e", "confirm=kubernetes", "-e", "nodes=w2", "-e", "drill_rate=3")


def play(cluster: BenchCluster, playbook: str, *arguments: str) -> None:
    run, _report = cluster.play(playbook, f"playbooks/{playbook}.yml", *arguments, wait=False)
    if run.status:
        raise LabError(f"{playbook} failed: {' '.join(run.tail)}")


def _recreate_added(cluster: BenchCluster, *, present: bool) -> None:
    """Delete the added machines, or make them fresh. That blocks the host's disk, so it is never measured."""
    nodes.remove(cluster.settings, ADDED)
    if present:
        nodes.up(cluster.settings, ADDED)
    inventory.write(cluster.settings, cluster.work / "inventory")


def _is_grown(cluster: BenchCluster) -> bool:
    return set(ADDED) <= set(cluster.names)


def _grow(cluster: BenchCluster) -> Action:
    if _is_grown(cluster):
        _shrink(cluster)()
    _recreate_added(cluster, present=True)

    def action() -> None:
        play(cluster, "add_nodes", "-e", f"nodes={','.join(ADDED)}")
        cluster.names += ADDED

    return action


def _shrink(cluster: BenchCluster) -> Action:
    if not _is_grown(cluster):
        _grow(cluster)()
        health.wait_healthy(cluster)

    def action() -> None:
        play(cluster, "remove_node", "-e", f"nodes={','.join(ADDED)}")
        cluster.names = [name for name in cluster.names if name not in ADDED]

    return action


def _upgrade(cluster: BenchCluster) -> Action:
    cluster.names = [name for name in cluster.names if name not in ADDED]
    upgrades.build(cluster)
    health.wait_healthy(cluster)
    return partial(play, cluster, "upgrade", "-e", f"kube_version={KUBE_VERSION}")


def missed_only_gaps(cluster: BenchCluster, began: float) -> bool:
    """Whether the drill failed only for the gaps of its own prober, which is starved like the rest of Ansible."""
    paths = (cluster.work / "inventory" / ".drills").glob("*.json")
    drills = [json.loads(path.read_text(encoding="utf-8"))["drill"] for path in paths]
    return any(
        drill["at"] >= began
        and drill["verdict"] in {SLOWER, NOT_MEASURED}
        and all("a client waited" in reason and reason.startswith("during") for reason in drill["reasons"])
        for drill in drills
    )


def _drill(name: str, cluster: BenchCluster) -> Action:
    if not _is_grown(cluster):
        _recreate_added(cluster, present=False)

    def action() -> None:
        began = time.time()
        try:
            play(cluster, "drill", "-e", f"drill={name}", *DRILL)
        except LabError:
            if not missed_only_gaps(cluster, began):
                raise

    return action


SCENARIOS = (
    Scenario("upgrade", Goal("upgrade, by one minor version", PLANNED_SECONDS, "s"), _upgrade, builds=True),
    Scenario(
        "worker-drained", Goal("the worker_drained drill", PLANNED_SECONDS, "s"), partial(_drill, "worker_drained")
    ),
    Scenario("worker-lost", Goal("the worker_lost drill", PLANNED_SECONDS, "s"), partial(_drill, "worker_lost")),
    Scenario("grow", Goal("add_nodes, from 3 control planes to 5", PLANNED_SECONDS, "s"), _grow),
    Scenario("shrink", Goal("remove_node, from 5 control planes to 3", PLANNED_SECONDS, "s"), _shrink),
)
