# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Format and parse times, always in UTC. Pure."""

from __future__ import annotations

import re
from datetime import datetime, timezone
from typing import Union

from ..errors import InputError

# A datetime with a time zone, or seconds since the epoch.
Moment = Union[datetime, float]
_STAMP = "%Y%m%dT%H%M%SZ"
_RFC_3339 = re.compile(r"(\d{4}-\d\d-\d\d)[Tt](\d\d:\d\d:\d\d)(?:\.(\d+))?(?:[Zz]|([+-]\d\d:\d\d))")
_UNIT_SECONDS = {"ns": 1e-9, "us": 1e-6, "µs": 1e-6, "ms": 1e-3, "s": 1.0, "m": 60.0, "h": 3600.0}
_DURATION_PART = re.compile(rf"(\d+\.?\d*|\.\d+)({'|'.join(_UNIT_SECONDS)})", re.ASCII)
# Go counts nanoseconds in 63 bits.
_LONGEST_SECONDS = 2**63 / 1e9


def duration_seconds(text: object) -> float | None:
    """Parse a Go duration without a sign, such as 1m30s. Returns None for any other value."""
    parts = _DURATION_PART.findall(text) if isinstance(text, str) else []
    if not parts or "".join(number + unit for number, unit in parts) != text:
        return 0.0 if text == "0" else None
    seconds = sum(float(number) * _UNIT_SECONDS[unit] for number, unit in parts)
    return seconds if seconds <= _LONGEST_SECONDS else None


def in_utc(moment: Moment) -> datetime:
    if isinstance(moment, (int, float)):
        return datetime.fromtimestamp(moment, timezone.utc)
    return moment.astimezone(timezone.utc)


def format_time(moment: Moment) -> str:
    """RFC 3339 in whole seconds, as Kubernetes writes it: 2026-01-31T12:00:00Z."""
    return in_utc(moment).strftime("%Y-%m-%dT%H:%M:%SZ")


def format_micro_time(moment: Moment) -> str:
    """The API's MicroTime: 2026-01-31T12:00:00.000000Z."""
    return in_utc(moment).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def format_minute(moment: Moment) -> str:
    """For messages: 2026-01-31 12:00 UTC."""
    return in_utc(moment).strftime("%Y-%m-%d %H:%M UTC")


def format_stamp(moment: Moment) -> str:
    """For file names: 20260131T120000Z."""
    return in_utc(moment).strftime(_STAMP)


def try_parse_stamp(text: str) -> datetime | None:
    try:
        return datetime.strptime(text, _STAMP).replace(tzinfo=timezone.utc)
    except ValueError:
        return None


def try_parse_time(text: object) -> datetime | None:
    """Parse RFC 3339 with any offset. Returns None for any other value."""
    match = _RFC_3339.fullmatch(str(text))
    if not match:
        return None
    date, clock, fraction, offset = match.groups()
    # Python 3.9 parses neither a Z nor the nanoseconds that Go writes.
    microseconds = f"{fraction or ''}000000"[:6]
    try:
        return in_utc(datetime.fromisoformat(f"{date}T{clock}.{microseconds}{offset or '+00:00'}"))
    except (ValueError, OverflowError):
        return None


def parse_time(text: str) -> datetime:
    """Like `try_parse_time`, but raises InputError."""
    moment = try_parse_time(text)
    if moment is None:
        raise InputError("The time is not RFC 3339", found=repr(text), next_step="Write it like 2026-01-31T12:00:00Z")
    return moment
