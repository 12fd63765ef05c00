# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait for a change to take effect.

Every wait makes its first attempt at once, and gives up only after an attempt that ends at or past the deadline. A
timeout of 0 therefore means one attempt. Timeouts are used as given: the caller applies kube_timeout_factor.
"""

from __future__ import annotations

import itertools
import time
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from typing import TypeVar, Union

POLL_SECONDS = 1.0

T = TypeVar("T")
# The pause between two attempts, in seconds. A function is called before each pause.
Interval = Union[float, Callable[[], float]]


def _monotonic() -> float:
    return time.monotonic()


def _sleep(seconds: float) -> None:
    time.sleep(seconds)


@dataclass(frozen=True)
class Clock:
    """The clock and sleep functions, which tests replace."""

    now: Callable[[], float] = _monotonic
    sleep: Callable[[float], None] = _sleep


SYSTEM_CLOCK = Clock()


def wait(
    find_problem: Callable[[], T], seconds: float, interval: Interval = POLL_SECONDS, clock: Clock = SYSTEM_CLOCK
) -> T:
    """Return the first empty or false result of `find_problem`, or its last result after the timeout."""
    for _attempt in attempts(seconds, interval, clock):
        problem = find_problem()
        if not problem:
            break
    return problem


def retry(
    call: Callable[[], T],
    errors: type[Exception] | tuple[type[Exception], ...],
    seconds: float,
    interval: Interval = POLL_SECONDS,
    clock: Clock = SYSTEM_CLOCK,
) -> T:
    """Return the result of the first call that raises none of `errors`. After the timeout, raise the last error."""
    for _attempt in attempts(seconds, interval, clock):
        try:
            return call()
        except errors as exc:
            last_error = exc
    raise last_error


def attempts(seconds: float, interval: Interval = POLL_SECONDS, clock: Clock = SYSTEM_CLOCK) -> Iterator[int]:
    """Pace a `for` loop, counting from 0. The body leaves the loop on success, so its end means a timeout."""
    return attempts_until(clock.now() + seconds, interval, clock)


def attempts_until(deadline: float, interval: Interval = POLL_SECONDS, clock: Clock = SYSTEM_CLOCK) -> Iterator[int]:
    """Like `attempts`, for waits that share a deadline. The deadline is a reading of `clock`."""
    for number in itertools.count():
        yield number
        if clock.now() >= deadline:
            return
        clock.sleep(interval() if callable(interval) else interval)


def attempts_with_pauses(pauses: Iterable[float], sleep: Callable[[float], None] = _sleep) -> Iterator[int]:
    """Like `attempts`, without a deadline: one attempt at once, and one after each pause."""
    yield 0
    for number, pause in enumerate(pauses, start=1):
        sleep(pause)
        yield number


def backoff(first: float, longest: float) -> Iterator[float]:
    """Endless pauses that double, up to `longest`."""
    pause = first
    while True:
        yield pause
        pause = min(2 * pause, longest)
