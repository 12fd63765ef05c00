# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight check of the settings that new control planes would start with."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace

from ..cluster.component_findings import component_findings
from ..cluster.running_settings import ControlPlaneSettings, RunningSettings
from ..common.findings import FATAL, WARNING, Finding, warning
from ..common.next_steps import THEN_RERUN, NextStep, SetVariable
from ..site.node_actions import JOIN_CONTROL_PLANE
from ..site.plan import EXISTING
from .context import Check, PreflightContext

RUNTIME_PATH = re.compile(r"(?:/var)?/run/.*|.*\.sock(?:et)?")


def _join_findings(name: str, settings: ControlPlaneSettings, seed: str, source: RunningSettings) -> Iterator[Finding]:
    """A joining control plane gets copies of the seed's files, but not what another service provides."""
    if source.other_pods:
        found = (
            f"it gets {', '.join(source.other_pods)} and their files from {seed}, with its own name and address, "
            "but with the same interface names, priority and backends"
        )
        own = SetVariable("kube_control_plane_host_files").saying("set kube_control_plane_host_files for this host")
        step = NextStep("If those must differ, ", own, ". Add a new address to the other hosts' peers and backends")
        yield warning(name, "static-pods", found, step)
    provided = list(filter(RUNTIME_PATH.fullmatch, settings.running.missing_paths))
    for path in provided:
        found = f"the control plane mounts {path}, which does not exist here and cannot be copied"
        step = NextStep("Install the service that provides it, such as a KMS plugin, ", THEN_RERUN)
        # A static pod may provide it.
        yield Finding(name, "static-pods", WARNING if source.other_pods else FATAL, found, step)
    missing = (path for path in settings.running.missing_paths if path not in (*provided, *source.copied_paths))
    after_copy = replace(settings, running=replace(settings.running, missing_paths=tuple(missing)))
    yield from component_findings(name, after_copy, applies=False)


def new_control_planes(context: PreflightContext) -> Iterator[Finding]:
    """Running control planes are checked when their settings are compared with the inventory."""
    is_existing = context.plan.state == EXISTING
    running = {host.name: node.settings for host, node in context.joined_control_planes() if is_existing}
    seed = running.get(context.plan.seed)
    for host, node in context.hosts_with_facts():
        if node.settings is None or host.name in running:
            continue
        if seed and context.plan.hosts.get(host.name) == JOIN_CONTROL_PLANE:
            yield from _join_findings(host.name, node.settings, context.plan.seed, seed.running)
        else:
            yield from component_findings(host.name, node.settings, applies=not is_existing)


CHECKS: tuple[Check, ...] = (new_control_planes,)
