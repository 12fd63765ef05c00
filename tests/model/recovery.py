"""An operator who follows the printed next steps, and the invariant that this leads to a healthy cluster.

The operator reads the actions of a NextStep, and never its words. The recommended one comes first, and no run can be
undone: an alternative is tried only in the state that the recommendation has left. Beyond that, the operator knows only
these things:

- Manual work means to repair the hardware: power a machine on, or put a fresh one in place of a lost one. It also means
  to repair a crashing API server, or to take a flag out of the inventory that makes it exit.
- A command that was interrupted or has failed can be run again, and so can verify. If a playbook fails halfway, the
  operator tries something else until verify reports other problems.
- A removed machine is taken out of the inventory.
- No snapshot is restored, and no machine is reset, as long as a control plane has etcd's data.

A recommendation is harmful if it is such a restore or reset, resets a working node, or takes a working API down.
The exception is downtime that the command names, in a cluster that is too small to avoid it.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import next_steps
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextAction, NextStep
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import read_unfinished
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.checks import DISABLE_KEEPALIVED
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.leftovers import RELOAD_HAPROXY
from tests.model import actions, invariants
from tests.model.actions import PREVIEWED, Action, Play
from tests.model.drivers.backup import LATEST
from tests.model.drivers.playbooks import DRIVERS
from tests.model.inventory import ADDRESSES, API_FLAGS, DEFAULTS, UNKNOWN_FLAG, VERSION, VIP_VARIABLE
from tests.model.observation import observe
from tests.model.simulation import FAILED, PASSED, Outcome, apply
from tests.model.world import World

# The number of runs that may change something. Each machine that has lost its disk adds one.
MAX_RUNS = 5
# The operator gives up after trying this many commands, including those that led nowhere.
MAX_TRIES = 40
VERIFY = Play("verify")
HARMLESS = "the first recommendation does no harm"
# What the operator does next, in order. Manual work depends on the state at that time.
Way = tuple[Action | next_steps.Manual, ...]


def repairs(world: World) -> list[Action]:
    down = [world.machines[name] for name in world.inventory.hosts if not world.machines[name].is_on]
    repairs: list[Action] = [actions.RepairApi(name) for name, machine in world.machines.items() if machine.api_crashes]
    repairs += [actions.Wipe(machine.name) if machine.is_lost else actions.PowerOn(machine.name) for machine in down]
    return [*repairs, *([actions.Set(API_FLAGS, {})] if UNKNOWN_FLAG in world.inventory.variables[API_FLAGS] else [])]


def after_passing(play: Play) -> list[Action]:
    """The operator takes a removed machine out of the inventory."""
    return [actions.Unlist(name) for name in play.options["nodes"].split(",")] if play.playbook == "remove_node" else []


def carried_out(world: World, action: Action | next_steps.Manual) -> list[Action]:
    """Manual work stands for the repairs that this state needs, which may be none."""
    return repairs(world) if isinstance(action, next_steps.Manual) else [action]


def _discards_data(world: World, play: Play) -> bool:
    has_data = any(world.machines[name].etcd and not world.machines[name].is_lost for name in world.inventory.hosts)
    return has_data and (play.playbook == "reset" or "PATH" in play.options.values())


def _filled_in(world: World, play: Play) -> Play | None:
    """Replace the values in capitals. None if the operator would not run this command."""
    if play.playbook not in DRIVERS or _discards_data(world, play):
        return None
    known = {"PATH": LATEST, "KUBE_CLUSTER_NAME": "kubernetes"}
    options = {name: known.get(value, value) for name, value in play.options.items()}
    if any(isinstance(value, str) and value.isupper() and value != PREVIEWED for value in options.values()):
        return None
    names = str(options.get("nodes", "w1")).split(",")
    return play.with_options(**options) if set(names) <= world.machines.keys() else None


def _inventory_edit(action: NextAction) -> Action | None:
    if isinstance(action, next_steps.SetVariable) and action.value is not None and action.name in (*DEFAULTS, VERSION):
        return actions.Set(action.name, action.value)
    if isinstance(action, next_steps.AddHost) and action.host in ADDRESSES:
        return actions.Enlist(action.host)
    if isinstance(action, next_steps.RemoveHost) and action.host in ADDRESSES:
        return actions.Unlist(action.host)
    return None


def _command(world: World, shell: next_steps.Shell) -> Action | next_steps.Manual | None:
    if shell.command == RELOAD_HAPROXY:
        return actions.ReloadHaproxy(shell.host)
    if shell.command.startswith("kubectl uncordon "):
        return actions.Uncordon(shell.command.split()[-1])
    if shell == DISABLE_KEEPALIVED:
        holder = world.vip_holder(world.inventory.variables[VIP_VARIABLE])
        return actions.PowerOff(holder.name) if holder and holder.name not in world.inventory.hosts else None
    return next_steps.Manual("repair")


def _translate(world: World, action: NextAction, last: Play) -> Action | next_steps.Manual | None:
    """None if the operator cannot do this in the model."""
    if isinstance(action, next_steps.Playbook):
        return None if action.check else _filled_in(world, Play(action.name).with_options(**action.options))
    if isinstance(action, next_steps.Rerun):
        return _filled_in(world, last.with_options(**action.options))
    if isinstance(action, next_steps.Shell):
        return _command(world, action)
    if isinstance(action, (next_steps.Manual, next_steps.Wait)):
        return next_steps.Manual("repair")
    return _inventory_edit(action)


def _ranked_ways(world: World, steps: Iterable[NextStep], last: Play) -> dict[Way, int]:
    """Each way that the operator can take, with its best position in a step. 0 is a recommendation."""
    ranked = sorted(
        ((rank, way) for step in steps for rank, way in enumerate(step.alternatives or [(next_steps.Manual(step),)])),
        key=lambda entry: entry[0],
    )
    ways: dict[Way, int] = {}
    for rank, alternative in ranked:
        translated = (_translate(world, action, last.undisturbed()) for action in alternative)
        way = tuple(action for action in translated if action is not None)
        if len(way) == len(alternative):
            ways.setdefault(way, rank)
    return ways


def ways_of(world: World, steps: Iterable[NextStep], last: Play) -> list[Way]:
    """The recommended alternatives come first. Advice without actions counts as manual work."""
    return list(_ranked_ways(world, steps, last))


def _check_recommendation(outcome: Outcome, last: Play) -> None:
    """The operator would skip these commands, but a user who trusts the first thing printed would not."""
    recommended = next((step.alternatives[0] for step in outcome.next_steps[:1] if step.alternatives), ())
    for action in recommended:
        play = None
        if isinstance(action, next_steps.Playbook) and not action.check:
            play = Play(action.name).with_options(**action.options)
        elif isinstance(action, next_steps.Rerun) and action.options:
            play = last.with_options(**action.options)
        if play and _discards_data(outcome.world, play):
            raise invariants.ViolationError(HARMLESS, f"etcd's data exists, but it is: {outcome.next_steps[0]}")


def _check_effects(before: World, play: Play, outcome: Outcome) -> None:
    is_too_small = before.log is not None and len(before.log.voters) < 3
    if outcome.has_caused_outage and not (is_too_small and play.options.get("allow_downtime")):
        raise invariants.ViolationError(HARMLESS, f"{play} has taken a working API down")
    for name in before.working_kubelets:
        if f"{name}: reset" in outcome.steps and not before.machines[name].is_fenced:
            raise invariants.ViolationError(HARMLESS, f"{play} has reset {name}, which was working")


@dataclass
class Operator:
    world: World
    # The operator's commands that were interrupted or have failed, the latest first, and then the edits that are due.
    unfinished: Sequence[Action]
    # The playbooks that the operator has chosen. Advice to repeat one is not to blame for what it is meant to do.
    chosen: Collection[str]
    runs_left: int
    # What the runs in the current state have printed, the latest first, with the ranks.
    printed: list[tuple[Way, int]] = field(default_factory=list)
    # The operator does not repeat a way while the cluster looks the same, and no other playbook has finished.
    tried: set[tuple[object, Way]] = field(default_factory=set)
    # The playbooks that have failed halfway, each with what verify has reported afterwards.
    failed: set[tuple[str, str]] = field(default_factory=set)
    # The playbooks that have changed something and passed. The operator repeats an interrupted run of these last.
    finished: set[str] = field(default_factory=set)
    path: list[Action] = field(default_factory=list)
    log: list[str] = field(default_factory=list)

    def read(self, outcome: Outcome, last: Play) -> list[tuple[Way, int]]:
        _check_recommendation(outcome, last)
        return list(_ranked_ways(self.world, outcome.next_steps, last).items())

    def recover(self) -> bool:
        """Returns whether the cluster has become healthy."""
        while True:
            verified = apply(self.world, VERIFY)
            problems = [verified.message] if verified.status != PASSED else list(remaining_work(verified.world))
            if not problems:
                return self.runs_left >= 0
            self.log.append(f"verify: {'; '.join(problems)[:400]}")
            state = verified.message, observe(self.world), self.world.inventory, len(self.finished)
            untried = (way for way in self._ways(verified) if (state, way) not in self.tried)
            way = next((way for way in untried if not self._would_fail_again(way, verified)), None)
            if way is None or self.runs_left < 0 or len(self.tried) >= MAX_TRIES:
                return False
            self.tried.add((state, way))
            self._follow(way)

    def _would_fail_again(self, way: Way, verified: Outcome) -> bool:
        first = next((action for entry in way for action in carried_out(self.world, entry)), None)
        return isinstance(first, Play) and (first.playbook, verified.message) in self.failed

    def _has_rejoined(self, action: Action) -> bool:
        return isinstance(action, actions.Unlist) and action.host in self.world.working_kubelets

    def _was_resumed(self, action: Action) -> bool:
        return isinstance(action, Play) and action.playbook in self.finished

    def _ways(self, verified: Outcome) -> Iterator[Way]:
        """An alternative has a condition, such as "if it is lost", so it is the last resort."""
        advice = [*self.printed, *self.read(verified, VERIFY)]
        yield from (way for way, rank in advice if rank == 0)
        repeats = [(action,) for action in self.unfinished if not self._has_rejoined(action)]
        yield from (way for way in repeats if not self._was_resumed(way[0]))
        yield from (way for way, rank in advice if rank > 0)
        yield from repeats

    def _follow(self, way: Way) -> None:
        for entry in way:
            for action in carried_out(self.world, entry):
                if not self._do(action).has_finished:
                    return
                for edit in after_passing(action) if isinstance(action, Play) else ():
                    self._do(edit)

    def _do(self, action: Action) -> Outcome:
        before, self.log = self.world, [*self.log, repr(action)]
        outcome = apply(before, action)
        self.log[-1] += f": {outcome.status} {outcome.message[:400]}"
        self.world = outcome.world
        if self.world.fingerprint() != before.fingerprint():
            self.path.append(action)
            self.printed = []
        if isinstance(action, Play):
            self.runs_left -= bool(outcome.steps)
            if outcome.status == PASSED and outcome.steps:
                if action.playbook not in self.finished:
                    self.failed.clear()
                self.finished.add(action.playbook)
            if outcome.status == FAILED and outcome.steps and not outcome.has_finished:
                self.failed.add((action.playbook, apply(self.world, VERIFY).message))
            if action.playbook not in self.chosen:
                _check_effects(before, action, outcome)
            self.printed[:0] = self.read(outcome, action)
        return outcome


def remaining_work(world: World) -> Iterator[str]:
    for name in world.inventory.hosts:
        yield from (f"{operation} is unfinished on {name}" for operation in read_unfinished(world.machines[name]))
    yield from invariants.leftovers(world)


def allowed_runs(world: World) -> int:
    machines = (world.machines[name] for name in world.inventory.hosts)
    return MAX_RUNS + sum(machine.is_lost or not machine.files for machine in machines)


def recover(outcome: Outcome, last: Action, unfinished: Sequence[Action]) -> list[Action]:
    """The actions that make the cluster healthy after the last one. Raises ViolationError if there are none."""
    chosen = [play.playbook for play in (*unfinished, last) if isinstance(play, Play)]
    operator = Operator(outcome.world, unfinished, chosen, allowed_runs(outcome.world))
    try:
        operator.printed = operator.read(outcome, last) if isinstance(last, Play) else []
        is_healthy = operator.recover()
    except invariants.ViolationError as error:
        error.add_note("\n".join(["While the operator followed the next steps:", *operator.log]))
        raise
    if not is_healthy:
        raise invariants.ViolationError("no dead end", "\n".join(["", *operator.log]))
    return operator.path
