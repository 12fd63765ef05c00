# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize requests that were denied by admission control."""

from __future__ import annotations

import re

from ..common.next_steps import RUN_THIS_AGAIN, NextStep

# These match ValidatingAdmissionPolicy, webhooks, Pod Security, ImagePolicyWebhook, PodNodeSelector and
# PodTolerationRestriction, whose status codes vary.
_DENIAL = re.compile(
    r"denied request|denied the request|violates PodSecurity|denied one or more images"
    r"|conflicts? with its (?:namespace|cluster) "
)
_LIMITS = re.compile(r"(?:exceeded|failed|insufficient) quota|imum \S+ usage per |limit to request ratio per ")
NEXT_STEP = NextStep(
    "An admission policy denies this request. Exempt the object from the policy, then ", RUN_THIS_AGAIN
)


def is_denial(message: str) -> bool:
    """Whether admission control denied the request. An unresponsive webhook is a fault, not a denial."""
    return bool(_DENIAL.search(message)) or is_over_limits(message)


def lacks_service_account(message: str) -> bool:
    """Whether a pod was rejected because its ServiceAccount does not exist."""
    return "error looking up service account" in message and message.endswith("not found")


def is_over_limits(message: str) -> bool:
    """Whether a ResourceQuota or a LimitRange denied the request."""
    return bool(_LIMITS.search(message))
