# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Add the guard from host/etcd_manifest to a running etcd member's manifest, and preserve it across updates."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from ..common.next_steps import NextStep, Rerun
from ..errors import RefusedError
from ..host.etcd_manifest import REFUSES, has_uid, joined_with, start_without_data, with_guard, with_uid, without_guard
from ..host.etcd_start import FIRST_START_ACTIONS, MANIFEST, EtcdProcess, find_process
from ..host.host import Host
from ..host.kubernetes import read_marker
from .static_pods import ETCD, StaticPodIo, StaticPodRunner

STEP = "guard etcd's manifest against a start without data (no restart)"
# A short wait is enough: the kubelet notices manifest changes immediately, and a stopping etcd closes its ports.
WATCH_SECONDS = 5.0


@dataclass(frozen=True)
class GuardPlan:
    """The manifest before and after. Both are empty if there is nothing to do."""

    before: str = ""
    after: str = ""

    def steps(self) -> list[str]:
        return [STEP] if self.after else []


def plan_guard(manifest: str, process: EtcdProcess | None) -> GuardPlan:
    """Raises RefusedError if the guard cannot be added without restarting the member."""
    if start_without_data(manifest) == REFUSES:
        return GuardPlan()
    guarded = with_guard(manifest)
    if process and process.pod_uid:
        guarded = with_uid(guarded, process.pod_uid)
    if start_without_data(guarded) != REFUSES:
        found = "it does not have --name and --initial-advertise-peer-urls on separate lines, as kubeadm writes them"
    elif process and not has_uid(guarded):
        found = f"the pod UID of process {process.pid} is unknown, or the manifest has no metadata block"
    else:
        return GuardPlan(manifest, guarded)
    raise RefusedError(
        "Cannot guard etcd against a start without its data; the manifest was not changed",
        where=MANIFEST,
        found=found,
        next_step=NextStep(
            "Add --initial-cluster-state=existing to etcd's command, and list only this member in "
            "--initial-cluster. This restarts the member. Then ",
            Rerun(),
        ),
    )


def guard_member(host: Host, pods: StaticPodIo, *, check_mode: bool) -> GuardPlan:
    """Guard this host's member, unless there is none or its init or join has not finished."""
    manifest = host.read_text(MANIFEST)
    if manifest is None or (read_marker(host) or {}).get("action") in FIRST_START_ACTIONS:
        return GuardPlan()
    plan = plan_guard(manifest, find_process(host, manifest))
    if not check_mode and plan.after:
        pods.write_manifest(ETCD, plan.after)
    return plan


def guard_and_watch(host: Host, runner: StaticPodRunner) -> GuardPlan:
    """Guard the member. If it was healthy, confirm that it still is before the next host is changed."""
    manifest = host.read_text(MANIFEST)
    was_healthy = manifest is not None and not runner.pods.health_problem(ETCD, manifest)
    plan = guard_member(host, runner.pods, check_mode=False)
    if plan.after and was_healthy:
        runner.sleep(WATCH_SECONDS)
        runner.wait_until_healthy({ETCD: plan.after})
    return plan


def with_member_flags(desired: Mapping[str, str], current: Mapping[str, str]) -> dict[str, str]:
    """Adjust the desired manifests, since kubeadm always generates etcd's for a new single-member cluster.

    If nothing else differs, the current manifest is kept so that etcd is not restarted. A new one is guarded.
    """
    manifests = dict(desired)
    if ETCD in desired:
        existing = current.get(ETCD, "")
        same = without_guard(existing) == without_guard(desired[ETCD])
        manifests[ETCD] = existing if same else with_guard(desired[ETCD], joined_with(existing))
    return manifests
