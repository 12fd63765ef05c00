# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move the VIP to another load balancer before this one goes down."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ..common import polling
from ..common.next_steps import THEN_RERUN, NextStep, Shell
from ..errors import RefusedError
from ..host.host import Host
from ..host.systemd import UnitPlan, apply_units, read_units

KEEPALIVED = "keepalived.service"
UNIT_SECONDS, RETRIES, POLL_SECONDS = 60.0, 50, 0.2


def can_take_over(machine: Mapping[str, Any]) -> bool:
    """Whether a load balancer could serve the VIP, given its result from machine_info."""
    keepalived = (machine.get("services") or {}).get(KEEPALIVED) or {}
    return keepalived.get("active") == "active" and bool(machine.get("backends_up"))


def check_peers(peers: Sequence[Mapping[str, Any]]) -> None:
    if not any(map(can_take_over, peers)):
        raise RefusedError(
            "It is not safe to take this load balancer down now",
            where="the other load balancers",
            found="none of them runs keepalived and has an API server in service",
            next_step=NextStep("Check ", Shell("systemctl status keepalived haproxy"), " on them, ", THEN_RERUN),
        )


def start_keepalived(host: Host, *, check_mode: bool) -> bool:
    """Undo `release_vip` on a machine that has not rebooted since. The VIP stays where it is."""
    stopped = not read_units(host, [KEEPALIVED])[KEEPALIVED].is_running
    if stopped and not check_mode:
        apply_units(host, UnitPlan((("start", (KEEPALIVED,)),), (KEEPALIVED,)), UNIT_SECONDS)
    return stopped


def release_vip(host: Host, is_served: Callable[[], bool], sleep: Callable[[float], None], *, check_mode: bool) -> bool:
    """Stop keepalived, which tells its peers to take over at once. If none does, start it again and fail."""
    unit = read_units(host, [KEEPALIVED])[KEEPALIVED]
    running = unit.is_running
    # A load balancer that is being removed may never have been set up completely.
    if check_mode or unit.load == "not-found":
        return running
    apply_units(host, UnitPlan((("stop", (KEEPALIVED,)),)), UNIT_SECONDS)
    for _attempt in polling.attempts_with_pauses([POLL_SECONDS] * RETRIES, sleep):
        if is_served():
            return running
    start_keepalived(host, check_mode=False)
    raise RefusedError(
        "No other load balancer took over the VIP, so this one is back in service",
        where="keepalived",
        found="the VIP accepted no connection after keepalived had stopped here",
        next_step=NextStep("Check ", Shell("journalctl -u keepalived"), " on the other load balancers, ", THEN_RERUN),
    )
