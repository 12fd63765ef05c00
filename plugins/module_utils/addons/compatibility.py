# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Kubernetes versions that an add-on supports."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ..common import validators as read
from ..common.version import Version, parse_version
from ..errors import InputError
from . import fields

SERIES = re.compile(r"\d{1,2}\.\d{1,3}", re.ASCII)


@dataclass(frozen=True)
class KubernetesRange:
    """`oldest` is a version such as 1.34.0. The others are minor versions such as 1.37, or "" for no limit."""

    oldest: str
    # Newer versions get a warning.
    tested: str = ""
    # Newer versions are refused.
    newest: str = ""

    def too_old(self, version: Version) -> bool:
        return version < parse_version(self.oldest)

    def too_new(self, version: Version) -> bool:
        return _after(version, self.newest)

    def untested(self, version: Version) -> bool:
        return _after(version, self.tested)


def _after(version: Version, series: str) -> bool:
    return bool(series) and version.minors_after(parse_version(f"{series}.0")) > 0


_series = read.text(SERIES, 'a minor version in quotes, like "1.37"')


def _oldest(value: Any) -> str:
    return f"{value}.0" if isinstance(value, str) and SERIES.fullmatch(value) else str(read.release(value))


def parse_range(raw: Any, where: str) -> KubernetesRange:
    """Parse a mapping, or a single version that is the oldest."""
    if not isinstance(raw, Mapping):
        return KubernetesRange(_oldest(raw))
    readers = {"oldest": _oldest, "tested": _series, "newest": _series}
    found = KubernetesRange(**fields.read_fields(raw, readers, ("oldest",), where, "range of Kubernetes versions"))
    if found.too_new(parse_version(found.oldest)):
        text = f"oldest is {found.oldest}, and newest is {found.newest}"
        raise InputError("The range of Kubernetes versions is empty", where=where, found=text, next_step="Swap them")
    return found
