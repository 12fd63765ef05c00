# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Kill `site`, `remove_node`, `add_nodes` and `replace_node`, rerun them and compare the final state.

A kill point is one of SITE_PHASES, a random task or a random second of the run. A random one depends only on the seed,
the point's number and the durations of the undisturbed run's tasks.
"""

from __future__ import annotations

import json
import random
import re
import time
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

from lab import faults, nodes
from lab.errors import LabError
from lab.podman import exec_argv
from lab.shell import parallel, run
from tests.e2e.support import Run, Site
from tests.faults.runs import machine_status
from tests.faults.runs.final_state import (
    FinalState,
    changed_identities,
    differences,
    final_state,
    tolerance,
    unsafe,
    unsettled,
)
from tests.faults.support import numbered_steps
from tests.faults.support.killing import Point, kill_at
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import Recoverable, outcome, problem_of

SEED = 7
TASK = re.compile(r"^TASK \[(.+?)\] \**$", re.MULTILINE)
# Part of the error message when another run holds the run lock.
LOCKED = "another run is changing this cluster"
# An unsafe state counts if two samples, this many seconds apart, show it.
APART = 5.0
# The delay between losing a machine and running the command. Kubernetes does not consider a node dead until its Lease
# is 50 s old.
UNSEEN_SECONDS = 55.0
# HAProxy and the kubelet report with a delay, so a mismatch in the final state counts only after this many samples.
ATTEMPTS = 4
# If a run ends before its kill point, another point is drawn, up to this many in total.
DRAWS = 6
SITE_PHASES = (
    Point("while images are imported", r"TASK .*images \| Import", 3),
    Point("just after the CA was made", r"TASK .*Configure and start HAProxy"),
    Point("in kubeadm init", r"TASK .*Start the first control plane node", 4),
    Point("before the pod network", r"TASK .*flannel \| Apply", 0.2),
    Point("in kubeadm join of the second control plane", r"TASK .*kube_control_plane : join \| Join", 4),
    Point("in kubeadm join of the third control plane", r"TASK .*kube_control_plane : join \| Join", 9, 2),
    Point("in kubeadm join of the worker", r"TASK .*kube_worker : join \| Join", 1.5),
)
SETUP = (
    "SIGKILL goes to Ansible's process group, and what it has started on a host continues. A state is unsafe if two "
    "samples, 5 s apart, show it. The same command then runs again at once, and must end like the undisturbed run: in "
    "etcd's members, Nodes, Leases, certificates, manifests, file modes, backends, cordons, tokens and markers."
)


@dataclass(frozen=True)
class Operation:
    """A playbook run and the machine that it changes (`touches`).

    servers: how many API servers must be serving at all times.
    after: the operation that must run before this one.
    lost: the machine is destroyed before the run.
    blank: the run starts on fresh machines.
    """

    name: str
    playbook: str
    arguments: tuple[str, ...] = ()
    touches: str = ""
    servers: int = 0
    after: str = ""
    lost: bool = False
    blank: bool = False

    @property
    def kind_name(self) -> str:
        """A name shared by all machines of one kind, for which the tasks and the final state are identical."""
        return kind_of(self.name)


def kind_of(operation: str) -> str:
    """The operation's name without the number of the machine."""
    return operation.rstrip("0123456789")


def remove(name: str, servers: int, *arguments: str) -> Operation:
    return Operation(f"remove {name}", "playbooks/remove_node.yml", ("-e", f"nodes={name}", *arguments), name, servers)


def add(name: str, servers: int) -> Operation:
    arguments = ("-e", f"nodes={name}")
    return Operation(f"add {name}", "playbooks/add_nodes.yml", arguments, name, servers, after=f"remove {name}")


def lose_and_replace(name: str, servers: int) -> Operation:
    """The machine is permanently lost and replaced by a fresh one with the same name."""
    return Operation(f"replace {name}", "playbooks/replace_node.yml", ("-e", f"nodes={name}"), name, servers, lost=True)


@dataclass(frozen=True)
class KillPlan:
    """`operations` has the operation of each random point. `phases` are fixed points of the first one."""

    name: str
    machines: tuple[str, ...]
    operations: tuple[Operation, ...]
    phases: tuple[Point, ...] = ()

    def first_of_each_kind(self) -> list[Operation]:
        """The first operation of each kind."""
        first: dict[str, Operation] = {}
        for one in self.operations:
            first.setdefault(one.kind_name, one)
        return list(first.values())


WORKER = (remove("w2", 3), add("w2", 3))
CONTROL_PLANE = (remove("cp3", 2, "-e", "remove_confirm_no_tolerance=true"), add("cp3", 2))
TURNS = ("cp1", "w2", "cp2", "lb2", "cp3")
REPLACED = tuple(lose_and_replace(name, 2 if name.startswith("cp") else 3) for name in TURNS)
SITE = Operation("site", "site.yml", blank=True)
PLANS = {
    plan.name: plan
    for plan in (
        KillPlan("site", ("lb1", "cp1", "cp2", "cp3", "w1"), (SITE,) * 12, SITE_PHASES),
        KillPlan("remove", ("lb1", "cp1", "cp2", "cp3", "w1", "w2"), WORKER * 12 + CONTROL_PLANE * 12),
        KillPlan("replace", ("lb1", "lb2", "cp1", "cp2", "cp3", "w1", "w2"), (REPLACED * 3)[:14]),
    )
}


@dataclass
class UndisturbedRun:
    """An operation that ran without being killed.

    walls: the duration of each task in seconds.
    same: the final state that every operation of this kind must reach.
    """

    walls: list[float]
    same: dict[str, Any]


def draw_point(seed: int, campaign: str, number: int, known: UndisturbedRun) -> Point:
    """Choose this run's kill point. Deterministic for a given seed, number and set of durations."""
    chance = random.Random(f"{seed} {campaign} {number}")
    tasks = range(1, len(known.walls) + 1)
    if chance.random() < 0.5:
        # Pick a second of the run, but count it from the start of its task, because run times vary.
        nth = chance.choices(tasks, known.walls)[0]
        seconds = round(chance.uniform(0, known.walls[nth - 1]), 1)
        return Point(
            f"second {sum(known.walls[: nth - 1]) + seconds:.1f}, {_after(seconds, nth)}", "TASK ", seconds, nth
        )
    nth, seconds = chance.choice(tasks), round(chance.uniform(0, 1.5), 1)
    return Point(f"{_after(seconds, nth)} of {len(tasks)}", "TASK ", seconds, nth)


def _after(seconds: float, nth: int) -> str:
    return f"{seconds} s after the start of task {nth}"


def walls(text: str, budget: Mapping[str, Any]) -> list[float]:
    """The duration of each task in order, averaged for tasks that ran more than once."""
    tasks = TASK.findall(text)
    took = {row["name"]: float(row["wall"]) for row in budget["tasks"]}
    return [round(took.get(name, 0.0) / tasks.count(name), 2) for name in tasks]


def last_task(text: str) -> str:
    """The last task that the run started."""
    tasks = TASK.findall(text)
    return tasks[-1].replace("quorum.kubeadm.", "") if tasks else "none yet"


class KillCampaign:
    def __init__(self, site: Site, plan: KillPlan, seed: int) -> None:
        self.site = site
        self.plan = plan
        self.seed = seed
        self.known: dict[str, UndisturbedRun] = {}
        self.standing = False
        self.gone: set[str] = set()
        # The last known state of the cluster, or None if it has changed since.
        self.last: FinalState | None = None

    def undisturbed(self) -> str:
        """Run each kind of operation once without a kill, unless its result is known."""
        for operation in [one for one in self.plan.first_of_each_kind() if one.kind_name not in self.known]:
            self.prepare(operation)
            ran = self.site.play(operation.playbook, *operation.arguments)
            self.last = found = self.settled_state()
            problem = problem_of(ran) or "; ".join([*found.wrong, *unsettled(found.same)])
            self.note(operation, problem)
            if problem:
                return f"{operation.name}, undisturbed: {problem}"
            same = json.loads(json.dumps(found.same))
            self.known[operation.kind_name] = UndisturbedRun(walls(ran.text, ran.budget), same)
        return ""

    def at_random(self, number: int, operation: Operation) -> str:
        if problem := self.undisturbed():
            return problem
        known, count = self.known[operation.kind_name], len(self.plan.operations)
        points = [draw_point(self.seed, self.plan.name, number + draw * count, known) for draw in range(DRAWS)]
        return self.at_first_reached(operation, points)

    def in_phase(self, point: Point) -> str:
        return self.undisturbed() or self.at_first_reached(self.plan.operations[0], [point])

    def at_first_reached(self, operation: Operation, points: Sequence[Point]) -> str:
        """Only a run that has passed all checks without being killed leads to the next point."""
        for point in points:
            try:
                is_reached, problems, note = self.kill(operation, point)
            except LabError as exc:
                is_reached, problems, note = False, [str(exc)], point.name
            self.note(operation, "; ".join(problems))
            if is_reached or problems:
                return outcome(problems, f"seed {self.seed}: {note}", is_recoverable=True)
        return Recoverable("the run ended before its kill point, so nothing was tested", "")

    def kill(self, operation: Operation, point: Point) -> tuple[bool, list[str], str]:
        """Kill the run, check what still serves, and rerun it. Returns if it was killed, the problems and a note."""
        before = self.prepare(operation)
        killed = kill_at(self.site, operation.playbook, point, *operation.arguments)
        statuses, has_begun, problems = self.machine_statuses(), not operation.blank, []
        if unsafe(statuses, operation.servers, has_begun):
            time.sleep(APART)
            problems += [f"unsafe: {found}" for found in unsafe(self.machine_statuses(), operation.servers, has_begun)]
        ran, refusals = self.again(operation)
        self.last, wrong = self.compare(operation, before)
        note = f"{point.name}, in {last_task(killed.text)}; then {tolerance(statuses)}; lock refusals: {refusals}"
        return killed.reached, list(filter(None, [*problems, problem_of(ran), *wrong])), note

    def steps(self) -> Steps:
        operations = enumerate(self.plan.operations, 1)
        return [
            ("the undisturbed runs", self.undisturbed),
            *((f"{one.name}, killed at random", partial(self.at_random, number, one)) for number, one in operations),
            *((f"{self.plan.name}, killed {point.name}", partial(self.in_phase, point)) for point in self.plan.phases),
        ]

    def prepare(self, operation: Operation) -> FinalState:
        """Prepare the cluster for the operation. Returns its state, read before any machine is destroyed."""
        if operation.blank:
            self.site.cluster.recreate()
            return FinalState()
        if not self.standing:
            self.build()
        away = operation.touches if operation.after else ""
        for name in sorted(self.gone - {away}):
            self.run_or_fail("playbooks/add_nodes.yml", "-e", f"nodes={name}")
            self.gone.discard(name)
        if away and away not in self.gone:
            by_name = {one.name: one for one in self.plan.operations}
            first = by_name[operation.after]
            self.run_or_fail(first.playbook, *first.arguments)
            self.gone.add(away)
        before, self.last = self.last or self.end(), None
        if operation.lost:
            faults.kill(self.site.settings, [operation.touches])
            lost = time.monotonic()
            nodes.recreate(self.site.settings, [operation.touches])
            time.sleep(max(0.0, lost + UNSEEN_SECONDS - time.monotonic()))
        return before

    def build(self) -> None:
        """Install a complete cluster on fresh machines."""
        self.site.cluster.recreate()
        self.run_or_fail("site.yml")
        self.standing, self.gone = True, set()

    def run_or_fail(self, playbook: str, *arguments: str) -> None:
        """Run a setup step. If it fails, the campaign is aborted."""
        self.last = None
        if problem := problem_of(self.site.play(playbook, *arguments)):
            raise LabError(f"{playbook} {' '.join(arguments)}: {problem}")

    def note(self, operation: Operation, problem: str) -> None:
        """Track which machines are in the cluster. After a problem, the next point starts on fresh machines."""
        self.standing = not problem and not operation.blank
        (self.gone.add if operation.name.startswith("remove") else self.gone.discard)(operation.touches)

    def again(self, operation: Operation) -> tuple[Run, int]:
        """Retry the command until the killed run's lock is free. Also returns how many attempts found it held."""
        for refused in range(10):
            ran = self.site.play(operation.playbook, *operation.arguments)
            if not ran.status or LOCKED not in " ".join(ran.text.split()):
                return ran, refused
            time.sleep(5)
        return ran, refused + 1

    def machine_statuses(self) -> dict[str, dict[str, Any]]:
        script = Path(machine_status.__file__).read_bytes()
        settings = self.site.settings

        def read_status(name: str) -> dict[str, Any]:
            argv = exec_argv(settings, name, ["python3", "-", settings.vip])
            argv.insert(2, "--interactive")
            found: dict[str, Any] = json.loads(run(argv, stdin=script, timeout=120).stdout)
            return found

        return dict(zip(self.site.cluster.names, parallel(read_status, self.site.cluster.names), strict=True))

    def end(self) -> FinalState:
        """The current state of the cluster."""
        statuses = self.machine_statuses()
        serving = next((name for name, status in statuses.items() if status["serves"] and status["data"]), "")
        if not serving:
            raise LabError("no control plane has an API server that is ready")
        api = json.loads(self.site.kubectl_from(serving, "get", "nodes,leases", "-A", "-o", "json"))
        names = self.site.kubectl_from(serving, "-n", "kube-system", "get", "secrets", "-o", "name").split()
        return final_state(statuses, {"items": api["items"], "secrets": [name.partition("/")[2] for name in names]})

    def settled_state(self) -> FinalState:
        """The state of the cluster once HAProxy and the kubelet have caught up."""
        for _look in range(ATTEMPTS):
            time.sleep(APART)
            found = self.end()
            if not unsettled(found.same):
                break
        return found

    def compare(self, operation: Operation, before: FinalState) -> tuple[FinalState, list[str]]:
        """The state, how it differs from the undisturbed run, and any changes to machines the run must not touch."""
        want = self.known[operation.kind_name].same
        for _look in range(ATTEMPTS):
            found = self.end()
            wrong = [*found.wrong, *differences(want, json.loads(json.dumps(found.same)))]
            wrong += changed_identities(before.kept, found.kept, operation.touches)
            if not wrong:
                break
            time.sleep(APART)
        return found, wrong


def rows(site: Site, only: Collection[int], *, seed: int) -> Iterator[NumberedStep]:
    """Run the plan that has the lab's machines."""
    (plan,) = (plan for plan in PLANS.values() if list(plan.machines) == site.cluster.names)
    return numbered_steps.run(site, {1: KillCampaign(site, plan, seed).steps()}, only)
