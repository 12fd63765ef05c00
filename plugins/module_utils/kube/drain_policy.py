# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what a drain does about a blocked pod. Both the plans and the drain call `decide`, so they agree."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum

from ..common.next_steps import NextStep, Rerun

# These are the values of `reason` in kube_drain's results.
UNMANAGED = "unmanaged"
BUDGET = "budget"
SEVERAL_BUDGETS = "several_budgets"
ADMISSION = "admission"
API_ERROR = "api_error"
UNDELETABLE = "undeletable"
TERMINATING = "terminating"

MODULE_OPTIONS = {"seconds": "drain_seconds", "wait_seconds": "drain_wait_seconds"}


class Action(Enum):
    """How a drain treats a pod for as long as it stays blocked."""

    REFUSE = "fail at once"
    RETRY = "retry for drain_seconds, then fail"
    WAIT = "retry for drain_wait_seconds, then fail"
    DELETE = "retry for drain_seconds, then delete the pod"

    @property
    def stops_the_plan(self) -> bool:
        """A run starts only if the drain deletes the pod, or if the pod is expected to be released in time."""
        return self in (Action.REFUSE, Action.RETRY)


def decide(reason: str, policy: str, *, is_storage: bool) -> Action:
    """Choose the action. `is_storage` means that a storage operator will release the pod once the data is safe."""
    may_delete = policy == "force" and not is_storage
    if reason == UNMANAGED:
        return Action.REFUSE
    if reason == SEVERAL_BUDGETS:
        return Action.DELETE if may_delete else Action.REFUSE
    if reason in (TERMINATING, UNDELETABLE):
        return Action.WAIT if policy == "wait" else Action.RETRY
    # A webhook that denies an eviction often moves the pod itself. `force` overrides budgets, not admission control.
    if may_delete and reason != ADMISSION:
        return Action.DELETE
    return Action.RETRY if policy == "fail" and not is_storage else Action.WAIT


@dataclass(frozen=True)
class DrainOptions:
    """How a node is drained."""

    policy: str = "fail"
    # How long refused evictions are retried under this policy.
    seconds: float = 300.0
    grace: int | None = None
    unmanaged: str = "fail"
    wait_seconds: float = 3600.0
    # The prefix of the playbook's drain variables. None if the module is called directly, "" if no option can be set.
    variable_prefix: str | None = None
    records_daemon_sets: bool = False

    def patience(self, action: Action) -> float:
        """Seconds from the start of the drain until it gives up on a blocked pod, or deletes it."""
        if action is Action.REFUSE:
            return 0.0
        return max(self.seconds, self.wait_seconds) if action is Action.WAIT else self.seconds

    def hint(self, purpose: str, option: str, value: str) -> str:
        """Suggest an option in the form that the user would type. Returns "" if the user cannot set it."""
        if self.variable_prefix is None:
            return f"{purpose}, set {MODULE_OPTIONS.get(option, option)}={value}"
        return (
            NextStep(f"{purpose}, add ", Rerun(**{self.variable_prefix + option: value}))
            if self.variable_prefix
            else ""
        )
