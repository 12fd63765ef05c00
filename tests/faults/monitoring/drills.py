# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run every drill five times, then kill the controller or power off the target mid-drill. Every drill must stop."""

from __future__ import annotations

import json
import shutil
import time
from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass
from functools import partial
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.catalog import DRILLS, INGRESS, PARTITION
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.rollback import STATE
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset.owned import DRILL_TABLE
from lab import faults
from lab.errors import LabError
from lab.settings import CHECKOUT
from lab.shell import wait_for
from tests.e2e.support import Run, Site, first_errors
from tests.e2e.upgrading import state
from tests.faults.nodes.worker import WorkerCampaign
from tests.faults.support.cases import save_output
from tests.faults.support.killing import Point, kill_at
from tests.monitoring.browser import pictures

MACHINES = ("lb1", "lb2", "cp1", "cp2", "cp3", "w1", "w2")
CPUS = 1.0
ROUNDS = 5
# The ingress drill needs add-ons, so it is part of their campaign. The partition drill comes last, because the stored
# results are merged by their numbers.
NAMES = [name for name in DRILLS if name not in (INGRESS, PARTITION)]
DRILL = "playbooks/drill.yml"
REPORTS = CHECKOUT / ".build" / "drills"
ALLOWED = ("-e", "kube_drill_allowed=true", "-e", "confirm=kubernetes")
# For cases that do not check gaps. Slow CPUs cannot handle seven machines plus ten requests per second of each kind.
FEW_REQUESTS = ("-e", "drill_rate=3")
# The worker that has a pod to evict. For the other drills, the playbook picks the machine.
WORKER = "w2"
FAILING = Point("the failure lasts", r"TASK .*Drill \| Measure during the failure", 5)
ALONE, KILLED = ("control_plane", "load_balancer", "worker_lost"), "its controller is killed"
REBOOTED = "its controller is killed, and the machine loses its power"
# Time allowed from the kill until the machine has stopped the drill automatically and all pods are healthy.
RETURN_SECONDS = 240


@dataclass(frozen=True)
class DrillRun:
    """One drill, with the longest client wait and the expected wait in seconds, during the failure and on recovery."""

    number: int
    drill: str
    what: str = ""  # what happens in addition to the drill
    host: str = ""
    gap: float = 0.0
    expected: float = 0.0
    gap_at_end: float = 0.0
    expected_at_end: float = 0.0
    verdict: str = ""
    seconds: float = 0.0
    problem: str = ""


def play_drill(site: Site, name: str, *arguments: str) -> tuple[Run, dict[str, Any]]:
    """The run and its report, if any. The files are kept under this name to help explain a slow drill."""
    shutil.rmtree(REPORTS / name, ignore_errors=True)
    run = site.play(DRILL, *arguments, "-e", json.dumps({"drill_directory": str(REPORTS / name)}))
    save_output(f"drill-{name}", run)
    path = next((REPORTS / name).glob("*.json"), None)
    return run, json.loads(path.read_text(encoding="utf-8"))["drill"] if path else {}


def look_at(name: str) -> list[str]:
    """Take screenshots of a drill's report page and return any problems with them."""
    pages = {path.stem: path.read_text(encoding="utf-8") for path in (REPORTS / name).glob("*.html")}
    return [picture.problem for picture in pictures(pages, REPORTS / name) if picture.problem]


class DrillCampaign:
    def __init__(self, site: Site, only: Collection[int] = (), *, built: bool = False) -> None:
        self.site = site
        self.only = only
        self.built = built
        self.worker = WorkerCampaign(site)
        self.before: dict[str, Any] = {}

    def rows(self) -> Iterator[DrillRun]:
        if self.built:
            self.worker.deploy()
        else:
            self.worker.build()
        self.before = state(self.site)
        parts: list[Callable[[int], DrillRun]] = []
        # Interleave the drills, so that changes in machine load affect them equally.
        parts += [partial(self.drill, name=name) for _round in range(ROUNDS) for name in NAMES]
        parts += [partial(self.killed, name=name, power=power) for power in (False, True) for name in ALONE]
        parts += [partial(self.drill, name=PARTITION)] * ROUNDS
        parts += [partial(self.killed, name=PARTITION, power=power) for power in (False, True)]
        for number, part in enumerate(parts, 1):
            if not self.only or number in self.only:
                yield part(number)

    def arguments(self, name: str) -> tuple[str, ...]:
        host = ("-e", f"nodes={WORKER}") if name.startswith("worker") else ()
        return ("-e", f"drill={name}", *host, *ALLOWED)

    def drill(self, number: int, name: str) -> DrillRun:
        """Run one drill and take the result from its own report."""
        if name == "worker_drained" and (problem := self.worker.spread()):
            return DrillRun(number, name, problem=problem)
        began = time.monotonic()
        run, found = play_drill(self.site, f"{number}-{name}", *self.arguments(name))
        seconds = round(time.monotonic() - began, 1)
        if not found:
            return DrillRun(number, name, seconds=seconds, problem=run.problem() or "there is no report")
        phases, expected = found["measurement"]["phases"], found["plan"]["expected"]
        return DrillRun(
            number,
            name,
            "",
            found["plan"]["host"],
            phases.get("failure", {}).get("gap", 0.0),
            expected["failure"],
            phases.get("end", {}).get("gap", 0.0),
            expected["end"],
            found["verdict"],
            seconds,
            "; ".join(filter(None, ["; ".join(found["reasons"]), self.changed()])),
        )

    def changed(self) -> str:
        """What has changed since before the first drill."""
        now = state(self.site)
        return "; ".join(
            f"{key}: {now[key]} instead of {self.before[key]}" for key in now if now[key] != self.before[key]
        )

    def killed(self, number: int, name: str, *, power: bool = False) -> DrillRun:
        """Kill the controller, so that nothing tells the machine to stop the drill."""
        hosts = {"control_plane": "cp3", PARTITION: "cp3", "worker_lost": WORKER}
        host = hosts.get(name) or self.site.cluster.vip_holders(["lb1", "lb2"])[0]
        what = REBOOTED if power else KILLED
        options = ("-e", f"drill={name}", "-e", f"nodes={host}", *FEW_REQUESTS)
        killed = kill_at(self.site, DRILL, FAILING, *options, *ALLOWED)
        save_output(f"drill-{number}-{name}-killed", killed)
        began = time.monotonic()
        if not killed.reached:
            problem = f"the run ended before it was killed: {first_errors(killed.text)}"
            return DrillRun(number, name, what, host, problem=problem)
        if power:
            faults.kill(self.site.settings, [host])
            faults.start(self.site.settings, [host])
        try:
            wait_for(f"the end of the drill on {host}", lambda: self.has_ended(host), RETURN_SECONDS, pause=2)
            wait_for("the state of before", lambda: not self.changed(), RETURN_SECONDS, pause=5)
        except LabError as exc:
            return DrillRun(number, name, what, host, problem=f"{exc} {self.changed()}")
        seconds = round(time.monotonic() - began, 1)
        run = self.site.play("playbooks/verify.yml")
        return DrillRun(number, name, what, host, verdict="ended by itself", seconds=seconds, problem=run.problem())

    def has_ended(self, host: str) -> bool:
        try:
            return (
                self.site.on(
                    host, "sh", "-c", f"test -e {STATE} || nft list table {DRILL_TABLE} 2>/dev/null || echo ended"
                )
                == "ended"
            )
        except LabError:  # still booting
            return False
