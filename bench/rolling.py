# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures the controller's CPU time for an upgrade of many simulated workers, in this checkout and an older one."""

from __future__ import annotations

import tempfile
from pathlib import Path
from typing import Any

from bench.goals import Goal
from bench.reruns import share
from bench.scale import FORKS, add_workers
from bench.stats import median
from bench.store import Results
from bench.tables import Run, failures, figure_row, source_line, table
from lab.settings import CHECKOUT
from lab.shell import output, say
from tests.run import children_seconds
from tests.unit.plays.rehearsal import Rehearsal, write_collection
from tests.unit.plays.test_upgrade_plays import running
from tests.unit.upgrade_world import NEW, OLD, cluster_result

WORKERS = 100
GOAL = 0.5
OURS, OLDER = "upgrade", "older upgrade"


def cluster_of(folder: Path, workers: int) -> Rehearsal:
    """Two load balancers, three control planes and these workers, one minor version behind."""
    plays = running(folder, OLD)
    before = plays.answers["cluster_info"]["*"]
    nodes, facts = before["cluster"]["nodes"], plays.answers["node_info"]
    for name in add_workers(plays, workers - 1):
        kubernetes = {**facts["w1"]["node"]["kubernetes"], "node_name": name}
        facts[name] = {"node": {"receipts": {}, **plays.world.nodes[name], "kubernetes": kubernetes}}
        nodes.append({**nodes[-1], "name": name})
    plays.answers["cluster_info"]["*"] = [before, {"cluster": cluster_result(NEW)}]
    plays.answers["kubeadm"] = {"*": {}}
    plays.forks, plays.forked = FORKS, False
    return plays


def measure(kind: str, checkout: Path, workers: int = WORKERS) -> dict[str, Any]:
    """Both checkouts run with this one's Ansible and doubles, so only the playbooks and plugins differ."""
    with tempfile.TemporaryDirectory() as folder:
        plays = cluster_of(Path(folder), workers)
        write_collection(plays.folder, checkout)
        used = children_seconds()
        status = plays.play("upgrade", "-e", f"kube_version={NEW}")
        seconds = round(children_seconds() - used, 1)
        upgraded = {call.host for call in plays.of("node_settled")}
    say(f"rolling: {kind} took {seconds} CPU s, status {status}")
    run = {"kind": kind, "controller_seconds": seconds, "failed": status != 0 or len(upgraded) != workers + 3}
    return {**run, "status": status, "tail": plays.output.splitlines()[-20:]} if run["failed"] else run


def compare(old: Path, times: int) -> None:
    results = Results("rolling", f"python3 -m bench rolling --old CHECKOUT --times {times}")
    results.data["old"] = output(["git", "-C", str(old), "rev-parse", "--short=8", "HEAD"]).strip()
    for _time in range(times):
        results.add(measure(OLDER, old))
        results.add(measure(OURS, CHECKOUT))


def rolling_section(data: Run) -> list[str]:
    good = [run for run in data["runs"] if not run["failed"]]
    ours, older = (median([run["controller_seconds"] for run in good if run["kind"] == kind]) for kind in (OURS, OLDER))
    goal = Goal(f"upgrade of {WORKERS} workers, controller CPU time / {data['old']}", GOAL)
    return [
        f"## An upgrade of {WORKERS} simulated workers",
        "",
        *source_line(data),
        "The whole playbook, one node at a time. Doubles replace the modules, so it excludes SSH and module packing.",
        "",
        *table(["run", "controller CPU s"], [[f"upgrade at {data['old']}", older], ["upgrade", ours]]),
        *table(["figure", "measured", "goal", "met"], [figure_row(goal, share(ours, older))]),
        *failures(data),
    ]
