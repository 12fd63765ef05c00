# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize that an admission policy has denied a request. Pure."""

from __future__ import annotations

import re

# The messages of ValidatingAdmissionPolicy, webhooks, Pod Security and ResourceQuota. Their status codes vary.
_DENIAL = re.compile(r"denied request|denied the request|violates PodSecurity|(?:exceeded|failed) quota")
NEXT_STEP = "An admission policy denies this request. Exempt the object from the policy, then run this again"


def is_denial(message: str) -> bool:
    """False for a webhook that does not respond: that is a fault, not a decision."""
    return bool(_DENIAL.search(message))
