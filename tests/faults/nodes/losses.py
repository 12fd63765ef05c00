# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Permanently lose machines and replace them with one command, while clients use the cluster.

The machines are powered off without a shutdown. The resulting API gap is measured separately from the gap during the
command.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills import probe_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.probe_report import longest_gap
from lab import faults, inventory, nodes
from lab.releases import release
from tests.e2e.support import Run, Site
from tests.e2e.upgrading import GENTLY, RATE, members, state, watched
from tests.e2e.workload import Workload
from tests.faults.support.cases import UNSEEN_SECONDS, install, slug
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.steps import StepAction, outcome, problem_of, refused

BALANCERS = ("lb1", "lb2")
MACHINES = (*BALANCERS, "cp1", "cp2", "cp3", "w1", "w2")
# Two CPUs cannot handle more than seven machines while the prober runs.
ADDED_CONTROL_PLANES = ("cp4", "cp5")
# Every write goes to all members, and the prober must not overload the two CPUs.
RATE_OF_FIVE = 5.0
CPUS = 1.0
ADD, REMOVE, REPLACE = (f"playbooks/{name}.yml" for name in ("add_nodes", "remove_node", "replace_node"))
# The longest allowed API gaps in seconds: after the loss, and during the command.
LOSS_SECONDS, WORK_SECONDS = 4.0, 1.0
# The command's effects can appear up to this many seconds later. Deleting machines slows down every disk, so it waits
# until then.
AFTER_SECONDS = 5.0


def gap_within(probes: Sequence[Mapping[str, Any]], begin: float, end: float) -> float:
    """The longest time in [begin, end] in which one kind of probe had no success."""
    kinds: dict[str, list[float]] = {}
    for probe in probes:
        found = kinds.setdefault(f"{probe['kind']}/{probe['connection']}", [])
        if probe["outcome"] == "ok":
            found.append(probe["end"])
    return round(max((longest_gap(found, begin, end).seconds for found in kinds.values()), default=end - begin), 3)


class LossCampaign:
    def __init__(self, site: Site) -> None:
        self.site = site
        self.settings = site.settings
        # Its client runs on a worker that is never removed.
        self.workload = Workload(site, node="w1")
        self.ended = 0.0

    def install(self) -> str:
        return install(self.site)

    def serve(self) -> str:
        self.workload.start(release(self.site.version).test_image)
        return ""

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

    def play(self, playbook: str, *arguments: str) -> Run:
        return self.site.play(playbook, *GENTLY, *arguments)

    def work(self, playbook: str, *arguments: str) -> Run:
        """Run the command that the case tests."""
        run = self.play(playbook, *arguments)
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
        self, name: str, work: Callable[[], str], loss: Callable[[], object] | None = None,
        limits: tuple[float, float] = (LOSS_SECONDS, WORK_SECONDS), *, served: bool = True, rate: float = RATE,
    ) -> str:  # fmt: skip
        """Lose a machine, then repair the cluster.

        `limits` caps the gaps; with `served`, no workload request may fail.
        """
        with watched(self.site, self.workload, slug(name), rate) as seen:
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
        note = f"gap of the loss {cut} s; " if loss else ""
        note += f"the command took {self.ended - began:.0f} s, with a gap of {gap} s"
        note += f"; {seen.api['ledger']['acknowledged']} writes acknowledged"
        note += f"; {len(seen.shop['failed'])} of {seen.shop['asked']} workload requests failed"
        return outcome(problems, note, is_recoverable=not problem)

    def cut_off(self, *lost: str, blank: Sequence[str]) -> Callable[[], None]:
        """Power off the machines and create fresh ones with the same names."""

        def lose() -> None:
            faults.kill(self.settings, lost)
            time.sleep(UNSEEN_SECONDS)
            self.blank(*blank)

        return lose

    def replace(self, lost: str, replacement: str = "", *, served: bool = True) -> str:
        """Lose a machine and replace it with a fresh one, under the same name or a new one."""
        name = f"replace {lost}"
        arguments = ["-e", f"nodes={lost}", *(["-e", f"replacement={replacement}"] if replacement else [])]

        def work() -> str:
            run = self.work(REPLACE, *arguments)
            if replacement:
                self.gone(lost)
            return self.settled(run)

        return self.case(name, work, self.cut_off(lost, blank=[replacement or lost]), served=served)

    def replace_first(self) -> str:
        self.site.admin = "cp3"
        return self.replace("cp1")

    def stacked_steps(self) -> Steps:
        return (
            ("the first control plane is lost, and replaced under its name", self.replace_first),
            ("another is lost, and replaced under a new name", partial(self.replace, "cp2", "cp4")),
            (
                "the load balancer with the VIP is lost and replaced",
                lambda: self.replace(self.site.cluster.vip_holders(BALANCERS)[0]),
            ),
            # Requests to a pod that died with its machine fail until Kubernetes takes it out of the Service.
            ("a worker is lost and replaced", partial(self.replace, "w2", served=False)),
        )

    def prepare_growth(self) -> str:
        """Create the machines before measuring, because doing so slows down every disk."""
        self.blank(*ADDED_CONTROL_PLANES)
        return self.serve()

    def resizing_steps(self) -> Steps:
        def measured(work: StepAction) -> StepAction:
            return partial(self.case, work.__name__, work, rate=RATE_OF_FIVE)

        return (
            ("a workload and two fresh machines start", self.prepare_growth),
            ("`add_nodes`: 3 control planes become 5", measured(self.grow)),
            ("`remove_node` of one of five is refused", measured(self.refuse)),
            ("`remove_node`: 5 control planes become 3", measured(self.shrink)),
        )

    def join(self, name: str) -> str:
        self.blank(name)
        return self.settled(self.play(ADD, "-e", f"nodes={name}"))

    def grow(self) -> str:
        # Add one machine at a time, because both write their images to the disk that all etcd members share.
        return self.settled(self.work(ADD, "-e", f"nodes={','.join(ADDED_CONTROL_PLANES)}", "--forks", "1"))

    def refuse(self) -> str:
        run = self.work(REMOVE, "-e", f"nodes={ADDED_CONTROL_PLANES[-1]}")
        return refused(run, "4 of 4 voters") or self.unfinished()

    def shrink(self) -> str:
        run = self.work(REMOVE, "-e", f"nodes={','.join(ADDED_CONTROL_PLANES)}")
        self.gone(*ADDED_CONTROL_PLANES)
        return self.settled(run)
