# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight check of the settings that new control planes would start with."""

from __future__ import annotations

from collections.abc import Iterator

from ..common.findings import Finding
from ..site.component_findings import component_findings
from ..site.plan import EXISTING
from .context import Check, PreflightContext


def new_control_planes(context: PreflightContext) -> Iterator[Finding]:
    """Running control planes are checked when their settings are compared with the inventory."""
    running = {host.name for host, _node in context.joined_control_planes() if context.plan.state == EXISTING}
    for host, node in context.hosts_with_facts():
        if node.settings is not None and host.name not in running:
            yield from component_findings(host.name, node.settings, applies=context.plan.state != EXISTING)


CHECKS: tuple[Check, ...] = (new_control_planes,)
