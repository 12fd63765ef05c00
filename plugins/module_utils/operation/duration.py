# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Estimate how long a rolling run takes, and suggest a batch size for a large cluster. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from math import ceil

from ..common.machine_roles import WORKER
from ..common.next_steps import NextStep, Rerun
from ..common.pools import HostRollOptions
from ..common.report_rows import counted
from .order import RollOrder
from .snapshot import Machine

# With this many workers, the suggested batch has at least two.
LARGE_CLUSTER = 20
SUGGESTED_BATCH = "10%"
# The workers of a batch share the controller, so each but the first makes the batch longer.
SHARING_SECONDS = 2


@dataclass(frozen=True)
class Pace:
    """The seconds for one machine, including its stability wait. They are assumptions, so the plan prints them."""

    worker: float = 60
    # A control plane, an etcd member, a load balancer or a monitor.
    other: float = 90


def describe_duration(order: RollOrder, machines: Mapping[str, Machine], pace: Pace) -> list[str]:
    """The plan's lines about the duration. order: the machines that change."""
    if not order.hosts:
        return []
    others = sum(machines[name].roles != (WORKER,) for name in order.single)
    workers, batches = len(order.hosts) - others, len(order.serial) - others

    def total(worker_batches: int) -> str:
        sharing = (workers - worker_batches) * SHARING_SECONDS
        return _rounded(others * pace.other + worker_batches * pace.worker + sharing)

    terms = [f"{counted(others, 'machine')} at {pace.other:g} s"] if others else []
    if batches:
        terms.append(f"{batches} worker {'batch' if batches == 1 else 'batches'} at {pace.worker:g} s")
    if workers > batches:
        terms.append(f"{SHARING_SECONDS} s for each further worker of a batch")
    lines = [f"Estimated duration: {total(batches)}, excluding drains and downloads ({', '.join(terms)})."]
    if len(order.workers) >= LARGE_CLUSTER and not order.pools.has_batch_sizes:
        options = dict.fromkeys(order.workers, HostRollOptions(SUGGESTED_BATCH))
        serial = replace(order, pools=replace(order.pools, options=options)).serial
        if max(serial) > 1:
            advice = f"If the cluster can spare {max(serial)} workers at a time, the estimate falls to "
            lines.append(NextStep(f"{advice}{total(len(serial) - others)}: ", Rerun(roll_batch=SUGGESTED_BATCH)))
    return lines


def _rounded(seconds: float) -> str:
    hours, minutes = divmod(ceil(seconds / 60), 60)
    return f"{hours} h {minutes} min" if hours else f"{minutes} min"
