# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan which of a host's certificates its timer renews, and what is left to the operator. Pure.

The timer does less than the renew_certificates playbook: it renews only unexpired certificates signed by a local CA.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Any

from ..common.next_steps import NextStep, Playbook
from ..errors import InputError
from .host_renewal_plan import (
    FILES,
    KUBELET_STEPS,
    MARKER_ACTION,
    PODS,
    PROOF,
    HostRenewalPlan,
    RenewalFacts,
    RenewalRequest,
    plan_host_renewal,
)
from .inventory import KUBEADM
from .renewal_plan import UNUSED

PATH = "/etc/quorum-kubeadm/certificate-renewal.json"
UNIT = "quorum-kubeadm-certificates.service"
# The playbook covers what the timer cannot do. It also works without the API and with expired certificates.
MANUAL_COMMAND = Playbook("renew_certificates")
# The kubelet stage is omitted, because it is needed only after the kubelet's certificate has expired.
TIMER_STAGES = (FILES, PODS, PROOF)


@dataclass(frozen=True)
class TimerConfig:
    """The configuration file that the kube_certificates role writes to the host."""

    host: str
    roles: tuple[str, ...]
    address: str
    endpoints: tuple[str, ...]  # API server URLs, after those of the local proxy and the VIP
    kubeconfig: str = "/etc/kubernetes/admin.conf"
    api_port: int = 6443
    balanced: bool = True  # HAProxy serves the first endpoint
    within_days: int = 60
    allow_downtime: bool = False
    metrics_dir: str = ""
    wait_minutes: int = 60  # how long to wait for another run to finish
    gate_seconds: int = 300  # how long to wait until a safety check allows the restart
    timeout: int = 120  # for each restart


def parse_config(text: str | None, where: str = PATH) -> TimerConfig:
    try:
        raw: dict[str, Any] = dict(json.loads(text or ""))
        values: dict[str, Any] = {name: tuple(one) if isinstance(one, list) else one for name, one in raw.items()}
        return TimerConfig(**values)
    except (ValueError, TypeError) as exc:
        raise InputError(
            "The certificate renewal configuration is not valid",
            where=where,
            found=str(exc) if text else "the file is missing or empty",
            next_step=NextStep("Regenerate it: ", Playbook("site")),
        ) from None


@dataclass(frozen=True)
class TimerPlan:
    plan: HostRenewalPlan
    steps: tuple[str, ...] = ()
    manual_steps: tuple[str, ...] = ()  # what the user has to do
    refusals: tuple[str, ...] = ()  # why the timer does nothing at all


def plan_timer_run(facts: RenewalFacts, request: RenewalRequest, config: TimerConfig) -> TimerPlan:
    own = tuple(one for one in facts.certificates if one.location.renewed_by == KUBEADM)
    plan = plan_host_renewal(replace(facts, certificates=own, kubelet=None), request, config.roles)
    full_plan = plan_host_renewal(facts, request, config.roles)
    manual = [f"{due.location.name} ({due.reason}): it must be signed on an etcd machine" for due in full_plan.copied]
    manual += [KUBELET_STEPS[full_plan.kubelet]] if full_plan.kubelet else []
    refusals = tuple(_refusals(facts, plan, full_plan))
    return TimerPlan(plan, tuple(plan.steps(TIMER_STAGES)), tuple(manual), refusals)


def _refusals(facts: RenewalFacts, plan: HostRenewalPlan, full_plan: HostRenewalPlan) -> Iterator[str]:
    expired = [name for name in full_plan.expired if name not in UNUSED]
    if expired:
        yield f"{', '.join(expired)} expired, and the safety checks need valid certificates"
    if facts.marker not in ("", MARKER_ACTION):
        yield f"an earlier {facts.marker} on this host was interrupted: run its playbook again"
    yield from plan.refusals
