# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The clock for every test of code that waits."""

from __future__ import annotations

from collections.abc import Callable
from datetime import datetime, tzinfo
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.polling import Clock


class FakeClock(Clock):
    """Time passes only in `sleep`, or when a test changes `time`. `on_sleep` is called after each sleep."""

    def __init__(self, time: float = 0.0, on_sleep: Callable[[], object] = lambda: None) -> None:
        super().__init__(self._now, self._sleep)
        self.time = time
        self.on_sleep = on_sleep
        self.slept: list[float] = []
        self.events: list[tuple[float, Callable[[], object]]] = []

    def after(self, seconds: float, event: Callable[[], object]) -> None:
        """Call `event` once, at the end of the sleep in which these seconds have passed."""
        self.events.append((self.time + seconds, event))

    def _now(self) -> float:
        return self.time

    def _sleep(self, seconds: float) -> None:
        self.slept.append(seconds)
        self.time += seconds
        due = [event for when, event in sorted(self.events, key=lambda entry: entry[0]) if when <= self.time]
        self.events = [(when, event) for when, event in self.events if when > self.time]
        for event in due:
            event()
        self.on_sleep()


def datetime_at(timestamp: Callable[[], float]) -> type[datetime]:
    """A replacement for a module's `datetime`, whose `now` returns this time in epoch seconds."""

    class FakeDatetime(datetime):
        @classmethod
        def now(cls, tz: tzinfo | None = None) -> Any:
            return datetime.fromtimestamp(timestamp(), tz)

    return FakeDatetime
