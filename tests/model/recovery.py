"""An operator who follows the printed next steps, and the invariant that this leads to a healthy cluster.

The operator reads the actions of a NextStep, and never its words. Where several are printed, the recommended one is
tried first, and the others if it leads nowhere. Beyond that, the operator knows only these things:

- Manual work means to repair the hardware: power a machine on, or put a fresh one in place of a lost one. It also means
  to take a flag out of the inventory that makes the API server exit.
- A command that was interrupted or has failed can be run again, and so can verify.
- A removed machine is taken out of the inventory.
- No snapshot is restored, and no machine is reset, as long as a control plane has etcd's data.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import next_steps
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextAction, NextStep
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import read_unfinished
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.leftovers import RELOAD_HAPROXY
from tests.model import actions, invariants
from tests.model.actions import PREVIEWED, Action, Play
from tests.model.drivers.backup import LATEST
from tests.model.drivers.playbooks import DRIVERS
from tests.model.inventory import ADDRESSES, API_FLAGS, DEFAULTS, UNKNOWN_FLAG, VERSION
from tests.model.simulation import PASSED, Outcome, apply
from tests.model.world import World

# The number of runs that may change something. Each machine that has lost its disk adds one.
MAX_RUNS = 5
# The operator gives up after trying this many commands, including those that led nowhere.
MAX_TRIES = 40
VERIFY = Play("verify")
# What the operator does next, in order. Manual work depends on the state at that time.
Way = tuple[Action | next_steps.Manual, ...]


def repairs(world: World) -> list[Action]:
    down = [world.machines[name] for name in world.inventory.hosts if not world.machines[name].is_on]
    repairs = [actions.Wipe(machine.name) if machine.is_lost else actions.PowerOn(machine.name) for machine in down]
    return [*repairs, *([actions.Set(API_FLAGS, {})] if UNKNOWN_FLAG in world.inventory.variables[API_FLAGS] else [])]


def after_passing(play: Play) -> list[Action]:
    """The operator takes a removed machine out of the inventory."""
    return [actions.Unlist(name) for name in play.options["nodes"].split(",")] if play.playbook == "remove_node" else []


def carried_out(world: World, action: Action | next_steps.Manual) -> list[Action]:
    """Manual work stands for the repairs that this state needs, which may be none."""
    return repairs(world) if isinstance(action, next_steps.Manual) else [action]


def _filled_in(world: World, play: Play) -> Play | None:
    """Replace the values in capitals. None if the operator would not run this command."""
    has_data = any(world.machines[name].etcd and not world.machines[name].is_lost for name in world.inventory.hosts)
    if play.playbook not in DRIVERS or (has_data and (play.playbook == "reset" or "PATH" in play.options.values())):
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


def _translate(world: World, action: NextAction, last: Play) -> Action | next_steps.Manual | None:
    """None if the operator cannot do this in the model."""
    if isinstance(action, next_steps.Playbook):
        return None if action.check else _filled_in(world, Play(action.name, "", **action.options))
    if isinstance(action, next_steps.Rerun):
        return _filled_in(world, last.with_options(**action.options))
    if isinstance(action, next_steps.Shell) and action.command == RELOAD_HAPROXY:
        return actions.ReloadHaproxy(action.host)
    if isinstance(action, (next_steps.Manual, next_steps.Shell, next_steps.Wait)):
        return next_steps.Manual("repair")
    return _inventory_edit(action)


def ways_of(world: World, steps: Iterable[NextStep], last: Play) -> list[Way]:
    """The recommended alternatives come first. Advice without actions counts as manual work."""
    ranked = sorted(
        ((rank, way) for step in steps for rank, way in enumerate(step.alternatives or [(next_steps.Manual(step),)])),
        key=lambda entry: entry[0],
    )
    ways: list[Way] = []
    for _rank, alternative in ranked:
        translated = (_translate(world, action, last.stopped_at("")) for action in alternative)
        way = tuple(action for action in translated if action is not None)
        if len(way) == len(alternative) and way not in ways:
            ways.append(way)
    return ways


@dataclass
class Operator:
    # The commands that were interrupted or have failed, the latest first.
    unfinished: Sequence[Play]
    # The most runs that were left when a state was reached, and when a command was run in a state.
    seen: dict[tuple[int, str], int] = field(default_factory=dict)
    log: list[str] = field(default_factory=list)
    tries: int = 0

    def _is_new(self, world: World, what: str, runs_left: int) -> bool:
        key = world.fingerprint(), what
        is_new = self.seen.get(key, -1) < runs_left
        self.seen[key] = max(self.seen.get(key, -1), runs_left)
        return is_new

    def _note(self, path: Sequence[Action], text: str) -> None:
        self.log.append(f"{'  ' * len(path)}{text[:400]}")

    def _options(self, world: World, printed: Sequence[Way], verified: Outcome) -> Iterator[Way]:
        yield from printed
        yield from ways_of(world, verified.next_steps, VERIFY)
        yield from ((play,) for play in self.unfinished)

    def search(self, world: World, printed: Sequence[Way], runs_left: int, path: list[Action]) -> list[Action] | None:
        """The actions that lead from `path` to a healthy cluster."""
        verified = apply(world, VERIFY)
        problems = [verified.message] if verified.status != PASSED else list(remaining_work(world))
        if not problems:
            return path
        if self._is_new(world, "", runs_left):
            self._note(path, f"verify: {'; '.join(problems)}")
        elif not printed:
            return None
        for way in self._options(world, printed, verified):
            if (found := self._follow(world, way, runs_left, path)) is not None:
                return found
        return None

    def _follow(self, world: World, way: Way, runs_left: int, path: list[Action]) -> list[Action] | None:
        if not way:
            return self.search(world, (), runs_left, path)
        action, rest = way[0], way[1:]
        if isinstance(action, next_steps.Manual):
            return self._follow(world, (*carried_out(world, action), *rest), runs_left, path)
        if self.tries >= MAX_TRIES or not self._is_new(world, repr(action), runs_left):
            return None
        self.tries += isinstance(action, Play)
        outcome, path = apply(world, action), [*path, action]
        runs_left -= bool(outcome.steps)
        self._note(path, f"{action!r}: {outcome.status} {outcome.message}")
        return self._continue(outcome, action, rest, runs_left, path) if runs_left >= 0 else None

    def _continue(
        self, outcome: Outcome, last: Action, rest: Way, runs_left: int, path: list[Action]
    ) -> list[Action] | None:
        if isinstance(last, Play) and outcome.status == PASSED:
            rest = (*after_passing(last), *rest)
        if not isinstance(last, Play) or (outcome.status == PASSED and rest):
            return self._follow(outcome.world, rest, runs_left, path)
        return self.search(outcome.world, ways_of(outcome.world, outcome.next_steps, last), runs_left, path)


def remaining_work(world: World) -> Iterator[str]:
    for name in world.inventory.hosts:
        yield from (f"{operation} is unfinished on {name}" for operation in read_unfinished(world.machines[name]))
    yield from invariants.leftovers(world)


def allowed_runs(world: World) -> int:
    machines = (world.machines[name] for name in world.inventory.hosts)
    return MAX_RUNS + sum(machine.is_lost or not machine.files for machine in machines)


def recover(world: World, printed: Sequence[Way], unfinished: Sequence[Play]) -> list[Action]:
    """The actions that make the cluster healthy. Raises ViolationError if there are none."""
    operator = Operator(unfinished)
    try:
        path = operator.search(world, printed, allowed_runs(world), [])
    except invariants.ViolationError as error:
        error.add_note("\n".join(["While the operator followed the next steps:", *operator.log]))
        raise
    if path is None:
        raise invariants.ViolationError("no dead end", "\n".join(["", *operator.log]))
    return path
