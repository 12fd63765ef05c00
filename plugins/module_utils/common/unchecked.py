# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read values of unknown type. A value of the wrong type is treated as missing."""

from __future__ import annotations

import base64
from collections.abc import Mapping
from typing import Any


def text(value: Any) -> str:
    return str(value).strip() if isinstance(value, (str, int, float)) and not isinstance(value, bool) else ""


def mapping(value: Any) -> Mapping[str, Any]:
    return value if isinstance(value, Mapping) else {}


def items(value: Any) -> list[Any]:
    return list(value) if isinstance(value, (list, tuple)) else []


def rows(value: Any) -> list[Mapping[str, Any]]:
    return [row for row in items(value) if isinstance(row, Mapping)]


def number(value: Any) -> int | None:
    return int(value) if isinstance(value, (int, float)) and not isinstance(value, bool) else None


def flag(value: Any) -> bool | None:
    return value if isinstance(value, bool) else None


def base64_text(value: Any) -> str:
    """The text that a base64 value encodes, or "" if it encodes none."""
    try:
        return base64.b64decode(str(value or "")).decode()
    except ValueError:
        return ""
