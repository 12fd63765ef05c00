# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rounds of the soak: random operations or faults, and then the printed next steps until the cluster is healthy."""

from __future__ import annotations

import random
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Protocol

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep
from lab.errors import LabError
from lab.shell import say
from tests.faults.simulation.soak_tracker import Facts, Tracker
from tests.model import kubeconfig, recovery
from tests.model.actions import Action, Destroy, Elect, Play, PowerOff, Set, Wipe
from tests.model.inventory import ADDRESSES, VIP_VARIABLE
from tests.model.rules import OPERATIONS, VICTIMS
from tests.model.simulation import FAILED, KILLED, PASSED, apply
from tests.model.world import World

# The model has only the records of move, adopt and drill. The others replace the prober's endpoint or credentials, or
# the pod network, and have their own campaigns. Time cannot pass either, because containers share their host's clock.
# The lab has no OS updates to install, and no operation brings a removed load balancer back.
NOT_REPLAYED = (
    "move", "adopt", "adopt-vip", "drill", "change-endpoint", "retire-endpoint", "rotate-ca", "leak", "migrate-cni",
    "patch", "maintain", "remove-balancer",
)  # fmt: skip
REPLAYED = [name for name in OPERATIONS if name not in NOT_REPLAYED]
FAULTS = (PowerOff, Destroy, Wipe)


@dataclass(frozen=True)
class RunResult:
    status: str
    next_steps: Sequence[NextStep] = ()
    message: str = ""


class Cluster(Protocol):
    def change(self, action: Action, world: World) -> None:
        """Apply a fault, a repair or an inventory edit. `world` is the model afterwards."""

    def play(self, play: Play, world: World, kill_after: int) -> RunResult:
        """Run a playbook, and kill it after this many changes unless that is 0. `world` is the model before."""

    def leader(self) -> str:
        """The host of the etcd leader, or "" without quorum."""

    def observe(self, is_expected: Callable[[Facts], bool]) -> Facts:
        """Read the state. Components need time to react, so this waits a while for an expected one."""

    def kubeconfig_host(self) -> str:
        """The control plane that the user's kubeconfig points at, or "" for the VIP."""

    def kubectl_error(self) -> str:
        """Run kubectl with the unedited kubeconfig. "" if it works."""


@dataclass(frozen=True)
class Event:
    """What the tracker was told. Replaying these restores it."""

    action: Action
    status: str = PASSED
    facts: Facts = field(default_factory=dict)


@dataclass
class Round:
    """`operations` counts playbook runs other than verify. `faults` counts lost machines and killed runs."""

    cluster: Cluster
    tracker: Tracker
    record: Callable[[Event], None] = lambda _event: None
    story: list[str] = field(default_factory=list)
    divergences: list[str] = field(default_factory=list)
    operations: int = 0
    faults: int = 0
    _unfinished: list[Play] = field(default_factory=list)
    _printed: list[recovery.Way] = field(default_factory=list)
    _changing_runs: int = 0

    def _report(self, divergence: str) -> None:
        say(f"soak: divergence: {divergence}")
        self.divergences.append(divergence)

    def _check_kubectl(self, action: Action) -> None:
        """It must work if its server is alive, and after a playbook wherever the model's kubeconfig does."""
        host, worlds = self.cluster.kubeconfig_host(), self.tracker.worlds
        is_alive = all(world.api_at(ADDRESSES.get(host) or world.inventory.variables[VIP_VARIABLE]) for world in worlds)
        must_work = is_alive or (isinstance(action, Play) and all(map(kubeconfig.works, worlds)))
        if must_work and (error := self.cluster.kubectl_error()):
            self._report(f"after {action}, kubectl fails through {host or 'the VIP'}: {error}")

    def _tell(self, action: Action, result: RunResult, *, compare: bool) -> None:
        if divergence := self.tracker.advance(action, result.status):
            self._report(f"{divergence} {result.message}".strip())
        if not isinstance(action, Play):
            self.cluster.change(action, self.tracker.world)
        facts = self.cluster.observe(self.tracker.agrees_with) if compare else {}
        if facts and (divergence := self.tracker.narrow(facts)):
            self._report(f"after {action}, {divergence}")
        if compare:
            self._check_kubectl(action)
        self.record(Event(action, result.status, facts))

    def change(self, actions: Sequence[Action]) -> None:
        """The machines change at about the same time, so the state is compared after the last one."""
        if actions:
            self._printed = []
        for number, action in enumerate(actions, 1):
            self.story.append(f"{type(action).__name__}({', '.join(map(str, vars(action).values()))})")
            self._tell(action, RunResult(PASSED), compare=number == len(actions))

    def _follow_leader(self) -> None:
        """The model cannot predict an election, but the order of a rolling operation depends on it."""
        leader = self.cluster.leader()
        if leader and any(world.leader != leader for world in self.tracker.worlds):
            self.tracker.advance(Elect(leader))
            self.record(Event(Elect(leader)))

    def play(self, play: Play, kill_after: int = 0) -> RunResult:
        self._follow_leader()
        before = self.tracker.world
        result = self.cluster.play(play, before, kill_after)
        options = ", ".join(f"{name}={value}" for name, value in play.options.items() if name != "confirm")
        self.story.append(f"{play.playbook}{f'({options})' if options else ''} {result.status}")
        self._tell(play, result, compare=True)
        self._printed = recovery.ways_of(self.tracker.world, result.next_steps, play)
        if play != recovery.VERIFY:
            has_changed = self.tracker.world.fingerprint() != before.fingerprint()
            self.operations += 1
            self.faults += result.status == KILLED
            self._changing_runs += has_changed
            if result.status == PASSED or has_changed:
                self._unfinished = [other for other in self._unfinished if other.playbook != play.playbook]
            if result.status == KILLED or (result.status == FAILED and has_changed):
                self._unfinished.insert(0, play)
        return result

    def operate(self, operation: Sequence[Action], progress: float = 0.0) -> None:
        """With `progress`, the run is killed after about this share of its changes."""
        *edits, play = operation
        assert isinstance(play, Play)
        variables = self.tracker.world.inventory.variables
        self.change(edits)
        self.faults += any(isinstance(edit, FAULTS) for edit in edits)
        steps = apply(self.tracker.world, play).steps
        result = self.play(play, max(1, round(progress * len(steps))) if progress and steps else 0)
        if result.status == FAILED and not steps:
            self.change([Set(edit.variable, variables.get(edit.variable)) for edit in edits if isinstance(edit, Set)])

    def disturb(self, rng: random.Random) -> None:
        has_vip = bool(self.tracker.world.inventory.variables[VIP_VARIABLE])
        victims = [name for name in VICTIMS if has_vip or not name.startswith("lb")]
        for _ in range(rng.choice((1, 2))):
            kind, operation = rng.choice(("operate", "operate", "interrupt", "fault")), OPERATIONS[rng.choice(REPLAYED)]
            fault, progress = rng.choice(FAULTS)(rng.choice(victims)), rng.uniform(0.05, 0.6)
            if kind == "fault":
                self.faults += 1
                self.change([fault])
            else:
                self.operate(operation, progress if kind == "interrupt" else 0.0)

    def _is_healthy(self) -> bool:
        verified = (apply(world, recovery.VERIFY) for world in self.tracker.worlds)
        return all(one.status == PASSED and not any(recovery.remaining_work(one.world)) for one in verified)

    def _ways(self) -> Iterator[recovery.Way]:
        """What the last run has printed, then the command that was interrupted, then what verify prints."""
        yield from self._printed
        yield from ((play,) for play in self._unfinished)
        self.play(recovery.VERIFY)
        yield from self._printed

    def _follow(self, way: recovery.Way) -> None:
        for action in way:
            if not isinstance(action, Play):
                self.change(recovery.carried_out(self.tracker.world, action))
            elif self.play(action).status == PASSED:
                self.change(recovery.after_passing(action))
            else:
                return

    def recover(self) -> None:
        """Follow the first next step that has not been tried in the current state. A run cannot be undone."""
        allowed, self._changing_runs = recovery.allowed_runs(self.tracker.world), 0
        tried: set[tuple[int, str]] = set()
        while not self._is_healthy():
            state = self.tracker.world.fingerprint()
            way = next((way for way in self._ways() if (state, repr(way)) not in tried), None)
            if way is None or self._changing_runs >= allowed or len(tried) >= recovery.MAX_TRIES:
                raise LabError("The printed next steps do not lead to a healthy cluster.")
            tried.add((state, repr(way)))
            self._follow(way)
