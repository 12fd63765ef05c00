# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Warn about admission webhooks that could block a cold start."""

from __future__ import annotations

from ..common.next_steps import read_step
from ..common.report_rows import Row
from ..errors import ApiError, UnreachableError
from ..kube.webhooks import CHECK, Get, read_blocking_webhooks


def check_webhooks(get: Get) -> list[Row]:
    """Only warn, because the cluster currently works and the webhooks belong to the user."""
    try:
        return [
            Row(CHECK, row["name"], "warn", row["found"], read_step(row, "next")) for row in read_blocking_webhooks(get)
        ]
    except (ApiError, UnreachableError) as exc:
        return [Row(CHECK, "cluster", "warn", f"not checked: {exc.what}: {exc.found}", exc.next_step)]
