# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Seeded operations and faults from tests/model on one real cluster, which is compared with the model after each.

An application and the prober run throughout. After each round, the printed next steps must repair the cluster.
The campaign soak has a VIP, and soak-proxies has local proxies instead. With --keep, they continue on the same cluster:

    python3 -m tests.faults soak --keep --seed 7 --points 1-10
    python3 -m tests.faults soak --keep --seed 7 --points 11-20
"""

from __future__ import annotations

import json
import random
import shutil
import time
from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.urls import https_url
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.ledger import read_ledger
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.probe_files import FINAL, LEDGER, load
from bench.probing import probing
from bench.tables import source_line, table
from lab.errors import LabError
from lab.releases import release
from lab.settings import Settings
from lab.shell import say
from tests.e2e import workload
from tests.e2e.support import Site
from tests.faults.reports import report_rows
from tests.faults.simulation.soak_backups import Backups, lost_writes
from tests.faults.simulation.soak_lab import LabCluster
from tests.faults.simulation.soak_rounds import Event, Round
from tests.faults.simulation.soak_tracker import Tracker
from tests.model.actions import Play, parse_action
from tests.model.inventory import LAB_ADDRESSES, OLD_VERSION, VIP_VARIABLE
from tests.model.recovery import VERIFY
from tests.model.simulation import PASSED
from tests.model.topologies import TOPOLOGIES

ROUNDS = range(1, 13)
WRITES_PER_SECOND = 2.0


@dataclass(frozen=True)
class SoakRow:
    """A round, or with the number 0, the check of the prober's writes since the campaign was last started."""

    number: int
    seed: int
    story: str
    operations: int = 0
    faults: int = 0
    seconds: float = 0.0
    problem: str = ""
    installed: str = OLD_VERSION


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

    def round(self, number: int, disturb: Callable[[Round], object]) -> tuple[SoakRow, bool]:
        """The result, and whether the cluster is healthy again."""
        current, began, failure = Round(self.cluster, self.tracker, self.record), time.monotonic(), ""
        try:
            disturb(current)
            current.recover()
            self.check_application()
        except LabError as error:
            failure = str(error)
        problem = "; ".join(filter(None, (*current.divergences, failure)))
        counts = current.operations, current.faults, time.monotonic() - began
        return SoakRow(number, self.seed, ", ".join(current.story), *counts, problem), not failure

    def _finish(self, last: Round) -> None:
        if (result := last.play(VERIFY)).status != PASSED:
            raise LabError(f"verify fails at the end: {result.message}")

    def _prober_options(self) -> list[str]:
        """The prober keeps one server. Every round ends with cp1 in the cluster, but a node's proxy may be replaced."""
        if self.tracker.world.inventory.variables[VIP_VARIABLE]:
            return ["--goes-back"]
        return ["--goes-back", "--server", https_url(self.site.settings.node("cp1").address, 6443)]

    def rows(self, numbers: Collection[int]) -> Iterator[SoakRow]:
        row, is_healthy = self.round(0, lambda _current: None)
        if row.story or row.problem:
            yield row
        if not is_healthy:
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
            row, _is_healthy = self.round(0, self._finish)
        acks = read_ledger(self.probes / LEDGER)
        discarded, lost = lost_writes(acks, load(self.probes / FINAL), self.backups.discarded)
        story = f"{row.story}; of {len(acks)} acknowledged writes, restores discarded {discarded} and {lost} were lost"
        yield SoakRow(0, self.seed, story, problem=row.problem or ("writes were lost" if lost or not acks else ""))


def rows(
    settings: Settings, work: Path, seed: int, only: Collection[int], *, topology: str, reuse: bool
) -> Iterator[SoakRow]:
    say(f"soak: seed {seed}")
    machines = [name for name in LAB_ADDRESSES if TOPOLOGIES[topology].vip or not name.startswith("lb")]
    soak = Soak(Site(settings, machines, work), seed, topology)
    if reuse and soak.journal.exists():
        soak.resume()
    else:
        soak.install()
    return soak.rows(only or ROUNDS)


def section(data: report_rows.Run, cluster: str = "a real cluster") -> list[str]:
    """The campaign's section of results/details.md."""
    runs = data["runs"]
    cells = [
        [
            *(run["seed"], run["number"] or "-", run["story"], f"{run['seconds']:.0f}"),
            report_rows.verdict(run["problem"], "passed"),
        ]
        for run in runs
    ]
    return [
        f"## Random sequences on {cluster}",
        "",
        *source_line(data),
        f"The rounds had {sum(run['operations'] for run in runs)} playbook runs other than `verify` and "
        f"{sum(run['faults'] for run in runs)} faults. A round passes if the cluster has agreed with the model after "
        "each step, and the printed next steps have restored the cluster and its application.",
        "",
        *table(["seed", "round", "what happened", "s", "result"], cells),
    ]
