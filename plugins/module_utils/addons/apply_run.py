# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carry out the plan of one add-on. The record says `applying` until the end, so the next run finishes a killed one."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from typing import Any

from ..kube.client import KubeApi
from ..kube.manifest import group_kind
from . import readiness
from .apply_plan import UNCHANGED, AddonPlan
from .conditions import Condition, unmet
from .pruning import INTERCEPTORS, delete_all, interim_record
from .record import config_map
from .waiting import NotReady, Waiter
from .writes import apply_all

Object = dict[str, Any]


def apply_addon(api: KubeApi, plan: AddonPlan, waiter: Waiter, nodes: Collection[str] = ()) -> None:
    """An add-on without changes is not waited for, so a node that is down does not fail the run.

    nodes: those of the inventory. A DaemonSet's pods on other nodes are not waited for.
    """
    subject = f"add-on {plan.addon.name}"
    if plan.has_work:
        apply_all(api, waiter, subject, [config_map(interim_record(plan.record, plan.old_version, plan.leftovers))])
        _apply_steps(api, plan, waiter, subject, nodes)
        health = [condition for condition in plan.addon.rules.health if condition.awaited]
        waiter.until(subject, "The add-on is not healthy", lambda: _unmet(api, health))
        delete_all(api, waiter, subject, plan.leftovers.deleted)
    if plan.changed:
        apply_all(api, waiter, subject, [config_map(plan.record)])


def _apply_steps(api: KubeApi, plan: AddonPlan, waiter: Waiter, subject: str, nodes: Collection[str]) -> None:
    started = plan.resumes
    for step, changes in zip(plan.addon.steps, plan.steps):
        where = f"{subject}, step {step.name}" if len(plan.steps) > 1 else subject
        objects = [change.obj for change in changes if change.action != UNCHANGED]
        started |= bool(objects)
        # Until its pods run, a webhook that fails closed would block the objects after it.
        apply_all(api, waiter, where, sorted(objects, key=lambda obj: obj["kind"] in INTERCEPTORS))
        # It is not known which objects an interrupted run has changed.
        touched = [change.obj for change in changes] if plan.resumes else objects
        probe = _readiness_probe(api, touched, step.wait if started else (), nodes)
        waiter.until(where, "The add-on is not ready", probe)


def _readiness_probe(
    api: KubeApi, objects: Sequence[Object], conditions: Sequence[Condition], nodes: Collection[str]
) -> Callable[[], list[NotReady]]:
    """An object that has been ready once is not read again."""
    pending = [obj for obj in objects if group_kind(obj) in readiness.AWAITED]

    def probe() -> list[NotReady]:
        obstacles = [(obj, readiness.obstacle(api, obj, nodes)) for obj in pending]
        pending[:] = [obj for obj, obstacle in obstacles if obstacle]
        return [obstacle for _obj, obstacle in obstacles if obstacle] or _unmet(api, conditions)

    return probe


def _unmet(api: KubeApi, conditions: Sequence[Condition]) -> list[NotReady]:
    return [NotReady(str(one), one.condition.hint) for one in unmet(api, conditions)]
