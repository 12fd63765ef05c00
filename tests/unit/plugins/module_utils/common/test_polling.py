"""The one way to wait: when attempts are made, and what a timeout returns."""

from __future__ import annotations

import itertools

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from tests.unit.doubles.clock import FakeClock


@pytest.mark.parametrize(
    ("seconds", "expected"), [(0, [0]), (-1, [0]), (4, [0, 2, 4]), (5, [0, 2, 4, 6])], ids=["0", "past", "4", "5"]
)
def test_the_first_attempt_is_immediate_and_the_last_is_not_before_the_deadline(
    seconds: int, expected: list[int]
) -> None:
    clock = FakeClock()
    assert [clock.time for _attempt in polling.attempts(seconds, 2, clock)] == expected
    assert clock.time == expected[-1]


def test_the_duration_of_an_attempt_counts() -> None:
    clock = FakeClock()
    numbers = []
    for number in polling.attempts(10, 1, clock):
        numbers.append(number)
        clock.sleep(6)
    assert (numbers, clock.time) == ([0, 1], 13)


def test_waits_can_share_a_deadline() -> None:
    clock = FakeClock()
    assert len(list(polling.attempts_until(3, 1, clock))) == 4
    assert len(list(polling.attempts_until(3, 1, clock))) == 1


def test_an_interval_can_be_a_function() -> None:
    clock = FakeClock()
    assert [clock.time for _attempt in polling.attempts(5, lambda: clock.time + 1, clock)] == [0, 1, 3, 7]


def test_wait_returns_as_soon_as_there_is_no_problem() -> None:
    clock = FakeClock()
    assert polling.wait(iter([["a", "b"], ["b"], [], ["c"]]).__next__, 60, clock=clock) == []
    assert clock.time == 2


def test_wait_returns_the_last_problem_after_the_timeout() -> None:
    clock = FakeClock()
    assert polling.wait(lambda: f"down at {clock.time:g}", 3, clock=clock) == "down at 3"


def test_retry_raises_the_last_error_unless_a_call_succeeds_in_time() -> None:
    clock = FakeClock()

    def connect() -> str:
        if clock.time < 5:
            raise OSError(f"refused at {clock.time:g}")
        return "connected"

    with pytest.raises(OSError, match="refused at 2"):
        polling.retry(connect, OSError, 2, clock=clock)
    assert polling.retry(connect, OSError, 3, clock=clock) == "connected"


def test_retry_does_not_repeat_other_errors() -> None:
    clock = FakeClock()
    with pytest.raises(ValueError, match="invalid literal"):
        polling.retry(lambda: int("x"), OSError, 60, clock=clock)
    assert clock.time == 0


def test_each_pause_is_followed_by_an_attempt() -> None:
    clock = FakeClock()
    made = [(number, clock.time) for number in polling.attempts_with_pauses([1, 5], clock.sleep)]
    assert made == [(0, 0), (1, 1), (2, 6)]


def test_backoff_doubles_up_to_its_limit() -> None:
    assert list(itertools.islice(polling.backoff(0.5, 3), 5)) == [0.5, 1, 2, 3, 3]


def test_the_default_clock_really_waits() -> None:
    began = polling.SYSTEM_CLOCK.now()
    assert polling.wait(lambda: "down", 0.02, 0.01) == "down"
    assert polling.SYSTEM_CLOCK.now() - began >= 0.02
