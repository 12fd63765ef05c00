# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run every drill five times, then kill the controller or power off the target mid-drill. Every drill must stop."""

from __future__ import annotations

import json
import shutil
import time
from collections.abc import Collection, Iterator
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
from tests.faults.support import numbered_steps
from tests.faults.support.killing import Point, kill_at
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import Recoverable, outcome
from tests.monitoring.browser import pictures

MACHINES = ("lb1", "lb2", "cp1", "cp2", "cp3", "w1", "w2")
CPUS = 1.0
ROUNDS = 5
# The ingress drill needs add-ons, so it is part of their campaign.
NAMES = [name for name in DRILLS if name != INGRESS]
DRILL = "playbooks/drill.yml"
REPORTS = CHECKOUT / ".build" / "drills"
ALLOWED = ("-e", "kube_drill_allowed=true", "-e", "confirm=kubernetes")
# For cases that do not check gaps. Slow CPUs cannot handle seven machines plus ten requests per second of each kind.
FEW_REQUESTS = ("-e", "drill_rate=3")
# The worker that has a pod to evict. For the other drills, the playbook picks the machine.
WORKER = "w2"
FAILING = Point("the failure lasts", r"TASK .*Drill \| Measure during the failure", 5)
ALONE, KILLED = ("control_plane", "load_balancer", "worker_lost", PARTITION), "its controller is killed"
REBOOTED = "its controller is killed, and the machine loses its power"
# Time allowed from the kill until the machine has stopped the drill automatically and all pods are healthy.
RETURN_SECONDS = 240
SETUP = (
    "2 load balancers, 3 control planes and 2 workers, each limited to one core. `drill` runs with its own prober. "
    "After each drill, the versions, manifests, backends, cordons and add-ons must be those of before."
)


def play_drill(site: Site, name: str, *arguments: str) -> tuple[Run, dict[str, Any]]:
    """The run and its report, if any. The files are kept under this name to help explain a slow drill."""
    shutil.rmtree(REPORTS / name, ignore_errors=True)
    run = site.play(DRILL, *arguments, "-e", json.dumps({"drill_directory": str(REPORTS / name)}))
    path = next((REPORTS / name).glob("*.json"), None)
    return run, json.loads(path.read_text(encoding="utf-8"))["drill"] if path else {}


def look_at(name: str) -> list[str]:
    """Take screenshots of a drill's report page and return any problems with them."""
    pages = {path.stem: path.read_text(encoding="utf-8") for path in (REPORTS / name).glob("*.html")}
    return [picture.problem for picture in pictures(pages, REPORTS / name) if picture.problem]


class DrillCampaign:
    def __init__(self, site: Site) -> None:
        self.site = site
        self.worker = WorkerCampaign(site)
        # The state before the first drill.
        self.before: dict[str, Any] = {}

    def groups(self) -> dict[int, Steps]:
        # Interleave the drills, so that changes in machine load affect them equally.
        drills = [(f"`{name}`", partial(self.drill, name, turn)) for turn in range(1, ROUNDS + 1) for name in NAMES]
        killed = [
            (f"`{name}` stops although {what}", partial(self.killed, name, power=what == REBOOTED))
            for what in (KILLED, REBOOTED)
            for name in ALONE
        ]
        return {1: [("`site` installs the cluster", self.worker.build), *drills], 51: killed, 71: self.worker.steps()}

    def arguments(self, name: str) -> tuple[str, ...]:
        host = ("-e", f"nodes={WORKER}") if name.startswith("worker") else ()
        return ("-e", f"drill={name}", *host, *ALLOWED)

    def drill(self, name: str, turn: int) -> str:
        """Run one drill and take the result from its own report."""
        self.before = self.before or state(self.site)
        if name == "worker_drained" and (problem := self.worker.spread()):
            return Recoverable(problem, "")
        run, found = play_drill(self.site, f"{name}-{turn}", *self.arguments(name))
        if not found:
            return Recoverable(run.problem() or "there is no report", "")
        phases, plan = found["measurement"]["phases"], found["plan"]
        gaps = [
            f"gap of the {phase} {phases.get(phase, {}).get('gap', 0.0):.1f} s, expected {plan['expected'][phase]} s"
            for phase in ("failure", "end")
        ]
        return outcome([*found["reasons"], self.changed()], "; ".join([plan["host"], *gaps]), is_recoverable=True)

    def changed(self) -> str:
        """What has changed since before the first drill."""
        now = state(self.site)
        return "; ".join(
            f"{key}: {now[key]} instead of {self.before[key]}" for key in now if now[key] != self.before[key]
        )

    def killed(self, name: str, *, power: bool) -> str:
        """Kill the controller, so that nothing tells the machine to stop the drill."""
        self.before = self.before or state(self.site)
        hosts = {"control_plane": "cp3", PARTITION: "cp3", "worker_lost": WORKER}
        host = hosts.get(name) or self.site.cluster.vip_holders(["lb1", "lb2"])[0]
        options = ("-e", f"drill={name}", "-e", f"nodes={host}", *FEW_REQUESTS)
        killed = kill_at(self.site, DRILL, FAILING, *options, *ALLOWED)
        began = time.monotonic()
        if not killed.reached:
            return Recoverable(f"the run ended before it was killed: {first_errors(killed.text)}", "")
        if power:
            faults.kill(self.site.settings, [host])
            faults.start(self.site.settings, [host])
        try:
            wait_for(f"the end of the drill on {host}", lambda: self.has_ended(host), RETURN_SECONDS, pause=2)
            wait_for("the state of before", lambda: not self.changed(), RETURN_SECONDS, pause=5)
        except LabError as exc:
            return f"{exc} {self.changed()}"
        note = f"{host} was healthy after {time.monotonic() - began:.0f} s"
        return outcome([self.site.play("verify").problem()], note, is_recoverable=True)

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


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    return numbered_steps.run(site, DrillCampaign(site).groups(), only)
