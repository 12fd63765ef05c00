"""The one way to wait: when attempts are made, and what a timeout returns."""

from __future__ import annotations

import itertools

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling


class Stopwatch:
    """A clock that only sleeping advances."""

    def __init__(self) -> None:
        self.time = 0.0
        self.clock = polling.Clock(lambda: self.time, self.sleep)

    def sleep(self, seconds: float) -> None:
        self.time += seconds


@pytest.mark.parametrize(
    ("seconds", "expected"), [(0, [0]), (-1, [0]), (4, [0, 2, 4]), (5, [0, 2, 4, 6])], ids=["0", "past", "4", "5"]
)
def test_the_first_attempt_is_immediate_and_the_last_is_not_before_the_deadline(seconds, expected) -> None:
    watch = Stopwatch()
    assert [watch.time for _attempt in polling.attempts(seconds, 2, watch.clock)] == expected
    assert watch.time == expected[-1]


def test_the_duration_of_an_attempt_counts() -> None:
    watch = Stopwatch()
    numbers = []
    for number in polling.attempts(10, 1, watch.clock):
        numbers.append(number)
        watch.sleep(6)
    assert (numbers, watch.time) == ([0, 1], 13)


def test_waits_can_share_a_deadline() -> None:
    watch = Stopwatch()
    assert len(list(polling.attempts_until(3, 1, watch.clock))) == 4
    assert len(list(polling.attempts_until(3, 1, watch.clock))) == 1


def test_an_interval_can_be_a_function() -> None:
    watch = Stopwatch()
    assert [watch.time for _attempt in polling.attempts(5, lambda: watch.time + 1, watch.clock)] == [0, 1, 3, 7]


def test_wait_returns_as_soon_as_there_is_no_problem() -> None:
    watch = Stopwatch()
    assert polling.wait(iter([["a", "b"], ["b"], [], ["c"]]).__next__, 60, clock=watch.clock) == []
    assert watch.time == 2


def test_wait_returns_the_last_problem_after_the_timeout() -> None:
    watch = Stopwatch()
    assert polling.wait(lambda: f"down at {watch.time:g}", 3, clock=watch.clock) == "down at 3"


def test_retry_raises_the_last_error_unless_a_call_succeeds_in_time() -> None:
    watch = Stopwatch()

    def connect() -> str:
        if watch.time < 5:
            raise OSError(f"refused at {watch.time:g}")
        return "connected"

    with pytest.raises(OSError, match="refused at 2"):
        polling.retry(connect, OSError, 2, clock=watch.clock)
    assert polling.retry(connect, OSError, 3, clock=watch.clock) == "connected"


def test_retry_does_not_repeat_other_errors() -> None:
    watch = Stopwatch()
    with pytest.raises(ValueError, match="invalid literal"):
        polling.retry(lambda: int("x"), OSError, 60, clock=watch.clock)
    assert watch.time == 0


def test_each_pause_is_followed_by_an_attempt() -> None:
    watch = Stopwatch()
    made = [(number, watch.time) for number in polling.attempts_with_pauses([1, 5], watch.sleep)]
    assert made == [(0, 0), (1, 1), (2, 6)]


def test_backoff_doubles_up_to_its_limit() -> None:
    assert list(itertools.islice(polling.backoff(0.5, 3), 5)) == [0.5, 1, 2, 3, 3]


def test_the_default_clock_really_waits() -> None:
    began = polling.SYSTEM_CLOCK.now()
    assert polling.wait(lambda: "down", 0.02, 0.01) == "down"
    assert polling.SYSTEM_CLOCK.now() - began >= 0.02
