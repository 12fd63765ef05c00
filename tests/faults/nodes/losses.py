# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Permanently lose machines and replace them with one command, while clients use the cluster.

The machines are powered off without a shutdown. The resulting API gap is measured separately from the gap during the
command.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills import probe_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.probe_report import longest_gap
from lab import faults, inventory, nodes
from tests.e2e.support import Run, Site
from tests.e2e.upgrading import GENTLY, RATE, members, state, watched
from tests.e2e.workload import Workload
from tests.faults.support.cases import UNSEEN_SECONDS, FaultCase, provide_machines, save_output, slug
from tests.faults.support.steps import problem_of, refused
from tests.faults.upgrade.upgrades import IMAGE
from tests.lanes import KUBE_VERSION_BEFORE

BALANCERS = ("lb1", "lb2")
MACHINES = (*BALANCERS, "cp1", "cp2", "cp3", "w1", "w2")
EXTERNAL = ("lb1", "cp1", "cp2", "cp3", "etcd1", "etcd2", "etcd3", "w1")
# Seven machines including the two extra control planes. Two CPUs cannot handle nine while the prober runs.
SMALL, ADDED_CONTROL_PLANES = ("lb1", "cp1", "cp2", "cp3", "w1"), ("cp4", "cp5")
# Every write goes to all members, and the prober must not overload the two CPUs.
RATE_OF_FIVE = 5.0
CPUS = 1.0
ADD, REMOVE, REPLACE = (f"playbooks/{name}.yml" for name in ("add_nodes", "remove_node", "replace_node"))
# The longest allowed API gaps in seconds: after the loss, and during the command.
LOSS_SECONDS, WORK_SECONDS = 4.0, 1.0
# The command's effects can appear up to this many seconds later. Deleting machines slows down every disk, so it waits
# until then.
AFTER_SECONDS = 5.0


@dataclass
class LossCase(FaultCase):
    """One case. `loss` is the longest API gap in seconds before the command starts, and `gap` the longest after."""

    loss: float = 0.0
    number: int = 0


def gap_within(probes: Sequence[Mapping[str, Any]], begin: float, end: float) -> float:
    """The longest time in [begin, end] in which one kind of probe had no success."""
    kinds: dict[str, list[float]] = {}
    for probe in probes:
        found = kinds.setdefault(f"{probe['kind']}/{probe['connection']}", [])
        if probe["outcome"] == "ok":
            found.append(probe["end"])
    return round(max((longest_gap(found, begin, end).seconds for found in kinds.values()), default=end - begin), 3)


class LossCampaign:
    def __init__(self, site: Site, only: Collection[int] = (), *, reuse: bool = False) -> None:
        self.site = site
        self.only = only
        self.reuse = reuse
        self.settings = site.settings
        self.ended = 0.0

    def build(self, machines: Sequence[str] = MACHINES) -> Workload:
        """Install a cluster with a workload, whose client runs on a worker that is never removed."""
        self.site.cluster.names = list(machines)
        provide_machines(self.site, reuse=self.reuse)
        self.site.version = KUBE_VERSION_BEFORE
        run = self.site.play("site.yml")
        save_output("losses-site", run)
        if run.status:
            raise RuntimeError(f"site failed: {run.problem()}")
        workload = Workload(self.site, node="w1")
        workload.start(IMAGE)
        return workload

    def blank(self, *names: str) -> None:
        """Create fresh machines and add them to the inventory."""
        nodes.recreate(self.settings, names)
        self.site.cluster.names = [*dict.fromkeys([*self.site.cluster.names, *names])]
        inventory.write(self.settings, self.site.inventory)

    def gone(self, *names: str) -> None:
        """Delete machines and remove them from the inventory."""
        nodes.remove(self.settings, names)
        self.site.cluster.names = [name for name in self.site.cluster.names if name not in names]
        inventory.write(self.settings, self.site.inventory)

    def play(self, name: str, playbook: str, *arguments: str) -> Run:
        run = self.site.play(playbook, *GENTLY, *arguments)
        save_output(f"losses-{slug(name)}", run)
        return run

    def work(self, name: str, playbook: str, *arguments: str) -> Run:
        """Run the command that the case tests."""
        run = self.play(name, playbook, *arguments)
        self.ended = time.monotonic()
        time.sleep(AFTER_SECONDS)
        return run

    def unfinished(self) -> str:
        """Signs of unfinished work: missing or extra etcd members, Nodes or backends, and cordoned Nodes."""
        names = self.site.cluster.names
        planes = sorted(name for name in names if name.startswith("cp"))
        own = sorted(name for name in names if name.startswith("etcd"))
        found = state(self.site)
        wrong = []
        if (listed := sorted(members(self.site, own[0] if own else ""))) != (own or planes):
            wrong.append(f"members: {listed}")
        if sorted(found["nodes"]) != sorted([*planes, *(name for name in names if name.startswith("w"))]):
            wrong.append(f"Nodes: {sorted(found['nodes'])}")
        if any(cordoned or ours for _version, cordoned, ours in found["nodes"].values()):
            wrong.append(f"cordoned: {found['nodes']}")
        for balancer, backends in found["backends"].items():
            if backends != [f"{name},UP" for name in planes]:
                wrong.append(f"{balancer}: {backends}")
        return "; ".join(wrong)

    def settled(self, run: Run) -> str:
        """Check a run that should have left the cluster complete. Returns the problem, or ""."""
        return problem_of(run) or self.unfinished()

    def case(
        self, workload: Workload, name: str, work: Callable[[], str], loss: Callable[[], object] | None = None,
        limits: tuple[float, float] = (LOSS_SECONDS, WORK_SECONDS), *, served: bool = True, rate: float = RATE,
    ) -> LossCase:  # fmt: skip
        """Lose a machine, then repair the cluster.

        `limits` caps the gaps; with `served`, no workload request may fail.
        """
        with watched(self.site, workload, slug(name), rate) as seen:
            if loss:
                loss()
            began = time.monotonic()
            problem = work()
        probes = probe_files.load_lines(seen.out / probe_files.PROBES)
        before = probe_files.load(seen.out / probe_files.META)["started"]
        cut = gap_within(probes, before, began) if loss else 0.0
        gap = gap_within(probes, began, self.ended + AFTER_SECONDS)
        problems = [problem, *(seen.lost if served else seen.ledger)]
        problems += [f"the gap of the loss is {cut} s"] if cut > limits[0] else []
        problems += [f"the gap during the work is {gap} s"] if gap > limits[1] else []
        return LossCase(
            name, "; ".join(filter(None, problems)), round(self.ended - began, 1), gap, seen.api["failed_share"],
            seen.api["ledger"]["acknowledged"], seen.shop["asked"], len(seen.shop["failed"]), loss=cut,
        )  # fmt: skip

    def cut_off(self, *lost: str, blank: Sequence[str]) -> Callable[[], None]:
        """Power off the machines and create fresh ones with the same names."""

        def lose() -> None:
            faults.kill(self.settings, lost)
            time.sleep(UNSEEN_SECONDS)
            self.blank(*blank)

        return lose

    def replace(
        self, workload: Workload, kind: str, lost: str, replacement: str = "", *, served: bool = True
    ) -> LossCase:
        """Lose a machine and replace it with a fresh one, under the same name or a new one."""
        name = f"{kind} {lost} is lost, replaced by " + (replacement or "a fresh machine of its name")
        arguments = ["-e", f"nodes={lost}", *(["-e", f"replacement={replacement}"] if replacement else [])]

        def work() -> str:
            run = self.work(name, REPLACE, *arguments)
            if replacement:
                self.gone(lost)
            return self.settled(run)

        return self.case(workload, name, work, self.cut_off(lost, blank=[replacement or lost]), served=served)

    def stacked(self) -> Iterator[LossCase]:
        """Lose each kind of machine. The campaign stops at the first case that leaves the cluster incomplete."""
        workload = self.build()
        self.site.admin = "cp3"
        cases: tuple[Callable[[], LossCase], ...] = (
            lambda: self.replace(workload, "the first control plane", "cp1"),
            lambda: self.replace(workload, "the control plane", "cp2", "cp4"),
            lambda: self.replace(
                workload, "the load balancer with the VIP,", self.site.cluster.vip_holders(BALANCERS)[0]
            ),
            # Requests to a pod that died with its machine fail until Kubernetes takes it out of the Service.
            lambda: self.replace(workload, "the worker", "w2", served=False),
        )
        for number, case in enumerate(cases, 1):
            if self.only and number not in self.only:
                continue
            yield replace(case(), number=number)
            if self.unfinished():
                return

    def resized(self) -> Iterator[LossCase]:
        """Add control planes, then remove them."""
        workload = self.build(SMALL)
        # Create the machines before measuring, because doing so slows down every disk.
        self.blank(*ADDED_CONTROL_PLANES)
        yield self.case(workload, "two control planes are added: 3 -> 5", self.grow, rate=RATE_OF_FIVE)
        yield self.case(workload, "one of five is to leave: refused, nothing changes", self.refuse, rate=RATE_OF_FIVE)
        yield self.case(workload, "two of five leave: 5 -> 3", self.shrink, rate=RATE_OF_FIVE)

    def grow(self) -> str:
        # Add one machine at a time, because both write their images to the disk that all etcd members share.
        return self.settled(self.work("grow", ADD, "-e", f"nodes={','.join(ADDED_CONTROL_PLANES)}", "--forks", "1"))

    def refuse(self) -> str:
        run = self.work("refuse", REMOVE, "-e", f"nodes={ADDED_CONTROL_PLANES[-1]}")
        return refused(run, "4 of 4 voters") or self.unfinished()

    def shrink(self) -> str:
        run = self.work("shrink", REMOVE, "-e", f"nodes={','.join(ADDED_CONTROL_PLANES)}")
        self.gone(*ADDED_CONTROL_PLANES)
        return self.settled(run)

    def external(self) -> Iterator[LossCase]:
        """Lose machines of an external etcd."""
        workload = self.build(EXTERNAL)
        yield self.replace(workload, "the etcd machine", "etcd2")
        yield self.replace(workload, "the etcd machine", "etcd3", "etcd4")
