# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start a member of a new etcd cluster for the first time."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any, Protocol

from ..common import polling
from ..common.next_steps import THEN_RERUN, NextStep
from ..errors import ApiError, CommandError, UnreachableError
from .bootstrap_plan import BootstrapFacts, BootstrapPlan, BootstrapRequest, ListedMember, parse_members, plan_bootstrap
from .member_probe import Connect

POLL_SECONDS = 0.25


class BootstrapHost(Protocol):
    """The etcd service and its files on this host."""

    def has_data(self) -> bool: ...

    def read_initial_file(self) -> str | None: ...

    def write(self, text: str) -> None: ...

    def start(self) -> None: ...

    def failure(self) -> str: ...

    def log(self) -> str: ...

    def remove_initial_file(self) -> None: ...


@dataclass
class BootstrapRunner:
    """Bootstraps the member on this host."""

    host: BootstrapHost
    connect: Connect
    request: BootstrapRequest
    endpoints: Sequence[str]  # client URLs of this host's member
    others: Sequence[str] = ()  # client URLs of the other initial members
    clock: Callable[[], float] = time.monotonic
    sleep: Callable[[float], None] = time.sleep

    def read_facts(self) -> BootstrapFacts:
        """Query the other members only if this host has neither etcd data nor a responding etcd."""
        has_data, initial_file = self.host.has_data(), self.host.read_initial_file()
        own, has_majority = self._list_own()
        others: Mapping[str, tuple[ListedMember, ...] | str] = {}
        if own is None and not has_data:
            with ThreadPoolExecutor(max_workers=max(len(self.others), 1)) as pool:
                others = dict(zip(self.others, pool.map(self._list_other, self.others)))
        return BootstrapFacts(has_data, initial_file, own, has_majority, others)

    def _list_own(self) -> tuple[tuple[ListedMember, ...] | None, bool]:
        for linearizable in (True, False):
            for url in self.endpoints:
                try:
                    return parse_members(self.connect(url).members(linearizable)), linearizable
                except (ApiError, UnreachableError):
                    continue
        return None, False

    def _list_other(self, url: str) -> tuple[ListedMember, ...] | str:
        try:
            return parse_members(self.connect(url).members(linearizable=False))
        except (ApiError, UnreachableError) as exc:
            return exc.found or exc.what

    def run(self, wait_seconds: float, *, check_mode: bool) -> tuple[BootstrapPlan, bool]:
        """Return the completed steps and whether the member is healthy. A wait of 0 starts it without waiting."""
        plan = plan_bootstrap(self.request, self.read_facts())
        if plan.waits and wait_seconds <= 0:
            plan = BootstrapPlan(plan.writes, plan.starts)
        if check_mode:
            return plan, not plan.waits and not plan.starts
        if plan.writes:
            self.host.write(self.request.text())
        if plan.starts:
            self.host.start()
        if plan.waits:
            self._wait(wait_seconds)
        if plan.finishes:
            self.host.remove_initial_file()
        return plan, plan.waits or not plan.starts

    def _wait(self, seconds: float) -> None:
        for _attempt in polling.attempts(seconds, POLL_SECONDS, polling.Clock(self.clock, self.sleep)):
            listed, has_majority = self._list_own()
            own = [member for member in listed or () if member.name == self.request.name]
            if has_majority and own and own[0].started:
                return
            failure = self.host.failure()
            if failure:
                break
        raise CommandError(
            f'The new etcd member "{self.request.name}" did not become healthy',
            where=", ".join(self.endpoints),
            found=f"{self._describe_wait(listed)}; {failure or 'last log lines: ' + self.host.log()}",
            next_step=NextStep("Fix the cause shown in the log, ", THEN_RERUN, " to continue"),
        )

    def _describe_wait(self, listed: tuple[ListedMember, ...] | None) -> str:
        if listed is None:
            return f"it is not responding yet; a majority of the {len(self.request.members)} members must be running"
        return "it responds, but cannot reach a majority of the members"


def result(plan: BootstrapPlan, healthy: bool, unit: str, initial_file: str) -> dict[str, Any]:
    """The result of etcd_bootstrap."""
    steps = plan.steps(unit, initial_file)
    return {
        "changed": bool(steps),
        "steps": steps,
        "healthy": healthy,
        "diff": {"before": "", "after": "".join(f"{step}\n" for step in steps)},
    }
