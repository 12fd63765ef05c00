# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lifetimes of new certificates and CAs, in the inventory and in kubeadm's configuration. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import timedelta
from typing import Any

from ..common.next_steps import NextStep, SetVariable
from ..common.times import duration_seconds
from ..errors import InputError

# kubeadm's durations end at 292 years.
MOST_DAYS = 100000


@dataclass(frozen=True)
class Lifetime:
    variable: str
    # The field of the ClusterConfiguration, and its default in days.
    field: str
    default: int
    # With fewer days, the expiry checks would warn before a renewal is due.
    least: int

    def problem(self, days: object) -> str:
        is_valid = re.fullmatch(r"[0-9]{1,9}", str(days)) and self.least <= int(str(days)) <= MOST_DAYS
        return "" if is_valid else f"it must be a number of days from {self.least} to {MOST_DAYS}"

    def parse(self, days: object) -> timedelta:
        if problem := self.problem(days):
            step = NextStep(SetVariable(self.variable), f" to a number such as {self.default}")
            raise InputError(f"{self.variable} is not valid", where=self.variable, found=problem, next_step=step)
        return timedelta(days=int(str(days)))

    def of(self, variables: Mapping[str, Any]) -> timedelta:
        return self.parse(variables.get(self.variable, self.default))

    def as_field(self, days: object) -> dict[str, str]:
        """Empty for the default, so that the documents of existing clusters stay the same."""
        own = self.parse(days).days
        return {} if own == self.default else {self.field: f"{own * 24}h0m0s"}


LEAF = Lifetime("kube_certificate_valid_days", "certificateValidityPeriod", 365, 90)
CA = Lifetime("kube_ca_valid_days", "caCertificateValidityPeriod", 3650, 730)


def parse_duration(text: str) -> timedelta | None:
    """A duration as kubeadm writes it, such as 8760h0m0s. None for any other text."""
    seconds = duration_seconds(text)
    return None if seconds is None else timedelta(seconds=seconds)
