"""A sequence of actions, and the state that it has reached."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from tests.model import recovery
from tests.model.actions import Action, Create, Play, Set
from tests.model.invariants import ViolationError
from tests.model.simulation import FAILED, KILLED, REFUSED, Outcome, apply
from tests.model.world import World


class Scenario:
    def __init__(self, *actions: Action) -> None:
        """Without Create as the first action, the default cluster is created."""
        self.actions: list[Action] = []
        self.outcome = Outcome(World())
        self.unfinished: list[Play] = []
        if not (actions and isinstance(actions[0], Create)):
            self.do(Create())
        self.do(*actions)

    @property
    def world(self) -> World:
        return self.outcome.world

    def do(self, *actions: Action) -> Outcome:
        for action in actions:
            self.actions.append(action)
            self.outcome = apply(self.world, action)
            if isinstance(action, Play):
                self._remember(action)
        return self.outcome

    def _remember(self, play: Play) -> None:
        status = self.outcome.status
        assert status == KILLED or not play.stop_at, f"{play} has no such step: {self.outcome.steps}"
        if status != REFUSED:
            self.unfinished = [other for other in self.unfinished if other.playbook != play.playbook]
        if status in (FAILED, KILLED):
            self.unfinished.insert(0, play.stopped_at(""))

    def attempt(self, operation: Sequence[Action]) -> None:
        """Do these actions. If the last one stops before any change, take back the variables that were set for it."""
        before = self.world.inventory.variables
        outcome = self.do(*operation)
        if outcome.status in (REFUSED, FAILED) and not outcome.steps:
            self.do(*(Set(edit.variable, before.get(edit.variable)) for edit in operation if isinstance(edit, Set)))

    def interrupt(self, operation: Sequence[Action], choose: Callable[[Sequence[str]], str]) -> None:
        """Do these actions, and stop the last one at the chosen step, if it changes anything."""
        *edits, play = operation
        assert isinstance(play, Play)
        trial = Scenario(*self.actions)
        try:
            steps = trial.do(*operation).steps
        except ViolationError:
            steps = ()
        self.attempt((*edits, play.stopped_at(choose(steps)) if steps else play))

    def recovery(self) -> list[Action]:
        """The printed next steps that make the cluster healthy. They are not applied."""
        last = self.actions[-1]
        printed = recovery.ways_of(self.world, self.outcome.next_steps, last) if isinstance(last, Play) else []
        return recovery.recover(self.world, printed, self.unfinished)
