# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait for a change to take effect."""

from __future__ import annotations

import time
from collections.abc import Callable

POLL_SECONDS = 1.0


def wait(find_problem: Callable[[], str], seconds: float, sleep: Callable[[float], None] | None = None) -> str:
    """Return "" as soon as there is no problem, or the last one after the timeout."""
    deadline = time.monotonic() + seconds
    while (problem := find_problem()) and time.monotonic() < deadline:
        (sleep or time.sleep)(POLL_SECONDS)
    return problem
