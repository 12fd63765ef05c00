# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Repeatedly remove a worker and add a fresh one in its place, then do the same with a much larger inventory."""

from __future__ import annotations

import resource
import time
from functools import partial
from pathlib import Path
from statistics import median
from typing import Any

from lab import nodes
from lab.errors import LabError
from lab.releases import release
from tests.e2e.support import Site
from tests.e2e.workload import NAME, manifests
from tests.faults.support.cases import install
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.steps import Passed, StepAction, problem_of
from tests.lanes import KUBE_VERSION

# In seconds, for machines without a CPU limit. A miss is reported, and is no failure.
GOALS = {"removed": 20, "added": 25}
WORKER = "w2"
ROUNDS, WIDE_ROUNDS, ADDITIONAL = 5, 2, 500
# Large enough for a /24 for each worker.
PODS = ("-e", "kube_pod_cidr=10.64.0.0/14")
# Addresses reserved for documentation; the runs do not connect to these hosts.
NETWORKS = ("192.0.2", "198.51.100", "203.0.113")
EACH = 250
ADD, REMOVE = "playbooks/add_nodes.yml", "playbooks/remove_node.yml"


def more_workers(children: dict[str, Any]) -> None:
    """Add many nonexistent workers to the inventory."""
    hosts = children["kube_node"]["hosts"]
    for number in range(ADDITIONAL):
        address = f"{NETWORKS[number // EACH]}.{number % EACH + 1}"
        hosts[f"n{number + 1}"] = {"ansible_host": address}


def processor_seconds() -> float:
    """The CPU seconds used by all child processes that have exited."""
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


class WorkerCampaign:
    def __init__(self, site: Site) -> None:
        self.site = site

    def build(self) -> str:
        """Install a cluster with the workload."""
        if problem := install(self.site, *PODS):
            return problem
        self.deploy()
        return ""

    def deploy(self) -> None:
        """A Deployment of two replicas, and a PodDisruptionBudget of one."""
        self.site.apply(*manifests(release(KUBE_VERSION).test_image))

    def spread(self) -> str:
        """Put one of the Deployment's pods on the worker that will be removed, so that there is something to drain."""
        self.site.kubectl("rollout", "restart", f"deployment/{NAME}")
        self.site.kubectl("rollout", "status", f"deployment/{NAME}", "--timeout=120s")
        return "" if WORKER in self.where() else f"no pod of {NAME} is on {WORKER}, so nothing would be drained"

    def where(self) -> list[str]:
        """The nodes of the Deployment's pods."""
        path = "jsonpath={.items[*].spec.nodeName}"
        return self.site.kubectl("get", "pods", "-l", f"app={NAME}", "-o", path).split()

    def change(self, playbook: str, inventory: Path | None, find_problem: StepAction) -> tuple[float, float]:
        """Returns the run's seconds, and its CPU seconds on the controller."""
        used, began = processor_seconds(), time.monotonic()
        run = self.site.play(playbook, "-e", f"nodes={WORKER}", *PODS, inventory=inventory)
        cost = time.monotonic() - began, processor_seconds() - used
        if problem := problem_of(run) or find_problem():
            raise LabError(f"{playbook}: {problem}")
        return cost

    def gone(self) -> str:
        """The Node and its Lease must be deleted, and its pods must run elsewhere."""
        listed = self.site.kubectl("get", "nodes,leases", "-A", "-o", "jsonpath={.items[*].metadata.name}").split()
        still = [name for name in (*listed, *self.where()) if name == WORKER]
        return f"{WORKER} is still there: {still}" if still else ""

    def joined(self) -> str:
        """The Node must exist, be Ready and have its label from the inventory."""
        node = self.site.get("node", WORKER)
        ready = [one["status"] for one in node["status"]["conditions"] if one["type"] == "Ready"]
        zone = node["metadata"]["labels"].get("topology.kubernetes.io/zone")
        return "" if ready == ["True"] and zone else f"Ready: {ready}, zone: {zone}"

    def rounds(self, count: int, *, is_wide: bool = False) -> str:
        """Remove the worker, wipe its machine and add it again."""
        inventory = self.site.edit(more_workers) if is_wide else None
        costs: dict[str, list[tuple[float, float]]] = {what: [] for what in GOALS}
        for _round in range(count):
            if problem := self.spread():
                return problem
            costs["removed"].append(self.change(REMOVE, inventory, self.gone))
            nodes.recreate(self.site.settings, [WORKER])
            costs["added"].append(self.change(ADD, inventory, self.joined))
        notes = []
        for what, runs in costs.items():
            seconds, cpu = map(median, zip(*runs, strict=True))
            notes.append(f"{what} in {seconds:.0f} s (goal {GOALS[what]} s), with {cpu:.0f} s of the controller's CPU")
        return Passed(f"medians of {count}: {'; '.join(notes)}")

    def steps(self) -> Steps:
        return (
            ("a worker with a pod is removed, and a fresh one joins", partial(self.rounds, ROUNDS)),
            (f"the same with {ADDITIONAL} more inventory hosts", partial(self.rounds, WIDE_ROUNDS, is_wide=True)),
        )
