# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse and compare Kubernetes versions."""

from __future__ import annotations

import re
from dataclasses import dataclass

from ..errors import InputError

VERSION_PATTERN = re.compile(
    r"v?(\d{1,4})\.(\d{1,4})\.(\d{1,4})(?:-(alpha|beta|rc)\.(\d{1,4})(?![0-9]))?(?:[-+][0-9A-Za-z.+-]{0,40})?", re.ASCII
)
FINAL = "release"


@dataclass(frozen=True, order=True)
class Version:
    """major.minor.patch, and the stage of a pre-release. Other suffixes, such as -0 of etcd's images, are dropped."""

    major: int
    minor: int
    patch: int
    # One of alpha, beta, rc and release, which happen to sort correctly as strings.
    stage: str = FINAL
    number: int = 0

    def __str__(self) -> str:
        suffix = f"-{self.stage}.{self.number}" if self.is_preview else ""
        return f"{self.major}.{self.minor}.{self.patch}{suffix}"

    @property
    def is_preview(self) -> bool:
        return self.stage != FINAL

    @property
    def series(self) -> str:
        """major.minor, as in the names of release branches."""
        return f"{self.major}.{self.minor}"

    def minors_after(self, other: Version) -> int:
        """How many minor versions this one is newer than the other; negative when it is older."""
        return (self.major - other.major) * 1000 + self.minor - other.minor


def parse_version(text: str, where: str = "") -> Version:
    """Parse a version such as 1.36.3, v1.36.3 or 3.6.16-0."""
    found = VERSION_PATTERN.fullmatch(text)
    if not found:
        raise InputError(
            "The value is not a version", where=where, found=repr(text[:60]), next_step="Write it as MAJOR.MINOR.PATCH"
        )
    return _version(found)


def _version(found: re.Match[str]) -> Version:
    major, minor, patch, stage, number = found.groups()
    return Version(int(major), int(minor), int(patch), stage or FINAL, int(number or 0))


def image_version(image: str) -> Version | None:
    """The version in an image's tag; None when there is none."""
    name = image.rsplit("@", 1)[0].rsplit("/", 1)[-1]
    found = VERSION_PATTERN.fullmatch(name.partition(":")[2])
    return _version(found) if found else None


def known_version(text: str | None) -> Version | None:
    """Parse a version that a host has reported; None when it is not a version."""
    found = VERSION_PATTERN.fullmatch(text or "")
    return _version(found) if found else None
