# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report the problems of a control plane's settings, considering what the host has and runs. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from ..common.findings import WARNING, Finding, fatal
from ..common.next_steps import OR, NextStep, Playbook, SetVariable
from ..common.unchecked import mapping
from ..etcd.database_usage import DEFAULT_QUOTA, MAX_QUOTA_SHARE
from .running_settings import ETCD, ControlPlaneSettings, FlagFinding, extra_args

CHECK = "control-plane"
QUOTA_FLAG = "quota-backend-bytes"


def _already_runs(problem: FlagFinding, settings: ControlPlaneSettings) -> bool:
    """Whether the component runs with the flag in question, for example thanks to a volume that was added by hand."""
    running = settings.running.flags.get(problem.component, {}).get(problem.flag)
    return running is not None and running == extra_args(settings.desired.cluster, problem.component).get(problem.flag)


def _quota(host: str, settings: ControlPlaneSettings) -> Iterator[Finding]:
    """One member that exceeds its quota raises an alarm that makes the whole cluster read-only."""
    running, size = settings.running.flags.get(ETCD), settings.running.etcd_size
    if running is None or not mapping(settings.desired.cluster.get("etcd")).get("local"):
        return
    desired = int(extra_args(settings.desired.cluster, ETCD).get(QUOTA_FLAG, DEFAULT_QUOTA))
    current = running.get(QUOTA_FLAG, "")
    if desired < (int(current) if current.isdigit() else DEFAULT_QUOTA) and size > desired * MAX_QUOTA_SHARE:
        found = f"etcd's quota would drop to {desired >> 20} MiB, but its database has {size >> 20} MiB"
        step = NextStep(
            SetVariable("etcd_quota_mib"),
            " higher",
            OR,
            ", or shrink the database first: ",
            Playbook("free_etcd_space"),
        )
        yield fatal(host, CHECK, found, step)


def component_findings(host: str, settings: ControlPlaneSettings, *, applies: bool) -> Iterator[Finding]:
    """applies: whether this run writes the host's manifests. If not, what already runs is only a warning."""
    for problem in settings.desired.problems:
        level = WARNING if not applies and _already_runs(problem, settings) else problem.level
        yield Finding(host, CHECK, level, problem.found, problem.next_step)
    for path in settings.running.missing_paths:
        step = NextStep(
            "Create it on every control plane node",
            OR,
            ", or ",
            SetVariable("kube_control_plane_volumes").saying(
                "set pathType: DirectoryOrCreate in kube_control_plane_volumes"
            ),
        )
        yield fatal(host, CHECK, f"the volume's hostPath {path} does not exist", step)
    if applies:
        yield from _quota(host, settings)
