# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate JMESPath expressions. This runs on the controller, and only add-ons with expressions need the package."""

from __future__ import annotations

import base64
from datetime import datetime, timezone
from functools import cache
from typing import Any

from ..common import validators as read
from ..common.next_steps import CONTROLLER, NextStep, Shell
from ..common.times import try_parse_time
from ..errors import InputError


def _compile(expression: str) -> Any:
    try:
        import jmespath  # noqa: PLC0415 - optional, see above
    except ImportError:
        raise InputError(
            "This add-on needs the Python package jmespath on the controller",
            next_step=NextStep(
                "Install it next to ansible-core: ", Shell("python3 -m pip install jmespath", CONTROLLER)
            ),
        ) from None
    return jmespath.compile(expression)


@cache
def _options() -> Any:
    """Add hours_since(TIMESTAMP) and base64(TEXT), which JMESPath lacks. Both return null for null."""
    import jmespath.functions  # noqa: PLC0415 - optional, see above

    class Functions(jmespath.functions.Functions):
        @jmespath.functions.signature({"types": ["string", "null"]})
        def _func_hours_since(self, timestamp: str | None) -> float | None:
            if timestamp is None:
                return None
            then = try_parse_time(timestamp)
            if then is None:
                raise ValueError(f"{timestamp!r} is not an RFC 3339 time")
            return (datetime.now(timezone.utc) - then).total_seconds() / 3600

        @jmespath.functions.signature({"types": ["string", "null"]})
        def _func_base64(self, text: str | None) -> str | None:
            return None if text is None else base64.b64encode(text.encode()).decode()

    return jmespath.Options(custom_functions=Functions())


def expression(value: Any) -> str:
    """A reader for a JMESPath expression."""
    if not isinstance(value, str):
        raise read.NotAllowedError("a JMESPath expression in quotes")
    try:
        _compile(value)
    except ValueError as exc:
        raise read.NotAllowedError(f"a valid JMESPath expression ({str(exc).splitlines()[0].rstrip(':')})") from None
    return value


def search(text: str, document: Any) -> Any:
    """Evaluate an expression. The error omits jmespath's message, which quotes values that may be secret."""
    try:
        return _compile(text).search(document, _options())
    except (TypeError, ValueError) as exc:
        raise InputError(
            "A JMESPath expression cannot be evaluated",
            where=text,
            found=type(exc).__name__,
            next_step="Check the function names and argument types. A field that may be missing needs || DEFAULT",
        ) from None


def is_true(value: Any) -> bool:
    """JMESPath's truth: unlike in Python, 0 is true."""
    return not (value is None or value is False or value in ("", [], {}))
