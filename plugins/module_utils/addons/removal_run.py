# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove an add-on. Its record goes last, so the next run finishes one that was killed."""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from typing import Any

from ..common import polling
from ..common.next_steps import THEN_RERUN, NextStep, Rerun, SetVariable
from ..errors import InputError, RefusedError
from ..kube.client import KubeApi
from ..kube.manifest import group_kind
from .live import LiveObjects
from .names import RECORDS
from .pruning import REST, delete_all, phase
from .readiness import ROLLED_OUT, pods_of
from .record import config_map, read_records, record_name
from .removal_plan import AddonRemoval, plan_removal, runtime_webhooks
from .waiting import Waiter
from .writes import apply_all

Object = dict[str, Any]
NAME = re.compile(r"[a-z0-9](?:[a-z0-9.-]{0,61}[a-z0-9])?")
# A pod on a node that is down never goes away, so this wait is limited and never fails.
POD_SECONDS = 60.0


@dataclass(frozen=True)
class AddonRemovalRequest:
    name: str
    # The names in kube_addons, and those of the add-ons that the collection ships.
    listed: Collection[str]
    shipped: Collection[str]
    confirmation: str
    cluster: str


def _check_request(request: AddonRemovalRequest) -> None:
    if not NAME.fullmatch(request.name):
        found = repr(request.name[:80]) if request.name else "nothing"
        raise InputError(
            "remove_addon needs the name of one add-on",
            where="addon",
            found=found,
            next_step=NextStep("Name one add-on, as in ", Rerun(addon="NAME").saying("-e addon=metallb")),
        )
    if request.name in request.listed:
        raise RefusedError(
            f"{request.name} is still in kube_addons, so site would install it again; nothing was changed",
            where="the inventory",
            next_step=NextStep(SetVariable("kube_addons").saying("Take it out of kube_addons"), ", ", THEN_RERUN),
        )


def _check_confirmation(request: AddonRemovalRequest) -> None:
    if request.confirmation != request.cluster:
        raise RefusedError(
            "Removing an add-on must be confirmed with the cluster's name; nothing was changed",
            where="confirm",
            found=repr(request.confirmation[:80]) if request.confirmation else "nothing",
            next_step=NextStep(f"To remove {request.name} from this cluster, add ", Rerun(confirm=request.cluster)),
        )


def remove_addon(api: KubeApi, request: AddonRemovalRequest, waiter: Waiter) -> AddonRemoval:
    """Print the plan, and carry it out unless the client sends dry runs."""
    _check_request(request)
    plan = plan_removal(api, request.name)
    if not (plan.has_work or plan.kept or request.name in request.shipped):
        found = f"the recorded add-ons are {', '.join(sorted(read_records(api))) or 'none'}"
        raise InputError(
            f"No add-on named {request.name} is installed", where="addon", found=found, next_step="Check the name"
        )
    waiter.report("\n".join(plan.describe()))
    if request.confirmation or (plan.has_work and not api.dry_run):
        _check_confirmation(request)
    if plan.has_work and not api.dry_run:
        _carry_out(api, plan, waiter)
    return plan


def _carry_out(api: KubeApi, plan: AddonRemoval, waiter: Waiter) -> None:
    subject = f"add-on {plan.record.name}"
    apply_all(api, waiter, subject, [config_map(plan.record)])
    delete_all(api, waiter, subject, [obj for obj in plan.deleted if phase(obj) != REST])
    _let_pods_stop(api, waiter, [obj for obj in plan.deleted if group_kind(obj) in ROLLED_OUT])
    # A controller may have registered its webhooks again before it stopped.
    webhooks = runtime_webhooks(LiveObjects(api), plan.record)
    delete_all(api, waiter, subject, [*webhooks, *(obj for obj in plan.deleted if phase(obj) == REST)])
    waiter.checkpoint()
    api.delete(f"{RECORDS}/{record_name(plan.record.name)}")


def _let_pods_stop(api: KubeApi, waiter: Waiter, workloads: Sequence[Object]) -> None:
    """Pods need their permissions and configuration to shut down cleanly."""
    polling.wait(
        lambda: any(pods_of(api, workload) for workload in workloads),
        min(POD_SECONDS, waiter.seconds),
        clock=polling.Clock(waiter.clock, waiter.sleep),
    )
