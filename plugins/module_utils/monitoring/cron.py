# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the next run of a Velero schedule, which uses the standard syntax of github.com/robfig/cron. Pure."""

from __future__ import annotations

import re
from collections.abc import Sequence
from datetime import datetime, time, timedelta, timezone, tzinfo
from zoneinfo import ZoneInfo

from ..common.times import duration_seconds

EVERY = "@every "
DESCRIPTORS = {
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
    "@monthly": "0 0 1 * *",
    "@weekly": "0 0 * * 0",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@hourly": "0 * * * *",
}
MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
WEEKDAYS = ("sun", "mon", "tue", "wed", "thu", "fri", "sat")
# The lowest value, the highest value and the names of each field.
FIELDS = ((0, 59, ()), (0, 23, ()), (1, 31, ()), (1, 12, MONTHS), (0, 6, WEEKDAYS))
# Velero also gives up after five years.
SEARCHED_DAYS = 5 * 366


def next_run(expression: str, after: float) -> float:
    """The first run after a time, both as Unix timestamps. Raises ValueError if the schedule is invalid."""
    zone, text = _split_zone(expression.strip())
    if text.startswith(EVERY) and (interval := duration_seconds(text.removeprefix(EVERY))) is not None:
        return after + interval
    words = DESCRIPTORS.get(text, text).lower().split()
    if len(words) != len(FIELDS):
        raise ValueError(f"{expression!r} does not have five fields")
    minutes, hours, days, months, weekdays = (_values(word, *field) for word, field in zip(words, FIELDS))
    # If both day fields are restricted, a day needs to match only one of them.
    combine = all if _is_any(words[2]) or _is_any(words[4]) else any
    first = datetime.fromtimestamp(after, zone).date()
    for day in (first + timedelta(days=number) for number in range(SEARCHED_DAYS)):
        if day.month in months and combine((day.day in days, day.isoweekday() % 7 in weekdays)):
            runs = (datetime.combine(day, time(hour, minute), zone).timestamp() for hour in hours for minute in minutes)
            found = next((run for run in runs if run > after), None)
            if found is not None:
                return found
    raise ValueError(f"{expression!r} never runs")


def _split_zone(text: str) -> tuple[tzinfo, str]:
    found = re.fullmatch(r"(?:CRON_)?TZ=(\S+) +(.*)", text)
    try:
        return (ZoneInfo(found[1]), found[2]) if found else (timezone.utc, text)
    except (KeyError, OSError):
        raise ValueError(f"{text!r} has an unknown time zone") from None


def _is_any(word: str) -> bool:
    return any(part in ("*", "?", "*/1", "?/1") for part in word.split(","))


def _values(word: str, lowest: int, highest: int, names: Sequence[str]) -> list[int]:
    def number(text: str) -> int:
        return lowest + names.index(text) if text in names else int(text)

    found: set[int] = set()
    for part in word.split(","):
        span, slash, step = part.partition("/")
        start, dash, end = span.partition("-")
        if span in ("*", "?"):
            first, last = lowest, highest
        else:
            first = number(start)
            last = number(end) if dash else highest if slash else first
        stride = int(step) if slash else 1
        if not lowest <= first <= last <= highest or stride < 1:
            raise ValueError(f"{part!r} is out of range")
        found.update(range(first, last + 1, stride))
    return sorted(found)
