"""Formatting and parsing UTC times."""

from __future__ import annotations

import contextlib
from datetime import datetime, timedelta, timezone

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import times
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError

NOW = datetime(2026, 1, 31, 12, tzinfo=timezone.utc)
MOMENTS = st.datetimes(datetime(2000, 1, 1), datetime(2200, 1, 1), timezones=st.timezones() | st.just(timezone.utc))


@pytest.mark.parametrize("moment", [NOW, NOW.timestamp(), NOW.astimezone(timezone(timedelta(hours=-5)))])
def test_every_format_is_in_utc(moment: times.Moment) -> None:
    assert times.format_time(moment) == "2026-01-31T12:00:00Z"
    assert times.format_micro_time(moment) == "2026-01-31T12:00:00.000000Z"
    assert times.format_minute(moment) == "2026-01-31 12:00 UTC"
    assert times.format_stamp(moment) == "20260131T120000Z"


@given(MOMENTS)
def test_a_formatted_time_is_parsed_back(moment: datetime) -> None:
    exact = moment.astimezone(timezone.utc)
    assert times.parse_time(times.format_micro_time(moment)) == exact
    assert times.parse_time(times.format_time(moment)) == exact.replace(microsecond=0)
    assert times.try_parse_stamp(times.format_stamp(moment)) == exact.replace(microsecond=0)


@pytest.mark.parametrize(
    ("text", "microsecond"),
    [
        ("2026-01-31T12:00:00Z", 0),
        ("2026-01-31T12:00:00.5Z", 500000),
        ("2026-01-31T12:00:00.123456789Z", 123456),
        ("2026-01-31T14:00:00+02:00", 0),
        ("2026-01-31T06:30:00-05:30", 0),
    ],
)
def test_every_form_of_rfc_3339_is_read(text: str, microsecond: int) -> None:
    assert times.parse_time(text) == NOW.replace(microsecond=microsecond)


@given(st.text(max_size=30))
def test_a_time_is_read_or_refused(text: str) -> None:
    with contextlib.suppress(InputError):
        assert times.parse_time(text).tzinfo is timezone.utc


@pytest.mark.parametrize(
    "text", ["2026-02-30T12:00:00Z", "2026-01-31 12:00:00Z", "2026-01-31T12:00:00", "0001-01-01T00:00:00+23:59", ""]
)
def test_an_invalid_time_is_refused(text: str) -> None:
    assert times.try_parse_time(text) is None
    assert times.try_parse_stamp(text) is None
    with pytest.raises(InputError, match="RFC 3339"):
        times.parse_time(text)
