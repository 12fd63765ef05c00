"""A sequence of actions, and the state that it has reached."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager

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
        # The inventory edits that finished runs have left to the operator.
        self.due_edits: list[Action] = []
        if not (actions and isinstance(actions[0], Create)):
            self.do(Create())
        self.do(*actions)

    @property
    def world(self) -> World:
        return self.outcome.world

    def __repr__(self) -> str:
        return f"Scenario({', '.join(map(repr, self.actions))})"

    @contextmanager
    def _named_in_failure(self) -> Iterator[None]:
        try:
            yield
        except ViolationError as error:
            error.add_note(repr(self))
            raise

    def do(self, *actions: Action) -> Outcome:
        for action in actions:
            self.actions.append(action)
            with self._named_in_failure():
                self.outcome = apply(self.world, action)
            if isinstance(action, Play):
                self._remember(action)
        return self.outcome

    def _remember(self, play: Play) -> None:
        status = self.outcome.status
        assert status == KILLED or not play.stop_at, f"{play} has no such step: {self.outcome.steps}"
        assert {*play.outage[1:]} <= {*self.outcome.steps}, f"{play} has no such step: {self.outcome.steps}"
        self.due_edits += recovery.after_passing(play) if self.outcome.has_finished else []
        if status != REFUSED:
            self.unfinished = [other for other in self.unfinished if other.playbook != play.playbook]
        if status in (FAILED, KILLED) and not self.outcome.has_finished:
            self.unfinished.insert(0, play.undisturbed())

    def attempt(self, operation: Sequence[Action]) -> None:
        """Do these actions. If the last one stops before any change, take back the variables that were set for it."""
        before = self.world.inventory.variables
        outcome = self.do(*operation)
        if outcome.status in (REFUSED, FAILED) and not outcome.steps:
            self.do(*(Set(edit.variable, before.get(edit.variable)) for edit in operation if isinstance(edit, Set)))

    def steps_of(self, operation: Sequence[Action]) -> tuple[str, ...]:
        """The steps that these actions would take. Empty if they break an invariant, which doing them then reports."""
        try:
            return Scenario(*self.actions, *operation).outcome.steps
        except ViolationError:
            return ()

    def disturb(self, operation: Sequence[Action], fault: Callable[[Play, Sequence[str]], Play]) -> None:
        """Do these actions. `fault` gets the last one and its steps, if it has any, and adds a fault to it."""
        *edits, play = operation
        assert isinstance(play, Play)
        steps = self.steps_of(operation)
        self.attempt((*edits, fault(play, steps) if steps else play))

    def recovery(self) -> list[Action]:
        """The printed next steps that make the cluster healthy. They are not applied."""
        with self._named_in_failure():
            return recovery.recover(self.outcome, self.actions[-1], [*self.unfinished, *self.due_edits])
