# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Seeded operations and faults from tests/model on one real cluster, which is compared with the model after each.

An application and the prober run throughout. After each round, the printed next steps must repair the cluster.
One cluster has a VIP, and the other has local proxies. With --keep, a run continues on the same cluster:

    python3 -m tests.faults soak --keep --seed 7 --points 1-10
    python3 -m tests.faults soak --keep --seed 7 --points 11-20
"""

from __future__ import annotations

import json
import random
import shutil
import time
from collections.abc import Callable, Collection, Iterator
from dataclasses import replace
from functools import partial

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.urls import https_url
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.ledger import read_ledger
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.probe_files import FINAL, LEDGER, load
from bench.probing import probing
from lab.errors import LabError
from lab.releases import release
from lab.shell import say
from tests.e2e import workload
from tests.e2e.support import Site
from tests.faults.simulation.soak_backups import Backups, lost_writes
from tests.faults.simulation.soak_lab import LabCluster
from tests.faults.simulation.soak_rounds import Event, Round
from tests.faults.simulation.soak_tracker import Tracker
from tests.faults.support.numbered_steps import NumberedStep
from tests.model.actions import Play, parse_action
from tests.model.inventory import LAB_ADDRESSES, OLD_VERSION, VIP_VARIABLE
from tests.model.recovery import VERIFY
from tests.model.simulation import PASSED
from tests.model.topologies import TOPOLOGIES

ROUNDS = range(1, 13)
# The step that ends every run. It checks the prober's writes since the run has started.
CLOSING = 99
WRITES_PER_SECOND = 2.0
WITH_VIP = tuple(LAB_ADDRESSES)
WITH_PROXIES = tuple(name for name in LAB_ADDRESSES if not name.startswith("lb"))
SETUP = (
    "A round passes if the cluster has agreed with the model after each step, and the printed next steps have restored "
    "the cluster and its application."
)


class Soak:
    def __init__(self, site: Site, seed: int, topology: str) -> None:
        self.site, self.seed = site, seed
        # This directory outlives the campaign, like the lab.
        self.state = site.cluster.work / f"soak-{topology}"
        self.journal, self.probes = self.state / "journal.jsonl", self.state / "probes"
        self.backups = Backups(site, self.state, self.probes / LEDGER)
        self.cluster, self.tracker = LabCluster(site, self.backups), Tracker(TOPOLOGIES[topology])

    def install(self) -> None:
        # The other topology's journal would describe a lab that no longer exists.
        for state in self.site.cluster.work.glob("soak*"):
            shutil.rmtree(state)
        self.state.mkdir(mode=0o700, parents=True)
        self.site.cluster.recreate()
        self.cluster.write_inventory(self.tracker.world.inventory)
        result = self.cluster.play(Play("site", kube_version=OLD_VERSION), self.tracker.world, 0)
        if result.status != PASSED:
            raise LabError(f"The installation failed: {result.message}")
        deployment, *others = workload.manifests(release(OLD_VERSION).test_image)
        # With a single worker, the PodDisruptionBudget needs the control planes as well.
        toleration = {"key": "node-role.kubernetes.io/control-plane", "operator": "Exists"}
        deployment["spec"]["template"]["spec"]["tolerations"] = [toleration]
        with self.site.api() as api:
            for manifest in (deployment, *others):
                api.apply(manifest)
        self.journal.touch()

    def resume(self) -> None:
        for entry in map(json.loads, self.journal.read_text(encoding="utf-8").splitlines()):
            self.tracker.advance(parse_action(entry["action"]), entry["status"])
            if entry["facts"] and (divergence := self.tracker.narrow(entry["facts"])):
                say(f"soak: earlier, after {parse_action(entry['action'])}, {divergence}")
        self.cluster.write_inventory(self.tracker.world.inventory)
        self.tracker.narrow(self.cluster.observe(self.tracker.agrees_with))

    def record(self, event: Event) -> None:
        with self.journal.open("a", encoding="utf-8") as stream:
            print(json.dumps({**vars(event), "action": event.action.as_dict()}), file=stream)

    def check_application(self) -> None:
        nodes = [name for name in self.cluster.hosts if not name.startswith("lb")]
        self.site.admin = nodes[0]
        with self.site.api() as api:
            api.wait_for_deployment("default", workload.NAME)
        for name in nodes:
            workload.Workload(self.site, name).reach()

    def round(self, number: int, disturb: Callable[[Round], object]) -> tuple[NumberedStep, bool]:
        """The result, and whether the cluster is healthy again."""
        current, began, failure = Round(self.cluster, self.tracker, self.record), time.monotonic(), ""
        try:
            disturb(current)
            current.recover()
            self.check_application()
        except LabError as error:
            failure = str(error)
        problem = "; ".join(filter(None, (*current.divergences, failure)))
        note = f"seed {self.seed}: {current.operations} operations, {current.faults} faults"
        seconds = round(time.monotonic() - began, 1)
        return NumberedStep(number, ", ".join(current.story), "", seconds, problem, note), not failure

    def _finish(self, last: Round) -> None:
        if (result := last.play(VERIFY)).status != PASSED:
            raise LabError(f"verify fails at the end: {result.message}")

    def _prober_options(self) -> list[str]:
        """The prober keeps one server. Every round ends with cp1 in the cluster, but a node's proxy may be replaced."""
        if self.tracker.world.inventory.variables[VIP_VARIABLE]:
            return ["--goes-back"]
        return ["--goes-back", "--server", https_url(self.site.settings.node("cp1").address, 6443)]

    def rows(self, numbers: Collection[int]) -> Iterator[NumberedStep]:
        start, is_healthy = self.round(CLOSING, lambda _current: None)
        if not is_healthy:
            yield replace(start, name=f"before the first round: {start.name}")
            return
        with probing(self.site.cluster, self.probes, WRITES_PER_SECOND, ("write",), self._prober_options()):
            # The prober continues after a restore only if the snapshot has its objects.
            Round(self.cluster, self.tracker, self.record).play(Play("backup_etcd"))
            for number in numbers:
                rng = random.Random(f"{self.seed}-{number}")
                row, is_healthy = self.round(number, partial(Round.disturb, rng=rng))
                yield row
                if not is_healthy:
                    return
            row, _is_healthy = self.round(CLOSING, self._finish)
        acks = read_ledger(self.probes / LEDGER)
        discarded, lost = lost_writes(acks, load(self.probes / FINAL), self.backups.discarded)
        note = f"of {len(acks)} acknowledged writes, restores discarded {discarded} and {lost} were lost"
        problems = [start.problem, row.problem, "writes were lost" if lost or not acks else ""]
        yield replace(row, problem="; ".join(filter(None, problems)), note=note)


def rows(site: Site, only: Collection[int], *, seed: int, reuse: bool) -> Iterator[NumberedStep]:
    say(f"soak: seed {seed}")
    soak = Soak(site, seed, "vip" if tuple(site.cluster.names) == WITH_VIP else "proxies")
    if reuse and soak.journal.exists():
        soak.resume()
    else:
        soak.install()
    return soak.rows([number for number in only or ROUNDS if number != CLOSING])
