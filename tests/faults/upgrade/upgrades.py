# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Upgrades under load: undisturbed, killed at many points, with a control plane down, with a blocked drain.

Each case starts with a cluster of the previous version and must reach the final state of an undisturbed upgrade.
"""

from __future__ import annotations

import json
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from lab import faults
from lab.releases import release
from tests.e2e.support import Run, Site
from tests.e2e.upgrading import GENTLY, state
from tests.e2e.workload import NAME, Workload
from tests.faults.support.cases import FaultCase, case_of, save_output
from tests.faults.support.killing import Point, kill_at
from tests.lanes import KUBE_VERSION, KUBE_VERSION_BEFORE

MACHINES = ("lb1", "lb2", "cp1", "cp2", "cp3", "w1", "w2")
# A per-machine limit, so that a starting control plane does not slow down the ones that are serving.
CPUS = 1.0
UPGRADE = "playbooks/upgrade.yml"
# The test image of the version being upgraded from, which is already on all machines.
IMAGE = release(KUBE_VERSION_BEFORE).test_image
# Seconds of measurement without an upgrade, as a baseline for this machine.
REST = 180.0

# Kill points of one upgrade, in step order. Each run resumes at the first unfinished node, and `nth` counts within that
# run. A node that was interrupted while settling is only returned to service. The stopped upgrade reuses the second
# half of the points.
SETTLE, PODS = r"TASK .*settle \| Restart the kubelet", r"TASK .*restart \| Start the static pods"
DRAIN = r"TASK .*service \| drain \| Cordon and drain"
POINTS = (
    Point("images are imported", r"TASK .*images \| Import", 2),
    Point("the snapshot is taken", r"TASK .*snapshot \| Take", 0.5),
    Point("the first control plane is drained", DRAIN, 0.3),
    Point(
        "the first control plane has left HAProxy",
        r"TASK .*roll \| machine \| Change the machine",
        0.1,
    ),
    Point("its static pods are stopped", PODS, 2.5),
    Point("its static pods start", PODS, 8),
    Point("kubeadm upgrade apply runs", r"TASK .*upgrade \| Run kubeadm upgrade apply", 2),
    Point("its kubelet is brought", r"TASK .*install_programs \| Install from the bundle", 1.5, 2),
    Point("it settles", SETTLE, 6),
    Point(
        "it is about to come back into HAProxy", r"TASK .*service \| enable_api_server \| Re-enable the API server", 0.2
    ),
    Point("the second control plane's static pods are stopped", PODS, 3),
)
LAST_CONTROL_PLANE = Point("the last control plane's static pods start", PODS, 7, 2)
WORKERS = (
    Point("the first worker is drained", DRAIN, 1),
    Point("the second worker settles", SETTLE, 1, 2),
    Point("the add-ons are upgraded", r"TASK .*addons \| Upgrade CoreDNS", 1),
)


@dataclass
class UpgradeCampaign:
    site: Site
    undisturbed: dict[str, Any] = field(default_factory=dict)

    def build(self) -> Workload:
        """Install a cluster of the previous version, with a workload."""
        self.site.cluster.recreate()
        self.site.version = KUBE_VERSION_BEFORE
        run = self.site.play("site.yml")
        if run.status:
            raise RuntimeError(f"site failed: {run.problem()}")
        workload = Workload(self.site)
        workload.start(IMAGE)
        self.site.version = KUBE_VERSION
        return workload

    def run(self, *arguments: str) -> Run:
        """Run the upgrade."""
        return self.site.play(UPGRADE, *GENTLY, *arguments)

    def watched(
        self, name: str, action: Callable[[Workload], str], workload: Workload | None = None, *, limits: bool = True
    ) -> FaultCase:
        """Run the action while clients use the cluster, building a new one if no workload is given.

        The action returns its problem. With `limits`, API gaps over the limits count as problems. Cases that kill runs
        or machines turn this off.
        """
        return case_of(self.site, workload or self.build(), name, action, limits=limits)

    def alone(self) -> Iterator[FaultCase]:
        """Measure an idle cluster, then upgrade it."""
        workload = self.build()

        def rest(_workload: Workload) -> str:
            time.sleep(REST)
            return ""

        yield self.watched(f"nothing, for {REST:.0f} s", rest, workload)
        yield self.whole(workload)

    def whole(self, workload: Workload | None = None) -> FaultCase:
        """Upgrade, then run again; the second run must change nothing."""

        def act(_workload: Workload) -> str:
            run = self.run()
            save_output("upgrade-whole", run)
            self.undisturbed = state(self.site)
            return run.problem()

        case = self.watched("an undisturbed upgrade", act, workload)
        case.end = self.undisturbed
        before = self.site.cluster.processes()
        again = self.run()
        if again.problem() or again.changed() or self.site.cluster.processes() != before:
            case.problem += f"; the second run: {again.problem() or again.changed() or 'processes were restarted'}"
        return case

    def killed(self) -> Iterator[FaultCase]:
        """Kill one upgrade at every point, resuming with the same command each time."""
        reached: list[FaultCase] = []

        def act(_workload: Workload) -> str:
            reached.extend(map(self.kill, POINTS))
            run = self.run()
            save_output("upgrade-killed", run)
            return run.problem() or self.differs()

        whole = self.watched(f"the upgrade that was killed {len(POINTS)} times", act, limits=False)
        yield from reached
        yield whole

    def kill(self, point: Point) -> FaultCase:
        """Resume the upgrade and kill it at this point."""
        began = time.monotonic()
        problem = (
            ""
            if kill_at(self.site, UPGRADE, point).reached
            else "the run ended before this point, so nothing was tested"
        )
        return FaultCase(f"killed while {point.name}", problem, round(time.monotonic() - began, 1))

    def differs(self) -> str:
        """How the final state differs from that of an undisturbed upgrade."""
        found = json.loads(json.dumps(state(self.site)))
        parts = [part for part, value in self.undisturbed.items() if found[part] != value]
        return f"the final state differs in {', '.join(parts)}" if parts else ""

    def away_before(self) -> str:
        """Stop a control plane before the run.

        The upgrade must be refused with a message that counts the etcd members.
        """
        faults.kill(self.site.settings, ["cp2"])
        time.sleep(5)
        run = self.run()
        save_output("upgrade-away-before", run)
        words = " ".join(run.text.split())
        wrong = [] if run.status else ["it was not refused"]
        if "of 3 voters healthy, quorum 2" not in words:
            wrong.append("the message lacks the numbers of etcd members")
        if run.changed():
            wrong.append(f"changed {run.changed()}")
        faults.start(self.site.settings, ["cp2"])
        self.wait_ready("cp2")
        return "; ".join(wrong)

    def once(self, words: str, then: Callable[[], object]) -> threading.Event:
        """Run the action as soon as the next run's record contains these words. Set the event to cancel."""
        ended, known = threading.Event(), set(self.records())

        def wait() -> None:
            while not ended.wait(0.5):
                fresh = [path for path in self.records() if path not in known]
                if fresh and words in fresh[-1].read_text(encoding="utf-8"):
                    then()
                    return

        threading.Thread(target=wait, daemon=True).start()
        return ended

    def records(self) -> list[Path]:
        """The upgrade records of all runs on this cluster."""
        return sorted((self.site.inventory / ".upgrades").glob("*.events"))

    def away_in_the_middle(self) -> str:
        """Kill a control plane while others are being upgraded: the run must stop and list what is left."""
        order = self.once('"step": "finished"', lambda: faults.kill(self.site.settings, ["cp3"]))
        run = self.run()
        order.set()
        save_output("upgrade-away-in-the-middle", run)
        wrong = [] if run.status else ["the upgrade did not stop"]
        if "Not finished:" not in " ".join(run.text.split()):
            wrong.append("the run does not list what is left")
        faults.start(self.site.settings, ["cp3"])
        self.wait_ready("cp3")
        return "; ".join(wrong)

    def blocked(self, workload: Workload) -> str:
        """Make a PodDisruptionBudget block a drain. The run must fail, name the budget and uncordon the node.

        The budget is changed right after the plan. It takes effect while the last control plane is being upgraded.
        """
        order = self.once('"event": "started"', lambda: workload.start(IMAGE, budget=2))
        run = self.run("-e", "drain_seconds=10")
        order.set()
        save_output("upgrade-blocked", run)
        wrong = [] if run.status else ["the upgrade did not fail"]
        if f"default/{NAME}" not in " ".join(run.text.split()):
            wrong.append("the message does not name the budget")
        cordoned = [node for node, (_version, cordoned, _ours) in state(self.site)["nodes"].items() if cordoned]
        if cordoned:
            wrong.append(f"nodes are still cordoned: {cordoned}")
        workload.start(IMAGE)
        return "; ".join(wrong)

    def stopped(self) -> Iterator[FaultCase]:
        """One upgrade that is refused, stops, is blocked, is killed in its second half, and must still succeed."""
        found: list[FaultCase] = []

        def step(name: str, action: Callable[[], str]) -> None:
            began = time.monotonic()
            problem = action()
            found.append(FaultCase(name, problem, round(time.monotonic() - began, 1)))

        def act(workload: Workload) -> str:
            step("a control plane is away before the run: refused with the arithmetic", self.away_before)
            step("a control plane dies in the middle: stops, says what is left", self.away_in_the_middle)
            found.append(self.kill(LAST_CONTROL_PLANE))
            step("a budget begins to block in the middle: named, uncordoned", lambda: self.blocked(workload))
            found.extend(map(self.kill, WORKERS))
            run = self.run()
            save_output("upgrade-stopped", run)
            return run.problem() or self.differs()

        whole = self.watched("the upgrade that was stopped three times and killed four times", act, limits=False)
        yield from found
        yield whole

    def wait_ready(self, node: str) -> None:
        """Wait until the node is Ready, and long enough for every load balancer to use its API server again."""
        deadline = time.monotonic() + 240
        while time.monotonic() < deadline:
            ready = "jsonpath={.status.conditions[?(@.type=='Ready')].status}"
            if self.site.kubectl_from("cp1", "get", "node", node, "-o", ready) == "True":
                time.sleep(15)
                return
            time.sleep(2)
