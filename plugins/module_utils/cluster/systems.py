# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The supported distributions, and which of their releases a system is built on. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ..common import unchecked as read

DEBIAN, UBUNTU, EL = "debian", "ubuntu", "el"
# Oldest first. Only the major version of Enterprise Linux counts.
VERSIONS = {DEBIAN: ((12,), (13,)), UBUNTU: ((22, 4), (24, 4), (26, 4)), EL: ((9,), (10,))}
SUPPORTED_TEXT = "Debian 12 or 13, Ubuntu 22.04, 24.04 or 26.04, RHEL, Rocky or Alma 9 or 10"
# The distributions that are supported under their own name.
LINES = {"debian": DEBIAN, "ubuntu": UBUNTU, "rhel": EL, "rocky": EL, "almalinux": EL}
# Derivatives have their own version numbers, and Debian's testing branch has none.
CODENAMES = {
    "bookworm": (DEBIAN, "12"),
    "trixie": (DEBIAN, "13"),
    "forky": (DEBIAN, "14"),
    "duke": (DEBIAN, "15"),
    "jammy": (UBUNTU, "22.04"),
    "noble": (UBUNTU, "24.04"),
    "plucky": (UBUNTU, "25.04"),
    "questing": (UBUNTU, "25.10"),
    "resolute": (UBUNTU, "26.04"),
}
# Distributions that only resemble Enterprise Linux are numbered by year, or have a PLATFORM_ID of their own.
EL_PLATFORM = re.compile(r"platform:el(\d+)", re.ASCII)
EL_VERSION = re.compile(r"1?\d(?:\.\d+)*", re.ASCII)


@dataclass(frozen=True)
class BaseRelease:
    """The release whose packages a system has. It is empty if that is unknown."""

    line: str = ""
    version: tuple[int, ...] = ()

    @property
    def is_listed(self) -> bool:
        return self.version in VERSIONS.get(self.line, ())

    @property
    def is_recent(self) -> bool:
        """Whether it is at least as new as the oldest supported release."""
        return self.line in VERSIONS and self.version >= VERSIONS[self.line][0]


UBUNTU_22_04 = BaseRelease(UBUNTU, (22, 4))


def _release(line: str, version: str) -> BaseRelease:
    numbers = tuple(map(int, re.findall(r"[0-9]+", version)))
    return BaseRelease(line, numbers[: 2 if line == UBUNTU else 1])


def base_release(system: Mapping[str, Any]) -> BaseRelease:
    """system: `os` of node_info."""
    name, version, platform = (read.text(system.get(key)).lower() for key in ("id", "version", "platform"))
    if name in LINES and version:
        return _release(LINES[name], version)
    if found := EL_PLATFORM.fullmatch(platform):
        return _release(EL, found[1])
    is_like_el = name == "ol" or "rhel" in read.items(system.get("like"))
    if is_like_el and not platform and EL_VERSION.fullmatch(version):
        return _release(EL, version)
    return _release(*CODENAMES.get(read.text(system.get("base_codename")), ("", "")))
