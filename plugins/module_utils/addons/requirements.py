# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The other add-ons or capabilities that an add-on needs. Pure."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from . import fields


@dataclass(frozen=True)
class Requirement:
    name: str
    # How to do without it, as a sentence for the refusal.
    alternative: str = ""


def parse_requirement(raw: Any, where: str) -> Requirement:
    readers = {"name": fields.name, "alternative": fields.sentence}
    return Requirement(**fields.read_fields(raw, readers, ("name",), where, "requirement"))
