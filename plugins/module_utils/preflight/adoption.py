# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks that adopt adds to those of site, and the warnings that it prints."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from ..common.findings import Finding, fatal
from ..common.next_steps import THEN_RERUN, Manual, NextStep
from .context import PreflightContext

# The checks whose warnings describe the cluster itself. The others describe work that adopt is about to do.
LASTING = (
    "cgroup", "duplicate-machine-id", "duplicate-product-uuid", "endpoint", "family", "network", "network-size", "os",
    "overlap",
)  # fmt: skip


def check_health(context: PreflightContext) -> Iterator[Finding]:
    """site works around a failed control plane, but adopt restarts kubelets, and its closing verify would fail."""
    problems = {}
    for host, node in context.joined_control_planes():
        if host.name not in context.plan.live:
            problems[host.name] = "its API server is not ready"
        for member in node.etcd.members if node.etcd else ():
            if member.learner or not member.healthy:
                state = "is a learner" if member.learner else "is not healthy"
                problems[member.name] = f"the etcd member {member.name or member.id} {state}"
    for name, found in problems.items():
        yield fatal(name, "health", found, NextStep(Manual("Repair it", name), ", ", THEN_RERUN))


def lasting_warnings(findings: Iterable[Finding]) -> list[Finding]:
    return [finding for finding in findings if finding.check in LASTING]
