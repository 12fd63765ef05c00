# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Warn about admission webhooks that could block a cold start, and fail for those that block workloads now."""

from __future__ import annotations

from ..common.next_steps import CONTROLLER, OR, Manual, NextStep, Shell, read_step
from ..common.report_rows import Row, names
from ..errors import ApiError, UnreachableError
from ..kube.webhooks import CHECK, COLD_START, CREATE, NEW_NAMESPACES, Get, Write, read_blocking_webhooks, read_webhooks
from .checks import PATIENCE_SECONDS

# A webhook that intercepts none of these concerns only its own application.
ESSENTIAL = (
    Write("", "pods", CREATE, ("default",)),
    Write("", "services", CREATE, ("default",)),
    Write("apps", "deployments", CREATE, ("default",)),
    Write("apps", "replicasets", CREATE, ("default",)),
    NEW_NAMESPACES,
    *COLD_START,
)


def check_webhooks(get: Get) -> list[Row]:
    """Only warn, because the cluster currently works and the webhooks belong to the user."""
    try:
        return [
            Row(CHECK, row["name"], "warn", row["found"], read_step(row, "next")) for row in read_blocking_webhooks(get)
        ]
    except (ApiError, UnreachableError) as exc:
        return [Row(CHECK, "cluster", "warn", f"not checked: {exc.what}: {exc.found}", exc.next_step)]


def check_admission(get: Get) -> list[Row]:
    """A webhook that fails closed and has no endpoint rejects every request that it intercepts."""
    rows = []
    for hook in read_webhooks(get):
        blocked = dict.fromkeys(hook.intercepted(ESSENTIAL))
        if hook.backend and not (hook.backend.ready or hook.backend.external_name) and blocked:
            service, bypass = f"{hook.backend.namespace}/{hook.backend.name}", Shell(hook.bypass, CONTROLLER)
            state = "has no ready endpoint"
            step = NextStep(
                Manual(f"Repair the pods of {service}"), OR, ", or let requests pass without this policy: ", bypass
            )
            if not hook.backend.exists:
                state = "does not exist"
                step = NextStep("Let requests pass without it: ", bypass, OR, ", or install its application again")
            found = f"its Service {service} {state}, so it rejects {names(blocked)}"
            rows.append(Row("admission", hook.spec["name"], "fail", found, step, PATIENCE_SECONDS))
    return rows
