"""The Hypothesis state machine. Each rule adds actions to a scenario, and every state must have a way out."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from typing import Any
from unittest.mock import patch

from hypothesis import HealthCheck, Phase, seed, settings
from hypothesis import strategies as st
from hypothesis.internal.conjecture.providers import HypothesisProvider
from hypothesis.stateful import RuleBasedStateMachine, initialize, precondition, rule, run_state_machine_as_test

from tests.model.actions import Action, Age, Create, Destroy, Play, PowerOff, PowerOn, Wipe
from tests.model.invariants import ViolationError
from tests.model.observation import Observation, observe
from tests.model.rules import CONTROL_PLANES, DURATIONS, NEED_VIP, OPERATIONS, VICTIMS, VICTIMS_DURING_RUNS
from tests.model.scenario import Scenario

STEPS_PER_SEQUENCE = 8
NAMES, POSITIONS = st.sampled_from(list(OPERATIONS)), st.integers(0, 999)


@dataclass
class Coverage:
    """What a search has seen."""

    states: set[Observation] = field(default_factory=set)
    sequences: set[str] = field(default_factory=set)
    # Hypothesis replays the shrunk sequence last.
    last_failure: str = ""


class ClusterMachine(RuleBasedStateMachine):
    def __init__(self, coverage: Coverage, layout: Create) -> None:
        super().__init__()
        self.coverage, self.layout, self.scenario = coverage, layout, Scenario(layout)

    def _checked(self, change: Callable[[], object]) -> None:
        try:
            change()
            self.coverage.states.add(observe(self.scenario.world))
            self.scenario.recovery()
        except ViolationError:
            self.coverage.last_failure = repr(self.scenario)
            raise

    def _operation(self, name: str) -> Sequence[Action]:
        """Without load balancers, a new VIP would be an external one, which the model cannot provide."""
        return OPERATIONS["site" if name in NEED_VIP and not self.layout.vip else name]

    def _disturb(self, name: str, position: int, fault: Callable[[Play, str], Play]) -> None:
        def at_position(play: Play, steps: Sequence[str]) -> Play:
            return fault(play, steps[position % len(steps)])

        self._checked(lambda: self.scenario.disturb(self._operation(name), at_position))

    @initialize(encrypted=st.sampled_from((True, False)), leader=st.sampled_from(CONTROL_PLANES[::-1]))
    def create(self, encrypted: bool, leader: str) -> None:
        self.scenario = Scenario(replace(self.layout, encrypted=encrypted, leader=leader))

    @rule(name=NAMES)
    def operate(self, name: str) -> None:
        self._checked(lambda: self.scenario.attempt(self._operation(name)))

    @rule(name=NAMES, position=POSITIONS)
    def interrupt(self, name: str, position: int) -> None:
        self._disturb(name, position, Play.stopped_at)

    @rule(name=NAMES, position=POSITIONS, host=st.sampled_from(VICTIMS_DURING_RUNS))
    def lose_machine_during_run(self, name: str, position: int, host: str) -> None:
        self._disturb(name, position, lambda play, step: play.losing(host, step))

    @rule(fault=st.sampled_from((PowerOff, Destroy, Wipe)), host=st.sampled_from(VICTIMS))
    def lose_machine(self, fault: Callable[[str], Action], host: str) -> None:
        self._checked(lambda: self.scenario.do(fault(host)))

    @precondition(lambda self: any(not machine.is_on for machine in self.scenario.world.machines.values()))
    @rule(host=st.sampled_from(VICTIMS))
    def revive_machine(self, host: str) -> None:
        self._checked(lambda: self.scenario.do(PowerOn(host)))

    @rule(days=st.sampled_from(DURATIONS))
    def pass_time(self, days: int) -> None:
        self._checked(lambda: self.scenario.do(Age(days)))

    @rule(count=st.integers(1, 9))
    def follow_next_steps(self, count: int) -> None:
        """Take the first steps of the recovery, so that later rules can disturb it."""
        self._checked(lambda: self.scenario.do(*self.scenario.recovery()[:count]))

    def teardown(self) -> None:
        self.coverage.sequences.add(repr(self.scenario.actions))


def search(number: int, sequences: int, coverage: Coverage, layout: Create) -> None:
    """Run this many random sequences from a seed. Raises ViolationError, with a shrunk sequence in its notes."""
    options = settings(
        max_examples=sequences,
        stateful_step_count=STEPS_PER_SEQUENCE,
        database=None,
        deadline=None,
        phases=(Phase.generate, Phase.shrink),
        report_multiple_bugs=False,
        suppress_health_check=list(HealthCheck),
    )
    new_machine: Any = seed(number)(lambda: ClusterMachine(coverage, layout))
    # Hypothesis also draws the literals of all imported modules, so any edit would change the sequences of a seed.
    # It has no setting for this.
    with patch.object(HypothesisProvider, "_maybe_draw_constant", return_value=None):
        run_state_machine_as_test(new_machine, settings=options)
