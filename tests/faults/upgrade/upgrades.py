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
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from lab import faults, inventory, nodes
from lab.errors import LabError
from lab.releases import release
from tests.e2e.support import Run, Site
from tests.e2e.upgrading import GENTLY, state, watched
from tests.e2e.workload import NAME, Workload
from tests.faults.support import numbered_steps
from tests.faults.support.cases import fetch_backup, observed, other_kubelets, restore_cluster
from tests.faults.support.killing import Point, kill_at
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import StepAction, outcome, problem_of
from tests.lanes import KUBE_VERSION, KUBE_VERSION_BEFORE

MACHINES = ("lb1", "lb2", "cp1", "cp2", "cp3", "w1", "w2")
PLANES = MACHINES[2:5]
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
SETUP = (
    "2 load balancers, 3 control planes and 2 workers, each limited to one core. Four clients read or write ten times "
    "a second through the VIP, and another calls a Deployment with a budget. A gap is the longest time in which one "
    "of the four had no success. A killed or stopped upgrade must end with the versions, manifests, backends, cordons "
    "and add-ons of the undisturbed one."
)


@dataclass
class UpgradeCampaign:
    site: Site

    @property
    def undisturbed(self) -> Path:
        """The file with the final state of the undisturbed upgrade. It outlives the cluster."""
        return self.site.cluster.work / f"undisturbed-upgrade-{KUBE_VERSION}.json"

    def build(self) -> str:
        """Install a cluster of the previous version, with a workload."""
        self.site.cluster.recreate()
        self.site.version = KUBE_VERSION_BEFORE
        if problem := self.site.play("site.yml").problem():
            return problem
        Workload(self.site).start(IMAGE)
        return ""

    def run(self, *arguments: str) -> Run:
        """Run the upgrade."""
        return self.site.play(UPGRADE, *GENTLY, *arguments)

    def rest(self) -> str:
        with watched(self.site, Workload(self.site), "idle") as seen:
            time.sleep(REST)
        return outcome(seen.problems, observed(seen), is_recoverable=True)

    def whole(self) -> str:
        """Upgrade, then run again; the second run must change nothing."""
        self.site.version = KUBE_VERSION
        self.undisturbed.unlink(missing_ok=True)
        with watched(self.site, Workload(self.site), "upgrade") as seen:
            run = self.run()
            end = state(self.site)
        if run.status:
            return outcome([run.problem(), *seen.problems], observed(seen))
        self.undisturbed.write_text(json.dumps(end), encoding="utf-8")
        problems, before = seen.problems, self.site.cluster.processes()
        again = self.run()
        if again.problem() or again.changed() or self.site.cluster.processes() != before:
            problems.append(f"the second run: {again.problem() or again.changed() or 'processes were restarted'}")
        return outcome(problems, observed(seen), is_recoverable=True)

    def disturbed(self, name: str, disturbances: Sequence[StepAction]) -> str:
        """Disturb one upgrade again and again, then finish it. Gaps have no limit, but no write may be lost."""
        if not self.undisturbed.exists():
            raise LabError("There is no undisturbed upgrade to compare with.", "Run steps 1 to 3 first")
        self.site.version = KUBE_VERSION
        with watched(self.site, Workload(self.site), f"upgrade-{name}") as seen:
            problems = [disturb() for disturb in disturbances]
            run = self.run()
            problems.append(run.problem() or self.differs())
        return outcome([*problems, *seen.lost], observed(seen), is_recoverable=True)

    def kill(self, point: Point) -> str:
        """Resume the upgrade and kill it at this point."""
        is_reached = kill_at(self.site, UPGRADE, point).reached
        return "" if is_reached else f"the run ended before this point, so nothing was tested: {point.name}"

    def differs(self) -> str:
        """How the final state differs from that of an undisturbed upgrade."""
        found = json.loads(json.dumps(state(self.site)))
        expected = json.loads(self.undisturbed.read_text(encoding="utf-8"))
        parts = [part for part, value in expected.items() if found[part] != value]
        return f"the final state differs in {', '.join(parts)}" if parts else ""

    def away_before(self) -> str:
        """Stop a control plane before the run.

        The upgrade must be refused with a message that counts the etcd members.
        """
        faults.kill(self.site.settings, ["cp2"])
        time.sleep(5)
        run = self.run()
        words = " ".join(run.text.split())
        wrong = [] if run.status else ["the upgrade was not refused without cp2"]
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
        wrong = [] if run.status else ["the upgrade did not stop"]
        if "Not finished:" not in " ".join(run.text.split()):
            wrong.append("the run does not list what is left")
        faults.start(self.site.settings, ["cp3"])
        self.wait_ready("cp3")
        return "; ".join(wrong)

    def blocked(self) -> str:
        """Make a PodDisruptionBudget block a drain. The run must fail, name the budget and uncordon the node.

        The budget is changed right after the plan. It takes effect while the last control plane is being upgraded.
        """
        workload = Workload(self.site)
        order = self.once('"event": "started"', lambda: workload.start(IMAGE, budget=2))
        run = self.run("-e", "drain_seconds=10")
        order.set()
        wrong = [] if run.status else ["the upgrade did not fail"]
        if f"default/{NAME}" not in " ".join(run.text.split()):
            wrong.append("the message does not name the budget")
        cordoned = [node for node, (_version, cordoned, _ours) in state(self.site)["nodes"].items() if cordoned]
        if cordoned:
            wrong.append(f"nodes are still cordoned: {cordoned}")
        workload.start(IMAGE)
        return "; ".join(wrong)

    def lose_control_planes(self) -> str:
        """Back up the previous version, and upgrade all nodes but the last worker."""
        if problem := fetch_backup(self.site, PLANES):
            return problem
        self.site.version = KUBE_VERSION
        if problem := self.run("-e", "roll_until=w1").problem():
            return problem
        nodes.recreate(self.site.settings, PLANES)
        inventory.write(self.site.settings, self.site.inventory)
        return ""

    def restore(self) -> str:
        self.site.version = KUBE_VERSION
        problem = restore_cluster(self.site, PLANES)
        kubelet = self.site.on("w2", "kubelet", "--version")
        return problem or ("" if kubelet.endswith(KUBE_VERSION_BEFORE) else f"the restore installed {kubelet} on w2")

    def finish(self) -> str:
        self.site.version = KUBE_VERSION
        problem = problem_of(self.run()) or other_kubelets(self.site, KUBE_VERSION)
        return problem or problem_of(self.site.play("site.yml"))

    def groups(self) -> dict[int, Steps]:
        install = (f"`site` installs {KUBE_VERSION_BEFORE}", self.build)
        kills = [partial(self.kill, point) for point in POINTS]
        stops: list[StepAction] = [self.away_before, self.away_in_the_middle, partial(self.kill, LAST_CONTROL_PLANE)]
        stops += [self.blocked, *(partial(self.kill, point) for point in WORKERS)]
        stopped = (
            "`upgrade` is refused without a control plane, stops when one dies, names a budget that starts to block, "
            "is killed four times, and finishes"
        )
        return {
            1: [install, (f"idle for {REST:.0f} s", self.rest), ("`upgrade`, and a second run", self.whole)],
            11: [install, (f"`upgrade` is killed {len(kills)} times", partial(self.disturbed, "killed", kills))],
            21: [install, (stopped, partial(self.disturbed, "stopped", stops))],
            31: [
                install,
                ("all control planes are lost before `upgrade` reaches the last worker", self.lose_control_planes),
                ("`restore_cluster` from a backup of the previous version leaves that worker alone", self.restore),
                ("`upgrade` finishes, and `site` passes", self.finish),
            ],
        }

    def wait_ready(self, node: str) -> None:
        """Wait until the node is Ready, and long enough for every load balancer to use its API server again."""
        deadline = time.monotonic() + 240
        while time.monotonic() < deadline:
            ready = "jsonpath={.status.conditions[?(@.type=='Ready')].status}"
            if self.site.kubectl_from("cp1", "get", "node", node, "-o", ready) == "True":
                time.sleep(15)
                return
            time.sleep(2)


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    return numbered_steps.run(site, UpgradeCampaign(site).groups(), only)
